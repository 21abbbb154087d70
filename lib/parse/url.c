/* url.c - redis://[user[:password]@]host[:port][/db], rediss://, unix:///path[?db=n]; valkey:// and
 * valkeys:// are the same as redis:// and rediss://. url_group.c parses the URLs of groups.
 *
 * As registered for redis:// (IANA), but strict: a part that is not understood
 * is an error, since a lock on the wrong server protects nothing. Error texts
 * name the part and never quote the input, which may hold a password. */
#include "url.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "../util/secret.h"
#include "group_url.h"
#include "url_group.h"
#include "url_parts.h"

#define LIST_REFUSED "expected one URL, not a list: pass each URL separately"
#define QUERY_REFUSED "query: not supported: remove the '?' and the parameters after it"

static const char *parse_db(struct rlk_url *url, const char *text)
{
	struct rlk_url_part in = {text, strlen(text)};

	if (in.len == 0) {
		return NULL;
	}
	return rlk_url_number(in, 65535, &url->db) ? NULL : "db: expected a number";
}

static const char *parse_unix(struct rlk_url *url, const char *text)
{
	const char *query = strchr(text, '?');
	struct rlk_url_part path = {text, query == NULL ? strlen(text) : (size_t)(query - text)};

	if (path.len < 2 || text[0] != '/') {
		return "path: expected unix:///path/to/socket";
	}
	if (!rlk_url_decode(path, url->path, sizeof url->path)) {
		return "path: too long, or a bad %-escape";
	}
	if (!rlk_url_is_shown_safely(url->path)) {
		return "path: contains a control character";
	}
	if (query == NULL) {
		return NULL;
	}
	if (strncmp(query, "?db=", 4) != 0 || query[4] == '\0' || strchr(query, '&') != NULL) {
		return "query: expected ?db=n, and no other parameter";
	}
	return parse_db(url, query + 4);
}

/* @query begins with the '?' or '#'. Other Redis clients take options there. */
static const char *refuse_query(const char *query)
{
	if (*query == '#') {
		return "fragment: not supported: remove the '#' and what follows it; for "
		       "Sentinel, write redis[s]" RLK_SENTINEL_FORM;
	}
	if (strstr(query, "?family=") != NULL || strstr(query, "&family=") != NULL) {
		return QUERY_REFUSED "; family is not needed, since both IPv4 and IPv6 are tried";
	}
	if (strstr(query, "?db=") != NULL || strstr(query, "&db=") != NULL) {
		return QUERY_REFUSED ", and write the database as redis://HOST/NUMBER";
	}
	if (strstr(query, "?password=") != NULL || strstr(query, "&password=") != NULL) {
		return QUERY_REFUSED ", and write the password as redis://:PASSWORD@HOST";
	}
	return QUERY_REFUSED "; timeouts and TLS files are options of the client";
}

static const char *parse_tcp(struct rlk_url *url, const char *text)
{
	struct rlk_url_part authority = {text, strcspn(text, "/?#")};
	const char *bad = rlk_url_parse_authority(url, authority), *query = strpbrk(text, "?#");

	/* In "host,password=secret", an option follows the comma. */
	if (strcspn(text, ",;") < authority.len && strcspn(text, "=") >= authority.len) {
		return rlk_advice_for_hosts(url->kind == RLK_URL_TLS ? "rediss://" : "redis://");
	}
	if (bad != NULL) {
		return bad;
	}
	if (query != NULL) {
		return refuse_query(query);
	}
	text += authority.len;
	return parse_db(url, *text == '/' ? text + 1 : text);
}

