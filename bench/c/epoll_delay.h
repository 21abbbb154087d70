/* epoll_delay.h - sleep before each wait for events, so that all answers that will come are there by
 * then: the client then has the same work in each run. */
#ifndef BENCH_SETTLE_H
#define BENCH_SETTLE_H

/** From now on, pause for @pause_us; 0: do not. */
void settle_before_waiting(unsigned pause_us);

#endif
