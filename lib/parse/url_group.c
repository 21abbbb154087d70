/* url_group.c - parses and compares the URLs of Sentinel groups and Clusters.
 *
 *   redis+sentinel://[user:password@]host[:26379][,host...]/name[/db]
 *                    [?sentinel_username=user&sentinel_password=password]
 *   redis+cluster://[user:password@]host[:6379][,host...][/0][?voters=3]
 *
 * The hosts and the name appear in messages, so a mistyped parameter must not be parsed as part of
 * either. Nor may a host be parsed as part of something else, which would leave the group with
 * fewer witnesses. */
#include "url_group.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "group_url.h"
#include "url_parts.h"

/* A message that ends with the form of URL to use. */
#define WITH_FORM(url, text, form)                                                                 \
	((url)->kind == RLK_URL_TLS ? text "rediss" form : text "redis" form)
#define WITH_OWN_FORM(url, text)                                                                   \
	((url)->group == RLK_URL_SENTINEL ? WITH_FORM(url, text, RLK_SENTINEL_FORM)                \
					  : WITH_FORM(url, text, RLK_CLUSTER_FORM ",HOST:PORT"))

_Static_assert(RLK_GROUP_MAX == 64 && RLK_URL_HOSTS_MAX == 4096 && RLK_MASTER_NAME_MAX == 128,
	       "the messages state these limits");

/* ---- A parsed URL ---------------------------------------------------------------------------- */

/* url->hosts is "host port " for each witness. */
bool rlk_url_next_host(const char **at, char host[RLK_HOST_MAX], unsigned *port)
{
	size_t len = strcspn(*at, " ");
	struct rlk_url_part digits;

	if (len == 0) {
		return false;
	}
	snprintf(host, RLK_HOST_MAX, "%.*s", (int)len, *at);
	digits = (struct rlk_url_part){*at + len + 1, strcspn(*at + len + 1, " ")};
	*at = digits.from + digits.len + 1;
	return rlk_url_number(digits, 65535, port);
}

bool rlk_url_lists_host(const struct rlk_url *url, const char *host, unsigned port)
{
	const char *at = url->hosts;
	struct rlk_address each;

	while (rlk_url_next_host(&at, each.host, &each.port)) {
		if (each.port == port && strcasecmp(each.host, host) == 0) {
			return true;
		}
	}
	return false;
}

bool rlk_url_same_group(const struct rlk_url *a, const struct rlk_url *b)
{
	const char *at = a->hosts;
	struct rlk_address each;

	if (a->group != b->group || strcmp(a->name, b->name) != 0) {
		return false;
	}
	while (rlk_url_next_host(&at, each.host, &each.port)) {
		if (rlk_url_lists_host(b, each.host, each.port)) {
			return true;
		}
	}
	return false;
}

static bool has_three_hosts(const struct rlk_url *url)
{
	const char *at = url->hosts;
	struct rlk_address each;
	unsigned count = 0;

	while (rlk_url_next_host(&at, each.host, &each.port)) {
		count++;
	}
	return count >= 3;
}

/* Separate groups often have the same name, but each has three Sentinels of its own. */
bool rlk_url_may_share_group(const struct rlk_url *a, const struct rlk_url *b)
{
	return a->group == RLK_URL_SENTINEL && strcmp(a->name, b->name) == 0 &&
	       !(has_three_hosts(a) && has_three_hosts(b));
}

/* A group is named after its first witness, so that its name does not change in a failover. */
void rlk_url_set_voter(struct rlk_url *url, unsigned voter)
{
	static const char *const names[RLK_VOTERS_MAX] = {"cluster", "cluster-2", "cluster-3"};
	const char *name = url->group == RLK_URL_SENTINEL ? url->name : names[voter];
	char first[RLK_SHOWN_ADDRESS_MAX];
	const char *at = url->hosts;

	url->voter = voter;
	rlk_url_next_host(&at, url->host, &url->port);
	rlk_address_show(first, url->host, url->port);
	snprintf(url->address, sizeof url->address, "%.*s/%s",
		 (int)(sizeof url->address - sizeof url->name - 1), first, name);
}

