/* lease.c - the leases of the program, any number of them: each is a lock, or a permit of a
 * semaphore. The program is notified by host_notify(), and frees a lease by drop() once nothing is
 * under way.
 *
 * A notification reaches the program some time after the library's callback, through a queue of
 * the host. Two rules cover that time:
 *
 * - An adopted lease is *kept* until the host says that the program has it: drop() and close()
 *   leave its keys, on which the other process may still rely.
 * - A lease begins only once. After its end, every operation is refused with the reason of that
 *   end; the library would take it for an operation by token, on the keys of the next holder. */
#include <stdlib.h>

#include "../client/drain.h"
#include "../client/explain.h"
#include "../client/lock_handle.h"
#include "../client/report.h"
#include "../core/list.h"
#include "../core/votes.h"
#include "../lock/lock.h"
#include "../lock/semaphore.h"
#include "../text/status.h"
#include "api.h"
#include "host.h"
#include "options.h"
#include "wait_log.h"

struct rlk_lease {
	/* One of these. */
	struct redlock_lock *lock;
	struct redlock_semaphore *permit;
	uint32_t number;  /* By which the program knows it. */
	uint64_t wait_ms; /* How long to wait for it. */
	unsigned pending; /* Operations whose end has not been reported. */
	bool begun;	  /* It was acquired or adopted. */
	bool dropped;
	bool on_waiting; /* The program has given that option; else waiter is used. */
	struct rlk_waiter waiter;
	int ending;		      /* Why it is not held any more. */
	struct rlk_lease *next, **at; /* Among those that are kept; at is NULL otherwise. */
};

static struct rlk_lease *kept;

/* ---- State ----------------------------------------------------------------------------------- */

EXPORT(held) int rlk_held(const struct rlk_lease *lease)
{
	return lease->lock != NULL ? redlock_lock_held(lease->lock)
				   : redlock_semaphore_held(lease->permit);
}

/* Returns why the lease is over; 0: it is held, or has not begun. If it was lost, the host has been
 * notified when this returns. */
EXPORT(ending) int rlk_ending(const struct rlk_lease *lease)
{
	if (!lease->begun || rlk_held(lease)) {
		return 0;
	}
	rlk_cluster_deliver(&rlk_client_here->cluster);
	return lease->ending;
}

/* The program has got the lease that it asked to adopt: from now on, it may be released. */
EXPORT(confirm) void rlk_confirm(struct rlk_lease *lease)
{
	if (lease->at != NULL) {
		RLK_LIST_REMOVE(lease);
		lease->at = NULL;
	}
}

/* ---- Events ---------------------------------------------------------------------------------- */

void rlk_notify(uint32_t number, enum rlk_notice event, int status,
		const struct redlock_report *report)
{
	struct redlock_error why;
	size_t i;

	if (status == 0 && event != AT_RISK) {
		host_notify(number, event, 0, NULL);
		return;
	}
	for (i = 0; report != NULL && i < report->node_count; i++) {
		const struct redlock_node_report *node = &report->nodes[i];

		host_answer(node->address, redlock_vote_name(node->vote),
			    (double)node->remaining_ms, node->error);
	}
	for (i = 0; report != NULL && i < report->list_count; i++) {
		const struct redlock_list *list = &report->lists[i];

		host_list(list->node_count, list->quorum, list->agree);
	}
	if (event == AT_RISK) {
		rlk_error(&why, status, "%s",
			  rlk_client_here->report.warns_of_max_hold
				  ? RLK_MAX_HOLD_WARNING
				  : "the lease was not renewed, and expires soon");
	} else {
		rlk_error(&why, status, "%s", rlk_drain_strerror(rlk_client_here, status));
	}
	rlk_explain_nodes(&why, report);
	host_notify(number, event, status, why.text);
}

static void notify(struct rlk_lease *lease, enum rlk_notice event, int status,
		   const struct redlock_report *report)
{
	lease->pending -= event <= RELEASED;
	if (event == ACQUIRED) {
		rlk_waiter_remove(&lease->waiter);
	}
	if (lease->dropped) {
		if (lease->pending == 0) {
			free(lease);
		}
		return;
	}
	if (event <= EXTENDED && status == 0 && !lease->begun) {
		lease->begun = true;
		if (event == EXTENDED) {
			RLK_LIST_ADD(kept, lease);
		}
	} else if (event == LOST || event == RELEASED) {
		lease->ending = event == LOST ? status : REDLOCK_EEXPIRED;
	}
	/* A signal or a context fires only once: let it tell of the loss, which follows. */
	if (event != AT_RISK || rlk_held(lease)) {
		rlk_notify(lease->number, event, status, report);
	}
}

