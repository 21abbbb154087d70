/* test_without_scripts.c - users who may not run scripts: a lock works without them on servers that
 * have SET IFEQ. On older ones the client says which right is missing, and leaves no key behind. */
#include "rig.h"

#include <hiredis/hiredis.h>
#include <stdio.h>
#include <string.h>

#define INCARNATION "redlock:incarnation"
#define PASSWORD "hunter2"
#define KEYS " on >" PASSWORD " resetkeys ~orders:* ~" INCARNATION " resetchannels -@all "
/* As docs/protocol.md has them. */
#define WITHOUT_SCRIPTS "+set +get +pttl +time +info +config|get"
#define TO_LOCK WITHOUT_SCRIPTS " +del +pexpire +eval +evalsha"

static void rig_users(void)
{
	rig_open(3, &(struct server_options){.acl = "user default off\n"
						    "user plain" KEYS WITHOUT_SCRIPTS "\n"
						    "user timeless" KEYS "+set +get +pttl +info\n"
						    "user texts" KEYS TO_LOCK " -evalsha\n"
						    "user locks" KEYS TO_LOCK});
}

static void rig_guarded(void)
{
	rig_users();
	rig.options.guard = REDLOCK_GUARD_ON;
	rig.options.ttl_ms = rig.options.max_ttl_ms = 1000;
}

static bool is_native(void)
{
	return server_sets_if_equal(&rig.servers.at[0]);
}

/* A client whose nodes are connected, if they ever will be. */
static struct redlock_client *client_as(const char *user)
{
	char login[64];
	struct redlock_client *client;

	(void)snprintf(login, sizeof login, "%s:" PASSWORD "@", user);
	rig_reach(login, "");
	client = rig_client();
	if (is_native() || strcmp(user, "locks") == 0 || strcmp(user, "texts") == 0) {
		rig_wait_connected(client, 3);
	}
	return client;
}

/* A quorum at least says which right is missing, and no key is set. */
static void expect_told(struct redlock_lock *lock, const char *words)
{
	rig_expect_no_quorum(lock, words);
	ck_assert_uint_eq(rig_count(NAME, NULL), 3);
}

/* ---- Without the right ----------------------------------------------------------------------- */

RIG_TESTS(a_lock_works_without_scripts_or_names_the_right_that_is_missing, rig_users, 0, 3)
{
	static const char *const users[] = {"plain", "timeless", "texts"};
	struct redlock_lock *lock;

	rig.client = client_as(users[_i]);
	lock = rig_lock(NAME);
	for (int i = 0; i < 3; i++) {
		if (is_native() || strcmp(users[_i], "texts") == 0) {
			rig_expect_works();
		} else {
			expect_told(lock, "'eval'");
		}
	}
	redlock_lock_free(lock);
}

RIG_TEST(what_only_a_script_can_do_names_the_right_that_is_missing, rig_users)
{
	static const struct redlock_resource two[] = {{NAME, sizeof NAME - 1}, {"orders:18", 9}};
	struct redlock_lock_options options;
	struct redlock_lock *locks[3];
	struct redlock_stats stats;

	rig.client = client_as("plain");
	redlock_lock_options_init(&options);
	options.shared = true;
	locks[0] = rig_fenced_lock(rig.client);
	locks[1] = rig_lock_with(rig.client, NAME, &options);
	ck_assert_int_eq(redlock_lock_new_all(&locks[2], rig.client, two, 2, NULL), 0);
	for (size_t i = 0; i < 3; i++) {
		expect_told(locks[i], "'eval'");
		redlock_lock_free(locks[i]);
	}
	rig_until_heard(rig.client);
	ck_assert_int_eq(redlock_client_stats(rig.client, &stats), 0);
	ck_assert_uint_eq(stats.debts_now, 0);
}

RIG_TEST(a_right_that_is_taken_away_leaves_the_key_or_its_release_to_the_server, rig_users)
{
	struct redlock_lock *lock;
	char token[REDLOCK_TOKEN_MAX + 1];

	rig.client = client_as("locks");
	rig_expect_works(); /* So that scripts go by digest. */
	lock = rig_held();
	rig_token(lock, token, sizeof token);
	rig_do("ACL SETUSER locks -eval -evalsha");
	if (is_native()) {
		(void)release_sync(&rig.loop, lock, NULL);
		rig_until_gone(NAME); /* By the next connection. */
	} else {
		ck_assert_int_eq(release_sync(&rig.loop, lock, NULL), REDLOCK_ENOQUORUM);
		rig_until_heard(rig.client);
		ck_assert_uint_eq(rig_count(NAME, token), 3);
		ck_assert_int_gt(server_pttl(&rig.servers.at[0], NAME), 0);
		rig_do("DEL " NAME);
	}
	redlock_lock_free(lock);
}

