/* test_restart_guard.c - nodes that may have forgotten a lease do not vote until it must be over.
 */
#include "rig.h"

#include <string.h>
#include <unistd.h>

#define INCARNATION "redlock:incarnation"
#define ALWAYS "appendonly yes\nappendfsync always\n"
#define DEFAULT_MAX_TTL_MS 60000
/* Where the end of the guard is waited for; else it is a minute. */
#define BRIEF_MS 3000

static void rig_guarded(const char *configuration)
{
	rig_open(3, &(struct server_options){.acl = configuration});
	rig.options.guard = REDLOCK_GUARD_ON;
}

/* ---- What a new client believes -------------------------------------------------------------- */

static void become_old(struct server *server)
{
	server_make_old(server);
}

static void restart(struct server *server)
{
	server_kill(server);
	server_start_again(server, true);
}

static void restore_snapshot(struct server *server)
{
	server_make_old(server);
	server_do(server, "SAVE");
	restart(server);
}

static void be_flushed(struct server *server)
{
	server_make_old(server);
	server_do(server, "FLUSHALL");
}

/* Another process had synced every write here. */
static void continue_synced(struct server *server)
{
	server_do(server, "SET " INCARNATION " another:1:1");
}

static void be_synced_now(struct server *server)
{
	server_do(server, "SET " INCARNATION " another:1:0");
}

static void forget_its_age(struct server *server)
{
	server_do(server, "SET " INCARNATION " redlock:trial");
}

static void restart_synced(struct server *server)
{
	continue_synced(server);
	restart(server);
}

static void lose_disk(struct server *server)
{
	continue_synced(server);
	server_restart_empty(server);
}

/* A copy lags behind: what it took over is not all that was granted. */
static void copy_the_last(struct server *server)
{
	struct server *last = &rig.servers.at[2];

	continue_synced(server);
	if (server == last) {
		return;
	}
	server_do(server, "REPLICAOF 127.0.0.1 %u", last->port);
	while (!server_has(server, STRANGER, STRANGER)) {
		server_do(last, "SET %s %s", STRANGER, STRANGER);
		usleep(10000);
	}
	server_do(server, "REPLICAOF NO ONE");
}

static const struct past {
	const char *what, *configuration;
	void (*happens)(struct server *server);
	bool votes;
	enum redlock_guard guard;
} pasts[] = {
	{"new nodes", "", NULL, false, REDLOCK_GUARD_ON},
	{"new nodes without the guard", "", NULL, true, REDLOCK_GUARD_OFF},
	{"nodes that are vouched for", "", NULL, true, REDLOCK_GUARD_DURABLE},
	{"old nodes", "", become_old, true, REDLOCK_GUARD_ON},
	{"restored from a snapshot", "", restore_snapshot, false, REDLOCK_GUARD_ON},
	{"flushed", "", be_flushed, false, REDLOCK_GUARD_ON},
	{"every write synced", ALWAYS, restart_synced, true, REDLOCK_GUARD_ON},
	{"synced only since it started", ALWAYS, be_synced_now, false, REDLOCK_GUARD_ON},
	{"of an unknown age", ALWAYS, forget_its_age, false, REDLOCK_GUARD_ON},
	{"synced once a second", "appendonly yes\nappendfsync everysec", continue_synced, false,
	 REDLOCK_GUARD_ON},
	{"not synced during a rewrite", ALWAYS "no-appendfsync-on-rewrite yes", continue_synced,
	 false, REDLOCK_GUARD_ON},
	{"synced to disks that are lost", ALWAYS, lose_disk, false, REDLOCK_GUARD_ON},
	{"synced as a replica", ALWAYS, copy_the_last, false, REDLOCK_GUARD_ON},
};

