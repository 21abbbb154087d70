/* settings_parse.c */
#include "../text/duration.h"
#include "../text/file.h"
#include "../text/node_list.h"
#include "../text/secret.h"
#include "../text/words.h"
#include "settings.h"
#include <ctype.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* names.c - the names of settings, and which one was meant; pure. */

#define WORD_MAX 32
#define SLIPS_MAX 2

static const char *const names[RLK_SETTINGS] = {
	[RLK_SETTING_NODES] = "nodes",
	[RLK_SETTING_NODE] = "node",
	[RLK_SETTING_KEY_FORMAT] = "key-format",
	[RLK_SETTING_TLS_CA] = "tls-ca",
	[RLK_SETTING_TLS_CERT] = "tls-cert",
	[RLK_SETTING_TLS_KEY] = "tls-key",
	[RLK_SETTING_CREDENTIALS_FILE] = "credentials-file",
	[RLK_SETTING_MAX_TTL] = "max-ttl",
	[RLK_SETTING_TTL] = "ttl",
	[RLK_SETTING_NODE_TIMEOUT] = "node-timeout",
	[RLK_SETTING_NODE_MAY_CHANGE] = "node-may-change",
	[RLK_SETTING_UNSEEN_FAILOVERS] = "unseen-failovers",
	[RLK_SETTING_MISMATCH] = "mismatch",
};

const char *rlk_setting_name(enum rlk_setting which)
{
	return names[which];
}

/* RLK_SETTINGS: there is none of that name. */
static enum rlk_setting rlk_setting_find(const char *name)
{
	enum rlk_setting which = 0;

	while (which < RLK_SETTINGS && strcmp(names[which], name) != 0) {
		which++;
	}
	return which;
}

static size_t least(size_t a, size_t b, size_t c)
{
	size_t ab = a < b ? a : b;

	return ab < c ? ab : c;
}

/* How many letters have to be put in, left out or changed. */
static size_t count_slips(const char *word, const char *known)
{
	size_t row[WORD_MAX + 1], above, corner, i, j;
	size_t length = strlen(known);

	for (j = 0; j <= length; j++) {
		row[j] = j;
	}
	for (i = 0; word[i] != '\0'; i++) {
		corner = row[0];
		row[0] = i + 1;
		for (j = 0; j < length; j++) {
			above = row[j + 1];
			row[j + 1] = least(above + 1, row[j] + 1, corner + (word[i] != known[j]));
			corner = above;
		}
	}
	return row[length];
}

/* Is @word a slip of the pen for @known, or a longer form of it? */
static bool is_near(const char *word, const char *known)
{
	size_t length = strlen(known);

	if (strlen(word) > WORD_MAX || length > WORD_MAX) {
		return false;
	}
	/* As "tls-ca-file" for "tls-ca". */
	if (strncmp(word, known, length) == 0 && word[length] == '-') {
		return true;
	}
	return count_slips(word, known) <= (length > SLIPS_MAX + 2 ? SLIPS_MAX : 1);
}

/* The name that was probably meant by an unknown @name; or NULL. */
static const char *rlk_setting_near(const char *name)
{
	size_t i;

	for (i = 0; i < RLK_SETTINGS; i++) {
		if (is_near(name, names[i])) {
			return names[i];
		}
	}
	return NULL;
}

/* line.c - a line of a settings file, taken apart; pure.
 *
 * People copy lines from shells, units and other programs' files: so ":" does for "=", "export",
 * "--" and "REDLOCK_" may stand in front of the name, and quotes around the value. */

#define PREFIX "redlock-"

static char *skip_blanks(char *at)
{
	size_t length;

	while ((length = rlk_blank_at(at)) > 0) {
		at += length;
	}
	return at;
}

static bool is_comment(const char *at)
{
	return *at == '#' || *at == ';';
}

/* ---- Name and value -------------------------------------------------------------------------- */

static char *skip_export(char *at)
{
	char *behind = strncmp(at, "export", 6) == 0 ? skip_blanks(at + 6) : at;

	return behind > at + 6 ? behind : at;
}

static void make_plain(char *name)
{
	for (; *name != '\0'; name++) {
		*name = *name == '_' ? '-' : (char)tolower((unsigned char)*name);
	}
}

static bool split_setting(struct rlk_line *line, char *at)
{
	char *end, *sign, *value;

	at = skip_export(at);
	at += strncmp(at, "--", 2) == 0 ? 2 : 0;
	end = at;
	while (isalnum((unsigned char)*end) || *end == '-' || *end == '_') {
		end++;
	}
	sign = skip_blanks(end);
	if (end == at || (*sign != '=' && *sign != ':')) {
		return false;
	}
	value = skip_blanks(sign + 1);
	value += *sign == ':' ? rlk_block_sign(value) : 0;
	*end = '\0';
	make_plain(at);
	line->name = at + (strncmp(at, PREFIX, strlen(PREFIX)) == 0 ? strlen(PREFIX) : 0);
	line->value = value;
	return true;
}

