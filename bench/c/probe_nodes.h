/* probe_nodes.h - check that the nodes can be measured at all, and describe them. */
#ifndef BENCH_PROBE_NODES_H
#define BENCH_PROBE_NODES_H

#include "workload.h"

/** Acquire and release one lock, then print the state of each node as a line of JSON. If the lock
 * cannot be acquired, print the library's explanation to stderr instead. Returns an exit status. */
int probe_nodes(const struct plan *plan);

#endif
