/* test_thread_locals.c - the library's threads in a program with large thread-local data, which
 * glibc takes out of each thread's stack. */
#define _GNU_SOURCE
#include "blocking.h"

#include <pthread.h>
#include <stdio.h>

/* Larger than the usual default stack of 8 MiB. */
static _Thread_local volatile char scratch[9 << 20];

static void lock_by_host_name(void)
{
	struct redlock_blocking *client;
	struct redlock_mutex *mutex;
	struct redlock_error error;

	scratch[0] = 1;
	for (size_t i = 0; i < 3; i++) {
		(void)snprintf(rig.urls[i], sizeof rig.urls[i], "redis://localhost:%u",
			       rig.servers.at[i].port);
	}
	client = opened();
	mutex = mutex_of(client);
	ck_assert_msg(redlock_mutex_lock(mutex, LOOP_DEADLINE_MS, &error) == 0, "%s", error.text);
	ck_assert_int_eq(redlock_mutex_unlock(mutex, NULL), 0);
	redlock_mutex_free(mutex);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
	ck_assert_int_eq(scratch[0], 1);
}

RIG_TEST(a_blocking_client_resolves_host_names, rig_3_alone)
{
	lock_by_host_name();
}

#ifdef __GLIBC__
/* As under mlockall(), or with a stack limit that exceeds the memory. */
RIG_TEST(host_names_resolve_if_there_is_no_room_for_a_default_stack, rig_3_alone)
{
	pthread_attr_t attr;

	ck_assert_int_eq(pthread_attr_init(&attr), 0);
	ck_assert_int_eq(pthread_attr_setstacksize(&attr, SIZE_MAX / 4 * 3), 0);
	ck_assert_int_eq(pthread_setattr_default_np(&attr), 0);
	ck_assert_int_eq(pthread_attr_destroy(&attr), 0);
	lock_by_host_name();
}
#endif
