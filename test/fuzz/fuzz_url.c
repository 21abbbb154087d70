/* fuzz_url.c - any text as a node's URL.
 *
 * What parses has fields within bounds, and written out again it parses to the
 * same. What does not parse leaves nothing of a password anywhere. */
#include <ctype.h>
#include <string.h>

#include "fuzz.h"
#include "parse/url.h"

#define MARK "hush-hush"

static bool has(const void *from, size_t size, const char *text)
{
	const char *bytes = from;
	size_t len = strlen(text), i;

	for (i = 0; i + len <= size; i++) {
		if (memcmp(bytes + i, text, len) == 0) {
			return true;
		}
	}
	return false;
}

static bool is_shown_safely(const char *text)
{
	for (; *text != '\0'; text++) {
		if (iscntrl((unsigned char)*text)) {
			return false;
		}
	}
	return true;
}

#define REQUIRE_ENDED(field) REQUIRE(memchr((field), '\0', sizeof(field)) != NULL)

static void check_group(const struct rlk_url *url)
{
	const char *at = url->hosts;
	struct rlk_address each;
	unsigned count = 0;

	REQUIRE_ENDED(url->hosts);
	REQUIRE_ENDED(url->name);
	REQUIRE_ENDED(url->sentinel_user);
	REQUIRE_ENDED(url->sentinel_password);
	while (rlk_url_next_host(&at, each.host, &each.port)) {
		REQUIRE(each.port > 0 && is_shown_safely(each.host));
		count++;
	}
	REQUIRE(*at == '\0' && count >= 1 && count <= RLK_GROUP_MAX);
	if (url->group == RLK_URL_SENTINEL) {
		REQUIRE(url->name[0] != '\0' && url->voters == 1);
	} else {
		REQUIRE(url->db == 0 && (url->voters == 1 || url->voters == 3));
	}
}

static void check_fields(const struct rlk_url *url)
{
	char port[16];

	REQUIRE_ENDED(url->host);
	REQUIRE_ENDED(url->path);
	REQUIRE_ENDED(url->user);
	REQUIRE_ENDED(url->password);
	REQUIRE_ENDED(url->address);
	REQUIRE(url->db <= 65535);
	REQUIRE(url->user[0] == '\0' || url->password[0] != '\0');
	REQUIRE(is_shown_safely(url->address));
	if (url->kind == RLK_URL_UNIX) {
		REQUIRE(url->path[0] == '/' && url->path[1] != '\0');
		REQUIRE(url->host[0] == '\0');
		REQUIRE(strcmp(url->address, url->path) == 0 ||
			strstr(url->address, "***") != NULL);
		return;
	}
	REQUIRE(url->kind == RLK_URL_TCP || url->kind == RLK_URL_TLS);
	REQUIRE(url->host[0] != '\0' && url->path[0] == '\0');
	REQUIRE(url->port >= 1 && url->port <= 65535);
	if (url->group != RLK_URL_SERVER) {
		check_group(url);
		return;
	}
	snprintf(port, sizeof port, ":%u", url->port);
	REQUIRE(strlen(url->address) > strlen(port));
	REQUIRE(strcmp(url->address + strlen(url->address) - strlen(port), port) == 0);
	REQUIRE(has(url->address, sizeof url->address, url->host));
}

/* ---- Written out again ----------------------------------------------------------------------- */

static void encode(FILE *out, const char *text)
{
	for (; *text != '\0'; text++) {
		fprintf(out, isalnum((unsigned char)*text) ? "%c" : "%%%02X", (unsigned char)*text);
	}
}

