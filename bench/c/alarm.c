#include "alarm.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "clock.h"

void alarm_open(struct alarm *alarm)
{
	*alarm = (struct alarm){.fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC)};
	if (alarm->fd < 0) {
		perror("cannot create a timer");
		exit(EXIT_FAILURE);
	}
}

void alarm_set(struct alarm *alarm, uint64_t at_ns)
{
	if (at_ns != alarm->at_ns) {
		struct itimerspec when = {.it_value = {.tv_sec = (time_t)(at_ns / NS_PER_S),
						       .tv_nsec = (long)(at_ns % NS_PER_S)}};

		alarm->at_ns = at_ns;
		timerfd_settime(alarm->fd, TFD_TIMER_ABSTIME, &when, NULL);
	}
}

void alarm_close(struct alarm *alarm)
{
	close(alarm->fd);
}
