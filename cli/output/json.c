/* json.c - writes one JSON object, on one line. */
#include "output.h"

#include <inttypes.h>
#include <stddef.h>

#include "../../lib/util/utf8.h"

/* Names are bytes, JSON is Unicode: what is not UTF-8 becomes U+FFFD. */
static void write_text(FILE *file, const char *text)
{
	const unsigned char *at = (const unsigned char *)text;
	fputc('"', file);
	while (*at != '\0') {
		size_t length = rlk_utf8_length((const char *)at);
		if (length == 0) {
			fputs("\\ufffd", file);
			at++;
			continue;
		}
		if (*at == '"' || *at == '\\') {
			fprintf(file, "\\%c", *at);
		} else if (*at < ' ' || *at == 127) {
			fprintf(file, "\\u%04x", *at);
		} else {
			fwrite(at, 1, length, file);
		}
		at += length;
	}
	fputc('"', file);
}

static void start_member(struct json *json, const char *key)
{
	if (json->comma) {
		fputc(',', json->file);
	}
	json->comma = true;
	if (key != NULL) {
		write_text(json->file, key);
		fputc(':', json->file);
	}
}

void json_begin(struct json *json, FILE *file)
{
	*json = (struct json){.file = file};
	json_open(json, NULL, '{');
}

struct json json_event(FILE *file, const char *event)
{
	struct json json;
	json_begin(&json, file);
	json_string(&json, "event", event);
	return json;
}

bool json_end(struct json *json)
{
	json_close(json, '{');
	fputc('\n', json->file);
	return fflush(json->file) == 0 && !ferror(json->file);
}

void json_string(struct json *json, const char *key, const char *value)
{
	if (value == NULL) {
		json_null(json, key);
		return;
	}
	start_member(json, key);
	write_text(json->file, value);
}

void json_int(struct json *json, const char *key, int64_t value)
{
	start_member(json, key);
	fprintf(json->file, "%" PRId64, value);
}

void json_uint(struct json *json, const char *key, uint64_t value)
{
	start_member(json, key);
	fprintf(json->file, "%" PRIu64, value);
}

void json_bool(struct json *json, const char *key, bool value)
{
	start_member(json, key);
	fputs(value ? "true" : "false", json->file);
}

void json_null(struct json *json, const char *key)
{
	start_member(json, key);
	fputs("null", json->file);
}

void json_open(struct json *json, const char *key, char bracket)
{
	start_member(json, key);
	fputc(bracket, json->file);
	json->comma = false;
}

void json_close(struct json *json, char bracket)
{
	fputc(bracket == '{' ? '}' : ']', json->file);
	json->comma = true;
}
