/* status.c - the names and texts of statuses, votes and ways, and filling a struct redlock_error.
 */
#include "status.h"

#include <stdarg.h>
#include <stdio.h>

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

int rlk_error(struct redlock_error *error, int status, const char *format, ...)
{
	char text[sizeof error->text];
	va_list args;

	if (error != NULL) {
		error->status = status;
		va_start(args, format);
		vsnprintf(text, sizeof text, format, args);
		va_end(args);
		rlk_escape(error->text, sizeof error->text, text);
	}
	return status;
}

int rlk_error_of_status(struct redlock_error *error, int status)
{
	return rlk_error(error, status, "%s", redlock_strerror(status));
}