static enum rlk_line_kind rlk_line_split(struct rlk_line *line, char *text)
{
	char *at = skip_blanks(text);
	struct rlk_node_scan pick = {.at = at};

	if (*at == '\0' || is_comment(at)) {
		return RLK_LINE_EMPTY;
	}
	/* The brackets around a list may have lines of their own. */
	if (rlk_node_scan_next(&pick) == 0) {
		return RLK_LINE_EMPTY;
	}
	if (rlk_starts_url(pick.at) || *pick.at == '|') {
		*line = (struct rlk_line){.name = at, .value = at};
		return RLK_LINE_URLS;
	}
	return split_setting(line, at) ? RLK_LINE_SETTING : RLK_LINE_OTHER;
}

/* ---- Around a value -------------------------------------------------------------------------- */

/* If the quote that began at @open ends at @at: the length of the closing quote; else 0. */
static size_t closes(const char *open, const char *at)
{
	size_t length = rlk_quote_at(at);

	/* There are many pairs of the typographic ones. */
	return length > 1 || *at == *open ? length : 0;
}

static const char *unquote(struct rlk_line *line, size_t length)
{
	const char *open = line->value;
	char *end = line->value + length, *behind;

	while (*end != '\0' && closes(open, end) == 0) {
		end++;
	}
	if (*end == '\0') {
		return "its quote is not closed";
	}
	behind = skip_blanks(end + closes(open, end));
	if (*behind != '\0' && !is_comment(behind)) {
		return "there is more behind its closing quote";
	}
	*end = '\0';
	line->value += length;
	return NULL;
}

/* A comment is set off by a blank: a key may have a "#" in it. */
static void cut_comment(char *at)
{
	char *end = at;
	size_t length;
	bool set_off = true;

	while (*at != '\0' && !(set_off && is_comment(at))) {
		length = rlk_blank_at(at);
		set_off = length > 0;
		at += set_off ? length : 1;
		end = set_off ? end : at;
	}
	*end = '\0';
}

/* The value without quotes, blanks around it and a comment behind it. Returns NULL, or what is
 * wrong. */
static const char *rlk_line_unwrap(struct rlk_line *line)
{
	size_t length = rlk_quote_at(line->value);
	const char *wrong = NULL;

	if (length > 0 && *line->value != '<' && *line->value != '>') {
		wrong = unquote(line, length);
	} else {
		cut_comment(line->value);
	}
	return wrong == NULL && line->value[0] == '\0' ? "has no value" : wrong;
}

/* settings_parse.c - what a settings file says: a setting on each line, named like the tool's
 * options.
 *
 * Nothing is skipped but comments: a client that has another list of nodes, another key format or
 * another longest TTL than the others may hold a lock together with one of them. */

#define DAY_MS 86400000
#define NAMES                                                                                      \
	"nodes, key-format, tls-ca, tls-cert, tls-key, credentials-file, max-ttl, ttl, "           \
	"node-timeout, node-may-change, unseen-failovers and mismatch"

struct reader {
	struct rlk_settings *settings;
	unsigned line;
	bool in_list; /* The last setting was a list of nodes, and may go on. */
	char *wrong;
	size_t size;
};

/* ---- Values ---------------------------------------------------------------------------------- */

/* As C:\folder, C:/folder or \\server\share. C:folder is relative. */
static bool is_windows_path(const char *path)
{
	bool letter = (path[0] | 0x20) >= 'a' && (path[0] | 0x20) <= 'z';

	return (letter && path[1] == ':' && (path[2] == '\\' || path[2] == '/')) ||
	       (path[0] == '\\' && path[1] == '\\');
}

static const char *store_path(const struct rlk_settings *settings, const char **to,
			      const char *value)
{
	*to = value;
	if (value[0] == '/' || (settings->windows && is_windows_path(value))) {
		return NULL;
	}
	return settings->windows ? "expected an absolute path, such as C:\\redlock\\file"
				 : "expected the whole path, from / on";
}

static const char *store_ms(uint32_t *to, const char *value)
{
	uint64_t ms = 0;
	const char *wrong = rlk_duration(value, DAY_MS, &ms);

	*to = (uint32_t)ms;
	return wrong == NULL && ms == 0 ? "must be more than 0" : wrong;
}

static const char *store_bool(bool *to, const char *value)
{
	static const char *const words[] = {"no", "yes", "false", "true", "off", "on", "0", "1"};
	size_t i;

	for (i = 0; i < sizeof words / sizeof *words; i++) {
		if (strcasecmp(value, words[i]) == 0) {
			*to = i % 2 == 1;
			return NULL;
		}
	}
	return "expected yes or no";
}