void rlk_leases_leave_kept(void)
{
	struct rlk_lease *lease;

	/* NOLINTNEXTLINE(*unix.Malloc): notify() frees only dropped leases, never kept ones. */
	for (lease = kept; lease != NULL; lease = lease->next) {
		if (redlock_leave(lease->lock) == 0) {
			notify(lease, LOST, REDLOCK_ECLOSED, NULL);
		}
	}
}

#define EVENT(name, event)                                                                         \
	static void name(struct redlock_lock *lock, int status,                                    \
			 const struct redlock_report *report, void *lease)                         \
	{                                                                                          \
		(void)lock;                                                                        \
		notify(lease, event, status, report);                                              \
	}                                                                                          \
	static void name##_permit(struct redlock_semaphore *permit, int status,                    \
				  const struct redlock_report *report, void *lease)                \
	{                                                                                          \
		(void)permit;                                                                      \
		notify(lease, event, status, report);                                              \
	}

EVENT(on_acquired, ACQUIRED)
EVENT(on_extended, EXTENDED)
EVENT(on_released, RELEASED)
EVENT(on_at_risk, AT_RISK)
EVENT(on_lost, LOST)
EVENT(on_waiting, WAITING)

/* ---- Leases ---------------------------------------------------------------------------------- */

static int new_lock(struct rlk_lease *lease, const struct redlock_resource *names, size_t count)
{
	struct redlock_lock_options *options = &rlk_wasm_options.lock.options;

	if (options->shared && options->token != NULL) {
		return rlk_error(&rlk_error_now, REDLOCK_EINVAL, "token: not for readers (shared)");
	}
	options->on_at_risk = on_at_risk;
	options->on_lost = on_lost;
	options->on_waiting = rlk_wasm_options.lock.on_waiting ? on_waiting : NULL;
	options->data = lease;
	options->error = &rlk_error_now;
	return redlock_lock_new_all(&lease->lock, rlk_client_here, names, count, options);
}

static int new_permit(struct rlk_lease *lease, const struct redlock_resource *names, size_t count)
{
	const struct redlock_lock_options *given = &rlk_wasm_options.lock.options;
	struct redlock_semaphore_options options;

	if (count != 1 || given->token != NULL || given->shared || given->unless_held) {
		return rlk_error(&rlk_error_now, REDLOCK_EINVAL,
				 "permits: for one name, without token, shared and unlessHeld");
	}
	redlock_semaphore_options_init(&options);
	options.ttl_ms = given->ttl_ms;
	options.at_risk_ms = given->at_risk_ms;
	options.max_hold_ms = given->max_hold_ms;
	options.auto_renew = given->auto_renew;
	options.fence = given->fence;
	options.quorum_wait_ms = given->quorum_wait_ms;
	options.on_at_risk = on_at_risk_permit;
	options.on_lost = on_lost_permit;
	options.on_waiting = rlk_wasm_options.lock.on_waiting ? on_waiting_permit : NULL;
	options.data = lease;
	options.error = &rlk_error_now;
	return redlock_semaphore_new(&lease->permit, rlk_client_here, names->bytes, names->len,
				     rlk_wasm_options.lock.permits, &options);
}

/* @names: one after the other; @lens: their lengths. Returns NULL if it cannot be. */
EXPORT(lease)
struct rlk_lease *rlk_lease_new(uint32_t number, const char *names, const uint32_t *lens,
				size_t count)
{
	struct redlock_resource resources[REDLOCK_RESOURCES_MAX + 1];
	struct rlk_lease *lease = calloc(1, sizeof *lease);
	size_t i;
	int status;

	if (lease == NULL) {
		rlk_error_of_status(&rlk_error_now, REDLOCK_ENOMEM);
		return NULL;
	}
	for (i = 0; i < count && i <= REDLOCK_RESOURCES_MAX; names += lens[i++]) {
		resources[i] = (struct redlock_resource){names, lens[i]};
	}
	lease->number = number;
	lease->ending = REDLOCK_EEXPIRED;
	lease->wait_ms = rlk_wasm_options.lock.wait_ms;
	status = rlk_wasm_options.lock.permits > 0 ? new_permit(lease, resources, count)
						   : new_lock(lease, resources, count);
	if (status != 0) {
		free(lease);
		return NULL;
	}
	lease->on_waiting = rlk_wasm_options.lock.on_waiting;
	lease->waiter =
		(struct rlk_waiter){.lock = lease->lock, .permit = lease->permit, .number = number};
	return lease;
}

static int start_lock(struct rlk_lease *lease, enum rlk_operation what)
{
	return what == ACQUIRE	? redlock_acquire(lease->lock, lease->wait_ms, on_acquired, lease)
	       : what == EXTEND ? redlock_extend(lease->lock, on_extended, lease)
				: redlock_release(lease->lock, on_released, lease);
}

