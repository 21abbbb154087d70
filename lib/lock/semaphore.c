/* semaphore.c - the public functions of a semaphore, which is built from one lock for each slot.
 *
 * A permit is the lease of a slot's lock, so nothing has to be counted, neither here nor on the
 * nodes. This file makes sure that a semaphore keeps at most one lease, and asks for the slots in
 * an order that costs little:
 *
 *   try ------ all slots are taken, and time is left ----> wait in the queue of every slot
 *    |                                                       |
 *    `--------- one slot is granted: the permit <------------'
 *
 * Try: ask for slots without waiting. The first slot is chosen at random, so that the permits of
 * several clients spread over the slots. It is asked for alone, since a free permit should cost no
 * more than a lock. The more slots were taken, the fewer are likely to be free among the next
 * ones, so the number asked for at once doubles: about one of them will be free, if any, and log2
 * rounds show that the semaphore is full.
 *
 * Wait: in the queues of all slots at once, since any of them may be released first. The node
 * notifies this client then.
 *
 * A slot that is not wanted any more may still be granted, as its callback may have been due
 * already: the slot is released in that callback. If the slot is wanted again before the callback,
 * it is asked for in the callback. */
#include "semaphore.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "../client/client.h"
#include "../client/lock_handle.h"
#include "../client/loop.h"
#include "../client/memory.h"
#include "../client/ports.h"
#include "../client/report.h"
#include "../config/options.h"
#include "../core/backoff.h"
#include "../core/validity.h"
#include "../text/status.h"

#define SUFFIX_MAX 3 /* "#63" */

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data);

static void destroy(struct redlock_semaphore *semaphore)
{
	struct redlock_allocator allocator = semaphore->allocator;

	/* The client may be gone with its last lock. */
	allocator.free(semaphore, allocator.data);
}

/* ---- Calling the program --------------------------------------------------------------------- */

/* Call the program back, once. */
static void call_back(struct redlock_semaphore *semaphore, struct rlk_permit_call *call, int status,
		      const struct redlock_report *report)
{
	struct rlk_permit_call copy = *call;
	struct redlock_report told = *report;

	told.resource = semaphore->resource; /* Not that of a slot. */
	told.resource_len = semaphore->resource_len;
	if (semaphore->freed) {
		/* This tells the program that its data may be gone. */
		status = REDLOCK_ECANCELED;
	}
	call->cb = NULL; /* First: the callback may begin the next operation. */
	if (copy.cb != NULL) {
		copy.cb(semaphore, status, &told, copy.data);
	}
}

/* An event of which more may come: its callback stays. */
static void report_event(struct redlock_semaphore *semaphore, const struct rlk_permit_call *call,
			 int status, const struct redlock_report *report)
{
	struct rlk_permit_call copy = *call;

	call_back(semaphore, &copy, status, report);
}

/* ---- Ending an acquire ----------------------------------------------------------------------- */

/* No slot is wanted any more: cancel the acquires of their locks. */
static void cancel_slots(struct redlock_semaphore *semaphore)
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
static void end_acquire(struct redlock_semaphore *semaphore, int status, struct rlk_permit *witness)
{
	struct redlock_report report;

	semaphore->canceled = false;
	cancel_slots(semaphore);
	rlk_report(witness->lock, &report);
	report.attempts = semaphore->attempts;
	report.waited_ms = rlk_until(rlk_clock_us(), semaphore->asked_us) / 1000;
	call_back(semaphore, &semaphore->acquire, status, &report);
}

/* ---- Asking for slots ------------------------------------------------------------------------ */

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

/* Begin to try the slots, or to wait @in_queue. */
static void begin_phase(struct redlock_semaphore *semaphore, bool in_queue)
{
	semaphore->in_queue = in_queue;
	semaphore->tried = semaphore->asked = 0;
	semaphore->worst = 0;
	semaphore->witness = NULL;
}

/* Begin an acquire; 0, or why the lock of the first slot refuses to begin. */
static int begin_acquire(struct redlock_semaphore *semaphore, uint64_t wait_ms)
{
	uint64_t lot = rlk_random(&semaphore->client->cluster.random);

	semaphore->asked_us = rlk_clock_us();
	semaphore->deadline_us = wait_ms == 0 ? 0 : rlk_later(semaphore->asked_us, rlk_us(wait_ms));
	semaphore->attempts = 0;
	semaphore->first = (unsigned)(lot % semaphore->count);
	begin_phase(semaphore, false);
	return ask_more(semaphore);
}

/* ---- Grants and refusals --------------------------------------------------------------------- */

