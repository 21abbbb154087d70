/* tls_options.c - the TLS options of a client: used, or reported as unused.
 *
 * The scheme of its URL alone decides whether a node uses TLS. Programs pass the same certificates
 * in development and in production, so options that no node needs only cause a warning, unless a
 * password is at stake: see clear_text.c. */
#include "tls_options.h"

#include <string.h>

#include "../config/settings.h"
#include "../messages/escape.h"
#include "../messages/status.h"
#include "../parse/option_table.h"
#include "client.h"
#include "nodes.h"

/* Returns the index of the first node with a rediss:// URL, or given->count if there is none. */
static unsigned first_tls_node(const struct rlk_parsed_nodes *given)
{
	unsigned i = 0;

	while (i < given->count && given->urls[i].kind != RLK_URL_TLS) {
		i++;
	}
	return i;
}

bool rlk_tls_is_used(const struct rlk_parsed_nodes *given)
{
	return first_tls_node(given) < given->count;
}

/* tls_key_file needs no check, because it requires tls_cert_file. */
const char *rlk_tls_first_option(const struct redlock_options *options, bool has_tls_option)
{
	if (has_tls_option) {
		return "tls";
	}
	if (options->tls_ca_file != NULL) {
		return "tls_ca_file";
	}
	return options->tls_cert_file != NULL ? "tls_cert_file" : NULL;
}

int rlk_tls_unused(const struct redlock_client *client, struct redlock_error *error,
		   const char *consequence)
{
	rlk_error_about(error, client->tls_option, RLK_TLS_UNUSED "%s", consequence);
	if (strcmp(client->tls_option, "tls") == 0) {
		rlk_error_subject(error, "{option_tls}"); /* By itself, it reads as the protocol. */
	}
	return REDLOCK_EINVAL;
}

void rlk_tls_warn_if_unused(struct redlock_client *client, const struct redlock_settings *settings)
{
	const char *option = client->tls_option;
	struct redlock_error message;

	if (client->has_tls || option == NULL) {
		return;
	}
	rlk_tls_unused(client, &message, RLK_TLS_IGNORED);
	if (settings != NULL) {
		rlk_settings_place(settings, &message);
	}
	rlk_warn(&client->links, REDLOCK_WARNING_TLS_UNUSED, 0, option, "%s", message.text);
}

/* @error may quote a path. Replace it if a TLS option has a URL or PEM text in place of a path,
 * since those may contain a password or a private key. */
static void withhold_secrets(const struct redlock_options *options, struct redlock_error *error)
{
	enum rlk_option_id id;

	for (id = 0; id < RLK_OPTION_COUNT; id++) {
		const char *path = rlk_option_text(id, options);

		if (rlk_option_table[id].kind != RLK_KIND_PATH || path == NULL) {
			continue;
		}
		if (rlk_path_is_url(path) || strstr(path, "-----BEGIN ") != NULL) {
			rlk_error_about(error, rlk_option_table[id].member,
					"expected the path of a file, not %s",
					rlk_path_is_url(path) ? "a URL" : "its contents");
			return;
		}
	}
}

static int open_files(struct redlock_client *client, struct redlock_error *error)
{
	int status = rlk_tls_open(&client->links.tls, &client->options, error);

	if (status == REDLOCK_EINVAL) {
		withhold_secrets(&client->options, error);
	}
	/* The paths belong to the program, and are not needed any more. */
	client->options.tls_ca_file = NULL;
	client->options.tls_cert_file = client->options.tls_key_file = NULL;
	return status;
}

int rlk_client_open_tls(struct redlock_client *client, const struct rlk_parsed_nodes *given,
			struct redlock_error *error)
{
	client->has_tls = rlk_tls_is_used(given);
	return client->has_tls ? open_files(client, error) : 0;
}

int rlk_tls_check_change(const struct redlock_client *client, const struct rlk_parsed_nodes *given,
			 struct redlock_error *error)
{
	unsigned node = first_tls_node(given);

	if (node == given->count || client->has_tls) {
		return 0;
	}
	return rlk_error_of_url(
		error, REDLOCK_EINVAL, given->numbers[node],
		"this client was created for {nodes} without TLS: create a new one");
}
