/* clock.h - the clocks of the test's process, which a test can set forward.
 *
 * clock.c replaces clock_gettime() for the library and libuv too. A test can therefore go to an
 * exact moment of a long lease without waiting for it, and without racing the scheduler. */
#ifndef REDLOCK_TEST_CLUSTER_CLOCK_H
#define REDLOCK_TEST_CLUSTER_CLOCK_H

#include <stdint.h>

/* Lets @ms pass at once. The wall clock stays as it is, and so still agrees with the nodes. */
void clock_skip(uint64_t ms);
/* Likewise, but timers stand still, as they do while a machine is suspended. */
void clock_suspend(uint64_t ms);
/* Makes the wall clock wrong by @ms. */
void clock_set_wall_ahead(int64_t ms);

#endif
