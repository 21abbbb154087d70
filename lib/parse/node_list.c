/* node_list.c - parses lists of node URLs, in the forms that redlock_nodes_read() documents.
 *
 * Only comments are skipped, and anything else is an error: a client that asks fewer or more nodes
 * than the others has a different quorum, so two clients could hold the same lock. Error messages
 * never show a password.
 *
 * node_list_scan.c finds the URLs within a line. */
#include "node_list.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../messages/status.h"
#include "../util/secret.h"
#include "file.h"
#include "group_url.h"
#include "url.h"

/* ---- Showing a URL without its password ------------------------------------------------------ */

/* A URL in an error message is often malformed, so its password could be anywhere. Therefore, only
 * the parts that look like a host, a port or a number are shown. */

#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* Length of "host", "host:port" or "[address]:port" at the start of @text. */
static size_t address_length(const char *text)
{
	size_t length = strspn(text, LETTERS DIGITS "-._");
	if (*text == '[') {
		length = 1 + strspn(text + 1, "abcdefABCDEF:." DIGITS);
		length += text[length] == ']';
	}
	size_t port = text[length] == ':' ? strspn(text + length + 1, DIGITS) : 0;
	const char *after = text + length + 1 + port;
	/* A longer number is not a port, and may be the password in "redis://user:password". */
	return port > 0 && port <= 5 && (*after == '\0' || *after == '/') ? (size_t)(after - text)
									  : length;
}

/* Returns true if @path is a database such as "/0", a colon without a port, or empty. */
static bool is_harmless(const char *path)
{
	return strcmp(path, ":") == 0 || *path == '\0' ||
	       (*path == '/' && path[1 + strspn(path + 1, DIGITS)] == '\0');
}

/* Returns true if the word at @host may be a password or the end of one, as in "password%40host",
 * "password:host:port" and "host?password=pass@word". */
static bool may_be_password(const char *url, const char *host, size_t length)
{
	const char *rest = host + length;
	const char *value = strchr(url + strcspn(url, "?&;,"), '=');
	return (value != NULL && value < host) || strstr(rest, "%40") != NULL ||
	       (*rest == ':' && strchr(rest + 1, ':') != NULL);
}

bool rlk_hide_password(char *shown, size_t size, const char *url)
{
	size_t scheme = rlk_group_scheme(url);
	if (scheme > 0) {
		/* If the URL was split before its '@', the credentials look like hosts. */
		snprintf(shown, size, "%.*s://***", (int)scheme, url);
		return true;
	}
	scheme = strspn(url, LETTERS);
	scheme = strncmp(url + scheme, "://", 3) == 0 ? scheme + 3 : 0;
	const char *at = strrchr(url + scheme, '@');
	const char *host = at != NULL ? at + 1 : url + scheme;
	size_t length = address_length(host);
	if (scheme == 0 && memchr(host, ':', length) == NULL) {
		length = 0; /* A single word may be anything. */
	}
	if (may_be_password(url, host, length)) {
		length = 0;
	}
	bool whole = length > 0 && is_harmless(host + length);
	snprintf(shown, size, "%.*s%s%.*s%s", (int)scheme, url, at != NULL ? "***@" : "",
		 (int)length, host, whole ? host + length : "***");
	return length > 0 || scheme > 0;
}

void rlk_blot_passwords(char *list)
{
	char *at = strstr(list, "://");
	at = at != NULL ? at + 3 : list;
	const char *parameter = rlk_password_parameter(at);
	char *rest = at + (parameter != NULL ? (size_t)(parameter - at) : strlen(at));
	for (char *end = strrchr(at, '@'); end != NULL && at < end; at++) {
		*at = '*';
	}
	memset(rest, '*', strlen(rest));
}

/* ---- Adding one URL -------------------------------------------------------------------------- */

#define BOTH_SIDES "expected nodes on both sides of '|'"
#define ONE_ARRAY "expected one JSON array with all URLs"
#define ONLY_URLS "a list has only URLs, separated by commas, spaces, plain quotes or newlines"

struct reader {
	struct rlk_node_list *list;
	unsigned line;	      /* 0 if the text is not from a file. */
	bool named;	      /* "REDLOCK_NODES=" was read. */
	size_t initial_count; /* The length of the list before this text was added. */
};

