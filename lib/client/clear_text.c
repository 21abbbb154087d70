/* clear_text.c - refuses nodes that would get a password in clear text by mistake.
 *
 * Only the scheme of a URL turns TLS on, and "redis" is one letter short of "rediss". So a password
 * must not leave the machine unencrypted if the client shows that it expects encryption: it has TLS
 * options that no node uses, or it sends the same password to another node over TLS. */
#include "clear_text.h"

#include <string.h>

#include "../messages/status.h"
#include "../parse/option_table.h"
#include "../redis/credentials.h"
#include "client.h"
#include "nodes.h"
#include "tls_options.h"

/* ---- Passwords ------------------------------------------------------------------------------- */

/* Where a node gets its passwords from, unless the client has a credentials callback. */
struct login {
	const struct rlk_url *url;
	const char *file; /* NULL if the node has no credentials file. */
};

static struct login login_of(const struct rlk_link *link)
{
	return (struct login){&link->url, link->credentials_file};
}

/* The witnesses of a group may name any address, even if they are local themselves. */
static bool is_exposed(const struct redlock_client *client, struct login login)
{
	const struct rlk_url *url = login.url;

	return url->kind == RLK_URL_TCP &&
	       (url->group != RLK_URL_SERVER || !rlk_url_is_local(url)) &&
	       (client->options.credentials != NULL || login.file != NULL ||
		url->password[0] != '\0' || url->sentinel_password[0] != '\0');
}

static bool is_same_file(struct login a, struct login b)
{
	return a.file != NULL && b.file != NULL && strcmp(a.file, b.file) == 0;
}

/* Drop @file after using the result. */
static const char *read_password(struct login login, struct rlk_credentials_file *file)
{
	return login.file != NULL && rlk_credentials_file_read(file, login.file) == NULL
		       ? file->password
		       : login.url->password;
}

/* Returns true if @other uses TLS, and has a password that @plain has too. What a callback will
 * supply is unknown, so assume the worst. */
static bool protects(const struct redlock_client *client, struct login other, struct login plain)
{
	struct rlk_credentials_file files[2] = {0};
	const char *ours[2] = {NULL, plain.url->sentinel_password}, *theirs;
	bool is_same = false;

	if (other.url->kind != RLK_URL_TLS) {
		return false;
	}
	if (client->options.credentials != NULL || is_same_file(other, plain)) {
		return true;
	}
	ours[0] = read_password(plain, &files[0]);
	theirs = read_password(other, &files[1]);
	for (unsigned i = 0; i < 2; i++) {
		is_same |=
			ours[i][0] != '\0' && (strcmp(ours[i], theirs) == 0 ||
					       strcmp(ours[i], other.url->sentinel_password) == 0);
	}
	rlk_credentials_file_drop(&files[0]);
	rlk_credentials_file_drop(&files[1]);
	return is_same;
}

/* ---- The other nodes ------------------------------------------------------------------------- */

/* A node that is only in the old list is not compared with the new one, so that clients can move to
 * servers with TLS. */
static bool is_protected_in_lists(const struct redlock_client *client,
				  const struct rlk_parsed_nodes *given, const char *const *files,
				  unsigned node)
{
	uint32_t peers = given->lists[0] | (given->lists[1] >> node & 1 ? given->lists[1] : 0);
	struct login plain = {&given->urls[node], files[node]};

	for (unsigned i = 0; i < given->count; i++) {
		if ((peers >> i & 1) != 0 &&
		    protects(client, (struct login){&given->urls[i], files[i]}, plain)) {
			return true;
		}
	}
	return false;
}

static bool is_protected_so_far(const struct redlock_client *client, struct login plain)
{
	for (unsigned i = 0; i < client->core.node_count; i++) {
		if (protects(client, login_of(&client->link[i]), plain)) {
			return true;
		}
	}
	return false;
}

/* A node that the client keeps reveals nothing new. That lets it take back a move to TLS. */
static bool is_kept(const struct redlock_client *client, struct login plain)
{
	for (unsigned i = 0; i < client->core.node_count; i++) {
		struct login old = login_of(&client->link[i]);

		if (old.url->kind == RLK_URL_TCP && rlk_url_same(old.url, plain.url) &&
		    strcmp(old.url->password, plain.url->password) == 0 &&
		    strcmp(old.url->sentinel_password, plain.url->sentinel_password) == 0 &&
		    (plain.file == NULL || is_same_file(old, plain))) {
			return true;
		}
	}
	return false;
}

/* ---- The check ------------------------------------------------------------------------------- */

static int refuse_node(const struct redlock_client *client, unsigned number,
		       struct redlock_error *error)
{
	return rlk_error_of_url(
		error, REDLOCK_EINVAL, number,
		client->options.credentials != NULL
			? "the credentials callback also serves a rediss:// {node}, whose "
			  "password could be sent in clear text: write rediss:// here too, "
			  "or give each {node} its own password in a file or its URL"
			: "the password of a rediss:// {node} would be sent in clear text: "
			  "write rediss:// here too, or give this {node} its own password");
}

int rlk_clear_text_check(const struct redlock_client *client, const struct rlk_parsed_nodes *given,
			 const char *const *files, bool is_change, struct redlock_error *error)
{
	bool has_unused_option = client->tls_option != NULL && !rlk_tls_is_used(given);

	for (unsigned i = 0; i < given->count; i++) {
		struct login login = {&given->urls[i], files[i]};
		bool is_new;

		if (!is_exposed(client, login)) {
			continue;
		}
		is_new = !is_change || !is_kept(client, login);
		if (is_new && has_unused_option) {
			return rlk_tls_unused(client, error,
					      "the password would be sent in clear text: write "
					      "rediss:// in the URLs, or remove the option");
		}
		if (is_protected_in_lists(client, given, files, i) ||
		    (is_new && is_change && is_protected_so_far(client, login))) {
			return refuse_node(client, given->numbers[i], error);
		}
	}
	return 0;
}
