/* driver_protocol.h - talk to bench.py, which has started the nodes. */
#ifndef BENCH_DRIVER_PROTOCOL_H
#define BENCH_DRIVER_PROTOCOL_H

#include "histogram.h"

/** Say that this moment has come, and go on when bench.py has done its part:
 *
 *   hurt   stop the nodes that are to be silent
 *   begin  what is measured begins: read the accounts of the nodes
 *   steady the ramp-up of competing waiters is over
 *   stop   their time is up, and they begin to leave
 *   heal   let them go on
 *   end    it is over: read their accounts again */
void driver_wait(const char *moment);

/** Members of a JSON object: p50, p99 and p99.9, if there are any. */
void driver_print_percentiles(const char *step, const struct histogram *histogram);

/** The same with enough percentiles for a chart. 99.5 is written p995. */
void driver_print_distribution(const char *step, const struct histogram *histogram);

#endif