/* JSON may escape each '/' with a '\'. A valid URL never contains a '\'. */
static void unescape(char *url)
{
	char *to = url;
	for (const char *at = url; *at != '\0'; at++) {
		if (at[0] != '\\' || at[1] != '/') {
			*to++ = *at;
		}
	}
	*to = '\0';
}

__attribute__((format(printf, 2, 3))) static const char *fail(struct reader *reader,
							      const char *format, ...)
{
	char *problem = reader->list->problem;
	size_t size = sizeof reader->list->problem;
	size_t used = 0;
	va_list values;
	if (reader->line > 0) {
		used = (size_t)snprintf(problem, size, "line %u: ", reader->line);
	}
	va_start(values, format);
	/* NOLINTNEXTLINE(*valist.Uninitialized): clang-tidy 14 misses the va_start(). */
	vsnprintf(problem + used, size - used, format, values);
	va_end(values);
	return problem;
}

/* Detects "redis://a,b" and "redis://a|b", where one of two nodes would be omitted. A password may
 * contain those separators. */
static bool has_two_hosts(const char *url)
{
	const char *authority = strstr(url, "://") + 3;
	const char *host = strrchr(authority, '@');
	host = host != NULL ? host + 1 : authority;
	host += strcspn(host, ",|/");
	return *host == ',' || *host == '|';
}

bool rlk_node_list_is_bar(const char *url)
{
	return strcmp(url, RLK_NODE_LIST_BAR) == 0;
}

bool rlk_node_list_ends_in_group(const struct rlk_node_list *list)
{
	return list->count > 0 && rlk_group_scheme(list->urls[list->count - 1]) > 0;
}

size_t rlk_node_list_find_bar(const struct rlk_node_list *list)
{
	size_t at = 0;
	while (at < list->count && !rlk_node_list_is_bar(list->urls[at])) {
		at++;
	}
	return at;
}

static const char *store(struct reader *reader, char *url)
{
	struct rlk_node_list *list = reader->list;
	if (url == NULL) {
		return strerror(ENOMEM);
	}
	list->unfinished = false;
	list->lines[list->count] = reader->line;
	list->urls[list->count++] = url;
	return NULL;
}

static const char *add_bar(struct reader *reader)
{
	struct rlk_node_list *list = reader->list;
	if (list->count == 0) {
		return fail(reader, BOTH_SIDES);
	}
	if (rlk_node_list_find_bar(list) < list->count) {
		return fail(reader, "more than one '|': expected OLD NODES | NEW NODES");
	}
	if (list->array == RLK_ARRAY_CLOSED) {
		list->array = RLK_ARRAY_NONE;
	}
	return store(reader, strdup(RLK_NODE_LIST_BAR));
}

/* An array is the whole list, or one side of the '|'. */
static const char *add_bracket(struct reader *reader, char bracket)
{
	struct rlk_node_list *list = reader->list;
	bool at_start = list->count == reader->initial_count ||
			rlk_node_list_is_bar(list->urls[list->count - 1]);

	if (bracket == '[' ? list->array != RLK_ARRAY_NONE || !at_start
			   : list->array != RLK_ARRAY_OPEN) {
		return fail(reader, "unexpected '%c': " ONE_ARRAY, bracket);
	}
	list->array = bracket == '[' ? RLK_ARRAY_OPEN : RLK_ARRAY_CLOSED;
	return NULL;
}

static const char *refuse_word(struct reader *reader, const char *word)
{
	const char *advice = rlk_advice_for_parameter(word);
	char shown[RLK_SHOWN_MAX];
	if (advice != NULL) {
		return fail(reader, "%s", advice);
	}
	if (*word == '{') {
		return fail(reader, "a JSON object is not a list of nodes: give only the array of "
				    "URLs, for example with jq .nodes");
	}
	return strstr(word, "://") == NULL && rlk_hide_password(shown, sizeof shown, word)
		       ? fail(reader, "'%s' is not a URL: expected redis://HOST:PORT", shown)
		       : fail(reader, "expected a URL such as redis://HOST:PORT: " ONLY_URLS);
}

