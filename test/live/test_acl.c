/* test_acl.c - the rights of docs/operations.md are enough for all that there is to do, and each
 * that is missing is named. */
#include "queue.h"

#include <hiredis/hiredis.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEY "lock:" NAME
#define TEXT_MAX 512

/* ---- The paper ------------------------------------------------------------------------------- */

/* What the paper says behind @start of a line, to its end. */
static void read_paper(const char *start, char out[TEXT_MAX])
{
	FILE *paper = fopen(OPERATIONS_MD, "r");
	char line[TEXT_MAX];

	ck_assert_ptr_nonnull(paper);
	out[0] = '\0';
	while (!out[0] && fgets(line, sizeof line, paper)) {
		if (strncmp(line, start, strlen(start)) == 0) {
			(void)snprintf(out, TEXT_MAX, "%.*s",
				       (int)strcspn(line, "\n") - (int)strlen(start),
				       line + strlen(start));
		}
	}
	(void)fclose(paper);
	ck_assert_msg(out[0], "%s does not say '%s'", OPERATIONS_MD, start);
}

static void rig_paper(void)
{
	static char acl[4 * TEXT_MAX];
	char to_lock[TEXT_MAX], to_wait[TEXT_MAX], to_read[TEXT_MAX];

	read_paper("ACL SETUSER lock on ", to_lock);
	read_paper("ACL SETUSER lock &", to_wait);
	read_paper("ACL SETUSER lock +", to_read);
	(void)snprintf(acl, sizeof acl, "user default off\nuser lock on %s &%s +%s +ping\n",
		       to_lock, to_wait, to_read);
	rig_open(3, &(struct server_options){.acl = acl});
	rig.options.key_format = "lock:%s";
	rig_reach("lock:PASSWORD@", "");
}

static void forbid(const char *right)
{
	rig_do("ACL SETUSER lock %s", right);
}

/* ---- What nodes say -------------------------------------------------------------------------- */

/* What the second of three nodes says. */
static const struct redlock_node_status *look(void)
{
	static struct inspected now;

	inspect_sync(&rig.loop, rig.client, NAME, &now);
	return &now.nodes[1];
}

/* At all of them. */
static void expect_no_refusal(void)
{
	for (size_t i = 0; i < rig.servers.count; i++) {
		redisReply *log = server_command(&rig.servers.at[i], "ACL LOG");

		for (size_t j = 0; j < log->elements; j++) {
			const char *what = log->element[j]->element[7]->str;

			ck_assert_msg(server_refusal_is_harmless(what), "refused: %s", what);
		}
		freeReplyObject(log);
	}
}

/* ---- Enough ---------------------------------------------------------------------------------- */

static bool one_is_in_line(void *data)
{
	(void)data;
	return look()->in_line == 1;
}

/* Wait with a fenced lock on @count names. */
static void wait_in_line(struct redlock_lock *holder, struct redlock_client *other, size_t count)
{
	static const struct redlock_resource names[] = {{NAME, REDLOCK_TEXT}, {"b", 1}};
	struct redlock_lock_options options;
	struct redlock_lock *waiter;
	struct outcome outcome = {0};

	redlock_lock_options_init(&options);
	options.fence = true;
	ck_assert_int_eq(redlock_lock_new_all(&waiter, other, names, count, &options), REDLOCK_OK);
	ck_assert_int_eq(acquire_sync(&rig.loop, waiter, 0, NULL), REDLOCK_EHELD);
	ck_assert_int_eq(redlock_acquire(waiter, REDLOCK_WAIT_FOREVER, outcome_take, &outcome),
			 REDLOCK_OK);
	loop_until(&rig.loop, one_is_in_line, NULL, "it waits in the queue");
	ck_assert_int_eq(redlock_release(holder, NULL, NULL), REDLOCK_OK);
	loop_wait_for(&rig.loop, &outcome);
	ck_assert_int_eq(outcome.status, REDLOCK_OK);
	ck_assert_int_eq(outcome.report.way, REDLOCK_WAY_LINE);
	rig_release(waiter);
	redlock_lock_free(waiter);
}

static void read_beside(struct redlock_client *other)
{
	struct redlock_lock_options options;
	struct redlock_lock *first, *second;

	redlock_lock_options_init(&options);
	options.shared = true;
	first = rig_lock_with(rig.client, NAME, &options);
	second = rig_lock_with(other, NAME, &options);
	rig_acquire(first);
	rig_acquire(second);
	ck_assert_int_eq(extend_sync(&rig.loop, first, NULL), REDLOCK_OK);
	rig_release(second);
	rig_release(first);
	redlock_lock_free(first);
	redlock_lock_free(second);
}

/* With the restart guard: the nodes have been up for longer than any lease. */
RIG_TEST(the_rights_of_the_paper_are_enough_for_all_there_is_to_do, rig_paper)
{
	struct redlock_client *other;
	struct redlock_lock *lock;

	rig.options.guard = REDLOCK_GUARD_ON;
	for (size_t i = 0; i < 3; i++) {
		server_make_old(&rig.servers.at[i]);
	}
	rig_do("RENAME redlock:incarnation lock:redlock:incarnation");
	rig_connect();
	other = rig_connected_client();
	lock = rig_fenced_lock(rig.client);
	rig_acquire(lock);
	ck_assert_uint_gt(redlock_lock_fence(lock), 0);
	ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_OK);
	ck_assert(look()->answered);
	ck_assert_str_eq(look()->lacks, "");
	wait_in_line(lock, other, 1);
	rig_acquire_brief(lock);
	wait_in_line(lock, other, 2);
	redlock_lock_free(lock);
	lock = rig_lock(NAME);
	for (size_t i = 0; i < 2; i++) { /* With the text of each script, and by its digest. */
		rig_acquire(lock);
		ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_OK);
		rig_release(lock);
	}
	redlock_lock_free(lock);
	read_beside(other);
	close_sync(&rig.loop, other);
	rig_until_gone(KEY);
	expect_no_refusal();
}

