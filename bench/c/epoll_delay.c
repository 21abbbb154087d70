/* The program has a function of its own in the place of that by which libuv waits for events. */
#include "epoll_delay.h"

#include <signal.h>
#include <stddef.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "clock.h"

static unsigned settle_us;

void settle_before_waiting(unsigned pause_us)
{
	settle_us = pause_us;
}

int epoll_pwait(int epoll, struct epoll_event *events, int max, int timeout_ms,
		const sigset_t *signals)
{
	if (settle_us > 0) {
		sleep_ns(settle_us * 1000ULL);
	}
	/* The kernel's set of signals has 64 bits, whatever libc's has. */
	return (int)syscall(SYS_epoll_pwait, epoll, events, max, timeout_ms, signals, 8);
}

int epoll_wait(int epoll, struct epoll_event *events, int max, int timeout_ms)
{
	return epoll_pwait(epoll, events, max, timeout_ms, NULL);
}
