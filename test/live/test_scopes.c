/* test_scopes.c - mutexes with the option scope: closing their client, and how a loss is told. */
#include <pthread.h>
#include <stdatomic.h>

#include "blocking.h"

static _Atomic int warnings[REDLOCK_WARNING_LOST + 1], loss;

static void on_warning(struct redlock_client *client, const struct redlock_warning *warning,
		       void *data)
{
	(void)client, (void)data;
	ck_assert_str_eq(warning->subject, NAME);
	warnings[warning->kind]++;
}

static void on_lost(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *data)
{
	(void)lock, (void)report, (void)data;
	loss = status;
}

static struct redlock_lock_options scoped(void)
{
	struct redlock_lock_options options;

	redlock_lock_options_init(&options);
	options.scope = REDLOCK_SCOPE_RELEASES;
	options.on_lost = on_lost;
	rig.options.on_warning = on_warning;
	return options;
}

static struct redlock_mutex *locked(struct redlock_blocking *client,
				    const struct redlock_lock_options *options, const char *key)
{
	struct redlock_mutex *mutex = mutex_with(client, options);

	ck_assert_int_eq(redlock_mutex_lock(mutex, LOOP_DEADLINE_MS, NULL), 0);
	rig_until_count(key, NULL, 0);
	return mutex;
}

static void until_lost(int status)
{
	while (loss == 0) {
		nap_ms(1);
	}
	ck_assert_int_eq(loss, status);
}

/* ---- Closing --------------------------------------------------------------------------------- */

static _Atomic bool is_closed;

static void *close_client(void *client)
{
	ck_assert_int_eq(redlock_blocking_close(client), 0);
	is_closed = true;
	return NULL;
}

/* A lock, a reader or a permit, whose scope ends by an unlock or a free. */
RIG_TESTS(a_close_releases_the_lock_of_another_thread_when_its_scope_ends, rig_3_alone, 0, 6)
{
	struct redlock_lock_options options = scoped();
	struct redlock_blocking *client = opened();
	const char *key = _i / 2 == 2 ? NAME "#0" : NAME;
	struct redlock_mutex *mutex;
	pthread_t closer;

	options.shared = _i / 2 == 1;
	options.permits = _i / 2 == 2;
	mutex = locked(client, &options, key);
	ck_assert_int_eq(pthread_create(&closer, NULL, close_client, client), 0);
	until_lost(REDLOCK_ECLOSED);
	ck_assert(!redlock_mutex_held(mutex));
	nap_ms(100);
	ck_assert_uint_eq(rig_count(key, NULL), 0);
	ck_assert(!is_closed);
	if (_i % 2 == 0) {
		ck_assert_int_eq(redlock_mutex_unlock(mutex, NULL), REDLOCK_ECLOSED);
	} else {
		redlock_mutex_free(mutex);
		mutex = NULL;
	}
	rig_until_gone(key);
	pthread_join(closer, NULL);
	redlock_mutex_free(mutex);
	ck_assert_int_eq(warnings[REDLOCK_WARNING_LOST], 0);
}

RIG_TESTS(a_close_inside_a_scope_leaves_its_keys_to_expire, rig_3_alone, 0, 2)
{
	struct redlock_lock_options options = scoped();
	struct redlock_blocking *client = opened();
	const char *key = _i == 1 ? NAME "#0" : NAME;
	struct redlock_mutex *mutex;

	options.permits = (uint32_t)_i;
	mutex = locked(client, &options, key);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
	ck_assert_int_eq(loss, REDLOCK_ECLOSED);
	redlock_mutex_free(mutex);
	ck_assert_uint_eq(rig_count(key, NULL), 0);
	rig_do("DEL %s", key);
}

/* ---- Losses ---------------------------------------------------------------------------------- */

/* The lease expires, or its keys are deleted. The scope then ends by a free, by an unlock without
 * an error, or by one that returns the error. */
RIG_TESTS(a_scope_warns_of_a_loss_unless_it_takes_the_error, rig_3_alone, 0, 6)
{
	struct redlock_lock_options options = scoped();
	struct redlock_blocking *client = opened();
	bool expires = _i % 2 == 0;
	struct redlock_mutex *mutex;
	struct redlock_error error;
	struct redlock_stats stats;

	options.max_hold_ms = expires ? 300 : 0;
	mutex = locked(client, &options, NAME);
	if (expires) {
		until_lost(REDLOCK_EEXPIRED);
	} else {
		rig_do("DEL %s", NAME);
	}
	if (_i / 2 > 0) {
		ck_assert_int_eq(redlock_mutex_unlock(mutex, _i / 2 == 2 ? &error : NULL),
				 expires ? REDLOCK_EEXPIRED : REDLOCK_ELOST);
	}
	redlock_mutex_free(mutex);
	ck_assert_int_eq(redlock_blocking_drain(client, LOOP_DEADLINE_MS), 0);
	ck_assert_int_eq(redlock_blocking_stats(client, &stats), 0);
	ck_assert_uint_eq(stats.locks_now, 0);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
	ck_assert_int_eq(warnings[REDLOCK_WARNING_LOST], _i / 2 < 2);
}

RIG_TESTS(keeping_a_mutex_reports_a_loss_and_lengthens_nothing, rig_3_alone, 0, 2)
{
	struct redlock_lock_options options = scoped();
	struct redlock_blocking *client = opened();
	struct redlock_mutex *mutex;

	options.scope = REDLOCK_SCOPE_KEEPS;
	mutex = locked(client, &options, NAME);
	rig_do("PEXPIRE %s %d", NAME, _i == 0 ? 1000 : 0);
	ck_assert_int_eq(redlock_mutex_keep(mutex, NULL), _i == 0 ? 0 : REDLOCK_ELOST);
	ck_assert_int_eq(redlock_mutex_unlock(mutex, NULL), REDLOCK_EEXPIRED);
	redlock_mutex_free(mutex);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
	ck_assert_uint_eq(rig_count(NAME, NULL), _i == 0 ? 0 : 3);
	nap_ms(1000);
	ck_assert_uint_eq(rig_count(NAME, NULL), 3);
}

/* Renewed by default, renewed on request, and left before its first renewal. */
RIG_TESTS(leaving_warns_if_a_chosen_ttl_was_renewed_by_default, rig_3_alone, 0, 3)
{
	struct redlock_lock_options options = scoped();
	struct redlock_blocking *client = opened();
	struct redlock_mutex *mutex;

	options.ttl_ms = _i == 2 ? 60000 : 1200;
	options.auto_renew = _i == 1 ? true : REDLOCK_FLAG_NOT_SET;
	mutex = locked(client, &options, NAME);
	nap_ms(600);
	ck_assert_int_eq(redlock_mutex_leave(mutex), 0);
	redlock_mutex_free(mutex);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
	ck_assert_int_eq(warnings[REDLOCK_WARNING_RENEWED], _i == 0);
	rig_do("DEL %s", NAME);
}
