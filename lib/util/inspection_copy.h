/* inspection_copy.h - keeps the result that redlock_inspect() only lends to its callback. */
#ifndef RLK_INSPECTION_COPY_H
#define RLK_INSPECTION_COPY_H

#include <redlock/redlock.h>

typedef void rlk_escape_fn(char *out, size_t size, const char *text);

/* Returns a copy for free(), or NULL without memory. The texts of nodes and groups pass through
 * @escape, unless that is NULL. */
struct redlock_inspection *rlk_inspection_copy(const struct redlock_inspection *lent,
					       rlk_escape_fn *escape);

#endif
