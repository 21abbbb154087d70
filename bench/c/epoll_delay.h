/* epoll_delay.h - sleep before each wait for events, so that all answers that will come are there
 * by then: the client then has the same work in each run. */
#ifndef BENCH_EPOLL_DELAY_H
#define BENCH_EPOLL_DELAY_H

/** From now on, pause for @pause_us; 0: do not. */
void epoll_delay_set(unsigned pause_us);

#endif
