/* test_scripts_gone.c - a server may forget its scripts at any moment. The client then sends
 * the script's text instead of its digest, unless the request has been abandoned meanwhile. */
#include "rig.h"

#define ELSEWHERE "orders:18"

/* Returns a fenced lock, which is acquired with a script. The lock has been used once, so the
 * client now sends only the script's digest. */
static struct redlock_lock *scripted_lock(void)
{
	struct redlock_lock *lock = rig_fenced_lock(rig.client);

	rig_acquire(lock);
	rig_until_heard(rig.client);
	rig_release(lock);
	rig_until_heard(rig.client);
	return lock;
}

/* Flushes the scripts. Another client then releases a lock, which reloads the release script. */
static void forget_all_but_releases(void)
{
	struct redlock_client *other = rig_connected_client();
	struct redlock_lock *lock = rig_lock_of(other, ELSEWHERE);

	rig_acquire(lock);
	rig_until_heard(other);
	rig_do("SCRIPT FLUSH");
	rig_release(lock);
	rig_until_heard(other);
	redlock_lock_free(lock);
	close_sync(&rig.loop, other);
}

RIG_TEST(a_lock_is_acquired_on_a_server_that_has_forgotten_its_scripts, rig_3)
{
	struct redlock_lock *lock = scripted_lock();

	forget_all_but_releases();
	rig_acquire(lock);
	rig_give_back(lock);
}

/* If the acquire were sent again, it would arrive after its release and leave a key behind. */
RIG_TEST(an_abandoned_acquire_is_not_sent_again_to_a_server_that_forgot_its_scripts, rig_3)
{
	struct redlock_lock *lock = scripted_lock();
	struct outcome outcome = {0};

	forget_all_but_releases();
	ck_assert_int_eq(redlock_acquire(lock, 0, outcome_take_freed, &outcome), REDLOCK_OK);
	redlock_lock_free(lock);
	rig_until_heard(rig.client);
	ck_assert_uint_eq(rig_count(NAME, NULL), 3);
}
