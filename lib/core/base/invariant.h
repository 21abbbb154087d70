/* invariant.h - assertions about the library's own state.
 *
 * Only the simulator and sanitizer builds define RLK_CHECK_INVARIANTS. In other builds, a condition
 * is compiled but never evaluated, so it costs nothing and cannot abort the program. */
#ifndef RLK_INVARIANT_H
#define RLK_INVARIANT_H

#include <assert.h>

#if defined(RLK_CHECK_INVARIANTS) && !defined(NDEBUG)
#define RLK_INVARIANT(condition) assert(condition)
/* For bookkeeping that only invariants read. */
#define RLK_FOR_INVARIANTS(expression) ((void)(expression))
#else
#define RLK_INVARIANT(condition) ((void)(0 && (condition)))
#define RLK_FOR_INVARIANTS(expression) ((void)0)
#endif

#endif
