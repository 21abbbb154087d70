/* test_misuse.c - mistakes that would crash or hang have an error, or end the program with a
 * message that names the function and the mistake. */
#include <errno.h>
#include <limits.h>
#include <malloc.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "blocking.h"

/* ---- Another thread than that of the loop ---------------------------------------------------- */

static struct {
	struct redlock_lock *lock;
	int acquired, released, made, cancelled, closed, peeked, drained;
	uv_async_t done;
} elsewhere;

static void on_peeked(struct redlock_client *client, int status,
		      const struct redlock_holder *holder, void *data)
{
	(void)client, (void)status, (void)holder, (void)data;
}

static void on_drained(struct redlock_client *client, int status, const void *unused, void *data)
{
	(void)client, (void)status, (void)unused, (void)data;
}

static void *call_elsewhere(void *unused)
{
	struct redlock_lock_options options; /* Of a program whose header had fewer of them. */
	struct redlock_lock *lock;

	(void)unused;
	memset(&options, 0xff, sizeof options);
	redlock_lock_options_init_sized(&options, offsetof(struct redlock_lock_options, shared));
	nap_ms(100); /* The loop waits for events then. */
	elsewhere.made = redlock_lock_new(&lock, rig.client, NAME, REDLOCK_TEXT, &options);
	elsewhere.acquired = redlock_acquire(elsewhere.lock, 0, outcome_take, NULL);
	elsewhere.released = redlock_release(elsewhere.lock, NULL, NULL);
	elsewhere.cancelled = redlock_cancel(elsewhere.lock);
	elsewhere.peeked = redlock_peek(rig.client, NAME, REDLOCK_TEXT, on_peeked, NULL);
	elsewhere.drained = redlock_client_drain(rig.client, on_drained, NULL);
	elsewhere.closed = redlock_client_close(rig.client, NULL, NULL);
	uv_async_send(&elsewhere.done);
	return NULL;
}

static void on_done(uv_async_t *done)
{
	uv_close((uv_handle_t *)done, NULL);
	*(bool *)done->data = true;
}

RIG_TESTS(functions_of_the_loop_refuse_another_thread, rig_3, 0, 2)
{
	struct redlock_lock_options options;
	bool done = false;
	pthread_t thread;

	redlock_lock_options_init(&options);
	options.permits = (uint32_t)_i;
	elsewhere.lock = rig_lock_with(rig.client, NAME, &options);
	elsewhere.done.data = &done;
	uv_async_init(&rig.loop, &elsewhere.done, on_done);
	ck_assert_int_eq(pthread_create(&thread, NULL, call_elsewhere, NULL), 0);
	while (!done) {
		uv_run(&rig.loop, UV_RUN_ONCE);
	}
	pthread_join(thread, NULL);
	ck_assert_int_eq(elsewhere.made, REDLOCK_ETHREAD);
	ck_assert_int_eq(elsewhere.acquired, REDLOCK_ETHREAD);
	ck_assert_int_eq(elsewhere.released, REDLOCK_ETHREAD);
	ck_assert_int_eq(elsewhere.cancelled, REDLOCK_ETHREAD);
	ck_assert_int_eq(elsewhere.peeked, REDLOCK_ETHREAD);
	ck_assert_int_eq(elsewhere.drained, REDLOCK_ETHREAD);
	ck_assert_int_eq(elsewhere.closed, REDLOCK_ETHREAD);
	rig_acquire(elsewhere.lock); /* The thread of the loop goes on. */
	rig_give_back(elsewhere.lock);
}

static void *run_loop(void *outcome)
{
	loop_wait_for(&rig.loop, outcome);
	return NULL;
}

RIG_TEST(the_loop_may_move_to_another_thread, rig_3)
{
	struct redlock_lock *lock = rig_lock(NAME);
	struct outcome outcome = {0};
	pthread_t thread;

	loop_run_ms(&rig.loop, 20);
	ck_assert_int_eq(redlock_acquire(lock, 5000, outcome_take, &outcome), 0);
	ck_assert_int_eq(pthread_create(&thread, NULL, run_loop, &outcome), 0);
	pthread_join(thread, NULL);
	ck_assert_int_eq(outcome.status, 0);
	rig_give_back(lock);
}

