/* driver_protocol.h - communication with bench.py, which controls the nodes. */
#ifndef BENCH_DRIVER_PROTOCOL_H
#define BENCH_DRIVER_PROTOCOL_H

#include "histogram.h"

/** Announce a phase of the run, and wait until bench.py has acted on it:
 *
 *   hurt   freeze or kill the nodes that are to fail
 *   begin  the measurement starts: read the nodes' counters
 *   steady the ramp-up of competing waiters has finished
 *   stop   the waiters' time is up, and they begin to leave
 *   heal   resume the frozen nodes
 *   end    the measurement has finished: read the counters again */
void driver_wait(const char *moment);

/** Print p50, p99 and p99.9 as members of a JSON object, unless the histogram is empty. */
void driver_print_percentiles(const char *step, const struct histogram *histogram);

/** The same with enough percentiles for a chart. 99.5 is written p995. */
void driver_print_distribution(const char *step, const struct histogram *histogram);

#endif