/* ---- Credentials and hosts ------------------------------------------------------------------- */

static struct rlk_url_part take_until(const char **text, const char *delimiters)
{
	struct rlk_url_part part = {*text, strcspn(*text, delimiters)};

	*text += part.len;
	return part;
}

static bool skip(const char **text, const char *prefix)
{
	bool found = strncmp(*text, prefix, strlen(prefix)) == 0;

	*text += found ? strlen(prefix) : 0;
	return found;
}

static bool has_any(struct rlk_url_part part, const char *characters)
{
	return strcspn(part.from, characters) < part.len;
}

/* Detects "a,user:password@b" or ":password@a,:password@b", where "b" would be the only host. */
static bool has_host_in_userinfo(const char *text)
{
	struct rlk_url_part user = take_until(&text, ":@/?#");

	take_until(&text, "@/?#");
	if (*text == '@' && has_any(user, ",")) {
		return true;
	}
	take_until(&text, ",/?#");
	take_until(&text, ":/?#");
	take_until(&text, "@/?#");
	return *text == '@';
}

static const char *take_credentials(struct rlk_url *url, const char **text)
{
	const char *at = strchr(*text + strcspn(*text, "/?#"), '@');
	const char *parameters = strstr(*text, "?sentinel_");

	if (at != NULL && (parameters == NULL || at < parameters)) {
		return RLK_URL_SPLIT_PASSWORD "; after the hosts, write @ as %40";
	}
	if (has_host_in_userinfo(*text)) {
		return "user: give the credentials once, before the first host, and write a comma "
		       "in them as %2C";
	}
	return rlk_url_take_userinfo(url, text);
}

static const char *add_host(struct rlk_url *url, struct rlk_url_part in)
{
	size_t len = strlen(url->hosts), room = sizeof url->hosts - len;
	const char *error;

	if (in.len == 0 || (in.from[0] == ':' && in.from[1] != ':')) {
		return WITH_OWN_FORM(
			url,
			"host: missing: write the URL without spaces or a final comma, as in ");
	}
	if (has_any(in, " \t\r\n;|&+\\\"'")) {
		return WITH_OWN_FORM(url, "host: separate the hosts with commas only, as in ");
	}
	error = rlk_url_parse_authority(url, in);
	if (error != NULL) {
		return error;
	}
	if (url->host[strspn(url->host, "0123456789")] == '\0') {
		return "host: is only a number: write HOST:PORT for each server";
	}
	if (rlk_url_lists_host(url, url->host, url->port)) {
		return "host: listed twice: list each server once, by its own address";
	}
	return (size_t)snprintf(url->hosts + len, room, "%s %u ", url->host, url->port) < room
		       ? NULL
		       : "host: too long: the limit for all hosts and ports together is 4 KiB";
}

static const char *take_hosts(struct rlk_url *url, const char **text)
{
	unsigned count = 0;
	const char *error;

	do {
		error = ++count > RLK_GROUP_MAX
				? "host: too many: the largest supported group has 64 servers"
				: add_host(url, take_until(text, ",/?#"));
	} while (error == NULL && skip(text, ","));
	return error;
}

/* ---- The path -------------------------------------------------------------------------------- */

static const char *take_name(struct rlk_url *url, const char **text)
{
	struct rlk_url_part name;

	skip(text, "/");
	name = take_until(text, "/?#");
	if (name.len == 0) {
		return WITH_FORM(url,
				 "name: the master's name must follow the hosts, in one URL "
				 "without spaces: ",
				 RLK_SENTINEL_FORM);
	}
	if (!rlk_url_decode(name, url->name, sizeof url->name)) {
		return "name: longer than 127 bytes, or a bad %-escape";
	}
	if (has_any(name, "&=") || rlk_password_parameter(url->name) != NULL) {
		return "name: contains '&' or '=': begin the parameters with '?'";
	}
	if (has_any(name, ",;|")) {
		return "name: contains ',', ';' or '|': list all Sentinels before the name, and "
		       "begin any other node with redis://";
	}
	return rlk_url_is_shown_safely(url->name) && strchr(url->name, ' ') == NULL
		       ? NULL
		       : "name: contains a space or a control character";
}