/* ---- Servers without scripts ----------------------------------------------------------------- */

static void rig_without_scripts(void)
{
	rig_open(3, &(struct server_options){
			    .acl = "rename-command EVAL \"\"\nrename-command EVALSHA \"\""});
	rig.client = rig_client();
}

RIG_TEST(servers_without_scripts_are_told_of_and_keep_no_key, rig_without_scripts)
{
	struct redlock_lock *lock = rig_lock(NAME);

	if (is_native()) {
		rig_expect_works();
	} else {
		rig_wait_complaints(rig.client, 3, "unknown command");
		expect_told(lock, "unknown command");
	}
	redlock_lock_free(lock);
}

RIG_TEST(one_server_whose_scripts_are_forbidden_is_not_needed, rig_3_alone)
{
	server_do(&rig.servers.at[0], "ACL SETUSER default -eval -evalsha");
	rig.client = rig_client();
	rig_wait_up(rig.client, 2);
	rig_expect_works();
}

/* ---- The restart guard ----------------------------------------------------------------------- */

static void incarnation(size_t node, char *text, size_t size)
{
	redisReply *reply = server_command(&rig.servers.at[node], "GET " INCARNATION);

	(void)snprintf(text, size, "%s", reply->type == REDIS_REPLY_STRING ? reply->str : "");
	freeReplyObject(reply);
}

RIG_TEST(with_and_without_scripts_a_node_is_of_the_same_age, rig_guarded)
{
	static const char *const users[] = {"plain", "locks", "plain"};
	char first[128] = "", now[128];

	for (size_t i = 0; i < 3 && is_native(); i++) {
		struct redlock_client *client = client_as(users[i]);

		rig_wait_up(client, 3); /* When it is old enough. */
		incarnation(0, now, sizeof now);
		ck_assert_ptr_nonnull(strchr(now, ':'));
		ck_assert(i == 0 || strcmp(now, first) == 0);
		(void)snprintf(first, sizeof first, "%s", now);
		close_sync(&rig.loop, client);
	}
}

/* A user without INFO cannot identify the process, and leaves the incarnation as it is. */
RIG_TESTS(a_born_in_the_future_that_stays_costs_only_one_guard, rig_guarded, 0, 2)
{
	static const char *const users[] = {"locks", "plain"};
	static const char future[] = "0123:8000000000000000:0";
	struct redlock_lock *lock;
	char now[128];

	if (_i == 1 && !is_native()) {
		return;
	}
	rig_do("ACL SETUSER %s -info", users[_i]);
	rig_do("SET " INCARNATION " %s", future);
	rig.options.accept_unseen_failovers = true;
	rig.client = client_as(users[_i]);
	lock = rig_lock(NAME);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 10000, NULL), REDLOCK_OK);
	incarnation(0, now, sizeof now);
	ck_assert_str_eq(now, future);
	rig_give_back(lock);
}

RIG_TESTS(without_scripts_a_node_that_forgot_does_not_vote_at_once, rig_guarded, 0, 4)
{
	static const char *const found[] = {"", "0123:1:0", "0123:1:1", "redlock:trial"};
	struct redlock_lock *lock;
	struct outcome outcome;
	char now[128];

	if (!is_native()) {
		return;
	}
	rig.options.max_ttl_ms = 60000;
	rig_do("DEL " INCARNATION);
	if (_i > 0) {
		rig_do("SET " INCARNATION " %s", found[_i]);
	}
	rig.client = client_as("plain");
	lock = rig_lock(NAME);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, &outcome), REDLOCK_ENOQUORUM);
	ck_assert_uint_eq(outcome_votes(&outcome, REDLOCK_VOTE_WITHHELD), 3);
	for (size_t node = 0; node < 3; node++) {
		incarnation(node, now, sizeof now);
		ck_assert_str_ne(now, found[_i]);
		ck_assert_str_eq(now + strlen(now) - 2, ":0");
	}
	redlock_lock_free(lock);
}
