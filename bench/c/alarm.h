/* alarm.h - a file descriptor that becomes readable at a given nanosecond.
 *
 * The timers of libuv and the timeout of epoll_wait() count milliseconds, which is several times as
 * long as an acquire. A timerfd is also exempt from the kernel's timer slack. */
#ifndef BENCH_ALARM_H
#define BENCH_ALARM_H

#include <stdint.h>

struct alarm {
	int fd;
	uint64_t at_ns;
};

/** Exits if the process has no file descriptor left. */
void alarm_open(struct alarm *alarm);

/** Make the descriptor readable from now_ns() == @at_ns until the time is changed. 0 disarms it. */
void alarm_set(struct alarm *alarm, uint64_t at_ns);

void alarm_close(struct alarm *alarm);

#endif
