/* test_reconnect.c - servers are back before the client would have connected to them again. */
#include "rig.h"

RIG_TEST(a_try_after_an_outage_finds_the_servers_that_are_back, rig_3)
{
	struct redlock_lock *lock = rig_lock(NAME);

	server_kill(&rig.servers.at[0]);
	server_kill(&rig.servers.at[1]);
	loop_run_ms(&rig.loop, 3200); /* The pauses grow to seconds. */
	server_start_again(&rig.servers.at[0], false);
	/* Read any refusal that is still under way, and let it age. */
	loop_run_ms(&rig.loop, 20);
	loop_run_ms(&rig.loop, 60);
	ck_assert_int_eq(acquire_sync(&rig.loop, lock, 0, NULL), 0);
	rig_give_back(lock);
}