static const struct scheme {
	const char *text;
	enum rlk_url_kind kind;
	enum rlk_url_group group;
} schemes[] = {
	{"redis://", RLK_URL_TCP, RLK_URL_SERVER},
	{"rediss://", RLK_URL_TLS, RLK_URL_SERVER},
	{"valkey://", RLK_URL_TCP, RLK_URL_SERVER},
	{"valkeys://", RLK_URL_TLS, RLK_URL_SERVER},
	{"unix://", RLK_URL_UNIX, RLK_URL_SERVER},
	{"redis+sentinel://", RLK_URL_TCP, RLK_URL_SENTINEL},
	{"rediss+sentinel://", RLK_URL_TLS, RLK_URL_SENTINEL},
	{"redis+cluster://", RLK_URL_TCP, RLK_URL_CLUSTER},
	{"rediss+cluster://", RLK_URL_TLS, RLK_URL_CLUSTER},
	{"valkey+sentinel://", RLK_URL_TCP, RLK_URL_SENTINEL},
	{"valkeys+sentinel://", RLK_URL_TLS, RLK_URL_SENTINEL},
	{"valkey+cluster://", RLK_URL_TCP, RLK_URL_CLUSTER},
	{"valkeys+cluster://", RLK_URL_TLS, RLK_URL_CLUSTER},
};

/* Returns the scheme at the start of @text, or NULL. */
static const struct scheme *find_scheme(const char *text)
{
	for (size_t i = 0; i < sizeof schemes / sizeof schemes[0]; i++) {
		if (strncasecmp(text, schemes[i].text, strlen(schemes[i].text)) == 0) {
			return &schemes[i];
		}
	}
	return NULL;
}

/* Generated passwords often hold '/', '?' or '#', which end that part of a URL. The sign of it is
 * an '@' behind such a character. */
static bool has_split_password(const struct rlk_url *url, const char *text)
{
	size_t len = strcspn(text, "/?#");

	if (url->kind == RLK_URL_UNIX && (text[0] == '/' || memchr(text, '@', len) != NULL)) {
		return false; /* It is in the path. */
	}
	return strchr(text + len, '@') != NULL;
}

static const char *parse(struct rlk_url *url, const char *text)
{
	const struct scheme *scheme = find_scheme(text);
	const char *bad;

	if (text[0] == '"' || text[0] == '\'') {
		return "scheme: there is a quote in front of it; write the URL without quotes";
	}
	if (scheme == NULL) {
		return "scheme: expected redis://, rediss://, valkey://, valkeys:// or unix://, "
		       "or else redis+sentinel:// or redis+cluster://";
	}
	url->kind = scheme->kind;
	url->group = scheme->group;
	text += strlen(scheme->text);
	if (url->group != RLK_URL_SERVER) {
		return rlk_url_parse_group(url, text);
	}
	if (has_split_password(url, text)) {
		return RLK_URL_SPLIT_PASSWORD;
	}
	bad = rlk_url_take_userinfo(url, &text);
	if (bad != NULL) {
		return bad;
	}
	return url->kind == RLK_URL_UNIX ? parse_unix(url, text) : parse_tcp(url, text);
}

/* What may be a password in "/user:password@/path" or "/password@/path", which have one slash too
 * many, or in a second URL that follows the path. */
static struct rlk_url_part find_misplaced_userinfo(const char *path)
{
	const char *first = path + strspn(path, "/"), *end = first + strcspn(first, "/");
	const char *colon = strchr(first, ':'), *at = strrchr(first, '@');
	bool has_drive = colon == first + 1 && (colon[1] == '/' || colon[1] == '\\');

	if (colon != NULL && at != NULL && colon < at && !has_drive &&
	    (colon < end || colon[1] == '/' || first + strcspn(first, ",;| ") < colon)) {
		return (struct rlk_url_part){colon + 1, (size_t)(at - colon - 1)};
	}
	if (at != NULL && end[-1] == '@') {
		return (struct rlk_url_part){first, (size_t)(at - first)};
	}
	return colon == first ? (struct rlk_url_part){first + 1, strlen(first + 1)}
			      : (struct rlk_url_part){path, 0};
}

/* Any path may name a socket, so one that looks like a mistyped URL is used all the same. Only its
 * address, which reports and metrics show, lacks the part that may be a password. */