/* Checks only that @url is one whole entry. The client parses it. */
static const char *check_url(struct reader *reader, const char *url)
{
	const char *after_scheme = url + strspn(url, LETTERS DIGITS "+-._");

	if (rlk_node_list_ends_in_group(reader->list) && !rlk_starts_url(url)) {
		return fail(reader, RLK_GROUP_URL_TORN);
	}
	if (!isalpha((unsigned char)*url) || strncmp(after_scheme, "://", 3) != 0) {
		return refuse_word(reader, url);
	}
	/* In "redis://:p@a;redis://:p@b", the first node would pass for part of a password. */
	if (strstr(after_scheme + 3, "://") != NULL ||
	    strchr(";\\", url[strlen(url) - 1]) != NULL) {
		/* Other clients write their Sentinels as "sentinel://a;sentinel://b". */
		return strncmp(url, "sentinel:", 9) == 0
			       ? fail(reader, "%s", rlk_advice_for_scheme(url))
			       : fail(reader, "unexpected text after a URL: " ONLY_URLS);
	}
	if (reader->list->array == RLK_ARRAY_CLOSED) {
		return fail(reader, "a URL after the ']': " ONE_ARRAY);
	}
	return rlk_group_scheme(url) == 0 && has_two_hosts(url)
		       ? fail(reader, "%s", rlk_advice_for_hosts(url))
		       : NULL;
}

static const char *add_url(struct reader *reader, const char *text, size_t length)
{
	struct rlk_node_list *list = reader->list;
	if (list->count - (rlk_node_list_find_bar(list) < list->count) == REDLOCK_NODES_MAX) {
		return fail(reader, "too many nodes: 32 at most");
	}
	char *url = strndup(text, length);
	if (url == NULL) {
		return strerror(ENOMEM);
	}
	unescape(url);
	const char *problem = check_url(reader, url);
	if (problem != NULL) {
		rlk_wipe(url, length);
		free(url);
		return problem;
	}
	problem = store(reader, url);
	list->unfinished =
		text[length + strspn(text + length, " \t")] == ',' && rlk_group_url_is_open(url);
	return problem;
}

/* ---- Lines ----------------------------------------------------------------------------------- */

/* Add the URLs up to the end of the line or a comment. */
static const char *add_urls(struct reader *reader, const char *from)
{
	const char *problem = NULL;
	struct rlk_node_scan scan = {.at = from};
	size_t length;

	while (problem == NULL && (length = rlk_node_scan_next(&scan)) > 0) {
		if (*scan.at == '|') {
			problem = add_bar(reader);
		} else if (*scan.at == '[' || *scan.at == ']') {
			problem = add_bracket(reader, *scan.at);
		} else {
			problem = add_url(reader, scan.at, length);
		}
		scan.at += length;
	}
	return problem;
}

/* A line may begin with "REDLOCK_NODES=" or "export REDLOCK_NODES=". */
static const char *add_line(struct reader *reader, const char *line)
{
	static const char variable[] = "REDLOCK_NODES";
	const char *name = rlk_skip_export(rlk_skip_blanks(line));
	size_t length = strspn(name, LETTERS DIGITS "_");
	const char *equals = rlk_skip_blanks(name + length);

	if (reader->line > 0 && !rlk_line_is_utf8(line, "#")) {
		return fail(reader, RLK_NOT_UTF8);
	}
	if (length == 0 || *equals != '=' || reader->list->unfinished) {
		return add_urls(reader, line);
	}
	if (length != strlen(variable) || strncmp(name, variable, length) != 0) {
		return fail(reader, "a variable other than %s: " ONLY_URLS, variable);
	}
	if (reader->named || reader->list->count > reader->initial_count) {
		return fail(reader, "a second list of nodes begins here: keep one");
	}
	reader->named = true;
	return add_urls(reader, equals + 1);
}

/* Returns an error message if an array is still open. Sets @reader->line to that of the last entry,
 * for errors about the end of the list. */
static const char *end_array(struct reader *reader)
{
	struct rlk_node_list *list = reader->list;
	bool open = list->array == RLK_ARRAY_OPEN;

	list->array = RLK_ARRAY_NONE;
	reader->line = list->count > 0 ? list->lines[list->count - 1] : 0;
	return open ? fail(reader, "missing ']' at the end of the array") : NULL;
}

/* @line is the number of the first line, or 0 if the text is not from a file. */
static const char *add_text(struct rlk_node_list *list, const char *bytes, size_t length,
			    unsigned line)
{
	struct reader reader = {.list = list, .line = line, .initial_count = list->count};
	char *text = NULL;
	const char *problem = rlk_file_text(&text, bytes, length);
	if (problem != NULL) {
		return problem;
	}
	size_t size = strlen(text);
	for (char *next = text; problem == NULL && next != NULL; reader.line += line > 0) {
		problem = add_line(&reader, strsep(&next, "\n"));
	}
	rlk_wipe(text, size);
	free(text);
	return problem != NULL ? problem : end_array(&reader);
}

