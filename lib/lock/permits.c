/* permits.c - from the wish for a permit to the lease of one slot.
 *
 *   try ------ all slots are taken, and time is left ----> wait in the queue of every slot
 *    |                                                       |
 *    `--------- one slot is granted: the permit <------------'
 *
 * A slot is a lock, and a permit is the lease of that lock. So nothing has to be
 * counted, neither here nor on the nodes. This file sees to it that the semaphore
 * keeps one lease at most, and asks for slots in an order that costs little.
 *
 * Try: ask for slots without waiting. The first slot is drawn by lot, so that the
 * permits of several clients spread over the slots. It is asked for alone, since a
 * free permit should cost no more than a lock. The more slots were taken, the fewer
 * are likely to be free among the next ones, so the number asked for at once
 * doubles: about one of them will be free, if any, and log2 rounds show that the
 * semaphore is full.
 *
 * Wait: in the queues of all slots at once, since any of them may be released first.
 * The node notifies this client then.
 *
 * A slot that is not wanted any more may still be granted, as its callback may have
 * been due already: the slot is released in that callback. If the slot is wanted
 * again before the callback, it is asked for in the callback. */
#include "semaphore.h"
#include "../core/backoff.h"
#include "../core/validity.h"

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data);

/* ---- The end --------------------------------------------------------------------------------- */

void rlk_semaphore_report(struct redlock_semaphore *semaphore, struct rlk_permit_call *call,
			  int status, const struct redlock_report *report)
{
	struct rlk_permit_call copy = *call;
	struct redlock_report told = *report;

	told.resource = semaphore->resource; /* Not that of a slot. */
	told.resource_len = semaphore->resource_len;
	if (semaphore->freed) {
		status = REDLOCK_ECANCELED; /* By this the program knows that its data may be gone.
					     */
	}
	call->cb = NULL; /* First: the callback may begin the next operation. */
	if (copy.cb != NULL) {
		copy.cb(semaphore, status, &told, copy.data);
	}
}

void rlk_semaphore_destroy(struct redlock_semaphore *semaphore)
{
	struct redlock_allocator allocator = semaphore->allocator;

	/* The client may be gone with its last lock. */
	allocator.free(semaphore, allocator.data);
}

void rlk_permits_leave(struct redlock_semaphore *semaphore)
{
	unsigned i;

	for (i = 0; i < semaphore->count; i++) {
		struct rlk_permit *permit = &semaphore->permits[i];

		if (permit->state == RLK_PERMIT_ASKED && !semaphore->freed) {
			/* Too late if it has been granted: then the callback will say so. */
			(void)redlock_cancel(permit->lock);
		}
		if (permit->state == RLK_PERMIT_ASKED || permit->state == RLK_PERMIT_AWAITED) {
			permit->state = RLK_PERMIT_LEAVING;
		}
	}
	semaphore->asked = 0;
}

/* End the acquire, with the votes on the slot @witness as the report. */
static void over(struct redlock_semaphore *semaphore, int status, struct rlk_permit *witness)
{
	struct redlock_report report;

	semaphore->canceled = false;
	rlk_permits_leave(semaphore);
	rlk_report(witness->lock, &report);
	report.attempts = semaphore->attempts;
	report.waited_ms = rlk_until(rlk_clock_us(), semaphore->asked_us) / 1000;
	rlk_semaphore_report(semaphore, &semaphore->acquire, status, &report);
}

/* ---- Asking ---------------------------------------------------------------------------------- */

static uint64_t left_ms(const struct redlock_semaphore *semaphore)
{
	uint64_t left_ms = rlk_until(semaphore->deadline_us, rlk_clock_us()) / 1000;

	if (semaphore->deadline_us == RLK_NEVER) {
		return REDLOCK_WAIT_FOREVER;
	}
	return left_ms > 0 ? left_ms : 1;
}

static int ask(struct rlk_permit *permit)
{
	struct redlock_semaphore *semaphore = permit->semaphore;
	int status;

	if (permit->state == RLK_PERMIT_LEAVING) {
		permit->state = RLK_PERMIT_AWAITED;
	} else {
		status = redlock_acquire(permit->lock, semaphore->in_queue ? left_ms(semaphore) : 0,
					 on_acquired, permit);
		if (status != 0) {
			return status;
		}
		permit->state = RLK_PERMIT_ASKED;
		semaphore->due++;
	}
	semaphore->asked++;
	return 0;
}

/* Ask for more slots. While trying: one more than all that were asked so far. In the queue: all. */
static int ask_more(struct redlock_semaphore *semaphore)
{
	unsigned left = semaphore->count - semaphore->tried;
	unsigned more = semaphore->tried + 1;
	int status = 0;

	more = semaphore->in_queue || more > left ? left : more;
	while (status == 0 && more-- > 0) {
		unsigned at = (semaphore->first + semaphore->tried++) % semaphore->count;

		status = ask(&semaphore->permits[at]);
	}
	return status;
}