static void show_path(char *address, size_t size, const char *path)
{
	struct rlk_url_part secret = find_misplaced_userinfo(path);
	char *value;

	snprintf(address, size, "%.*s%s%s", (int)(secret.from - path), path,
		 secret.len > 0 ? "***" : "", secret.from + secret.len);
	value = (char *)rlk_password_parameter(address);
	if (value != NULL) {
		snprintf(value, size - (size_t)(value - address), "***");
	}
}

/* Does a second URL follow, as in the value of REDLOCK_NODES? */
static bool is_list(const char *text)
{
	text += strcspn(text, ":");
	while ((text = strpbrk(text, ",;| \n")) != NULL) {
		if (find_scheme(++text) != NULL) {
			return true;
		}
	}
	return false;
}

/* @bad is the first thing that is wrong with @text. The whole text may show what was meant. */
static const char *diagnose(const struct rlk_url *url, const char *text, const char *bad)
{
	const char *advice;

	if (is_list(text)) {
		return LIST_REFUSED;
	}
	if (url->group != RLK_URL_SERVER || text[0] == '"' || text[0] == '\'') {
		return bad;
	}
	advice = rlk_advice_for_scheme(text);
	advice = advice != NULL ? advice : rlk_advice_for_parameter(text);
	return advice != NULL ? advice : bad;
}

const char *rlk_url_parse(struct rlk_url *url, const char *text)
{
	const char *bad;

	memset(url, 0, sizeof *url);
	/* A second URL would pass for the end of sentinel_password. */
	bad = rlk_group_scheme(text) > 0 && is_list(text) ? LIST_REFUSED : parse(url, text);
	if (bad != NULL) {
		bad = diagnose(url, text, bad);
		rlk_wipe(url, sizeof *url); /* A misplaced password may be in any field. */
		return bad;
	}
	if (url->kind == RLK_URL_UNIX) {
		show_path(url->address, sizeof url->address, url->path);
	} else if (url->group != RLK_URL_SERVER) {
		rlk_url_set_voter(url, 0);
	} else {
		rlk_address_show(url->address, url->host, url->port);
	}
	return NULL;
}

bool rlk_url_same(const struct rlk_url *a, const struct rlk_url *b)
{
	if (a->group != RLK_URL_SERVER || b->group != RLK_URL_SERVER) {
		return a->voter == b->voter && rlk_url_same_group(a, b);
	}
	if ((a->kind == RLK_URL_UNIX) != (b->kind == RLK_URL_UNIX)) {
		return false;
	}
	if (a->kind == RLK_URL_UNIX) {
		return strcmp(a->path, b->path) == 0;
	}
	return a->port == b->port && strcasecmp(a->host, b->host) == 0;
}

/* Only the usual notation counts, since a resolver takes "127.0.0.256" for a name. */
static bool is_loopback_v4(const char *host)
{
	unsigned part;
	size_t digits;

	if (strncmp(host, "127.", 4) != 0) {
		return false;
	}
	for (part = 0; part < 4; part++, host += digits + 1) {
		digits = strspn(host, "0123456789");
		if (digits == 0 || digits > 3 || (digits > 1 && host[0] == '0') ||
		    (digits == 3 && strncmp(host, "255", 3) > 0) ||
		    host[digits] != (part < 3 ? '.' : '\0')) {
			return false;
		}
	}
	return true;
}

/* Other names are not looked up for this: what they stand for can change. */
bool rlk_host_is_local(const char *host)
{
	return strcasecmp(host, "localhost") == 0 || strcmp(host, "::1") == 0 ||
	       is_loopback_v4(host);
}

bool rlk_url_is_local(const struct rlk_url *url)
{
	return url->kind == RLK_URL_UNIX || rlk_host_is_local(url->host);
}

void rlk_url_wipe(struct rlk_url *url)
{
	rlk_wipe(url->sentinel_user, sizeof url->sentinel_user);
	rlk_wipe(url->sentinel_password, sizeof url->sentinel_password);
	rlk_wipe(url->user, sizeof url->user);
	rlk_wipe(url->password, sizeof url->password);
}
