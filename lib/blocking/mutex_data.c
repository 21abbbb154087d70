/* mutex_data.c - the name of a mutex, the data of its program, and the way back to it from what its
 * callbacks get. */
#include "../client/client.h"
#include "../lock/semaphore.h"
#include "mutex.h"

/* All threads have the same. */
static const struct redlock_mutex *any_of(const struct redlock_mutex *mutex)
{
	return mutex != NULL && mutex->pattern != NULL ? atomic_load(&mutex->next) : mutex;
}

const char *redlock_mutex_resource(const struct redlock_mutex *mutex, size_t *len)
{
	const struct redlock_mutex *any = any_of(mutex);

	return any == NULL	   ? NULL
	       : any->lock != NULL ? redlock_lock_resource(any->lock, len)
				   : redlock_semaphore_resource(any->semaphore, len);
}

void rlk_mutex_say(const struct redlock_mutex *mutex, struct redlock_error *error, int status,
		   const struct redlock_report *report)
{
	size_t len = 0;
	const char *resource = redlock_mutex_resource(mutex, &len);

	rlk_say(error, resource, len, status, report);
}

void *redlock_mutex_data(const struct redlock_mutex *mutex)
{
	const struct redlock_mutex *any = any_of(mutex);

	return any == NULL	   ? NULL
	       : any->lock != NULL ? redlock_lock_data(any->lock)
				   : redlock_semaphore_data(any->semaphore);
}

void redlock_mutex_set_data(struct redlock_mutex *mutex, void *data)
{
	struct redlock_mutex *own = (struct redlock_mutex *)any_of(mutex);

	for (; own != NULL; own = atomic_load(&own->next)) {
		redlock_lock_set_data(own->lock, data);
		redlock_semaphore_set_data(own->semaphore, data);
	}
}

static struct redlock_mutex *whole_of(const struct redlock_mutex *mutex)
{
	return mutex == NULL || mutex->gone ? NULL : mutex->whole;
}

struct redlock_mutex *redlock_lock_mutex(const struct redlock_lock *lock)
{
	return lock == NULL ? NULL : whole_of(lock->mutex);
}

struct redlock_mutex *redlock_semaphore_mutex(const struct redlock_semaphore *semaphore)
{
	return semaphore == NULL ? NULL : whole_of(semaphore->mutex);
}