/* ---- Not enough ------------------------------------------------------------------------------ */

/* Each right that an operation uses, and where its lack is told. */
static const struct {
	const char *change, *named;
	enum { ACQUIRE, EXTEND, RELEASE } in;
} lacking[] = {
	{"-set", "+set", ACQUIRE},   {"-get", "+get", EXTEND},	{"-pttl", "+pttl", EXTEND},
	{"-eval", "+eval", EXTEND},  {"-del", "+del", RELEASE}, {"resetkeys", "~", ACQUIRE},
	{"resetkeys", "~", RELEASE},
};

static void expect_named(const struct outcome *outcome, const char *right)
{
	static const char no_scripts[] = "no scripts: ";
	size_t named = 0;

	for (size_t i = 0; i < 3; i++) {
		const char *error = outcome->errors[i];

		/* Once the others have settled it, the last node has only 20 ms to answer. */
		if (!error[0] || outcome->nodes[i].vote == REDLOCK_VOTE_TIMED_OUT) {
			continue;
		}
		/* The client logs in again if EVAL is refused, and may have excluded this node
		 * before the others answer. */
		if (strcmp(right, "+eval") == 0 &&
		    strncmp(error, no_scripts, strlen(no_scripts)) == 0) {
			error += strlen(no_scripts);
		}
		ck_assert_msg(strncmp(error, "lacks the permission ", 21) == 0 &&
				      strstr(error, right),
			      "%s", error);
		named++;
	}
	ck_assert_uint_ge(named, 2);
}

RIG_TESTS(a_right_that_is_missing_is_named, rig_paper, 0, COUNT(lacking))
{
	struct redlock_lock *lock;
	struct outcome outcome;

	rig_connect();
	lock = rig_lock(NAME);
	if (lacking[_i].in != ACQUIRE) {
		rig_acquire(lock);
	}
	forbid(lacking[_i].change);
	if (lacking[_i].in == ACQUIRE) {
		ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, &outcome), REDLOCK_ENOQUORUM);
	} else if (lacking[_i].in == EXTEND) {
		ck_assert_int_eq(extend_sync(&rig.loop, lock, &outcome), REDLOCK_ENOQUORUM);
	} else {
		ck_assert_int_eq(release_sync(&rig.loop, lock, &outcome), REDLOCK_ENOQUORUM);
	}
	expect_named(&outcome, lacking[_i].named);
	rig_do("DEL " KEY);
	redlock_lock_free(lock);
}

/* It goes on without these: and that is told, too. */
RIG_TEST(what_a_log_in_goes_on_without_is_named, rig_paper)
{
	forbid("-info");
	forbid(servers_have(SERVER_DENY_SUBCOMMAND) ? "-config|get" : "-config");
	rig_connect();
	ck_assert_int_eq(look()->state, REDLOCK_NODE_UP);
	ck_assert_str_eq(look()->lacks, "+info +config|get");
}

/* The script that finds out since when a node has been remembering. */
static const struct {
	const char *change, *named;
} enrolling[] = {{"-eval", "+eval"},
		 {"-time", "+time"},
		 {"-get", "+get"},
		 {"resetkeys", "~lock:redlock:incarnation"}};

RIG_TESTS(what_the_restart_guard_lacks_is_named, rig_paper, 0, COUNT(enrolling))
{
	const struct redlock_node_status *node;
	char words[64];

	rig.options.guard = REDLOCK_GUARD_ON;
	forbid(enrolling[_i].change);
	if (_i == 0 && server_sets_if_equal(&rig.servers.at[0])) {
		forbid("-time"); /* Else it does without scripts. */
	}
	rig.client = rig_client();
	do {
		node = look();
	} while (node->state != REDLOCK_NODE_BARRED);
	(void)snprintf(words, sizeof words, ": lacks the permission %s: ", enrolling[_i].named);
	ck_assert_msg(strstr(node->error, words), "%s", node->error);
}

static bool lacks(void *right)
{
	return strstr(look()->lacks, right) != NULL;
}

static const char *const to_wait[][2] = {
	{"-subscribe", "+subscribe"}, {"resetchannels", "&redlock:wake:*"}, {"-zadd", "+zadd"}};

RIG_TESTS(what_waiting_in_the_queue_lacks_is_named, rig_paper, 0, COUNT(to_wait))
{
	static struct waiter waiter;
	char right[32];

	if (to_wait[_i][1][0] == '&' && servers_skip_without(SERVER_CHANNEL_ACL, NULL)) {
		return;
	}
	(void)snprintf(right, sizeof right, "%s", to_wait[_i][1]);
	forbid(to_wait[_i][0]);
	for (size_t i = 0; i < 3; i++) {
		rig_stranger_for(i, KEY, 8000);
	}
	rig_connect();
	start_waiting(&waiter, rig.client, REDLOCK_WAIT_FOREVER);
	loop_until(&rig.loop, lacks, right, "the right is named");
	ck_assert_int_eq(redlock_cancel(waiter.lock), 0);
	loop_wait_for(&rig.loop, &waiter.outcome);
	redlock_lock_free(waiter.lock);
}
