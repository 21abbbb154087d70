/* test_without_scripts_handover.c - a lock that gets another one's lease without scripts: it cannot
 * see how long the keys live, and must not shorten what was promised for longer. */
#include "waiter.h"

#define PASSWORD "hunter2"
/* As docs/protocol.md has them. */
#define WITHOUT_SCRIPTS "+set +get +pttl +time +info +config|get"
#define SHORT_TTL_MS 5000

static void rig_plain_user(void)
{
	rig_open(3, &(struct server_options){.acl = "user plain on >" PASSWORD
						    " ~* resetchannels -@all " WITHOUT_SCRIPTS});
	if (server_sets_if_equal(&rig.servers.at[0])) {
		rig_reach("plain:" PASSWORD "@", "");
		rig_connect();
	}
}

RIG_TEST(a_lock_with_a_shorter_ttl_shortens_no_key_that_it_is_handed, rig_plain_user)
{
	struct redlock_lock *first, *second;
	struct outcome outcome = {0};

	if (rig.client == NULL) {
		return; /* Only a script can extend here. */
	}
	first = rig_lock(NAME); /* For a minute. Reading its token would prevent the handover. */
	rig_acquire(first);
	rig_until_heard(rig.client);
	second = rig_lock_for(NAME, SHORT_TTL_MS);
	ck_assert_int_eq(redlock_acquire(second, LOOP_DEADLINE_MS, outcome_take, &outcome),
			 REDLOCK_OK);
	rig_release(first);
	loop_wait_for(&rig.loop, &outcome);
	ck_assert_int_eq(outcome.status, REDLOCK_OK);
	ck_assert_int_eq(outcome.report.way, REDLOCK_WAY_CLIENT);
	ck_assert_int_eq(extend_sync(&rig.loop, second, NULL), REDLOCK_OK);
	rig_until_heard(rig.client);
	for (size_t i = 0; i < 3; i++) {
		ck_assert_int_gt(server_pttl(&rig.servers.at[i], NAME), 2LL * SHORT_TTL_MS);
	}
	redlock_lock_free(first);
	rig_give_back(second);
}
