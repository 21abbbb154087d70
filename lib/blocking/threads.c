/* threads.c - a mutex for any number of threads: each has one of its own behind it.
 *
 * So threads wait for each other in the client's queue, and each has a lease of its own: a thread
 * whose lease has ended cannot release that of the next one.
 *
 * When a thread has released its mutex, another thread may use that again. Until all is freed the
 * list only grows, at its head. So it needs no lock, and callbacks may ask whether the mutex is
 * held. */
#include "mutex.h"

#include <pthread.h>
#include <stdlib.h>

static uintptr_t this_thread(void)
{
	return (uintptr_t)pthread_self();
}

struct redlock_mutex *rlk_thread_mutex(const struct redlock_mutex *mutex)
{
	struct redlock_mutex *own;

	if (mutex == NULL || mutex->pattern == NULL) {
		return (struct redlock_mutex *)mutex;
	}
	own = atomic_load(&mutex->next);
	while (own != NULL && atomic_load(&own->thread) != this_thread()) {
		own = atomic_load(&own->next);
	}
	return own;
}

static struct redlock_mutex *take_unused(const struct redlock_mutex *mutex)
{
	struct redlock_mutex *unused = atomic_load(&mutex->next);
	uintptr_t none = 0;

	while (unused != NULL &&
	       !atomic_compare_exchange_strong(&unused->thread, &none, this_thread())) {
		none = 0;
		unused = atomic_load(&unused->next);
	}
	return unused;
}

int rlk_thread_enter(struct redlock_mutex **own, struct redlock_mutex *mutex,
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
		rlk_thread_note(*own);
		return 0;
	}
	status = rlk_mutex_new_like(own, mutex, error);
	if (status != 0) {
		return status;
	}
	atomic_store(&(*own)->thread, this_thread());
	rlk_thread_note(*own);
	first = atomic_load(&mutex->next);
	do {
		atomic_store(&(*own)->next, first);
	} while (!atomic_compare_exchange_strong(&mutex->next, &first, *own));
	return 0;
}

void rlk_thread_leave(struct redlock_mutex *own)
{
	bool noted;

	if (own != NULL) {
		noted = own->noted;
		if (noted) {
			rlk_thread_forget(own);
		}
		atomic_store(&own->thread, 0);
		if (noted) {
			rlk_mutex_drop(own);
		}
	}
}

/* ---- The end of them all --------------------------------------------------------------------- */

/* If this thread has not unlocked @own, drop its reference now: the thread may run for long, and
 * would keep the memory. */
static bool end_own(struct redlock_mutex *own, bool detach)
{
	own->gone = true;
	if (atomic_load(&own->thread) == this_thread() && own->noted) {
		rlk_thread_forget(own);
		rlk_mutex_drop(own);
	}
	return rlk_mutex_end(own, detach);
}

static bool end_all(struct redlock_mutex *mutex, bool detach)
{
	struct redlock_mutex *own, *next;
	bool kept = false;

	if (mutex == NULL || rlk_blocking_is_forked(mutex->client)) {
		return false; /* In a child: the parent's thread is not here to ask. */
	}
	mutex->gone = true;
	if (mutex->pattern == NULL) {
		return rlk_mutex_end(mutex, detach);
	}
	for (own = atomic_load(&mutex->next); own != NULL; own = next) {
		next = atomic_load(&own->next);
		kept |= end_own(own, detach);
	}
	free(mutex->pattern);
	free(mutex);
	return kept;
}

void redlock_mutex_free(struct redlock_mutex *mutex)
{
	RLK_EXPECT_MUTEX(mutex);
	end_all(mutex, false);
}

bool redlock_mutex_detach(struct redlock_mutex *mutex)
{
	RLK_EXPECT_MUTEX(mutex);
	return end_all(mutex, true);
}
