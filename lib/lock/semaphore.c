/* semaphore.c - the public functions of a semaphore, and the life of its handle. */
#include "../core/validity.h"
#include "semaphore.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define SUFFIX_MAX 3 /* "#63" */

/* ---- Events ---------------------------------------------------------------------------------- */

/* An event of which more may come: its callback stays. */
static void report_event(struct redlock_semaphore *semaphore, const struct rlk_permit_call *call,
			 int status, const struct redlock_report *report)
{
	struct rlk_permit_call copy = *call;

	rlk_semaphore_report(semaphore, &copy, status, report);
}

static void on_at_risk(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *data)
{
	struct rlk_permit *permit = data;

	(void)lock;
	if (permit->state == RLK_PERMIT_HELD) {
		permit->semaphore->due++; /* This callback. */
		report_event(permit->semaphore, &permit->semaphore->at_risk, status, report);
		rlk_permit_end_callback(permit);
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
		rlk_permit_end_callback(permit);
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
		rlk_permit_reuse(permit); /* It was about to be released. */
	}
	rlk_permit_end_callback(permit);
}

static void on_extended(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct rlk_permit *permit = data;

	(void)lock;
	rlk_semaphore_report(permit->semaphore, &permit->semaphore->extend, status, report);
	rlk_permit_end_callback(permit);
}

static void on_released(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct rlk_permit *permit = data;

	(void)lock;
	rlk_permit_reuse(permit);
	permit->semaphore->releasing = false;
	rlk_semaphore_report(permit->semaphore, &permit->semaphore->release, status, report);
	rlk_permit_end_callback(permit);
}

/* ---- Life ------------------------------------------------------------------------------------ */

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
		rlk_semaphore_destroy(semaphore);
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
	assert(!semaphore->freed && "this semaphore was freed before");
	assert(!rlk_is_elsewhere(semaphore->client) &&
	       "on another thread than that of the event loop");
	semaphore->freed = true;
	semaphore->canceled = semaphore->acquire.cb != NULL;
	rlk_permits_leave(semaphore);
	free_locks(semaphore);
	if (semaphore->due == 0) {
		rlk_semaphore_destroy(semaphore);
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
	status = rlk_permits_seek(semaphore, wait_ms);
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
	rlk_permits_leave(semaphore);
	semaphore->canceled = true;
	return 0;
}