static int failure_status(const struct redlock_semaphore *semaphore)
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
		end_acquire(semaphore, failure_status(semaphore), semaphore->witness);
		return;
	}
	if (all) {
		begin_phase(semaphore, true);
	}
	status = ask_more(semaphore);
	if (status != 0) {
		end_acquire(semaphore, status, last);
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
		end_acquire(semaphore, status, permit);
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
	end_acquire(semaphore, 0, permit);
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

/* ---- Callbacks of the slots' locks ----------------------------------------------------------- */

/* The lock of a slot is idle again: ask for it at once if the acquire waits for that. */
static void reuse_slot(struct rlk_permit *permit)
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
		end_acquire(semaphore, status, permit);
	}
}

/* The last call in each callback of a slot's lock. The semaphore may be gone afterwards. */
static void end_callback(struct rlk_permit *permit)
{
	struct redlock_semaphore *semaphore = permit->semaphore;

	if (semaphore->canceled) {
		end_acquire(semaphore, REDLOCK_ECANCELED, permit);
	}
	semaphore->due--;
	if (semaphore->freed && semaphore->due == 0) {
		destroy(semaphore);
	}
}

static void on_unwanted_released(struct redlock_lock *lock, int status,
				 const struct redlock_report *report, void *data)
{
	(void)lock, (void)status, (void)report;
	reuse_slot(data);
	end_callback(data);
}

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct rlk_permit *permit = data;

	if (permit->state == RLK_PERMIT_ASKED) {
		answered(permit, status, report);
	} else if (status != 0) {
		reuse_slot(permit);
	} else if (redlock_release(lock, on_unwanted_released, permit) == 0) {
		permit->semaphore->due++; /* The slot is not wanted any more. */
	} else {
		return; /* Lost since it was granted: on_lost() follows, and does the rest. */
	}
	end_callback(permit);
}

static void on_at_risk(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *data)
{
	struct rlk_permit *permit = data;

	(void)lock;
	if (permit->state == RLK_PERMIT_HELD) {
		permit->semaphore->due++; /* This callback. */
		report_event(permit->semaphore, &permit->semaphore->at_risk, status, report);
		end_callback(permit);
	}
}

/* The semaphore waits for all slots, and reports the state of one. */
static void on_waiting(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *data)
{
	struct rlk_permit *permit = data;
	struct redlock_semaphore *semaphore = permit->semaphore;
	struct redlock_report told = *report;

	(void)lock;
	if (permit->state == RLK_PERMIT_ASKED && permit == &semaphore->permits[semaphore->first]) {
		told.waited_ms = rlk_until(rlk_clock_us(), semaphore->asked_us) / 1000;
		told.ahead = -1; /* In the queue for this slot; another one may be free first. */
		semaphore->due++;
		report_event(semaphore, &semaphore->waiting, status, &told);
		end_callback(permit);
	}
}

static void on_lost(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *data)
{
	struct rlk_permit *permit = data;
	struct redlock_semaphore *semaphore = permit->semaphore;

	(void)lock;
	if (permit->state == RLK_PERMIT_HELD) {
		semaphore->due++; /* This callback. */
		permit->state = RLK_PERMIT_IDLE;
		atomic_store(&semaphore->held, -1);
		report_event(semaphore, &semaphore->lost, status, report);
	} else {
		reuse_slot(permit); /* It was about to be released. */
	}
	end_callback(permit);
}

static void on_extended(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct rlk_permit *permit = data;

	(void)lock;
	call_back(permit->semaphore, &permit->semaphore->extend, status, report);
	end_callback(permit);
}

static void on_released(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct rlk_permit *permit = data;

	(void)lock;
	reuse_slot(permit);
	permit->semaphore->releasing = false;
	call_back(permit->semaphore, &permit->semaphore->release, status, report);
	end_callback(permit);
}

/* ---- Creating and freeing a semaphore -------------------------------------------------------- */

static void free_locks(struct redlock_semaphore *semaphore)
{
	unsigned i;

	for (i = 0; i < semaphore->count; i++) {
		redlock_lock_free(semaphore->permits[i].lock);
	}
}

static struct redlock_lock_options options_of(const struct redlock_semaphore_options *given)
{
	struct redlock_lock_options options;

	redlock_lock_options_init(&options);
	options.ttl_ms = given->ttl_ms;
	options.at_risk_ms = given->at_risk_ms;
	options.max_hold_ms = given->max_hold_ms;
	options.auto_renew = given->auto_renew;
	options.fence = given->fence;
	options.on_at_risk = on_at_risk;
	options.on_lost = on_lost;
	options.on_waiting = given->on_waiting != NULL ? on_waiting : NULL;
	options.quorum_wait_ms = given->quorum_wait_ms;
	options.error = given->error;
	return options;
}