static const char *store_unseen(struct rlk_settings *settings, const char *value)
{
	settings->accepts_unseen_failovers = strcasecmp(value, "accept") == 0;
	settings->options->refuse_unseen_failovers = strcasecmp(value, "refuse") == 0;
	return settings->accepts_unseen_failovers || settings->options->refuse_unseen_failovers
		       ? NULL
		       : "expected accept or refuse";
}

static const char *store_mismatch(enum redlock_mismatch *to, const char *value)
{
	int i = rlk_word_find(rlk_mismatch_words, value, strcasecmp);

	if (i < 0) {
		return "expected tell, refuse or ignore";
	}
	*to = (enum redlock_mismatch)i;
	return NULL;
}

/* There is room for all values of the file. */
static const char *store_credentials_file(struct rlk_settings *settings, const char *value)
{
	const char *path;
	char *name;

	if (settings->credentials_count++ == REDLOCK_NODES_MAX) {
		return "too many of them, 32 at most";
	}
	if (settings->credentials_files[0] != '\0') {
		strcat(settings->credentials_files, "\n");
	}
	name = strcpy(strchr(settings->credentials_files, '\0'), value);
	/* WASI's open() drops leading slashes: //server/share would be on the current drive. */
	if (settings->windows && name[0] == '/' && name[1] == '/') {
		name[0] = name[1] = '\\';
	}
	settings->options->credentials_file = settings->credentials_files;
	return store_path(settings, &path, value);
}

static const char *store(struct rlk_settings *settings, enum rlk_setting which, const char *value)
{
	struct redlock_options *options = settings->options;

	switch (which) {
	case RLK_SETTING_KEY_FORMAT:
		options->key_format = value;
		return NULL;
	case RLK_SETTING_TLS_CA:
		return store_path(settings, &options->tls_ca_file, value);
	case RLK_SETTING_TLS_CERT:
		return store_path(settings, &options->tls_cert_file, value);
	case RLK_SETTING_TLS_KEY:
		return store_path(settings, &options->tls_key_file, value);
	case RLK_SETTING_CREDENTIALS_FILE:
		return store_credentials_file(settings, value);
	case RLK_SETTING_MAX_TTL:
		return store_ms(&options->max_ttl_ms, value);
	case RLK_SETTING_TTL:
		return store_ms(&options->ttl_ms, value);
	case RLK_SETTING_NODE_TIMEOUT:
		return store_ms(&options->node_timeout_ms, value);
	case RLK_SETTING_NODE_MAY_CHANGE:
		return store_bool(&options->node_may_change, value);
	case RLK_SETTING_UNSEEN_FAILOVERS:
		return store_unseen(settings, value);
	case RLK_SETTING_MISMATCH:
		return store_mismatch(&options->mismatch, value);
	default:
		return "no setting with a value";
	}
}

/* ---- Complaints ------------------------------------------------------------------------------ */

/* Returns false, as all functions do that have found something wrong. */
static bool complain(const struct reader *reader, const char *name, const char *what)
{
	snprintf(reader->wrong, reader->size, "line %u: %s%s%s", reader->line, name,
		 name[0] != '\0' ? ": " : "", what);
	return false;
}

/* The unknown name is shown only if it is near a known one: else it may be half of a password. */
static bool complain_of_name(const struct reader *reader, const char *name)
{
	const char *meant = rlk_setting_near(name);
	char what[64];

	if (meant == NULL) {
		return complain(reader, "", "no such setting: there are " NAMES);
	}
	snprintf(what, sizeof what, "no such setting: did you mean %s?", meant);
	return complain(reader, name, what);
}

/* ---- Lines ----------------------------------------------------------------------------------- */

static bool is_list(enum rlk_setting which)
{
	return which == RLK_SETTING_NODES || which == RLK_SETTING_NODE;
}

/* "node" and "credentials-file" may be given once for each node, like the tool's options. */
static bool is_again(const struct rlk_settings *settings, enum rlk_setting which)
{
	const unsigned *lines = settings->lines;

	if (which == RLK_SETTING_NODE) {
		return lines[RLK_SETTING_NODES] > 0;
	}
	return which != RLK_SETTING_CREDENTIALS_FILE &&
	       (lines[which] > 0 || (which == RLK_SETTING_NODES && lines[RLK_SETTING_NODE] > 0));
}

static bool add_urls(const struct reader *reader, const char *name, const char *text)
{
	struct rlk_node_list *nodes = &reader->settings->nodes;
	size_t i = nodes->count;
	const char *wrong = rlk_node_list_add_urls(nodes, text);

	for (; i < nodes->count; i++) {
		nodes->lines[i] = reader->line;
	}
	return wrong == NULL || complain(reader, name, wrong);
}

