/* status.c - fills a struct redlock_error. */
#include "status.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "append.h"
#include "escape.h"

__attribute__((format(printf, 4, 0))) static void write_text(struct redlock_error *error,
							     enum redlock_spelling spelling,
							     int status, const char *format,
							     va_list args)
{
	char text[sizeof error->text];
	struct rlk_words spelled;

	if (error != NULL) {
		if (strchr(format, '{') != NULL) {
			spelled = rlk_spell(spelling, format);
			format = spelled.text;
		}
		/* NOLINTNEXTLINE(*valist.Uninitialized): clang-tidy 14 misses the va_start(). */
		vsnprintf(text, sizeof text, format, args);
		error->status = status;
		error->option = NULL;
		error->node = error->reason_at = 0;
		rlk_escape(error->text, sizeof error->text, text);
	}
}

int rlk_error(struct redlock_error *error, int status, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	write_text(error, rlk_usual_spelling, status, format, args);
	va_end(args);
	return status;
}

int rlk_error_spelled(struct redlock_error *error, enum redlock_spelling spelling,
		      const char *option, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	write_text(error, spelling, REDLOCK_EINVAL, format, args);
	va_end(args);
	if (error != NULL) {
		error->option = option;
		rlk_error_subject(error, "%s", rlk_spell_name(spelling, option).text);
	}
	return REDLOCK_EINVAL;
}

int rlk_error_of_url(struct redlock_error *error, int status, unsigned number, const char *format,
		     ...)
{
	va_list args;

	va_start(args, format);
	write_text(error, rlk_usual_spelling, status, format, args);
	va_end(args);
	if (error != NULL) {
		error->option = "urls";
		error->node = number;
		rlk_error_subject(error, "URL of {node} %u", number);
	}
	return status;
}

void rlk_error_subject(struct redlock_error *error, const char *format, ...)
{
	struct redlock_error subject;
	va_list args;

	if (error == NULL) {
		return;
	}
	va_start(args, format);
	write_text(&subject, rlk_usual_spelling, 0, format, args);
	va_end(args);
	rlk_append(subject.text, sizeof subject.text, ": ");
	subject.reason_at = (unsigned)strlen(subject.text);
	rlk_append(subject.text, sizeof subject.text, "%s", error->text + error->reason_at);
	memcpy(error->text, subject.text, sizeof error->text);
	error->reason_at = subject.reason_at;
}