static const char *take_db(struct rlk_url *url, const char **text)
{
	bool is_cluster = url->group == RLK_URL_CLUSTER;
	struct rlk_url_part db;

	skip(text, "/");
	db = take_until(text, "?#");
	if (db.len == 0 || rlk_url_number(db, is_cluster ? 0 : 65535, &url->db)) {
		return NULL;
	}
	return is_cluster ? "db: locks in a Cluster use database 0: remove the path after the hosts"
			  : WITH_FORM(url, "db: expected a number, as in ", RLK_SENTINEL_FORM "/2");
}

/* ---- Parameters ------------------------------------------------------------------------------ */

static const char *take_secret(char value[RLK_SECRET_MAX], const char **text)
{
	if (value[0] != '\0') {
		return "query: sentinel_username or sentinel_password is given twice";
	}
	if (!rlk_url_decode(take_until(text, "&#"), value, RLK_SECRET_MAX)) {
		return "query: sentinel_username or sentinel_password is too long, or has a bad "
		       "%-escape (write % as %25)";
	}
	return value[0] != '\0' ? NULL : "query: sentinel_username or sentinel_password is empty";
}

static const char *take_sentinel_parameter(struct rlk_url *url, const char **text)
{
	if (skip(text, "sentinel_password=")) {
		return take_secret(url->sentinel_password, text);
	}
	if (skip(text, "sentinel_username=")) {
		return take_secret(url->sentinel_user, text);
	}
	return WITH_FORM(url, "query: unknown parameter (in a password, write & as %26): expected ",
			 RLK_SENTINEL_FORM
			 "[/DB]?sentinel_username=USER&sentinel_password=PASSWORD");
}

static const char *take_cluster_parameter(struct rlk_url *url, const char **text)
{
	if (!skip(text, "voters=")) {
		return WITH_FORM(url, "query: unknown parameter: expected ",
				 RLK_CLUSTER_FORM "[,HOST:PORT...][?voters=3]");
	}
	if (url->voters != 0) {
		return "query: voters is given twice";
	}
	url->voters = skip(text, "3") ? RLK_VOTERS_MAX : skip(text, "1") ? 1 : 0;
	return url->voters != 0 && take_until(text, "&#").len == 0 ? NULL
								   : "query: voters must be 1 or 3";
}

static const char *parse_query(struct rlk_url *url, const char *text)
{
	const char *error = NULL;

	while (error == NULL && (skip(&text, "?") || skip(&text, "&"))) {
		error = url->group == RLK_URL_SENTINEL ? take_sentinel_parameter(url, &text)
						       : take_cluster_parameter(url, &text);
	}
	if (error != NULL) {
		return error;
	}
	if (*text != '\0') {
		return WITH_OWN_FORM(
			url, "fragment: not supported (in a password, write # as %23): expected ");
	}
	if (url->sentinel_user[0] != '\0' && url->sentinel_password[0] == '\0') {
		return "query: sentinel_username needs sentinel_password, too";
	}
	url->voters = url->voters != 0 ? url->voters : 1;
	return NULL;
}

const char *rlk_url_parse_group(struct rlk_url *url, const char *text)
{
	const char *error = take_credentials(url, &text);

	if (error == NULL) {
		error = take_hosts(url, &text);
	}
	if (error == NULL && url->group == RLK_URL_SENTINEL) {
		error = take_name(url, &text);
	}
	if (error == NULL) {
		error = take_db(url, &text);
	}
	return error != NULL ? error : parse_query(url, text);
}