static void expect_withheld(struct redlock_lock *lock)
{
	struct outcome outcome;

	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, &outcome), REDLOCK_ENOQUORUM);
	ck_assert_uint_ge(outcome_votes(&outcome, REDLOCK_VOTE_WITHHELD), 2);
	for (size_t i = 0; i < 3; i++) {
		if (outcome.nodes[i].vote == REDLOCK_VOTE_WITHHELD) {
			ck_assert_int_gt(outcome.nodes[i].remaining_ms, 0);
			/* Drift and the grain of clocks come on top. */
			ck_assert_int_le(outcome.nodes[i].remaining_ms,
					 DEFAULT_MAX_TTL_MS * 51LL / 50 + 200);
			ck_assert_str_ne(outcome.errors[i], "");
		}
	}
	rig_until_gone(NAME);
}

RIG_TESTS(nodes_vote_at_once_only_if_they_cannot_have_forgotten_anything, NULL, 0, COUNT(pasts))
{
	const struct past *past = &pasts[_i];
	struct redlock_lock *lock;

	rig_guarded(past->configuration);
	rig.options.guard = past->guard;
	for (size_t i = 0; i < 3 && past->happens != NULL; i++) {
		past->happens(&rig.servers.at[i]);
	}
	rig.client = rig_client();
	lock = rig_lock(NAME);
	if (past->votes) {
		ck_assert_msg(acquire_sync(&rig.loop, lock, 0, NULL) == REDLOCK_OK, "%s",
			      past->what);
	} else {
		expect_withheld(lock);
	}
	redlock_lock_free(lock);
}

/* ---- Servers without memory left ------------------------------------------------------------- */

/* A server without room takes no new key, and a log-in that wants to write one still succeeds. */
RIG_TEST(a_full_server_that_was_restarted_takes_renewals_and_releases, NULL)
{
	struct redlock_lock *lock;

	rig_open(3, &(struct server_options){.durable = true});
	rig.options.guard = REDLOCK_GUARD_ON;
	rig_connect();
	lock = rig_held();
	for (size_t i = 0; i < 3; i++) {
		server_kill(&rig.servers.at[i]);
		rig.servers.at[i].options.acl = "maxmemory 1";
		server_start_again(&rig.servers.at[i], true);
	}
	rig_wait_connected(rig.client, 3);
	ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_OK);
	rig_release(lock);
	rig_until_gone(NAME);
	redlock_lock_free(lock);
}

/* ---- Another server behind the same address -------------------------------------------------- */

/* The connections to two of three nodes lead to fresh servers from now on, and never break. The
 * loop has a fenced lock, too. */
RIG_TESTS(a_server_that_took_over_unseen_does_not_vote, NULL, 0, 2)
{
	struct redlock_client *other;
	struct redlock_lock *first, *second;
	struct outcome outcome;
	struct servers spare;

	rig_guarded("");
	rig.options.ttl_ms = rig.options.max_ttl_ms = BRIEF_MS;
	for (size_t i = 0; i < 3; i++) {
		server_make_old(&rig.servers.at[i]);
		(void)rig_proxy(i);
	}
	rig_connect();
	other = rig_connected_client();
	servers_start(&spare, 2, NULL);
	first = _i ? rig_fenced_lock(rig.client) : rig_lock(NAME);
	second = _i ? rig_fenced_lock(other) : rig_lock_of(other, NAME);
	rig_acquire(first);
	ck_assert_int_eq(extend_sync(&rig.loop, first, NULL), REDLOCK_OK);
	rig_until_heard(rig.client);
	proxy_lead_to(rig.proxies[0], spare.at[0].port);
	proxy_lead_to(rig.proxies[1], spare.at[1].port);
	ck_assert_int_ne(acquire_sync(&rig.loop, second, 0, &outcome), REDLOCK_OK);
	for (size_t i = 0; i < 2; i++) {
		ck_assert(outcome.nodes[i].vote != REDLOCK_VOTE_GRANTED);
	}
	/* And they withhold their votes until the first lease is over. */
	ck_assert_int_eq(acquire_sync(&rig.loop, second, 60000, &outcome), REDLOCK_OK);
	ck_assert(!redlock_lock_held(first));
	redlock_lock_free(first);
	redlock_lock_free(second);
	close_sync(&rig.loop, other);
	close_sync(&rig.loop, rig.client);
	rig.client = NULL;
	servers_finish(&spare);
}
