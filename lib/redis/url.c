/* url.c - redis://[user[:password]@]host[:port][/db], rediss://, unix:///path[?db=n]; valkey:// and
 * valkeys:// are the same as redis:// and rediss://
 *
 * As registered for redis:// (IANA), but strict: a part that is not understood
 * is an error, since a lock on the wrong server protects nothing. Error texts
 * name the part and never quote the input, which may hold a password. */
#include "url.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "../text/idna.h"
#include "../text/secret.h"

#define PORT_DEFAULT 6379
#define SENTINEL_PORT_DEFAULT 26379
#define SENTINELS_MIN 3
#define QUERY_REFUSED "query: not supported: remove the '?' and the parameters after it"

struct span {
	const char *from;
	size_t len;
};

static int hex(char c)
{
	if (c >= '0' && c <= '9') {
		return c - '0';
	}
	c = (char)tolower((unsigned char)c);
	return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

/* Percent-decode into @out. Returns false if it is malformed, too long or holds a NUL. */
static bool decode(struct span in, char *out, size_t size)
{
	size_t i, n = 0;
	int high, low;
	char c;

	for (i = 0; i < in.len; i++) {
		c = in.from[i];
		if (c == '%') {
			if (i + 2 >= in.len) {
				return false;
			}
			high = hex(in.from[i + 1]);
			low = hex(in.from[i + 2]);
			if (high < 0 || low < 0 || (high == 0 && low == 0)) {
				return false;
			}
			c = (char)(high * 16 + low);
			i += 2;
		}
		if (n + 1 >= size) {
			return false;
		}
		out[n++] = c;
	}
	out[n] = '\0';
	return true;
}

/* It is shown to people, a line at a time. */
static bool is_shown_safely(const char *text)
{
	for (; *text != '\0'; text++) {
		if (iscntrl((unsigned char)*text)) {
			return false;
		}
	}
	return true;
}

static bool number(struct span in, unsigned most, unsigned *value)
{
	size_t i;

	*value = 0;
	for (i = 0; i < in.len; i++) {
		if (in.from[i] < '0' || in.from[i] > '9') {
			return false;
		}
		*value = *value * 10 + (unsigned)(in.from[i] - '0');
		if (*value > most) {
			return false;
		}
	}
	return in.len > 0;
}

static const char *parse_userinfo(struct rlk_url *url, struct span in)
{
	const char *colon = memchr(in.from, ':', in.len);
	struct span user = in, password = {"", 0};

	if (colon != NULL) {
		user.len = (size_t)(colon - in.from);
		password.from = colon + 1;
		password.len = in.len - user.len - 1;
	}
	if (!decode(user, url->user, sizeof url->user)) {
		return "user: too long, or a bad %-escape (write % as %25)";
	}
	if (!decode(password, url->password, sizeof url->password)) {
		return "password: too long, or a bad %-escape (write % as %25)";
	}
	if (url->password[0] == '\0' && (url->user[0] != '\0' || in.len > 0)) {
		return "password: missing (user:password@host, or :password@host)";
	}
	return NULL;
}

/* As in redis://user%3Apassword%40host or redis://host,password=secret. No host has such a name,
 * and it would be shown in messages and sent to the name servers. */
static bool may_have_password(const char *host)
{
	/* Only an IPv6 address has colons, and only its scope may follow it. */
	char after_address = host[strspn(host, "0123456789abcdefABCDEF:.")];

	return strpbrk(host, "@=") != NULL ||
	       (strchr(host, ':') != NULL && after_address != '\0' && after_address != '%');
}

static const char *parse_host(struct rlk_url *url, struct span *in)
{
	struct span host = *in;
	char ascii[RLK_HOST_MAX];
	const char *end;

	if (in->len > 0 && in->from[0] == '[') {
		end = memchr(in->from, ']', in->len);
		if (end == NULL) {
			return "host: '[' without ']'";
		}
		host.from++;
		host.len = (size_t)(end - host.from);
		end++;
	} else {
		end = memchr(in->from, ':', in->len);
		if (end == NULL) {
			end = in->from + in->len;
		}
		host.len = (size_t)(end - in->from);
	}
	in->len -= (size_t)(end - in->from);
	in->from = end;
	if (host.len == 0) {
		return "host: missing";
	}
	if (!decode(host, url->host, sizeof url->host)) {
		return "host: too long, or a bad %-escape";
	}
	if (may_have_password(url->host)) {
		return "host: contains '@', ':' or '='; write a password as :PASSWORD@HOST";
	}
	if (!rlk_idna(url->host, ascii, sizeof ascii)) {
		return "host: too long, or not UTF-8";
	}
	return is_shown_safely(url->host) && strchr(url->host, ' ') == NULL
		       ? NULL
		       : "host: contains a space or a control character";
}

static const char *parse_authority(struct rlk_url *url, struct span in)
{
	const char *bad = parse_host(url, &in);

	if (bad != NULL) {
		return bad;
	}
	url->port = url->group == RLK_URL_SENTINEL ? SENTINEL_PORT_DEFAULT : PORT_DEFAULT;
	if (in.len == 0) {
		return NULL;
	}
	if (in.from[0] != ':') {
		return "host: text after ']'";
	}
	in.from++;
	in.len--;
	if (!number(in, 65535, &url->port) || url->port == 0) {
		return "port: expected a number from 1 to 65535 (an IPv6 address goes in brackets)";
	}
	return NULL;
}

static const char *parse_db(struct rlk_url *url, const char *text)
{
	struct span in = {text, strlen(text)};

	if (in.len == 0) {
		return NULL;
	}
	return number(in, 65535, &url->db) ? NULL : "db: expected a number";
}

static const char *parse_unix(struct rlk_url *url, const char *text)
{
	const char *query = strchr(text, '?');
	struct span path = {text, query == NULL ? strlen(text) : (size_t)(query - text)};

	if (path.len < 2 || text[0] != '/') {
		return "path: expected unix:///path/to/socket";
	}
	if (!decode(path, url->path, sizeof url->path)) {
		return "path: too long, or a bad %-escape";
	}
	if (!is_shown_safely(url->path)) {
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

/* Take "user:password@" off the front of @text, if it is there before the first '/'. */
static const char *take_userinfo(struct rlk_url *url, const char **text)
{
	size_t len = strcspn(*text, "/?#");
	struct span in = {*text, len};
	const char *bad;

	while (in.len > 0 && in.from[in.len - 1] != '@') {
		in.len--;
	}
	if (in.len == 0) {
		return NULL;
	}
	*text += in.len;
	in.len--; /* The '@'. */
	bad = parse_userinfo(url, in);
	return bad != NULL || in.len > 0 ? bad : "user: missing before '@'";
}

/* @query begins with the '?' or '#'. Other Redis clients take options there. */
static const char *refuse_query(const char *query)
{
	if (*query == '#') {
		return "fragment: not supported: remove the '#' and what follows it";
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
	struct span authority = {text, strcspn(text, "/?#")};
	const char *bad = parse_authority(url, authority), *query = strpbrk(text, "?#");

	if (bad != NULL) {
		return bad;
	}
	if (query != NULL) {
		return refuse_query(query);
	}
	text += authority.len;
	return parse_db(url, *text == '/' ? text + 1 : text);
}

/* url->hosts is "host port " for each witness. */
bool rlk_url_next_host(const char **at, char host[RLK_HOST_MAX], unsigned *port)
{
	size_t len = strcspn(*at, " ");
	struct span digits;

	if (len == 0) {
		return false;
	}
	snprintf(host, RLK_HOST_MAX, "%.*s", (int)len, *at);
	digits = (struct span){*at + len + 1, strcspn(*at + len + 1, " ")};
	*at = digits.from + digits.len + 1;
	return number(digits, 65535, port);
}

static bool lists_host(const struct rlk_url *url, const char *host, unsigned port)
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

static struct span take_until(const char **text, const char *ends)
{
	struct span part = {*text, strcspn(*text, ends)};

	*text += part.len;
	return part;
}

static bool skip(const char **text, const char *prefix)
{
	bool found = strncmp(*text, prefix, strlen(prefix)) == 0;

	*text += found ? strlen(prefix) : 0;
	return found;
}

static const char *parse_hosts(struct rlk_url *url, const char **text)
{
	unsigned count = 0;
	const char *bad;
	size_t len = 0;

	do {
		bad = parse_authority(url, take_until(text, ",/?#"));
		if (bad != NULL) {
			return bad;
		}
		if (lists_host(url, url->host, url->port)) {
			return "host: listed twice";
		}
		len += (size_t)snprintf(url->hosts + len, sizeof url->hosts - len, "%s %u ",
					url->host, url->port);
		if (++count > RLK_GROUP_MAX || len >= sizeof url->hosts) {
			return "host: too many: the limits are 64 hosts and 4095 bytes";
		}
	} while (skip(text, ","));
	return url->group == RLK_URL_SENTINEL && count < SENTINELS_MIN
		       ? "host: list at least three Sentinels, each by its own address: "
			 "redis+sentinel://HOST,HOST,HOST/NAME"
		       : NULL;
}

static const char *parse_sentinel(struct rlk_url *url, const char *text)
{
	char *value;

	if (!skip(&text, "/") || !decode(take_until(&text, "/?#"), url->name, sizeof url->name) ||
	    url->name[0] == '\0' || !is_shown_safely(url->name)) {
		return "name: expected redis+sentinel://HOST,HOST,HOST/NAME";
	}
	if (skip(&text, "/") && !number(take_until(&text, "?#"), 65535, &url->db)) {
		return "db: expected a number";
	}
	while (skip(&text, "?") || skip(&text, "&")) {
		value = skip(&text, "sentinel_username=")   ? url->sentinel_user
			: skip(&text, "sentinel_password=") ? url->sentinel_password
							    : NULL;
		if (value == NULL || !decode(take_until(&text, "&#"), value, RLK_SECRET_MAX)) {
			return "query: expected sentinel_username or sentinel_password";
		}
	}
	return *text == '\0' ? NULL : refuse_query(text);
}

static const char *parse_group(struct rlk_url *url, const char *text)
{
	const char *bad = parse_hosts(url, &text);

	url->voters = 1;
	if (bad != NULL) {
		return bad;
	}
	if (url->group == RLK_URL_SENTINEL) {
		return parse_sentinel(url, text);
	}
	skip(&text, "/");
	url->voters = skip(&text, "?voters=3") ? RLK_VOTERS_MAX : 1;
	return *text == '\0' ? NULL : "query: expected redis+cluster://HOST:PORT[?voters=3]";
}

static const struct {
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
};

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

/* As sentinel://, redis+sentinel:// or rediss-sentinel://. */
static bool has_sentinel_scheme(const char *text)
{
	static const char word[] = "sentinel";
	size_t len = strcspn(text, ":"), i;

	for (i = 0; i + strlen(word) <= len; i++) {
		if (strncasecmp(text + i, word, strlen(word)) == 0) {
			return strncmp(text + len, "://", 3) == 0;
		}
	}
	return false;
}

static const char *parse(struct rlk_url *url, const char *text)
{
	const size_t count = sizeof schemes / sizeof schemes[0];
	const char *bad;
	size_t i = 0;

	if (text[0] == '"' || text[0] == '\'') {
		return "scheme: there is a quote in front of it; write the URL without quotes";
	}
	while (i < count && strncasecmp(text, schemes[i].text, strlen(schemes[i].text)) != 0) {
		i++;
	}
	if (i == count && has_sentinel_scheme(text)) {
		return "scheme: Sentinel is not supported, since a failover can lose a lock: list "
		       "independent masters as redis://HOST:PORT";
	}
	if (i == count) {
		return "scheme: expected redis://, rediss://, valkey://, valkeys:// or unix://";
	}
	url->kind = schemes[i].kind;
	url->group = schemes[i].group;
	text += strlen(schemes[i].text);
	if (has_split_password(url, text)) {
		return "password: write / as %2F, ? as %3F and # as %23";
	}
	bad = take_userinfo(url, &text);
	if (bad != NULL) {
		return bad;
	}
	if (url->group != RLK_URL_SERVER) {
		return parse_group(url, text);
	}
	return url->kind == RLK_URL_UNIX ? parse_unix(url, text) : parse_tcp(url, text);
}

/* What may be a password in "/user:password@/path" or "/password@/path", which have one slash too
 * many, or in a second URL that follows the path. */
static struct span find_misplaced_userinfo(const char *path)
{
	const char *first = path + strspn(path, "/"), *end = first + strcspn(first, "/");
	const char *colon = strchr(first, ':'), *at = strrchr(first, '@');
	bool has_drive = colon == first + 1 && (colon[1] == '/' || colon[1] == '\\');

	if (colon != NULL && at != NULL && colon < at && !has_drive &&
	    (colon < end || colon[1] == '/' || first + strcspn(first, ",;| ") < colon)) {
		return (struct span){colon + 1, (size_t)(at - colon - 1)};
	}
	if (at != NULL && end[-1] == '@') {
		return (struct span){first, (size_t)(at - first)};
	}
	return colon == first ? (struct span){first + 1, strlen(first + 1)}
			      : (struct span){path, 0};
}

/* Any path may name a socket, so one that looks like a mistyped URL is used all the same. Only its
 * address, which reports and metrics show, lacks the part that may be a password. */
static void show_path(char *address, size_t size, const char *path)
{
	static const char parameter[] = "password=";
	struct span secret = find_misplaced_userinfo(path);
	size_t i;

	snprintf(address, size, "%.*s%s%s", (int)(secret.from - path), path,
		 secret.len > 0 ? "***" : "", secret.from + secret.len);
	for (i = 0; address[i] != '\0'; i++) {
		if (strncasecmp(address + i, parameter, strlen(parameter)) == 0) {
			i += strlen(parameter);
			snprintf(address + i, size - i, "***");
			return;
		}
	}
}

/* Does a second URL follow, as in the value of REDLOCK_NODES? */
static bool is_list(const char *text)
{
	size_t i;

	text += strcspn(text, ":");
	while ((text = strpbrk(text, ",;| \n")) != NULL) {
		text++;
		for (i = 0; i < sizeof schemes / sizeof schemes[0]; i++) {
			if (strncasecmp(text, schemes[i].text, strlen(schemes[i].text)) == 0) {
				return true;
			}
		}
	}
	return false;
}

void rlk_address_show(char out[RLK_SHOWN_ADDRESS_MAX], const char *host, unsigned port)
{
	snprintf(out, RLK_SHOWN_ADDRESS_MAX, strchr(host, ':') == NULL ? "%s:%u" : "[%s]:%u", host,
		 port);
}

/* A group is shown by its first witness, so that its name does not change in a failover. */
void rlk_url_set_voter(struct rlk_url *url, unsigned voter)
{
	static const char *const names[RLK_VOTERS_MAX] = {"cluster", "cluster-2", "cluster-3"};
	char first[RLK_SHOWN_ADDRESS_MAX];
	const char *at = url->hosts;

	url->voter = voter;
	rlk_url_next_host(&at, url->host, &url->port);
	rlk_address_show(first, url->host, url->port);
	snprintf(url->address, sizeof url->address, "%.*s/%s",
		 RLK_SHOWN_ADDRESS_MAX - RLK_MASTER_NAME_MAX - 1, first,
		 url->group == RLK_URL_SENTINEL ? url->name : names[voter]);
}

const char *rlk_url_parse(struct rlk_url *url, const char *text)
{
	const char *bad;

	memset(url, 0, sizeof *url);
	bad = parse(url, text);
	if (bad != NULL) {
		rlk_url_wipe(url);
		return is_list(text) ? "expected one URL, not a list: pass each URL separately"
				     : bad;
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

bool rlk_url_same_group(const struct rlk_url *a, const struct rlk_url *b)
{
	const char *at = a->hosts;
	struct rlk_address each;

	if (a->group != b->group || strcmp(a->name, b->name) != 0) {
		return false;
	}
	while (rlk_url_next_host(&at, each.host, &each.port)) {
		if (lists_host(b, each.host, each.port)) {
			return true;
		}
	}
	return false;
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
