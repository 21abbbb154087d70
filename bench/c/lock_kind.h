/* lock_kind.h - the locks that a plan asks for, whichever API creates them. */
#ifndef BENCH_LOCK_KIND_H
#define BENCH_LOCK_KIND_H

#include <redlock/redlock.h>

#include "workload.h"

/* The arguments of redlock_lock_new_all() and redlock_mutex_new_all(). */
struct lock_kind {
	struct redlock_resource resources[REDLOCK_RESOURCES_MAX];
	size_t count;
	struct redlock_lock_options options;
	char names[REDLOCK_RESOURCES_MAX][NAME_BYTES_MAX + RESOURCE_NAME_MAX];
};

/** Describe a lock on @name. @index is its position among the locks of all processes. */
void lock_kind_init(struct lock_kind *kind, const struct plan *plan, const char *name,
		    uint32_t index);

/** The number of callers that run cycles, including their rivals. */
uint32_t lock_kind_callers(const struct plan *plan);

/** Describe the lock of one of those callers. Returns its client, which is 0 or 1. */
unsigned lock_kind_of_caller(struct lock_kind *kind, const struct plan *plan, uint32_t caller);

#endif
