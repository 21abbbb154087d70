/* output.h - how the command prints: messages on stderr, tables for people, JSON for programs. */
#ifndef CLI_OUTPUT_OUTPUT_H
#define CLI_OUTPUT_OUTPUT_H

#include <redlock/redlock.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* ---- Messages -------------------------------------------------------------------------------- */

#define OUT_FORMAT(text, first) __attribute__((format(printf, text, first)))

/* How talkative. Outcomes go into the JSON object instead when there is one. */
struct out_manner {
	bool quiet;
	bool json;
	int verbose;
	char *const *hidden; /* Arguments that may be the rest of a password, up to a NULL. */
	size_t hidden_node;  /* The index of the node that has this password. */
};

void out_setup(const struct out_manner *manner);
bool out_verbose(int level);
/* Returns @name, or "***" if it is one of the hidden arguments. */
const char *out_name(const char *name);
/* Call when @node has accepted the login, which proves that its password is complete. */
void out_logged_in(size_t node);

/* When a message is printed. */
enum out_level {
	OUT_DETAIL, /* Only with -v. */
	OUT_NOTE,   /* Unless --quiet or --json is given. */
	OUT_ERROR,  /* Unless --quiet is given: for what no member of the JSON object tells. */
	OUT_ALARM   /* Always: for what an administrator has to know while a command runs. */
};

/* Print "redlock: NAME: message"; @name may be NULL. */
void out_say(enum out_level level, const char *name, const char *format, ...) OUT_FORMAT(3, 4);
#define out_detail(...) out_say(OUT_DETAIL, __VA_ARGS__)
#define out_note(...) out_say(OUT_NOTE, __VA_ARGS__)
#define out_error(...) out_say(OUT_ERROR, __VA_ARGS__)
#define out_alarm(...) out_say(OUT_ALARM, __VA_ARGS__)
/* A usage error: always said, with a pointer to the help of @verb (or NULL).
 * Returns CODE_USAGE. */
int out_usage(const char *verb, const char *format, ...) OUT_FORMAT(2, 3);
/* The same, with a pointer to 'redlock help @topic'. */
int out_usage_see(const char *topic, const char *verb, const char *format, ...) OUT_FORMAT(3, 4);

/* Show up to @most bytes of @line on the terminal, until the next message or out_hide_line(). */
void out_show_line(const char *line, size_t most);
void out_hide_line(void);

/* Bytes as text that cannot upset a terminal: \xNN for what is not printable
 * ASCII. Always terminated; cut if @size is too small. */
void out_escape(char *text, size_t size, const void *bytes, size_t length);

/* out_escape() of a string; NULL counts as "". */
void out_escape_string(char *text, size_t size, const char *string);

/* The error of a node, with what to do about it: "ERROR (NEXT STEP)". */
void out_node_error(char *text, size_t size, const char *error, enum redlock_node_error code);

/* Flush stdout; false if anything written to it was lost. */
bool out_flush(void);

/* ---- Tables ---------------------------------------------------------------------------------- */

#define TABLE_COLUMNS_MAX 10

struct table {
	size_t columns;
	size_t rows, room;
	char *(*cells)[TABLE_COLUMNS_MAX];
};

/* Start a table whose first row is @head. */
struct table table_begin(const char *const *head, size_t columns);
/* One row of @table->columns texts, copied. */
void table_add(struct table *table, const char *const *texts);
/* Print it, then free the copies. */
void table_print(struct table *table);

/* ---- JSON: one object, on one line ----------------------------------------------------------- */

struct json {
	FILE *file;
	bool comma; /* The next member follows another one. */
};

void json_begin(struct json *json, FILE *file);
/* Begin an object with its first member, "event". */
struct json json_event(FILE *file, const char *event);
/* Ends the line and flushes; false if the write failed. */
bool json_end(struct json *json);

/* @key is NULL inside an array; a NULL @value is null. */
void json_string(struct json *json, const char *key, const char *value);
void json_int(struct json *json, const char *key, int64_t value);
void json_uint(struct json *json, const char *key, uint64_t value);
void json_bool(struct json *json, const char *key, bool value);
void json_null(struct json *json, const char *key);
/* @bracket: '{' or '['. */
void json_open(struct json *json, const char *key, char bracket);
void json_close(struct json *json, char bracket);

#endif
