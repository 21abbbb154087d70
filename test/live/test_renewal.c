/* test_renewal.c - which leases renew themselves, and for how long they report to be valid. */
#include <stdio.h>

#include "blocking.h"
#include "settings_file.h"

#define TTL_MS 900
#define NOT_SET REDLOCK_FLAG_NOT_SET

/* Where the TTL comes from. */
enum ttl { OF_FILE, OF_READ_SETTINGS, OF_CLIENT, OF_LOCK };

static const struct {
	enum ttl ttl;
	enum redlock_scope scope;
	int auto_renew;
	bool has_token, renews;
} rows[] = {
	{OF_FILE, REDLOCK_SCOPE_NONE, NOT_SET, false, true},
	{OF_READ_SETTINGS, REDLOCK_SCOPE_NONE, NOT_SET, false, true},
	{OF_CLIENT, REDLOCK_SCOPE_NONE, NOT_SET, false, false},
	{OF_LOCK, REDLOCK_SCOPE_NONE, NOT_SET, false, false},
	{OF_FILE, REDLOCK_SCOPE_NONE, NOT_SET, true, false},
	{OF_FILE, REDLOCK_SCOPE_NONE, false, false, false},
	{OF_LOCK, REDLOCK_SCOPE_NONE, true, true, true},
	{OF_LOCK, REDLOCK_SCOPE_RELEASES, NOT_SET, true, true},
	{OF_FILE, REDLOCK_SCOPE_RELEASES, false, false, false},
	{OF_FILE, REDLOCK_SCOPE_KEEPS, NOT_SET, true, true},
	{OF_CLIENT, REDLOCK_SCOPE_KEEPS, NOT_SET, false, false},
	{OF_LOCK, REDLOCK_SCOPE_KEEPS, true, false, true},
};
#define ROWS (sizeof rows / sizeof *rows)

/* A client of the machine's settings, whose TTL is TTL_MS. */
static struct redlock_client *client_for(enum ttl ttl)
{
	struct redlock_settings *settings;
	struct redlock_options own, *options = &own;
	struct redlock_client *client;
	char text[1024];

	make_file();
	write_file(text, (size_t)snprintf(text, sizeof text, "nodes = %s %s %s\nttl = %dms\n",
					  rig.urls[0], rig.urls[1], rig.urls[2], TTL_MS));
	ck_assert_int_eq(redlock_settings_read(&settings, NULL), 0);
	redlock_options_init(&own);
	if (ttl == OF_READ_SETTINGS) {
		options = settings->options;
	} else if (ttl == OF_CLIENT) {
		own.ttl_ms = TTL_MS;
	}
	options->guard = REDLOCK_GUARD_OFF;
	options->node_timeout_ms = TTL_MS / 3;
	ck_assert_int_eq(redlock_client_new(&client, &rig.loop, settings->urls,
					    ttl == OF_READ_SETTINGS ? settings->url_count : 0,
					    options, NULL),
			 0);
	redlock_settings_free(settings);
	unlink(path);
	rig_wait_up(client, 3);
	return client;
}

RIG_TEST(a_lease_is_renewed_unless_the_program_has_chosen_expiry, rig_3_alone)
{
	struct redlock_client *clients[OF_LOCK + 1];
	struct redlock_lock *locks[ROWS];

	for (enum ttl ttl = OF_FILE; ttl <= OF_LOCK; ttl++) {
		clients[ttl] = client_for(ttl);
	}
	for (size_t i = 0; i < ROWS; i++) {
		struct redlock_lock_options options;
		const char name[] = {(char)('a' + i), '\0'};

		redlock_lock_options_init(&options);
		options.ttl_ms = rows[i].ttl == OF_LOCK ? TTL_MS : 0;
		options.scope = rows[i].scope;
		options.auto_renew = rows[i].auto_renew;
		options.token = rows[i].has_token ? "ours" : NULL;
		options.token_len = 4;
		locks[i] = rig_lock_with(clients[rows[i].ttl], name, &options);
		rig_acquire_brief(locks[i]);
	}
	loop_run_ms(&rig.loop, TTL_MS + 100);
	for (size_t i = 0; i < ROWS; i++) {
		ck_assert_msg(redlock_lock_held(locks[i]) == rows[i].renews, "row %zu", i);
		redlock_lock_free(locks[i]);
	}
	for (enum ttl ttl = OF_FILE; ttl <= OF_LOCK; ttl++) {
		close_sync(&rig.loop, clients[ttl]);
	}
}

RIG_TEST(renewal_by_default_does_not_keep_the_loop_alive, rig_3_alone)
{
	struct redlock_lock *lock;

	rig.client = client_for(OF_FILE);
	lock = rig_lock(NAME);
	rig_acquire_brief(lock);
	redlock_client_unref(rig.client);
	uv_run(&rig.loop, UV_RUN_DEFAULT);
	ck_assert(redlock_lock_held(lock));
	redlock_lock_free(lock);
}

RIG_TEST(renewal_by_default_stops_when_the_program_drops_the_mutex, rig_3_alone)
{
	struct redlock_blocking *client;
	struct redlock_mutex *dropped, *next;

	rig.options.ttl_ms = REDLOCK_TTL_NOT_SET;
	rig.options.max_ttl_ms = TTL_MS;
	client = opened();
	dropped = mutex_of(client);
	next = mutex_of(client);
	ck_assert_int_eq(redlock_mutex_lock(dropped, LOOP_DEADLINE_MS, NULL), 0);
	ck_assert(redlock_mutex_detach(dropped));
	ck_assert_int_eq(redlock_mutex_lock(next, LOOP_DEADLINE_MS, NULL), 0);
	redlock_mutex_free(next);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

/* The lease ends a little early, and its keys are then released. */
RIG_TESTS(a_lease_lasts_as_long_as_it_reports, rig_3, 0, 2)
{
	struct redlock_lock_options options;

	for (int round = 0; round < 20; round++) {
		struct outcome lost = {0}, acquired = {0};
		struct redlock_lock *lock;
		uint64_t until_ms;

		redlock_lock_options_init(&options);
		options.max_hold_ms = 30;
		options.on_lost = outcome_take;
		options.data = &lost;
		lock = rig_lock_with(rig.client, NAME, &options);
		until_ms = loop_clock_ms();
		ck_assert_int_eq(acquire_sync(&rig.loop, lock, LOOP_DEADLINE_MS, &acquired), 0);
		if (_i == 0) {
			until_ms = loop_clock_ms();
			until_ms += redlock_lock_validity_ms(lock);
		} else {
			until_ms += acquired.report.validity_ms;
		}
		while (!lost.done) {
			loop_turn(&rig.loop);
		}
		ck_assert_uint_ge(lost.at_ms, until_ms);
		redlock_lock_free(lock);
	}
}