/* ---- Lists ----------------------------------------------------------------------------------- */

const char *rlk_node_list_add(struct rlk_node_list *list, const char *text)
{
	return add_text(list, text, strlen(text), 0);
}

const char *rlk_node_list_add_urls(struct rlk_node_list *list, const char *line)
{
	struct reader reader = {.list = list};

	return add_urls(&reader, line);
}

const char *rlk_node_list_end(struct rlk_node_list *list)
{
	struct reader reader = {.list = list};
	const char *problem = end_array(&reader);

	if (problem != NULL || list->count == 0) {
		return problem;
	}
	if (list->unfinished) {
		return fail(&reader, RLK_GROUP_URL_TORN);
	}
	return rlk_node_list_is_bar(list->urls[list->count - 1]) ? fail(&reader, BOTH_SIDES) : NULL;
}

int rlk_node_list_check(const struct rlk_node_list *list, struct redlock_error *error)
{
	struct rlk_url url;
	const char *bad = NULL;
	unsigned number = 0;

	for (size_t i = 0; bad == NULL && i < list->count; i++) {
		if (!rlk_node_list_is_bar(list->urls[i])) {
			bad = rlk_url_parse(&url, list->urls[i]);
			number++;
		}
	}
	rlk_url_wipe(&url);
	if (bad != NULL && error != NULL) {
		rlk_error_of_url(error, REDLOCK_EINVAL, number, "%s", bad);
		rlk_node_list_explain(list, error);
	}
	return bad != NULL ? REDLOCK_EINVAL : 0;
}

void rlk_node_list_explain(const struct rlk_node_list *list, struct redlock_error *error)
{
	size_t at = error->node - 1 + (error->node > rlk_node_list_find_bar(list));
	char url[RLK_SHOWN_MAX] = "***", line[32] = "";

	if (error->node == 0 || at >= list->count) {
		return;
	}
	if (list->lines[at] > 0) {
		snprintf(line, sizeof line, "line %u: ", list->lines[at]);
	}
	/* An entry that follows a password parameter may be the rest of that password. */
	if (at == 0 || rlk_password_parameter(list->urls[at - 1]) == NULL) {
		rlk_hide_password(url, sizeof url, list->urls[at]);
	}
	rlk_error_subject(error, "%s%s%sURL of {node} %u (%s)",
			  list->source != NULL ? list->source : "",
			  list->source != NULL ? ": " : "", line, error->node, url);
}

void rlk_node_list_clear(struct rlk_node_list *list)
{
	for (size_t i = 0; i < list->count; i++) {
		rlk_wipe(list->urls[i], strlen(list->urls[i]));
		free(list->urls[i]);
	}
	list->count = 0;
	list->array = RLK_ARRAY_NONE;
	list->unfinished = false;
}

/* ---- Files ----------------------------------------------------------------------------------- */

#define FILE_MAX_BYTES 1000000 /* A longer file must be the wrong one. */

static const char *add_bytes(struct rlk_node_list *list, const char *bytes, ssize_t length)
{
	size_t before = list->count;
	const char *problem;

	if (length < 0) {
		return errno == EACCES ? "Permission denied: make it readable by the user that "
					 "runs this program"
				       : strerror(errno);
	}
	if (length > FILE_MAX_BYTES) {
		return "too long for a list of nodes: the limit is 1 MB";
	}
	problem = add_text(list, bytes, (size_t)length, 1);
	if (problem == NULL && list->count == before) {
		return "no node in this file";
	}
	return problem == NULL ? rlk_node_list_end(list) : problem;
}

const char *rlk_node_list_read(struct rlk_node_list *list, const char *path)
{
	int file = open(path, O_RDONLY | O_CLOEXEC);
	char *bytes = file < 0 ? NULL : malloc(FILE_MAX_BYTES + 1);
	ssize_t length = bytes == NULL ? -1 : rlk_file_read(file, bytes, FILE_MAX_BYTES + 1);
	const char *problem = add_bytes(list, bytes, length);

	list->source = path;
	if (file >= 0) {
		close(file);
	}
	if (length > 0) {
		rlk_wipe(bytes, (size_t)length);
	}
	free(bytes);
	return problem;
}