static void begin(struct redlock_semaphore *semaphore, bool in_queue)
{
	semaphore->in_queue = in_queue;
	semaphore->tried = semaphore->asked = 0;
	semaphore->worst = 0;
	semaphore->witness = NULL;
}

int rlk_permits_seek(struct redlock_semaphore *semaphore, uint64_t wait_ms)
{
	uint64_t lot = rlk_random(&semaphore->client->cluster.random);

	semaphore->asked_us = rlk_clock_us();
	semaphore->deadline_us = wait_ms == 0 ? 0 : rlk_later(semaphore->asked_us, rlk_us(wait_ms));
	semaphore->attempts = 0;
	semaphore->first = (unsigned)(lot % semaphore->count);
	begin(semaphore, false);
	return ask_more(semaphore);
}

/* ---- Answers --------------------------------------------------------------------------------- */

static int over_status(const struct redlock_semaphore *semaphore)
{
	bool waited = semaphore->deadline_us != 0;

	return semaphore->worst == REDLOCK_EHELD && waited ? REDLOCK_ETIMEDOUT : semaphore->worst;
}

/* All that were asked have refused. */
static void go_on(struct redlock_semaphore *semaphore, struct rlk_permit *last)
{
	bool all = semaphore->tried == semaphore->count;
	int status;

	if (all && (semaphore->in_queue || rlk_clock_us() >= semaphore->deadline_us)) {
		over(semaphore, over_status(semaphore), semaphore->witness);
		return;
	}
	if (all) {
		begin(semaphore, true);
	}
	status = ask_more(semaphore);
	if (status != 0) {
		over(semaphore, status, last);
	}
}

/* Which refusal to report: "held" is about one slot only, but too few votes are a fault of the
 * cluster, which the program has to hear of. 0: not a refusal, but a reason to give up at once. */
static int weight_of(int status)
{
	switch (status) {
	case REDLOCK_EHELD:
	case REDLOCK_ETIMEDOUT:
		return 1;
	case REDLOCK_EEXPIRED:
		return 2;
	case REDLOCK_ENOQUORUM:
		return 3;
	default:
		return 0;
	}
}

static void refused(struct rlk_permit *permit, int status)
{
	struct redlock_semaphore *semaphore = permit->semaphore;

	permit->state = RLK_PERMIT_IDLE;
	if (weight_of(status) == 0) {
		over(semaphore, status, permit);
		return;
	}
	if (weight_of(status) > weight_of(semaphore->worst)) {
		semaphore->worst = status;
		semaphore->witness = permit;
	}
	if (semaphore->asked == 0) {
		go_on(semaphore, permit);
	}
}

static void granted(struct rlk_permit *permit)
{
	struct redlock_semaphore *semaphore = permit->semaphore;

	permit->state = RLK_PERMIT_HELD;
	atomic_store(&semaphore->held, (int)(permit - semaphore->permits));
	over(semaphore, 0, permit);
}

static void answered(struct rlk_permit *permit, int status, const struct redlock_report *report)
{
	permit->semaphore->asked--;
	permit->semaphore->attempts += report->attempts;
	if (status == 0) {
		granted(permit);
	} else {
		refused(permit, status);
	}
}

/* ---- Callbacks ------------------------------------------------------------------------------- */

void rlk_permit_reuse(struct rlk_permit *permit)
{
	struct redlock_semaphore *semaphore = permit->semaphore;
	bool awaited = permit->state == RLK_PERMIT_AWAITED;
	int status;

	permit->state = RLK_PERMIT_IDLE;
	if (!awaited) {
		return;
	}
	semaphore->asked--;
	status = ask(permit);
	if (status != 0) {
		over(semaphore, status, permit);
	}
}

void rlk_permit_end_callback(struct rlk_permit *permit)
{
	struct redlock_semaphore *semaphore = permit->semaphore;

	if (semaphore->canceled) {
		over(semaphore, REDLOCK_ECANCELED, permit);
	}
	semaphore->due--;
	if (semaphore->freed && semaphore->due == 0) {
		rlk_semaphore_destroy(semaphore);
	}
}

static void on_unwanted_released(struct redlock_lock *lock, int status,
				 const struct redlock_report *report, void *data)
{
	(void)lock, (void)status, (void)report;
	rlk_permit_reuse(data);
	rlk_permit_end_callback(data);
}

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct rlk_permit *permit = data;

	if (permit->state == RLK_PERMIT_ASKED) {
		answered(permit, status, report);
	} else if (status != 0) {
		rlk_permit_reuse(permit);
	} else if (redlock_release(lock, on_unwanted_released, permit) == 0) {
		permit->semaphore->due++; /* The slot is not wanted any more. */
	} else {
		return; /* Lost since it was granted: on_lost() follows, and does the rest. */
	}
	rlk_permit_end_callback(permit);
}