/* @name has room for the suffix. */
static int make_locks(struct redlock_semaphore *semaphore, char *name, size_t len,
		      const struct redlock_semaphore_options *given)
{
	struct redlock_lock_options options = options_of(given);
	int status = 0;
	unsigned i;

	for (i = 0; i < semaphore->count && status == 0; i++) {
		struct rlk_permit *permit = &semaphore->permits[i];
		int more = snprintf(name + len, SUFFIX_MAX + 1, "#%u", i);

		permit->semaphore = semaphore;
		options.data = permit;
		status = redlock_lock_new(&permit->lock, semaphore->client, name,
					  len + (size_t)more, &options);
	}
	return status;
}

static int make(struct redlock_semaphore **out, struct redlock_client *client, char *name,
		size_t len, unsigned permits, const struct redlock_semaphore_options *options)
{
	struct redlock_semaphore *semaphore;
	size_t size = sizeof *semaphore + permits * sizeof *semaphore->permits;
	int status;

	semaphore = rlk_calloc(client, size + len + 1);
	if (semaphore == NULL) {
		return rlk_error_of_status(options->error, REDLOCK_ENOMEM);
	}
	semaphore->resource = memcpy((char *)semaphore + size, name, len);
	semaphore->resource_len = len;
	semaphore->client = client;
	semaphore->allocator = client->allocator;
	semaphore->count = permits;
	semaphore->at_risk = (struct rlk_permit_call){options->on_at_risk, options->data};
	semaphore->lost = (struct rlk_permit_call){options->on_lost, options->data};
	semaphore->waiting = (struct rlk_permit_call){options->on_waiting, options->data};
	atomic_init(&semaphore->held, -1);
	status = make_locks(semaphore, name, len, options);
	if (status != 0) {
		free_locks(semaphore);
		destroy(semaphore);
		return status;
	}
	*out = semaphore;
	return 0;
}

static int check(const struct redlock_client *client, const void *resource, size_t resource_len,
		 uint32_t permits, struct redlock_error *error)
{
	if (client == NULL) {
		return rlk_error(error, REDLOCK_EINVAL, "client: NULL, is it closed?");
	}
	if (resource == NULL || resource_len == 0 || resource_len > RLK_RESOURCE_MAX - SUFFIX_MAX) {
		return rlk_error(error, REDLOCK_EINVAL, "resource: expected 1 to %d bytes, got %zu",
				 RLK_RESOURCE_MAX - SUFFIX_MAX,
				 resource != NULL ? resource_len : 0);
	}
	if (permits == 0 || permits > REDLOCK_PERMITS_MAX) {
		return rlk_error(error, REDLOCK_EINVAL, "permits: expected 1 to %d, got %" PRIu32,
				 REDLOCK_PERMITS_MAX, permits);
	}
	return rlk_client_refusal(client) != 0
		       ? rlk_error_of_status(error, rlk_client_refusal(client))
		       : 0;
}

int redlock_semaphore_new(struct redlock_semaphore **out, struct redlock_client *client,
			  const void *resource, size_t given_len, uint32_t permits,
			  const struct redlock_semaphore_options *given)
{
	size_t resource_len = rlk_name_len(resource, given_len);
	struct redlock_semaphore_options options;
	char *name;
	int status = rlk_semaphore_options_import(&options, given);

	if (status == 0 && out == NULL) {
		status = rlk_error(options.error, REDLOCK_EINVAL, "semaphore: NULL");
	}
	if (status == 0) {
		status = check(client, resource, resource_len, permits, options.error);
	}
	if (status != 0) {
		return status;
	}
	name = rlk_calloc(client, resource_len + SUFFIX_MAX + 1);
	if (name == NULL) {
		return rlk_error_of_status(options.error, REDLOCK_ENOMEM);
	}
	memcpy(name, resource, resource_len);
	status = make(out, client, name, resource_len, permits, &options);
	rlk_free(client, name);
	return status;
}

void redlock_semaphore_free(struct redlock_semaphore *semaphore)
{
	if (semaphore == NULL) {
		return;
	}
	assert(!semaphore->freed && "this semaphore was already freed");
	assert(!rlk_is_elsewhere(semaphore->client) && "from a thread other than the event loop's");
	semaphore->freed = true;
	semaphore->canceled = semaphore->acquire.cb != NULL;
	cancel_slots(semaphore);
	free_locks(semaphore);
	if (semaphore->due == 0) {
		destroy(semaphore);
	}
}

/* ---- Operations ------------------------------------------------------------------------------ */

static struct rlk_permit *permit_of(struct redlock_semaphore *semaphore)
{
	int held = atomic_load(&semaphore->held);

	return held < 0 ? NULL : &semaphore->permits[held];
}

