/* lock_handle.h - struct redlock_lock, which wraps the core's lock.
 *
 * Its functions are in lock/. The struct is declared here because reports, health checks and
 * closing need its members too.
 *
 * The handle of a permit does not use its own core, because each of its slots is a lock. To get
 * from a program's handle to a core, call rlk_lock_current() in lock/handle.h. */
#ifndef RLK_CLIENT_LOCK_HANDLE_H
#define RLK_CLIENT_LOCK_HANDLE_H

#include <redlock/redlock.h>
#include <string.h>

#include "../core/kinds/unless_held.h"
#include "../core/lock.h"
#include "../parse/resource_name.h"
#include "client.h"

struct redlock_lock {
	struct redlock_client *client;
	struct rlk_wait *wait;		     /* The state of on_waiting, or NULL. */
	struct rlk_unless_held *unless_held; /* NULL without that option. */
	uint64_t quorum_wait_ms;	     /* 0 if only the overall wait time applies. */
	struct redlock_mutex *mutex;	     /* The mutex that owns this lock, or NULL. */
	uintptr_t locker;     /* With a mutex: the thread that asked for the lease. */
	const char *resource; /* Stored after the core. */
	size_t resource_len;
	redlock_lock_cb cb[RLK_EVENT_KINDS];
	void *data[RLK_EVENT_KINDS - 1]; /* At-risk and lost share one entry. */
	uint8_t cancelled;		 /* A bit for each cancelled operation. */
	bool releases;			 /* The last operation to end a lease was a release. */
	bool abandoned;			 /* The holding thread has exited without unlocking. */
	bool has_chosen_ttl;		 /* The program has set a TTL for the lock or its client. */
	bool dropped;			 /* Freed in a forked child, whose loop has not run yet. */
	bool is_permit;			 /* This handle is embedded in a struct rlk_permit. */
	struct rlk_lock core;		 /* Must be last, because it ends in a flexible array. */
};

static inline struct redlock_lock *rlk_lock_of(struct rlk_lock *lock)
{
	return RLK_CONTAINER_OF(lock, struct redlock_lock, core);
}

/* Returns the buffer with the supplied owner token, or with the generated token that the program
 * has read last. */
static inline char *rlk_token_buffer(const struct redlock_lock *lock)
{
	return (char *)(lock->core.votes + lock->client->core.room);
}

/* Where the data for the callback of @event is stored. */
static inline void **rlk_data_of(struct redlock_lock *lock, enum rlk_event event)
{
	return &lock->data[event == RLK_RELEASED ? RLK_LOST
			   : event == RLK_LOST	 ? RLK_AT_RISK
						 : event];
}

/* Returns the length of a name. @len may be REDLOCK_TEXT. */
static inline size_t rlk_name_len(const void *name, size_t len)
{
	return len == REDLOCK_TEXT && name != NULL ? strlen(name) : len;
}

#endif
