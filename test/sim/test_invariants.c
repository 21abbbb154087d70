/* test_invariants.c - the simulator's state machine aborts when an invariant is broken. */
#include <setjmp.h>
#include <signal.h>

#include "../support/suite.h"
#include "core/lock_parts.h"
#include "sim.h"

static struct rlk_lock *lock;
static sigjmp_buf aborted;

static void new_idle_lock(void)
{
	struct sim_client *client;

	sim_new(3, 1);
	client = sim_client_new();
	sim_client_start(client);
	lock = sim_lock_new(client, "job", NULL)->core;
}

static void on_abort(int number)
{
	siglongjmp(aborted, number);
}

static bool aborts(enum rlk_next next)
{
	struct sigaction action = {.sa_handler = on_abort};
	volatile bool returned = false;

	ck_assert_int_eq(sigaction(SIGABRT, &action, NULL), 0);
	if (sigsetjmp(aborted, 1) == 0) {
		rlk_lock_carry_out(lock, rlk_step(next, 0));
		returned = true;
	}
	(void)signal(SIGABRT, SIG_DFL);
	return !returned;
}

TEST(a_step_that_the_state_forbids_aborts_before_it_is_carried_out)
{
	ck_assert(!aborts(RLK_CANCEL));
	ck_assert(aborts(RLK_BACK_OFF));
	ck_assert_int_eq(lock->state, RLK_IDLE);
}

TEST(a_state_whose_member_of_the_union_is_not_live_aborts)
{
	lock->state = RLK_HELD;
	ck_assert(aborts(RLK_CANCEL));
	lock->state = RLK_IDLE;
}

SUITE("invariants", new_idle_lock, sim_end)