static int start_permit(struct rlk_lease *lease, enum rlk_operation what)
{
	return what == ACQUIRE ? redlock_semaphore_acquire(lease->permit, lease->wait_ms,
							   on_acquired_permit, lease)
	       : what == EXTEND
		       ? redlock_semaphore_extend(lease->permit, on_extended_permit, lease)
		       : redlock_semaphore_release(lease->permit, on_released_permit, lease);
}

/* If this returns 0, the program is notified of the end, and otherwise not. */
EXPORT(start) int rlk_start(struct rlk_lease *lease, enum rlk_operation what)
{
	int status = rlk_ending(lease);

	if (status == 0) {
		status = lease->lock != NULL ? start_lock(lease, what) : start_permit(lease, what);
	}
	if (status != 0) {
		return rlk_error(&rlk_error_now, status, "%s",
				 rlk_drain_strerror(rlk_client_here, status));
	}
	lease->pending++;
	if (what == ACQUIRE && !lease->on_waiting) {
		rlk_waiter_add(&lease->waiter);
	}
	if (what == RELEASE) {
		lease->ending = REDLOCK_EBUSY;
	}
	return 0;
}

EXPORT(cancel) void rlk_cancel(struct rlk_lease *lease)
{
	if (lease->lock != NULL) {
		redlock_cancel(lease->lock);
	} else {
		redlock_semaphore_cancel(lease->permit);
	}
}

/* The wait has ended before the library's own limit, or while an attempt is under way. If the last
 * attempt lacked a quorum, or the lock is queued within this client, the acquire ends as it would
 * at that limit; else it is cancelled. */
EXPORT(expire) void rlk_expire(struct rlk_lease *lease)
{
	struct rlk_lock *core = lease->lock != NULL ? &lease->lock->core : NULL;
	struct redlock_report report;
	int status = 0;

	if (core != NULL && core->state == RLK_QUEUED) {
		status = rlk_wait_why(lease->lock, &report);
	} else if (core != NULL && rlk_lock_wants(core) &&
		   rlk_votes_why_waiting(core) == REDLOCK_ENOQUORUM) {
		status = REDLOCK_ENOQUORUM;
	}
	if (status == REDLOCK_ENOQUORUM || status == REDLOCK_EHELD) {
		rlk_lock_end(core, status == REDLOCK_EHELD ? REDLOCK_ETIMEDOUT : status);
	} else {
		rlk_cancel(lease);
	}
}

EXPORT(leave) int rlk_leave(struct rlk_lease *lease)
{
	int status = lease->lock != NULL ? rlk_ending(lease) : REDLOCK_EUNSUPPORTED;

	return rlk_error_of_status(&rlk_error_now,
				   status != 0 ? status : redlock_leave(lease->lock));
}

EXPORT(drop) void rlk_drop(struct rlk_lease *lease)
{
	/* If the lease is over by the clock, this ends it as its alarm would have. */
	if (lease->at != NULL || !rlk_held(lease)) {
		redlock_leave(lease->lock);
	}
	rlk_confirm(lease); /* Only to take it off the list. */
	rlk_waiter_remove(&lease->waiter);
	redlock_lock_free(lease->lock);
	redlock_semaphore_free(lease->permit);
	lease->dropped = true;
	if (lease->pending == 0) {
		free(lease);
	}
}

EXPORT(validity) double rlk_validity(const struct rlk_lease *lease)
{
	return (double)(lease->lock != NULL ? redlock_lock_validity_ms(lease->lock)
					    : redlock_semaphore_validity_ms(lease->permit));
}

EXPORT(fence) double rlk_fence(const struct rlk_lease *lease)
{
	return (double)(lease->lock != NULL ? redlock_lock_fence(lease->lock)
					    : redlock_semaphore_fence(lease->permit));
}

EXPORT(permit) int rlk_permit_number(const struct rlk_lease *lease)
{
	return lease->lock != NULL ? -1 : redlock_semaphore_slot(lease->permit);
}

/* For a host that keeps a copy of the token. If the program reads that copy, the host must call
 * token() before it starts the release. */
EXPORT(undisclosedToken) const char *rlk_token_to_copy(const struct rlk_lease *lease)
{
	const struct redlock_lock *lock =
		lease->lock != NULL ? lease->lock : rlk_permit_lock(lease->permit);

	return lock != NULL ? rlk_undisclosed_token(&lock->core, NULL) : NULL;
}

/* For the program, so no later lease will have this token. NULL: the lock is not held. */
EXPORT(token) const char *rlk_token(const struct rlk_lease *lease)
{
	return lease->lock != NULL ? redlock_lock_token(lease->lock, NULL)
				   : redlock_semaphore_token(lease->permit, NULL);
}
