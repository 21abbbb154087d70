/* tls_options.h - decides whether the TLS options are used, refused or reported as unused. */
#ifndef RLK_CLIENT_TLS_OPTIONS_H
#define RLK_CLIENT_TLS_OPTIONS_H

#include <redlock/redlock.h>

struct rlk_parsed_nodes;

/* Read the TLS files if a node needs them. Call this after the credentials files are assigned. */
int rlk_client_open_tls(struct redlock_client *client, const struct rlk_parsed_nodes *given,
			struct redlock_error *error);
/* Warn if TLS options are set although no node needs them. If the option comes from @settings,
 * which may be NULL, the warning names the file and the line. */
void rlk_tls_warn_if_unused(struct redlock_client *client, const struct redlock_settings *settings);
/* Check that the TLS options fit the nodes of a change. @files lists the credentials files of the
 * settings that the nodes come from, or is NULL. */
int rlk_tls_check_change(const struct redlock_client *client, const struct rlk_parsed_nodes *given,
			 const char *files, struct redlock_error *error);

#endif
