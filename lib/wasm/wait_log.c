/* wait_log.c - reports why locks are waiting, for the program's log.
 *
 * A lock with onWaiting is notified once a second. Doing that for all other locks would cost an
 * event and an error object each, and there may be many. So the host gets one WAITING per second
 * for all of them. It describes a lock that is waiting for servers, or else the lock that has
 * waited longest. */
#include "wait_log.h"

#include "../client/ports.h"
#include "../core/base/list.h"
#include "../lock/handle.h"
#include "api.h"

#define TICK_US 1000000
/* Shorter waits are not reported. They are measured in ticks rather than by the clock, because a
 * busy program has had no chance to connect. A wait for the restart guard is unambiguous, so it is
 * reported sooner. */
#define GUARD_TICKS 2
#define OTHER_TICKS 3

static void on_timer(struct rlk_timer *fired, uint64_t now_us);

static struct rlk_waiter *waiters; /* The newest first. */
static struct rlk_timer timer = {.fire = on_timer};
static uint32_t ticks;

static bool has_withheld(const struct redlock_report *report)
{
	size_t i;

	for (i = 0; i < report->node_count; i++) {
		if (report->nodes[i].vote == REDLOCK_VOTE_WITHHELD) {
			return true;
		}
	}
	return false;
}

/* Returns 0 if there is nothing to report yet. */
static int why_it_waits(const struct rlk_waiter *waiter, struct redlock_report *report)
{
	uint32_t waited = ticks - waiter->since;
	int status;

	if (waited < GUARD_TICKS) {
		return 0;
	}
	status = rlk_lock_why(waiter->lock, report);
	return status != REDLOCK_EINVAL && (waited >= OTHER_TICKS || has_withheld(report)) ? status
											   : 0;
}

static void on_timer(struct rlk_timer *fired, uint64_t now_us)
{
	const struct rlk_waiter *each, *oldest = NULL;
	struct redlock_report report;
	int status;

	ticks++;
	rlk_timer_set(&rlk_wasm_client->core.timers, fired, now_us + TICK_US);
	for (each = waiters; each != NULL; each = each->next) {
		status = why_it_waits(each, &report);
		if (status == REDLOCK_EHELD) {
			oldest = each;
		} else if (status != 0) {
			rlk_notify(each->number, WAITING, status, &report);
			return;
		}
	}
	if (oldest != NULL && why_it_waits(oldest, &report) == REDLOCK_EHELD) {
		rlk_notify(oldest->number, WAITING, REDLOCK_EHELD, &report);
	}
}

void rlk_waiter_add(struct rlk_waiter *waiter)
{
	waiter->since = ticks;
	if (waiters == NULL) {
		rlk_timer_set(&rlk_wasm_client->core.timers, &timer, rlk_clock_us() + TICK_US);
	}
	RLK_LIST_ADD(waiters, waiter);
}

void rlk_waiter_remove(struct rlk_waiter *waiter)
{
	if (waiter->at == NULL) {
		return;
	}
	RLK_LIST_REMOVE(waiter);
	waiter->at = NULL;
	if (waiters == NULL) {
		rlk_timer_stop(&rlk_wasm_client->core.timers, &timer);
	}
}
