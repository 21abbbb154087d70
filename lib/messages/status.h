/* status.h - fills a struct redlock_error. */
#ifndef RLK_STATUS_H
#define RLK_STATUS_H

#include <redlock/redlock.h>

/* Write @status and the text to @error, which may be NULL. Control characters are escaped.
 * The arguments may point into @error. Returns @status. */
int rlk_error(struct redlock_error *error, int status, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Write "OPTION: reason" with REDLOCK_EINVAL. @option is a static name in C. */
int rlk_error_about(struct redlock_error *error, const char *option, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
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

/* Like redlock_strerror(), for a lease that is known to have existed. */
static inline const char *rlk_lease_strerror(int status)
{
	return status == REDLOCK_EEXPIRED ? "the lease ran out" : redlock_strerror(status);
}

#endif
