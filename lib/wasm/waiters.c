/* waiters.c - why locks wait, for the log of the program.
 *
 * A lock with onWaiting is notified once a second. Doing that for all other locks would cost a
 * crowd of them an event and an error each. So the host gets one WAITING a second for all of them
 * together: of a lock that waits for servers, or else of the one that has waited longest. */
#include "waiters.h"

#include "../core/list.h"
#include "../permits.h"
#include "api.h"

#define PERIOD_US 1000000
/* Shorter waits are not reported. With the period, a wait is first reported within 2.5 s. */
#define QUIET_US 1500000

static void on_timer(struct rlk_timer *fired, uint64_t now_us);

static struct rlk_waiter *waiters; /* The newest first. */
static struct rlk_timer timer = {.fire = on_timer};

/* Returns REDLOCK_EINVAL if that is not known at this moment. */
static int why_it_waits(const struct rlk_waiter *waiter, struct redlock_report *report)
{
	const struct redlock_semaphore *permit = waiter->permit;

	return rlk_wait_why(permit != NULL ? permit->permits[permit->first].lock : waiter->lock,
			    report);
}

static void on_timer(struct rlk_timer *fired, uint64_t now_us)
{
	const struct rlk_waiter *each, *oldest = NULL;
	struct redlock_report report;
	int status;

	rlk_timer_set(&rlk_client_here->cluster.timers, fired, now_us + PERIOD_US);
	for (each = waiters; each != NULL; each = each->next) {
		status = now_us < each->since_us + QUIET_US ? 0 : why_it_waits(each, &report);
		if (status == REDLOCK_EHELD) {
			oldest = each;
		} else if (status != 0 && status != REDLOCK_EINVAL) {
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
	waiter->since_us = rlk_clock_us();
	if (waiters == NULL) {
		rlk_timer_set(&rlk_client_here->cluster.timers, &timer,
			      waiter->since_us + PERIOD_US);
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
		rlk_timer_stop(&rlk_client_here->cluster.timers, &timer);
	}
}
