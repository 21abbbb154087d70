/* output.c - text for people: messages on stderr, as far as -q, -v and --json allow, and tables. */
#include "output.h"

#include "../../lib/messages/escape.h"
#include "../../lib/messages/next_step.h"
#include "../tool.h"

#include <redlock/redlock.h>

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

/* ---- Messages -------------------------------------------------------------------------------- */

static struct out_manner manner;

void out_setup(const struct out_manner *chosen)
{
	manner = *chosen;
}

bool out_verbose(int level)
{
	return !manner.quiet && manner.verbose >= level;
}

const char *out_name(const char *name)
{
	for (char *const *word = manner.hidden; word != NULL && *word != NULL; word++) {
		if (*word == name) {
			return "***";
		}
	}
	return name;
}

void out_logged_in(size_t node)
{
	if (node == manner.hidden_node) {
		manner.hidden = NULL;
	}
}

/* Back to the first column, and clear the line. */
#define CLEAR "\r\033[K"

static bool line_shown;

void out_show_line(const char *line, size_t most)
{
	fprintf(stderr, CLEAR "%.*s", (int)most, line);
	line_shown = true;
}

void out_hide_line(void)
{
	if (line_shown) {
		fputs(CLEAR, stderr);
		line_shown = false;
	}
}

/* One call to stdio for one message: lines of several processes stay whole. A message is
 * one line, whatever the paths and options in it contain. */
OUT_FORMAT(2, 0)
static void say(const char *name, const char *format, va_list values)
{
	char raw[2048], message[sizeof raw];
	char shown[256] = "";
	vsnprintf(raw, sizeof raw, format, values);
	rlk_escape(message, sizeof message, raw);
	if (name != NULL) {
		out_escape_string(shown, sizeof shown, out_name(name));
	}
	out_hide_line();
	fprintf(stderr, "redlock: %s%s%s\n", shown, name != NULL ? ": " : "", message);
}

void out_say(enum out_level level, const char *name, const char *format, ...)
{
	const bool is_printed[] = {
		[OUT_DETAIL] = out_verbose(1),
		[OUT_NOTE] = !manner.quiet && !manner.json,
		[OUT_ERROR] = !manner.quiet,
		[OUT_ALARM] = true,
	};
	if (!is_printed[level]) {
		return;
	}
	va_list values;
	va_start(values, format);
	say(name, format, values);
	va_end(values);
}

int out_usage(const char *verb, const char *format, ...)
{
	va_list values;
	va_start(values, format);
	say(verb, format, values);
	va_end(values);
	fprintf(stderr, "Try 'redlock %s%s--help'.\n", verb != NULL ? verb : "",
		verb != NULL ? " " : "");
	return CODE_USAGE;
}

int out_usage_see(const char *topic, const char *verb, const char *format, ...)
{
	va_list values;
	va_start(values, format);
	say(verb, format, values);
	va_end(values);
	fprintf(stderr, "Try 'redlock help %s'.\n", topic);
	return CODE_USAGE;
}

void out_escape(char *text, size_t size, const void *bytes, size_t length)
{
	const unsigned char *byte = bytes;
	size_t used = 0;
	for (size_t i = 0; i < length; i++) {
		bool plain = byte[i] >= ' ' && byte[i] < 127 && byte[i] != '\\';
		size_t need = plain ? 1 : 4;
		if (used + need >= size) {
			break;
		}
		snprintf(text + used, size - used, plain ? "%c" : "\\x%02x", byte[i]);
		used += need;
	}
	text[used] = '\0';
}

void out_escape_string(char *text, size_t size, const char *string)
{
	out_escape(text, size, string, string != NULL ? strlen(string) : 0);
}

void out_node_error(char *text, size_t size, const char *error, enum redlock_node_error code)
{
	const char *step = rlk_next_step(code);
	size_t length = strlen(error);
	length -= length > 0 && error[length - 1] == '.';
	if (step == NULL) {
		snprintf(text, size, "%s", error);
	} else {
		snprintf(text, size, "%.*s (%s)", (int)length, error, step);
	}
}

bool out_flush(void)
{
	return fflush(stdout) == 0 && !ferror(stdout);
}

/* ---- Tables ---------------------------------------------------------------------------------- */

struct table table_begin(const char *const *head, size_t columns)
{
	struct table table = {.columns = columns};
	table_add(&table, head);
	return table;
}

void table_add(struct table *table, const char *const *texts)
{
	if (table->rows == table->room) {
		void *cells = realloc((void *)table->cells,
				      (2 * table->room + 16) * sizeof *table->cells);
		if (cells == NULL) {
			out_error(NULL, "out of memory: a row is missing");
			return;
		}
		table->cells = cells;
		table->room = 2 * table->room + 16;
	}
	for (size_t i = 0; i < table->columns; i++) {
		table->cells[table->rows][i] = strdup(texts[i]);
	}
	table->rows++;
}

static const char *cell(const struct table *table, size_t row, size_t column)
{
	const char *text = table->cells[row][column];
	return text != NULL ? text : "";
}

/* Characters, not bytes: UTF-8 continuation bytes take no room. */
static size_t width(const char *text)
{
	size_t count = 0;
	for (; *text != '\0'; text++) {
		count += (*text & 0xc0) != 0x80;
	}
	return count;
}

static size_t column_width(const struct table *table, size_t column)
{
	size_t widest = 0;
	for (size_t row = 0; row < table->rows; row++) {
		size_t own = width(cell(table, row, column));
		widest = own > widest ? own : widest;
	}
	return widest;
}

/* The last text of a row is not padded: no line ends with blanks. */
static void write_row(const struct table *table, size_t row, const size_t *widths)
{
	size_t last = table->columns;
	while (last > 1 && cell(table, row, last - 1)[0] == '\0') {
		last--;
	}
	for (size_t i = 0; i < last; i++) {
		const char *text = cell(table, row, i);
		size_t pad = i + 1 < last ? widths[i] - width(text) + 2 : 0;
		printf("%s%*s", text, (int)pad, "");
	}
	putchar('\n');
}

void table_print(struct table *table)
{
	size_t widths[TABLE_COLUMNS_MAX];
	for (size_t i = 0; i < table->columns; i++) {
		widths[i] = column_width(table, i);
	}
	for (size_t row = 0; row < table->rows; row++) {
		write_row(table, row, widths);
		for (size_t i = 0; i < table->columns; i++) {
			free(table->cells[row][i]);
		}
	}
	free((void *)table->cells);
}
