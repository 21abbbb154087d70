/* fit.h - is it the hiredis that this library was built with? */
#ifndef RLK_FIT_H
#define RLK_FIT_H

#include <hiredis/async.h>
#include <stdbool.h>

/* Check a context that has just been made, before any other use; @ac may be NULL. False: the
 * context is of another hiredis, and @why says what to do. */
bool rlk_hiredis_fits(const redisAsyncContext *ac, char *why, size_t size);

#endif
