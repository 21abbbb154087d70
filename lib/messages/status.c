/* status.c - the names and texts of statuses, votes and ways, and filling a struct redlock_error.
 */
#include "status.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "append.h"
#include "escape.h"

const char *redlock_version(void)
{
	return REDLOCK_VERSION;
}

#define TEXT(name, value, text)                                                                    \
	case value:                                                                                \
		return text;
#define NAME(name, value, text)                                                                    \
	case value:                                                                                \
		return "REDLOCK_" #name;

const char *redlock_strerror(int status)
{
	switch (status) {
		REDLOCK_ERRORS(TEXT)
	case 0:
		return "ok";
	default:
		return "unknown status";
	}
}

const char *redlock_status_name(int status)
{
	switch (status) {
		REDLOCK_ERRORS(NAME)
	case 0:
		return "REDLOCK_OK";
	default:
		return "unknown";
	}
}

const char *redlock_vote_name(enum redlock_vote vote)
{
	static const char *const names[] = {"none",  "granted",	  "held",	 "missing",
					    "error", "timed out", "unreachable", "withheld"};

	return (unsigned)vote < sizeof names / sizeof names[0] ? names[vote] : "unknown";
}

const char *redlock_way_name(enum redlock_way way)
{
	static const char *const names[] = {"none", "client", "line", "pauses"};

	return (unsigned)way < sizeof names / sizeof names[0] ? names[way] : "unknown";
}

static int write_reason(struct redlock_error *error, int status, const char *format, va_list args)
{
	char text[sizeof error->text];

	if (error != NULL) {
		vsnprintf(text, sizeof text, format, args);
		error->status = status;
		error->option = NULL;
		error->node = error->reason_at = 0;
		rlk_escape(error->text, sizeof error->text, text);
	}
	return status;
}

int rlk_error(struct redlock_error *error, int status, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	write_reason(error, status, format, args);
	va_end(args);
	return status;
}

int rlk_error_of_status(struct redlock_error *error, int status)
{
	return rlk_error(error, status, "%s", redlock_strerror(status));
}

int rlk_error_about(struct redlock_error *error, const char *option, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	write_reason(error, REDLOCK_EINVAL, format, args);
	va_end(args);
	if (error != NULL) {
		error->option = option;
		rlk_error_subject(error, "%s", option);
	}
	return REDLOCK_EINVAL;
}

int rlk_error_of_url(struct redlock_error *error, int status, unsigned number, const char *format,
		     ...)
{
	va_list args;

	va_start(args, format);
	write_reason(error, status, format, args);
	va_end(args);
	if (error != NULL) {
		error->option = "urls";
		error->node = number;
		rlk_error_subject(error, "URL of node %u", number);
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
	write_reason(&subject, 0, format, args);
	va_end(args);
	rlk_append(subject.text, sizeof subject.text, ": ");
	subject.reason_at = (unsigned)strlen(subject.text);
	rlk_append(subject.text, sizeof subject.text, "%s", error->text + error->reason_at);
	memcpy(error->text, subject.text, sizeof error->text);
	error->reason_at = subject.reason_at;
}
