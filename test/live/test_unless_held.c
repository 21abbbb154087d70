/* test_unless_held.c - a wait that ends when another owner is certain to have the lock, and not
 * before. That takes a node timeout, so these clients have a short one. */
#include "waiter.h"

static void start(struct waiter *waiter, struct redlock_client *client)
{
	struct redlock_lock_options options;

	redlock_lock_options_init(&options);
	options.unless_held = true;
	memset(waiter, 0, sizeof *waiter);
	waiter->lock = rig_lock_with(client, NAME, &options);
	ck_assert_int_eq(
		redlock_acquire(waiter->lock, REDLOCK_WAIT_FOREVER, outcome_take, &waiter->outcome),
		REDLOCK_OK);
}

static void expect_held(struct waiter *waiter)
{
	loop_wait_for(&rig.loop, &waiter->outcome);
	ck_assert_msg(waiter->outcome.status == REDLOCK_EHELD, "%s",
		      redlock_status_name(waiter->outcome.status));
	ck_assert(!waiter->outcome.held);
	redlock_lock_free(waiter->lock);
}

static void set(size_t node, const char *owner)
{
	server_do(&rig.servers.at[node], "SET " NAME " %s PX 600000", owner);
}

RIG_TEST(the_wait_ends_if_one_owner_has_the_lock_on_a_quorum, rig_5_impatient)
{
	struct waiter waiter;

	for (size_t i = 1; i < 4; i++) {
		set(i, "winner");
	}
	start(&waiter, rig.client);
	expect_held(&waiter);
	rig_do("DEL " NAME);
}

RIG_TEST(it_ends_so_although_a_minority_hangs, rig_5_impatient)
{
	struct waiter waiter;

	for (size_t i = 0; i < 5; i++) {
		set(i, "winner");
	}
	rig_hang(2);
	start(&waiter, rig.client);
	expect_held(&waiter);
	rig_go_on(2);
	rig_do("DEL " NAME);
}

/* Two clients have two nodes each, so that no client can have a quorum; then one of them has. */
RIG_TEST(it_goes_on_while_votes_are_split, rig_5_impatient)
{
	struct waiter waiter;

	for (size_t i = 0; i < 4; i++) {
		set(i, i % 2 == 0 ? "one" : "two");
	}
	start(&waiter, rig.client);
	expect_still_waiting(&waiter, 1500);
	set(1, "one");
	expect_held(&waiter);
	rig_do("DEL " NAME);
}

RIG_TEST(after_a_split_it_gets_the_lock_that_no_client_has, rig_5_impatient)
{
	struct waiter waiter;

	for (size_t i = 0; i < 4; i++) {
		set(i, i % 2 == 0 ? "one" : "two");
	}
	start(&waiter, rig.client);
	expect_still_waiting(&waiter, 300);
	stranger_leaves();
	expect_won(&waiter);
	finish(&waiter);
}

static void on_refused(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *data)
{
	struct redlock_error error;

	redlock_report_text(report, status, &error);
	ck_assert_ptr_nonnull(strstr(error.text, "no holder was confirmed"));
	outcome_take(lock, status, report, data);
}

RIG_TEST(without_a_wait_a_split_is_not_reported_as_a_holder, rig_5)
{
	struct redlock_lock_options options;
	struct outcome outcome = {0};
	struct redlock_lock *lock;

	for (size_t i = 0; i < 4; i++) {
		set(i, i % 2 == 0 ? "one" : "two");
	}
	redlock_lock_options_init(&options);
	options.unless_held = true;
	lock = rig_lock_with(rig.client, NAME, &options);
	ck_assert_int_eq(redlock_acquire(lock, 0, on_refused, &outcome), REDLOCK_OK);
	loop_wait_for(&rig.loop, &outcome);
	ck_assert_int_eq(outcome.status, REDLOCK_ETIMEDOUT);
	redlock_lock_free(lock);
	rig_do("DEL " NAME);
}

/* The marker of readers does not tell whether one of them has a quorum. */
RIG_TEST(what_is_no_single_owner_does_not_end_it, rig_5)
{
	struct waiter waiter;

	/* Readers would notify a waiting client at their end, so it does not look before. */
	do_everywhere("SET " NAME " " REDLOCK_OWNER_READERS " PX 3000");
	start(&waiter, rig.client);
	expect_still_waiting(&waiter, 500);
	expect_won(&waiter);
	finish(&waiter);
}

RIG_TEST(another_lock_of_the_same_client_is_another_owner, rig_5_impatient)
{
	struct redlock_lock *holder = rig_held();
	struct waiter waiter;

	start(&waiter, rig.client);
	expect_held(&waiter);
	rig_give_back(holder);
}

/* So a job is not done again, whichever client is asked next. */
RIG_TEST(a_lease_that_this_client_has_left_is_held, rig_5_impatient)
{
	struct redlock_lock *done = rig_held();
	struct waiter waiter;

	ck_assert_int_eq(redlock_leave(done), REDLOCK_OK);
	redlock_lock_free(done);
	start(&waiter, rig.client);
	expect_held(&waiter);
	rig_do("DEL " NAME);
}

