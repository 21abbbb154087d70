/* child_process.h - each contender has its block in a process of its own.
 *
 * So its processor time and memory are its alone, nothing of the one before is
 * left in the heap, and one that crashes or hangs does not take the rest along. */
#ifndef BENCH_CHILD_PROCESS_H
#define BENCH_CHILD_PROCESS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Memory that a block and its watcher share. */
struct shared_memory {
	size_t size;
	void *shared;
};

/** Room for @size bytes, zeroed. Returns 0, or -1. */
int shared_memory_open(struct shared_memory *memory, size_t size);
void shared_memory_close(struct shared_memory *memory);

/** Start @play in a child process, beside others perhaps. Returns its number, or -1. */
pid_t child_fork(struct shared_memory *memory, bool (*play)(void *shared, void *data), void *data);

/** Wait for a child until @until_ns (CLOCK_MONOTONIC), then end it. True if it ended with true. */
bool child_await(pid_t child, uint64_t until_ns);

#endif
