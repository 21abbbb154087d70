/* semaphore.c - the public functions of a semaphore, which is built from one lock for each slot.
 *
 * The core (core/slots.h) decides which slots to ask for. This file owns their locks, and turns the
 * callbacks of those locks into the program's callbacks. */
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
#include "../core/validity.h"
#include "../text/status.h"

#define SUFFIX_MAX 3 /* "#63" */

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data);

static struct redlock_semaphore *semaphore_of(const struct rlk_slot *slot)
{
	return RLK_CONTAINER_OF(slot->slots, struct redlock_semaphore, slots);
}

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

/* ---- What the core asks for ------------------------------------------------------------------ */

static int acquire_slot(struct rlk_slot *slot, uint64_t wait_ms)
{
	int status = redlock_acquire(rlk_lock_of(slot->lock), wait_ms, on_acquired, slot);

	semaphore_of(slot)->due += status == 0;
	return status;
}

static void cancel_slot(struct rlk_slot *slot)
{
	if (!semaphore_of(slot)->freed) {
		/* Too late if it has been granted: then the callback will say so. */
		(void)redlock_cancel(rlk_lock_of(slot->lock));
	}
}

/* End the acquire, with the votes on @slot as the report. */
static void end_acquire(struct rlk_slot *slot, int status)
{
	struct redlock_semaphore *semaphore = semaphore_of(slot);
	struct redlock_report report;

	if (status == 0) {
		atomic_store(&semaphore->held, (int)(slot - semaphore->permits));
	}
	semaphore->canceled = false;
	rlk_report(rlk_lock_of(slot->lock), &report);
	report.attempts = semaphore->slots.attempts;
	report.waited_ms = rlk_until(rlk_clock_us(), semaphore->slots.asked_us) / 1000;
	call_back(semaphore, &semaphore->acquire, status, &report);
}

static const struct rlk_slots_user slots_user = {acquire_slot, cancel_slot, end_acquire};

/* ---- Callbacks of the slots' locks ----------------------------------------------------------- */

/* The last call in each callback of a slot's lock. The semaphore may be gone afterwards. */
static void end_callback(struct rlk_slot *permit)
{
	struct redlock_semaphore *semaphore = semaphore_of(permit);

	if (semaphore->canceled) {
		end_acquire(permit, REDLOCK_ECANCELED);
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
	rlk_slot_vacated(data);
	end_callback(data);
}

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct rlk_slot *permit = data;

	(void)report;
	if (!rlk_slot_answered(permit, status)) {
		if (redlock_release(lock, on_unwanted_released, permit) != 0) {
			return; /* Lost since it was granted: on_lost() does the rest. */
		}
		semaphore_of(permit)->due++;
	}
	end_callback(permit);
}

static void on_at_risk(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *data)
{
	struct rlk_slot *permit = data;

	(void)lock;
	if (permit->state == RLK_SLOT_HELD) {
		semaphore_of(permit)->due++; /* This callback. */
		report_event(semaphore_of(permit), &semaphore_of(permit)->at_risk, status, report);
		end_callback(permit);
	}
}

/* The semaphore waits for several slots, and reports the state of one. */
static void on_waiting(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *data)
{
	struct rlk_slot *permit = data;
	struct redlock_semaphore *semaphore = semaphore_of(permit);
	struct redlock_report told = *report;

	(void)lock;
	if (permit->state == RLK_SLOT_ASKED &&
	    permit == &semaphore->permits[semaphore->slots.first]) {
		told.waited_ms = rlk_until(rlk_clock_us(), semaphore->slots.asked_us) / 1000;
		told.ahead = -1; /* In the queue for this slot; another one may be free first. */
		semaphore->due++;
		report_event(semaphore, &semaphore->waiting, status, &told);
		end_callback(permit);
	}
}

static void on_lost(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *data)
{
	struct rlk_slot *permit = data;
	struct redlock_semaphore *semaphore = semaphore_of(permit);

	(void)lock;
	if (permit->state == RLK_SLOT_HELD) {
		semaphore->due++; /* This callback. */
		rlk_slot_vacated(permit);
		atomic_store(&semaphore->held, -1);
		report_event(semaphore, &semaphore->lost, status, report);
	} else {
		rlk_slot_vacated(permit); /* It was about to be released. */
	}
	end_callback(permit);
}

static void on_extended(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct rlk_slot *permit = data;

	(void)lock;
	call_back(semaphore_of(permit), &semaphore_of(permit)->extend, status, report);
	end_callback(permit);
}

static void on_released(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct rlk_slot *permit = data;

	(void)lock;
	rlk_slot_vacated(permit);
	semaphore_of(permit)->releasing = false;
	call_back(semaphore_of(permit), &semaphore_of(permit)->release, status, report);
	end_callback(permit);
}

/* ---- Creating and freeing a semaphore -------------------------------------------------------- */

static void free_locks(struct redlock_semaphore *semaphore)
{
	unsigned i;

	for (i = 0; i < semaphore->slots.count && semaphore->permits[i].lock != NULL; i++) {
		redlock_lock_free(rlk_lock_of(semaphore->permits[i].lock));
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

	for (i = 0; i < semaphore->slots.count && status == 0; i++) {
		struct rlk_slot *permit = &semaphore->permits[i];
		int more = snprintf(name + len, SUFFIX_MAX + 1, "#%u", i);
		struct redlock_lock *lock;

		options.data = permit;
		status = redlock_lock_new(&lock, semaphore->client, name, len + (size_t)more,
					  &options);
		permit->lock = status == 0 ? &lock->core : NULL;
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
	rlk_slots_init(&semaphore->slots, &client->cluster, &slots_user, semaphore->permits,
		       permits);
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
	rlk_slots_cancel(&semaphore->slots);
	free_locks(semaphore);
	if (semaphore->due == 0) {
		destroy(semaphore);
	}
}

/* ---- Operations ------------------------------------------------------------------------------ */

static struct rlk_slot *permit_of(struct redlock_semaphore *semaphore)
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
	status = rlk_slots_acquire(&semaphore->slots, wait_ms);
	if (status == 0) {
		semaphore->acquire = (struct rlk_permit_call){cb, data};
	}
	return status;
}

int redlock_semaphore_extend(struct redlock_semaphore *semaphore, redlock_semaphore_cb cb,
			     void *data)
{
	struct rlk_slot *permit;
	int status;

	if (semaphore == NULL || cb == NULL) {
		return REDLOCK_EINVAL;
	}
	permit = permit_of(semaphore);
	status = permit == NULL ? why_none(semaphore)
				: redlock_extend(rlk_lock_of(permit->lock), on_extended, permit);
	if (status == 0) {
		semaphore->extend = (struct rlk_permit_call){cb, data};
		semaphore->due++;
	}
	return status;
}

int redlock_semaphore_release(struct redlock_semaphore *semaphore, redlock_semaphore_cb cb,
			      void *data)
{
	struct rlk_slot *permit;
	int status;

	if (semaphore == NULL) {
		return REDLOCK_EINVAL;
	}
	permit = permit_of(semaphore);
	status = permit == NULL ? why_none(semaphore)
				: redlock_release(rlk_lock_of(permit->lock), on_released, permit);
	if (status == 0) {
		atomic_store(&semaphore->held, -1);
		permit->state = RLK_SLOT_LEAVING;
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
	rlk_slots_cancel(&semaphore->slots);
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

	return held >= 0 && redlock_lock_held(rlk_lock_of(semaphore->permits[held].lock)) ? held
											  : -1;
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
