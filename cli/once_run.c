/* once_run.c - run --once: the wait for the lock, and the lock that was lost after COMMAND. */
#include "run.h"

#include "clock.h"
#include "codes.h"
#include "waiting.h"

void once_heard(int status, const struct redlock_report *report, void *data)
{
	struct run *run = data;
	bool in_vain = waiting_owner() != OWNER_OTHER;
	if (!in_vain && once_goes_on(&run->once, status, report)) {
		return;
	}
	outcome_set(&run->trouble, status == REDLOCK_EHELD ? REDLOCK_ETIMEDOUT : status, report);
	grip_cancel(&run->grip);
}

void once_end_wait(struct run *run)
{
	if (run->trouble.done && run->outcome.status == REDLOCK_ECANCELED && run->signum == 0) {
		run->outcome = run->trouble;
	}
}

void once_judge(struct run *run)
{
	struct args *args = run->args;
	if (args->once_ms > 0 &&
	    (run->outcome.status != REDLOCK_EHELD || run->owner != OWNER_OTHER)) {
		/* No other machine is known to hold the lock, so COMMAND may have run nowhere. */
		args->quiet_if_held = false;
		args->held_code = CODE_NO_QUORUM;
	}
}

bool once_acquire_again(struct run *run, uint64_t until_ms)
{
	struct outcome outcome = {0};
	uint64_t now_ms = clock_ms();
	run->grip.on_waiting = NULL; /* This wait does not give up early. */
	if (now_ms >= until_ms || grip_acquire(&run->grip, until_ms - now_ms, &outcome) != 0) {
		return false;
	}
	out_detail(run->name, "the lease ran out: acquiring the lock again");
	session_run(&run->session, &outcome.done);
	if (outcome.status == 0) {
		run->lost = run->hold_over = false;
		run->outcome.status = 0;
	} else if (outcome.status == REDLOCK_EHELD) {
		out_note(run->name, "the lease ran out after the command had ended, and another "
				    "machine has the lock now: it may run the command again");
	}
	return outcome.status == 0;
}
