/* status.h - fills a struct redlock_error. In all formats, a {name} is spelled by rlk_spell(). */
#ifndef RLK_STATUS_H
#define RLK_STATUS_H

#include <redlock/redlock.h>

#include "spelling.h"

/* Write @status and the text to @error, which may be NULL. Control characters are escaped.
 * The arguments may point into @error. Returns @status. */
int rlk_error(struct redlock_error *error, int status, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Write "OPTION: reason" with REDLOCK_EINVAL. @option is a static name in C. */
int rlk_error_spelled(struct redlock_error *error, enum redlock_spelling spelling,
		      const char *option, const char *format, ...)
	__attribute__((format(printf, 4, 5)));
/* The same, for a message without durations, which C and Python spell alike. */
#define rlk_error_about(error, ...) rlk_error_spelled(error, rlk_usual_spelling, __VA_ARGS__)
/* Write "URL of node NUMBER: reason". The option is "urls". */
int rlk_error_of_url(struct redlock_error *error, int status, unsigned number, const char *format,
		     ...) __attribute__((format(printf, 4, 5)));
/* Put another subject before the reason of @error, such as the line of a file that set the option.
 * The option and the node stay. The arguments may point into @error. */
void rlk_error_subject(struct redlock_error *error, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Like rlk_error(), with the text of redlock_strerror(). */
static inline int rlk_error_of_status(struct redlock_error *error, int status)
{
	return rlk_error(error, status, "%s", redlock_strerror(status));
}

/* The reason of REDLOCK_WARNING_TLS_UNUSED, which the command words for its own options. */
#define RLK_TLS_UNUSED "no {node} has a rediss:// URL, so "
#define RLK_TLS_IGNORED "the TLS settings are ignored and connections are not encrypted"

/* Like redlock_strerror(), for a lease that is known to have existed. */
static inline const char *rlk_lease_strerror(int status)
{
	return status == REDLOCK_EEXPIRED ? "the lease ran out" : redlock_strerror(status);
}

#endif