/* Why not, where no permit is held. */
static int why_none(const struct redlock_semaphore *semaphore)
{
	int refusal = rlk_client_refusal(semaphore->client);

	if (refusal != 0) {
		return refusal;
	}
	return semaphore->acquire.cb != NULL || semaphore->releasing ? REDLOCK_EBUSY
								     : REDLOCK_EEXPIRED;
}

int redlock_semaphore_acquire(struct redlock_semaphore *semaphore, uint64_t wait_ms,
			      redlock_semaphore_cb cb, void *data)
{
	int status;

	if (semaphore == NULL || cb == NULL) {
		return REDLOCK_EINVAL;
	}
	status = rlk_client_refusal(semaphore->client);
	if (status != 0) {
		return status;
	}
	if (rlk_permit_lock(semaphore) != NULL || semaphore->acquire.cb != NULL ||
	    semaphore->extend.cb != NULL || semaphore->releasing) {
		return REDLOCK_EBUSY;
	}
	status = begin_acquire(semaphore, wait_ms);
	if (status == 0) {
		semaphore->acquire = (struct rlk_permit_call){cb, data};
	}
	return status;
}

int redlock_semaphore_extend(struct redlock_semaphore *semaphore, redlock_semaphore_cb cb,
			     void *data)
{
	struct rlk_permit *permit;
	int status;

	if (semaphore == NULL || cb == NULL) {
		return REDLOCK_EINVAL;
	}
	permit = permit_of(semaphore);
	status = permit == NULL ? why_none(semaphore)
				: redlock_extend(permit->lock, on_extended, permit);
	if (status == 0) {
		semaphore->extend = (struct rlk_permit_call){cb, data};
		semaphore->due++;
	}
	return status;
}

int redlock_semaphore_release(struct redlock_semaphore *semaphore, redlock_semaphore_cb cb,
			      void *data)
{
	struct rlk_permit *permit;
	int status;

	if (semaphore == NULL) {
		return REDLOCK_EINVAL;
	}
	permit = permit_of(semaphore);
	status = permit == NULL ? why_none(semaphore)
				: redlock_release(permit->lock, on_released, permit);
	if (status == 0) {
		atomic_store(&semaphore->held, -1);
		permit->state = RLK_PERMIT_LEAVING;
		semaphore->releasing = true;
		semaphore->release = (struct rlk_permit_call){cb, data};
		semaphore->due++;
	}
	return status;
}

int redlock_semaphore_cancel(struct redlock_semaphore *semaphore)
{
	if (semaphore == NULL) {
		return REDLOCK_EINVAL;
	}
	if (rlk_is_forked(&semaphore->client->process)) {
		return REDLOCK_EFORKED;
	}
	if (semaphore->acquire.cb == NULL) {
		return redlock_cancel(rlk_permit_lock(semaphore));
	}
	if (semaphore->canceled) {
		return REDLOCK_EINVAL;
	}
	cancel_slots(semaphore);
	semaphore->canceled = true;
	return 0;
}

/* ---- Getters and setters --------------------------------------------------------------------- */

bool redlock_semaphore_held(const struct redlock_semaphore *semaphore)
{
	return redlock_lock_held(rlk_permit_lock(semaphore));
}

uint64_t redlock_semaphore_validity_ms(const struct redlock_semaphore *semaphore)
{
	return redlock_lock_validity_ms(rlk_permit_lock(semaphore));
}

int redlock_semaphore_slot(const struct redlock_semaphore *semaphore)
{
	int held = semaphore == NULL ? -1 : atomic_load(&semaphore->held);

	return held >= 0 && redlock_lock_held(semaphore->permits[held].lock) ? held : -1;
}

const char *redlock_semaphore_token(const struct redlock_semaphore *semaphore, size_t *len)
{
	return redlock_lock_token(rlk_permit_lock(semaphore), len);
}

uint64_t redlock_semaphore_fence(const struct redlock_semaphore *semaphore)
{
	return redlock_lock_fence(rlk_permit_lock(semaphore));
}

const char *redlock_semaphore_resource(const struct redlock_semaphore *semaphore, size_t *len)
{
	if (semaphore == NULL) {
		return NULL;
	}
	if (len != NULL) {
		*len = semaphore->resource_len;
	}
	return semaphore->resource;
}

/* on_at_risk, on_lost and on_waiting have the same data. */
void *redlock_semaphore_data(const struct redlock_semaphore *semaphore)
{
	return semaphore == NULL ? NULL : semaphore->lost.data;
}

void redlock_semaphore_set_data(struct redlock_semaphore *semaphore, void *data)
{
	if (semaphore != NULL) {
		semaphore->at_risk.data = semaphore->lost.data = semaphore->waiting.data = data;
	}
}
