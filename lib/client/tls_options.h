/* tls_options.h - decides whether the TLS options are used, or reported as unused. */
#ifndef RLK_CLIENT_TLS_OPTIONS_H
#define RLK_CLIENT_TLS_OPTIONS_H

#include <redlock/redlock.h>

struct rlk_parsed_nodes;

/* Returns true if a node has a rediss:// URL. */
bool rlk_tls_is_used(const struct rlk_parsed_nodes *given);
/* Returns the name of a TLS option that is set, or NULL. @has_tls_option is about the option tls of
 * the Node.js and Go packages. */
const char *rlk_tls_first_option(const struct redlock_options *options, bool has_tls_option);
/* Read the TLS files if a node needs them. */
int rlk_client_open_tls(struct redlock_client *client, const struct rlk_parsed_nodes *given,
			struct redlock_error *error);
/* Warn if TLS options are set although no node needs them. If the option comes from @settings,
 * which may be NULL, the warning names the file and the line. */
void rlk_tls_warn_if_unused(struct redlock_client *client, const struct redlock_settings *settings);
/* Check that TLS is set up if the nodes of a change need it. */
int rlk_tls_check_change(const struct redlock_client *client, const struct rlk_parsed_nodes *given,
			 struct redlock_error *error);

/* Write the error that no node uses client->tls_option, which has this @consequence. */
int rlk_tls_unused(const struct redlock_client *client, struct redlock_error *error,
		   const char *consequence);

#endif
