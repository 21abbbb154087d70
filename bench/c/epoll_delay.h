/* epoll_delay.h - sleep before each wait for events, so that all pending replies have arrived. The
 * client then does the same work in every run. */
#ifndef BENCH_EPOLL_DELAY_H
#define BENCH_EPOLL_DELAY_H

/** Set the length of the sleep. 0 disables it. */
void epoll_delay_set(unsigned pause_us);

#endif