static void write_group(const struct rlk_url *url, FILE *out)
{
	const char *at = url->hosts;
	struct rlk_address each;

	while (rlk_url_next_host(&at, each.host, &each.port)) {
		fputs("[", out);
		encode(out, each.host);
		fprintf(out, "]:%u%c", each.port, *at != '\0' ? ',' : '/');
	}
	if (url->group == RLK_URL_CLUSTER) {
		fprintf(out, "?voters=%u", url->voters);
		return;
	}
	encode(out, url->name);
	fprintf(out, "/%u%s", url->db,
		url->sentinel_password[0] != '\0' ? "?sentinel_password=" : "");
	encode(out, url->sentinel_password);
	fputs(url->sentinel_user[0] != '\0' ? "&sentinel_username=" : "", out);
	encode(out, url->sentinel_user);
}

static void write_out(const struct rlk_url *url, FILE *out)
{
	static const char *const schemes[] = {"redis", "rediss", "unix"};
	static const char *const groups[] = {"", "+sentinel", "+cluster"};

	fprintf(out, "%s%s://", schemes[url->kind], groups[url->group]);
	if (url->password[0] != '\0') {
		encode(out, url->user);
		fputs(":", out);
		encode(out, url->password);
		fputs("@", out);
	}
	if (url->group != RLK_URL_SERVER) {
		write_group(url, out);
		return;
	}
	fputs(url->kind == RLK_URL_UNIX ? "/" : "[", out);
	encode(out, url->kind == RLK_URL_UNIX ? url->path + 1 : url->host);
	if (url->kind == RLK_URL_UNIX) {
		fprintf(out, "?db=%u", url->db);
	} else {
		fprintf(out, "]:%u/%u", url->port, url->db);
	}
}

static void check_again(const struct rlk_url *url)
{
	static char text[3 * sizeof *url];
	FILE *out = fmemopen(text, sizeof text, "w");
	struct rlk_url again;

	write_out(url, out);
	fclose(out);
	REQUIRE(rlk_url_parse(&again, text) == NULL);
	REQUIRE(memcmp(&again, url, sizeof again) == 0);
	REQUIRE(rlk_url_same(&again, url));
	REQUIRE(rlk_url_same(url, &again));
}

/* ---- Secrets --------------------------------------------------------------------------------- */

/* Where the password begins, or would begin, in a text that seems to have one; NULL: it does not.
 */
static const char *find_secret(const char *text)
{
	const char *from = strstr(text, "://"), *at, *end;

	if (from == NULL) {
		return NULL;
	}
	from += 3;
	end = from + strcspn(from, "/?#");
	for (at = end; at > from && at[-1] != '@'; at--) {
	}
	if (at == from) {
		return NULL;
	}
	at = memchr(from, ':', (size_t)(at - from));
	return at == NULL ? from : at + 1;
}

/* The same with a mark in the password: wherever the mark turns up, a password would. */
static void check_secret(const char *text, const char *secret)
{
	const char *bad;
	struct rlk_url url;
	char *marked;

	if (secret == NULL || strstr(text, MARK) != NULL) {
		return;
	}
	marked = malloc(strlen(text) + sizeof MARK);
	REQUIRE(marked != NULL);
	sprintf(marked, "%.*s" MARK "%s", (int)(secret - text), text, secret);
	bad = rlk_url_parse(&url, marked);
	REQUIRE(bad == NULL || !has(bad, strlen(bad), MARK));
	REQUIRE(bad == NULL || !has(&url, sizeof url, MARK));
	rlk_url_wipe(&url);
	REQUIRE(!has(&url, sizeof url, MARK));
	free(marked);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
	char *text = malloc(size + 1);
	struct rlk_url url;
	const char *bad, *parameter;

	REQUIRE(text != NULL);
	memcpy(text, bytes, size);
	text[size] = '\0';
	bad = rlk_url_parse(&url, text);
	if (bad == NULL) {
		check_fields(&url);
		check_again(&url);
	} else {
		REQUIRE(strchr(bad, ':') != NULL); /* It names the part. */
		REQUIRE(url.user[0] == '\0' && url.password[0] == '\0');
	}
	check_secret(text, find_secret(text));
	parameter = strstr(text, "?sentinel_password=");
	check_secret(text, parameter != NULL ? strchr(parameter, '=') + 1 : NULL);
	free(text);
	return 0;
}
