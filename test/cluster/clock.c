/* clock.c - the clocks of the test's process, which a test can set forward. */
#define _GNU_SOURCE /* RTLD_NEXT */
#include "clock.h"

#include <dlfcn.h>
#include <stdatomic.h>
#include <time.h>

#define NS_PER_MS 1000000
#define NS_PER_S 1000000000

/* The threads of the proxies read the clocks too. */
static _Atomic int64_t skipped_ms, suspended_ms, wall_ahead_ms;

void clock_skip(uint64_t ms)
{
	skipped_ms += (int64_t)ms;
}

void clock_suspend(uint64_t ms)
{
	suspended_ms += (int64_t)ms;
}

void clock_set_wall_ahead(int64_t ms)
{
	wall_ahead_ms = ms;
}

static int64_t offset_ms(clockid_t clock)
{
	switch (clock) {
	case CLOCK_BOOTTIME:
		return skipped_ms + suspended_ms;
	case CLOCK_MONOTONIC:
	case CLOCK_MONOTONIC_COARSE:
		return skipped_ms;
	case CLOCK_REALTIME:
		return wall_ahead_ms;
	default:
		return 0;
	}
}

int clock_gettime(clockid_t clock, struct timespec *now)
{
	static _Thread_local int (*real)(clockid_t, struct timespec *);
	int64_t ns;

	if (real == NULL) {
		*(void **)&real = dlsym(RTLD_NEXT, "clock_gettime");
	}
	if (real(clock, now) != 0) {
		return -1;
	}
	ns = (int64_t)now->tv_sec * NS_PER_S + now->tv_nsec + offset_ms(clock) * NS_PER_MS;
	now->tv_sec = (time_t)(ns / NS_PER_S);
	now->tv_nsec = (long)(ns % NS_PER_S);
	return 0;
}
