/* test_mutex_loss.c - after a loss, the operations of a mutex explain it as on_lost does. */
#include <redlock/completions.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "blocking.h"

static struct redlock_blocking *client;
static struct redlock_mutex *mutex;
static struct redlock_completions *completions;
static struct redlock_error loss;
static atomic_bool lost, stalls;

static void on_lost(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *data)
{
	(void)lock, (void)data;
	redlock_report_text(report, status, &loss);
	lost = true;
}

static bool is_lost(void *unused)
{
	(void)unused;
	return lost;
}

static bool has_completed(void *completion)
{
	return redlock_completions_take(completions, (struct redlock_completion *)completion);
}

static void expect_loss(const struct redlock_error *error, int status)
{
	loop_until(&rig.loop, is_lost, NULL, "on_lost is called");
	ck_assert_int_eq(error->status, status);
	ck_assert_str_eq(error->text, loss.text);
	ck_assert_msg(strstr(error->text, "127.0.0.1") != NULL, "no node in: %s", error->text);
}

static void expect_completion(int status)
{
	struct redlock_completion completion;

	do {
		loop_until(&rig.loop, has_completed, &completion, "an operation completes");
	} while (completion.data != mutex);
	expect_loss(&completion.error, status);
}

static void hold(uint32_t permits, uint32_t ttl_ms, redlock_lock_cb on_at_risk)
{
	struct redlock_lock_options options;

	redlock_lock_options_init(&options);
	options.permits = permits;
	options.ttl_ms = ttl_ms;
	options.on_at_risk = on_at_risk;
	options.on_lost = on_lost;
	client = opened();
	mutex = mutex_with(client, &options);
	ck_assert_int_eq(redlock_completions_new(&completions), 0);
	ck_assert_int_eq(redlock_mutex_lock(mutex, LOOP_DEADLINE_MS, NULL), 0);
}

static void finish(void)
{
	redlock_mutex_free(mutex);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
	redlock_completions_free(completions);
}

RIG_TESTS(every_operation_explains_a_loss_until_the_mutex_is_unlocked, rig_3, 0, 2)
{
	const char *key = _i ? NAME "#0" : NAME;
	struct redlock_error error;

	hold((uint32_t)_i, 0, NULL);
	rig_until_everywhere(key, redlock_mutex_token(mutex, NULL));
	ck_assert_int_eq(redlock_mutex_start(mutex, REDLOCK_UNTIL_LOST, 0, completions, mutex), 0);
	rig_do("DEL %s", key);
	for (int i = 0; i < 2; i++) { /* The first one discovers the loss. */
		redlock_mutex_extend(mutex, &error);
		expect_loss(&error, REDLOCK_ELOST);
	}
	expect_completion(REDLOCK_ELOST);
	redlock_mutex_unlock(mutex, &error);
	expect_loss(&error, REDLOCK_ELOST);
	ck_assert_int_eq(redlock_mutex_unlock(mutex, &error), REDLOCK_EEXPIRED);
	ck_assert_ptr_null(strstr(error.text, "127.0.0.1"));
	finish();
}

static void *slow_alloc(size_t count, size_t size, void *data)
{
	(void)data;
	while (stalls && !lost && redlock_mutex_held(mutex)) {
		nap_ms(1);
	}
	return calloc(count, size);
}

static void plain_free(void *memory, void *data)
{
	(void)data;
	free(memory);
}

/* Both operations run in one batch, with no timer between them. An allocation in the first keeps
 * the client's thread busy until the lease has expired. */
static void unlock_too_late(struct redlock_lock *lock, int status,
			    const struct redlock_report *report, void *data)
{
	(void)lock, (void)status, (void)report, (void)data;
	redlock_peek_start(client, NAME, REDLOCK_TEXT, completions, NULL);
	redlock_mutex_start(mutex, REDLOCK_UNLOCK, 0, completions, mutex);
	stalls = true;
}

RIG_TEST(an_unlock_that_discovers_the_expiry_explains_it_too, rig_3)
{
	struct redlock_error error;
	static const struct redlock_allocator allocator = {slow_alloc, plain_free, NULL};

	rig.options.allocator = &allocator;
	hold(0, 1500, unlock_too_late);
	rig_do("ACL SETUSER default -pttl");
	ck_assert_int_eq(redlock_mutex_extend(mutex, NULL), REDLOCK_ENOQUORUM);
	rig_do("ACL SETUSER default +pttl");
	expect_completion(REDLOCK_EEXPIRED);
	redlock_mutex_extend(mutex, &error);
	expect_loss(&error, REDLOCK_EEXPIRED);
	finish();
}