/* ---- Twice ----------------------------------------------------------------------------------- */

static void free_mutex_twice(struct redlock_blocking *client)
{
	struct redlock_mutex *mutex = mutex_of(client);

	redlock_mutex_free(mutex);
	redlock_mutex_free(mutex);
}

static void use_freed_mutex(struct redlock_blocking *client)
{
	struct redlock_mutex *mutex = mutex_of(client);

	redlock_mutex_free(mutex);
	redlock_mutex_lock(mutex, 0, NULL);
}

static void close_twice(struct redlock_blocking *client)
{
	redlock_blocking_close(client);
	redlock_blocking_close(client);
}

static const struct {
	void (*make)(struct redlock_blocking *client);
	const char *function, *mistake;
} mistakes[] = {
	{free_mutex_twice, "redlock_mutex_free", "this mutex was already freed"},
	{use_freed_mutex, "redlock_mutex_lock", "this mutex was already freed"},
	{close_twice, "redlock_blocking_close", "this client was already closed"},
};

/* In a process of its own, where the client is its own, too. */
static void make_mistake(int i, int to)
{
	dup2(to, STDERR_FILENO);
	signal(SIGABRT, SIG_DFL);
	alarm(10);
#ifdef M_PERTURB
	/* The library reads a flag in the freed object, which meson would have glibc overwrite with
	 * a random byte (MALLOC_PERTURB_). */
	mallopt(M_PERTURB, 0);
#endif
	mistakes[i].make(opened());
	_exit(0);
}

RIG_TESTS(what_is_ended_twice_ends_the_program_with_a_message, rig_3_alone, 0, 3)
{
	char said[1024] = "";
	ssize_t len = 0, more;
	int ends[2], status;
	pid_t child;

	ck_assert_int_eq(pipe(ends), 0);
	child = fork();
	if (child == 0) {
		make_mistake(_i, ends[1]);
	}
	close(ends[1]);
	while ((more = read(ends[0], said + len, sizeof said - 1 - (size_t)len)) > 0) {
		len += more;
	}
	close(ends[0]);
	ck_assert_int_eq(waitpid(child, &status, 0), child);
	ck_assert_msg(strstr(said, mistakes[_i].function) != NULL, "%s", said);
#ifndef __SANITIZE_ADDRESS__ /* It has a message of its own. */
	ck_assert_msg(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT, "status %d: %s", status,
		      said);
	ck_assert_msg(strstr(said, mistakes[_i].mistake) != NULL, "%s", said);
#endif
}

/* ---- A thread that ends ---------------------------------------------------------------------- */

static _Atomic int lost;

static void on_lost(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *data)
{
	(void)lock, (void)report, (void)data;
	lost = status;
}

static void *lock_and_end(void *mutex)
{
	struct redlock_error error;

	ck_assert_msg(redlock_mutex_lock(mutex, 5000, &error) == 0, "%s", error.text);
	return NULL;
}