static bool read_setting(struct reader *reader, struct rlk_line *line)
{
	struct rlk_settings *settings = reader->settings;
	enum rlk_setting which = rlk_setting_find(line->name);
	const char *wrong;

	if (which == RLK_SETTINGS) {
		return complain_of_name(reader, line->name);
	}
	if (is_again(settings, which)) {
		return complain(reader, rlk_setting_name(which), "given twice: keep one");
	}
	if (settings->lines[which] == 0) {
		settings->lines[which] = reader->line;
	}
	reader->in_list = is_list(which);
	if (reader->in_list) {
		return add_urls(reader, rlk_setting_name(which), line->value);
	}
	wrong = rlk_line_unwrap(line);
	if (wrong == NULL) {
		wrong = store(settings, which, line->value);
	}
	return wrong == NULL || complain(reader, rlk_setting_name(which), wrong);
}

static bool read_line(struct reader *reader, char *text)
{
	struct rlk_line line;

	switch (rlk_line_split(&line, text)) {
	case RLK_LINE_EMPTY:
		return true;
	case RLK_LINE_SETTING:
		return read_setting(reader, &line);
	case RLK_LINE_URLS:
		return reader->in_list
			       ? add_urls(reader, "nodes", line.value)
			       : complain(reader, "", "a URL without a name: expected nodes = URL");
	default:
		return complain(reader, "", "expected NAME = VALUE, such as key-format = lock:%s");
	}
}

/* ---- What belongs together ------------------------------------------------------------------- */

static bool complain_of(struct reader *reader, enum rlk_setting which, const char *what)
{
	reader->line = reader->settings->lines[which];
	return complain(reader, rlk_setting_name(which), what);
}

static bool check_nodes(struct reader *reader)
{
	const unsigned *lines = reader->settings->lines;
	const char *wrong;

	if ((lines[RLK_SETTING_NODES] > 0 || lines[RLK_SETTING_NODE] > 0) &&
	    reader->settings->nodes.count == 0) {
		return complain_of(
			reader, lines[RLK_SETTING_NODES] > 0 ? RLK_SETTING_NODES : RLK_SETTING_NODE,
			"names no node: expected URLs such as redis://HOST:PORT");
	}
	wrong = rlk_node_list_end(&reader->settings->nodes);
	if (wrong != NULL) {
		snprintf(reader->wrong, reader->size, "%s", wrong);
	}
	return wrong == NULL;
}

static bool check_together(struct reader *reader)
{
	const unsigned *lines = reader->settings->lines;
	struct redlock_options *options = reader->settings->options;

	if (!check_nodes(reader)) {
		return false;
	}
	if (options->tls_cert_file != NULL && options->tls_key_file == NULL) {
		return complain_of(reader, RLK_SETTING_TLS_CERT, "needs tls-key, too");
	}
	if (options->tls_key_file != NULL && options->tls_cert_file == NULL) {
		return complain_of(reader, RLK_SETTING_TLS_KEY, "needs tls-cert, too");
	}
	if (options->ttl_ms > options->max_ttl_ms && lines[RLK_SETTING_TTL] > 0) {
		return complain_of(reader, RLK_SETTING_TTL,
				   lines[RLK_SETTING_MAX_TTL] > 0
					   ? "longer than max-ttl"
					   : "longer than max-ttl, which is a minute by default");
	}
	if (options->ttl_ms > options->max_ttl_ms) {
		options->ttl_ms = options->max_ttl_ms; /* A lower limit alone lowers both. */
	}
	return true;
}

/* ---- The whole file -------------------------------------------------------------------------- */

bool rlk_settings_parse(struct rlk_settings *settings, const char *bytes, size_t length,
			char *wrong, size_t size)
{
	struct reader reader = {.settings = settings, .wrong = wrong, .size = size};
	char *text = settings->text = rlk_file_normalize(bytes, length), *end;
	bool right = true;

	if (text == NULL) {
		snprintf(wrong, size, "not a text file: save it as plain text");
		return false;
	}
	settings->text_size = strlen(text) + 1;
	settings->credentials_files = calloc(1, settings->text_size);
	if (settings->credentials_files == NULL) {
		snprintf(wrong, size, "out of memory");
		return false;
	}
	for (; right && text != NULL; text = end) {
		end = strchr(text, '\n');
		if (end != NULL) {
			*end++ = '\0';
		}
		reader.line++;
		right = read_line(&reader, text);
	}
	return right && check_together(&reader);
}

void rlk_settings_clear(struct rlk_settings *settings)
{
	rlk_node_list_clear(&settings->nodes);
	if (settings->text != NULL) {
		rlk_wipe(settings->text, settings->text_size);
	}
	free(settings->text);
	free(settings->credentials_files);
	settings->text = settings->credentials_files = NULL;
}
