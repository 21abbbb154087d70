/* mutex_per_thread.c - the option per_thread: each thread has its own mutex behind the handle.
 *
 * Threads therefore wait for each other in the client's queue, and each has its own lease. A thread
 * whose lease has expired cannot release the lease of the next thread.
 *
 * When a thread has released its mutex, another thread may reuse it. Until the handle is freed, the
 * list of mutexes only grows at its head. The list therefore needs no lock, and callbacks may check
 * whether the mutex is held. */
#include "mutex.h"

struct redlock_mutex *rlk_thread_mutex(const struct redlock_mutex *mutex)
{
	struct redlock_mutex *own;

	if (mutex == NULL || mutex->pattern == NULL) {
		return (struct redlock_mutex *)mutex;
	}
	own = atomic_load(&mutex->next);
	while (own != NULL && atomic_load(&own->thread) != rlk_thread_id()) {
		own = atomic_load(&own->next);
	}
	return own;
}

static struct redlock_mutex *take_unused(const struct redlock_mutex *mutex)
{
	struct redlock_mutex *unused = atomic_load(&mutex->next);
	uintptr_t none = 0;

	while (unused != NULL &&
	       !atomic_compare_exchange_strong(&unused->thread, &none, rlk_thread_id())) {
		none = 0;
		unused = atomic_load(&unused->next);
	}
	return unused;
}

int rlk_thread_claim(struct redlock_mutex **own, struct redlock_mutex *mutex,
		     struct redlock_error *error)
{
	struct redlock_mutex *first;
	int status;

	*own = rlk_thread_mutex(mutex);
	if (*own != NULL || mutex == NULL) {
		return 0;
	}
	*own = take_unused(mutex);
	if (*own != NULL) {
		rlk_thread_list(*own);
		return 0;
	}
	status = mutex->new_like(own, mutex, error);
	if (status != 0) {
		return status;
	}
	atomic_store(&(*own)->thread, rlk_thread_id());
	rlk_thread_list(*own);
	first = atomic_load(&mutex->next);
	do {
		atomic_store(&(*own)->next, first);
	} while (!atomic_compare_exchange_strong(&mutex->next, &first, *own));
	return 0;
}

void rlk_thread_unclaim(struct redlock_mutex *own)
{
	bool listed;

	if (own != NULL) {
		listed = own->listed;
		if (listed) {
			rlk_thread_unlist(own);
		}
		atomic_store(&own->thread, 0);
		if (listed) {
			rlk_mutex_drop(own);
		}
	}
}