RIG_TEST(a_thread_that_ends_without_unlocking_does_not_keep_the_lock_for_ever, rig_3)
{
	struct redlock_blocking *client = opened();
	struct redlock_lock_options options;
	struct redlock_mutex *mutex;
	struct redlock_error error;
	pthread_t thread;

	redlock_lock_options_init(&options);
	options.ttl_ms = 2000;
	options.auto_renew = options.per_thread = true;
	options.on_lost = on_lost;
	mutex = mutex_with(client, &options);
	ck_assert_int_eq(pthread_create(&thread, NULL, lock_and_end, mutex), 0);
	pthread_join(thread, NULL);
	ck_assert_msg(redlock_mutex_lock(mutex, 30000, &error) == 0, "%s", error.text);
	ck_assert_int_eq(lost, REDLOCK_EABANDONED);
	ck_assert_int_eq(redlock_mutex_unlock(mutex, NULL), 0);
	redlock_mutex_free(mutex);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

static void *lock_twice(void *mutex)
{
	ck_assert_int_eq(redlock_mutex_lock(mutex, 30000, NULL), 0);
	ck_assert_int_eq(redlock_mutex_unlock(mutex, NULL), 0);
	ck_assert_int_eq(redlock_mutex_lock(mutex, 30000, NULL), 0);
	ck_assert_int_eq(redlock_mutex_unlock(mutex, NULL), 0);
	return NULL;
}

RIG_TEST(a_mutex_may_be_freed_after_threads_that_have_ended, rig_3)
{
	struct redlock_blocking *client = opened();
	struct redlock_lock_options options;
	struct redlock_mutex *mutex;
	pthread_t threads[4];
	size_t i;

	redlock_lock_options_init(&options);
	options.per_thread = true;
	mutex = mutex_with(client, &options);
	for (i = 0; i < 4; i++) {
		ck_assert_int_eq(pthread_create(&threads[i], NULL, lock_twice, mutex), 0);
	}
	for (i = 0; i < 4; i++) {
		pthread_join(threads[i], NULL);
	}
	ck_assert_int_eq(pthread_create(&threads[0], NULL, lock_and_end, mutex), 0);
	pthread_join(threads[0], NULL);
	redlock_mutex_free(mutex);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

static unsigned count_keys(void)
{
	pthread_key_t keys[PTHREAD_KEYS_MAX];
	unsigned count = 0, i;

	while (count < PTHREAD_KEYS_MAX && pthread_key_create(&keys[count], NULL) == 0) {
		count++;
	}
	for (i = 0; i < count; i++) {
		pthread_key_delete(keys[i]);
	}
	return count;
}

static struct redlock_mutex *mutex_of_threads(struct redlock_blocking *client)
{
	struct redlock_lock_options options;

	redlock_lock_options_init(&options);
	options.per_thread = true;
	return mutex_with(client, &options);
}

/* The system has few keys for the threads of a program, and the program wants some, too. */
RIG_TEST(many_clients_with_mutexes_of_threads_need_one_key, rig_3)
{
	struct redlock_blocking *clients[8];
	struct redlock_mutex *mutexes[8];
	unsigned before = count_keys();
	size_t i;

	for (i = 0; i < 8; i++) {
		clients[i] = opened();
		mutexes[i] = mutex_of_threads(clients[i]);
		ck_assert_int_eq(redlock_mutex_lock(mutexes[i], 30000, NULL), 0);
		ck_assert_int_eq(redlock_mutex_unlock(mutexes[i], NULL), 0);
	}
	ck_assert_uint_eq(count_keys(), before - 1);
	for (i = 0; i < 8; i++) {
		redlock_mutex_free(mutexes[i]);
		ck_assert_int_eq(redlock_blocking_close(clients[i]), 0);
	}
}

static void *detach_and_end(void *mutex)
{
	lock_and_end(mutex);
	ck_assert(redlock_mutex_detach(mutex));
	return NULL;
}

/* The program has let go of it on purpose. */
RIG_TEST(a_mutex_that_its_thread_has_detached_is_renewed_after_the_thread, rig_3)
{
	struct redlock_blocking *client = opened();
	struct redlock_lock_options options;
	unsigned naps = 0;
	pthread_t thread;

	redlock_lock_options_init(&options);
	options.ttl_ms = 2000;
	options.auto_renew = options.per_thread = true;
	options.on_lost = on_lost;
	ck_assert_int_eq(
		pthread_create(&thread, NULL, detach_and_end, mutex_with(client, &options)), 0);
	pthread_join(thread, NULL);
	while (lost == 0 && naps++ < 30) { /* Longer than its lease. */
		nap_ms(100);
	}
	ck_assert_int_eq(redlock_blocking_close(client), 0);
	ck_assert_int_eq(lost, REDLOCK_ECLOSED);
}
