/* epoll_delay.c - replaces epoll_wait() and epoll_pwait(), with which libuv waits for events. */
#include "epoll_delay.h"

#include <signal.h>
#include <stddef.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "clock.h"

static unsigned delay_us;

void epoll_delay_set(unsigned pause_us)
{
	delay_us = pause_us;
}

int epoll_pwait(int epoll, struct epoll_event *events, int max, int timeout_ms,
		const sigset_t *signals)
{
	if (delay_us > 0) {
		sleep_ns(delay_us * 1000ULL);
	}
	/* The kernel's signal set has 64 bits, regardless of the size of sigset_t. */
	return (int)syscall(SYS_epoll_pwait, epoll, events, max, timeout_ms, signals, 8);
}

int epoll_wait(int epoll, struct epoll_event *events, int max, int timeout_ms)
{
	return epoll_pwait(epoll, events, max, timeout_ms, NULL);
}