RIG_TESTS(a_record_is_held_after_its_client_has_closed, rig_5_impatient, 0, 2)
{
	struct redlock_client *client;
	struct redlock_lock *done;
	struct outcome stored = {0};
	struct waiter waiter;

	client = rig_connected_client();
	done = rig_lock_of(client, NAME);
	ck_assert_int_eq(redlock_remember(done, 600000, NULL, NULL), REDLOCK_EEXPIRED);
	rig_acquire(done);
	ck_assert_int_eq(redlock_remember(done, 0, NULL, NULL), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_remember(done, UINT32_MAX, outcome_take, &stored), REDLOCK_OK);
	ck_assert(!redlock_lock_held(done));
	ck_assert_int_eq(redlock_remember(done, 600000, NULL, NULL), REDLOCK_EBUSY);
	ck_assert_int_eq(redlock_release(done, NULL, NULL), REDLOCK_EBUSY);
	if (_i == 0) {
		loop_wait_for(&rig.loop, &stored);
	}
	close_sync(&rig.loop, client);
	redlock_lock_free(done);
	ck_assert_int_eq(stored.status, _i == 0 ? REDLOCK_OK : REDLOCK_ECLOSED);
	start(&waiter, rig.client);
	expect_held(&waiter);
	rig_do("DEL " NAME);
}

RIG_TEST(readers_permits_and_supplied_tokens_leave_no_record, rig_5)
{
	for (unsigned kind = 0; kind < 3; kind++) {
		struct redlock_lock_options options;
		struct redlock_lock *lock;

		redlock_lock_options_init(&options);
		options.shared = kind == 0;
		options.permits = kind == 1;
		options.token = kind == 2 ? "mine" : NULL;
		options.token_len = kind == 2 ? 4 : 0;
		lock = rig_lock_with(rig.client, NAME, &options);
		rig_acquire(lock);
		ck_assert_int_eq(redlock_remember(lock, 600000, NULL, NULL), REDLOCK_EUNSUPPORTED);
		rig_give_back(lock);
	}
}

/* The first resource names the work. Another client may have the other one for work of its own. */
RIG_TESTS(of_several_resources_the_first_one_decides, rig_5_impatient, 0, 2)
{
	static const struct redlock_resource both[][2] = {{{NAME, 9}, {"also", 4}},
							  {{"also", 4}, {NAME, 9}}};
	struct redlock_lock_options options;
	struct waiter waiter = {0};

	redlock_lock_options_init(&options);
	options.unless_held = true;
	do_everywhere("SET " NAME " winner PX 600000");
	ck_assert_int_eq(redlock_lock_new_all(&waiter.lock, rig.client, both[_i], 2, &options), 0);
	ck_assert_int_eq(
		redlock_acquire(waiter.lock, REDLOCK_WAIT_FOREVER, outcome_take, &waiter.outcome),
		REDLOCK_OK);
	if (_i == 0) {
		expect_held(&waiter);
		rig_do("DEL " NAME);
		return;
	}
	expect_still_waiting(&waiter, 500);
	stranger_leaves();
	expect_won(&waiter);
	finish(&waiter);
}

RIG_TESTS(it_may_be_freed_at_any_moment, rig_5, 0, 8)
{
	struct waiter waiter;

	set(0, "one");
	set(1, "one");
	set(2, "two");
	set(3, "two");
	start(&waiter, rig.client);
	loop_run_ms(&rig.loop, (uint64_t)_i);
	redlock_lock_free(waiter.lock);
	loop_wait_for(&rig.loop, &waiter.outcome);
	ck_assert_int_eq(waiter.outcome.status, REDLOCK_ECANCELED);
	rig_do("DEL " NAME);
}

/* Each of them has a client of its own, as on ten machines: one gets the lock, whatever the votes
 * were, and no other. */
RIG_TESTS(of_ten_clients_that_ask_at_once_one_gets_the_lock, rig_5_impatient, 0, 2)
{
	struct redlock_client *clients[10];
	struct waiter waiters[10];
	size_t won = 0, winner = 0;

	for (size_t i = 0; i < 10; i++) {
		clients[i] = rig_connected_client();
	}
	for (size_t i = 0; i < 10; i++) {
		start(&waiters[i], clients[i]);
	}
	for (size_t i = 0; i < 10; i++) {
		loop_wait_for(&rig.loop, &waiters[i].outcome);
		if (waiters[i].outcome.status == REDLOCK_OK) {
			winner = i;
			won++;
		} else {
			ck_assert_int_eq(waiters[i].outcome.status, REDLOCK_EHELD);
			redlock_lock_free(waiters[i].lock);
		}
	}
	ck_assert_uint_eq(won, 1);
	finish(&waiters[winner]);
	for (size_t i = 0; i < 10; i++) {
		close_sync(&rig.loop, clients[i]);
	}
}
