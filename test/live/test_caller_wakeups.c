/* test_caller_wakeups.c - a blocking call wakes its caller once. Nothing is timed here.
 *
 * A caller that is woken while the client's thread holds a mutex may block on it, and then has to
 * be woken a second time. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>

#include "blocking.h"

#define CYCLES 20

static _Thread_local int mutexes_held;
static _Atomic unsigned wakeups, wakeups_under_a_mutex;

static int call_real(const char *name, pthread_mutex_t *mutex)
{
	int (*real)(pthread_mutex_t *);

	*(void **)&real = dlsym(RTLD_NEXT, name);
	return real(mutex);
}

int pthread_mutex_lock(pthread_mutex_t *mutex)
{
	mutexes_held++;
	return call_real("pthread_mutex_lock", mutex);
}

int pthread_mutex_unlock(pthread_mutex_t *mutex)
{
	mutexes_held--;
	return call_real("pthread_mutex_unlock", mutex);
}

void uv_sem_post(uv_sem_t *semaphore)
{
	void (*real)(uv_sem_t *);

	wakeups++;
	wakeups_under_a_mutex += mutexes_held > 0;
	*(void **)&real = dlsym(RTLD_NEXT, "uv_sem_post");
	real(semaphore);
}

RIG_TEST(a_call_wakes_its_caller_once_and_without_holding_a_mutex, rig_3)
{
	struct redlock_blocking *client = opened();
	struct redlock_mutex *mutex = mutex_of(client);

	wakeups = wakeups_under_a_mutex = 0;
	for (unsigned i = 0; i < CYCLES; i++) {
		ck_assert_int_eq(redlock_mutex_lock(mutex, REDLOCK_WAIT_FOREVER, NULL), 0);
		ck_assert_int_eq(redlock_mutex_unlock(mutex, NULL), 0);
	}
	ck_assert_uint_eq(wakeups, CYCLES + CYCLES);
	ck_assert_uint_eq(wakeups_under_a_mutex, 0);
	redlock_mutex_free(mutex);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}
