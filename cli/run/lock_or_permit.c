/* lock_or_permit.c - what run holds: a lock, or one permit of several. */
#include "run.h"

#include <string.h>

/* ---- Callbacks ------------------------------------------------------------------------------- */

static void lock_at_risk(struct redlock_lock *lock, int status, const struct redlock_report *report,
			 void *data)
{
	struct lock_or_permit *lease = data;
	(void)lock;
	lease->on_at_risk(status, report, lease->data);
}

static void lock_lost(struct redlock_lock *lock, int status, const struct redlock_report *report,
		      void *data)
{
	struct lock_or_permit *lease = data;
	(void)lock;
	lease->on_lost(status, report, lease->data);
}

static void lock_waits(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *data)
{
	struct lock_or_permit *lease = data;
	(void)lock;
	lease->on_waiting(status, report, lease->data);
}

static void permit_at_risk(struct redlock_semaphore *semaphore, int status,
			   const struct redlock_report *report, void *data)
{
	struct lock_or_permit *lease = data;
	(void)semaphore;
	lease->on_at_risk(status, report, lease->data);
}

static void permit_lost(struct redlock_semaphore *semaphore, int status,
			const struct redlock_report *report, void *data)
{
	struct lock_or_permit *lease = data;
	(void)semaphore;
	lease->on_lost(status, report, lease->data);
}

static void permit_waits(struct redlock_semaphore *semaphore, int status,
			 const struct redlock_report *report, void *data)
{
	struct lock_or_permit *lease = data;
	(void)semaphore;
	lease->on_waiting(status, report, lease->data);
}

static void permit_done(struct redlock_semaphore *semaphore, int status,
			const struct redlock_report *report, void *data)
{
	(void)semaphore;
	outcome_set(data, status, report);
}

/* ---- Opening and freeing --------------------------------------------------------------------- */

static int open_lock(struct lock_or_permit *lease, struct session *session, const struct args *args,
		     uint32_t at_risk_ms)
{
	struct redlock_lock_options options;
	redlock_lock_options_init(&options);
	options.ttl_ms = args->client.ttl_ms;
	options.at_risk_ms = at_risk_ms;
	options.auto_renew = true;
	options.fence = args->run.fence;
	options.shared = args->run.shared;
	options.on_at_risk = lock_at_risk;
	options.on_lost = lock_lost;
	options.on_waiting = lock_waits;
	options.unless_held = args->run.once_ms > 0;
	options.quorum_wait_ms = args->wait.quorum_ms;
	options.data = lease;
	return session_lock(session, args, &options, &lease->lock);
}

static int open_semaphore(struct lock_or_permit *lease, struct session *session,
			  const struct args *args, uint32_t at_risk_ms)
{
	const char *name = args->operands[0];
	struct redlock_semaphore_options options;
	struct redlock_error error = {0};
	redlock_semaphore_options_init(&options);
	options.ttl_ms = args->client.ttl_ms;
	options.at_risk_ms = at_risk_ms;
	options.auto_renew = true;
	options.fence = args->run.fence;
	options.on_at_risk = permit_at_risk;
	options.on_lost = permit_lost;
	options.on_waiting = permit_waits;
	options.quorum_wait_ms = args->wait.quorum_ms;
	options.data = lease;
	options.error = &error;
	int status = redlock_semaphore_new(&lease->semaphore, session->client, name, strlen(name),
					   args->permits, &options);
	return status == 0 ? 0 : session_refused(args, status, &error);
}

int lock_or_permit_open(struct lock_or_permit *lease, struct session *session,
			const struct args *args, uint32_t at_risk_ms)
{
	return (args->permits > 0 ? open_semaphore : open_lock)(lease, session, args, at_risk_ms);
}

void lock_or_permit_free(struct lock_or_permit *lease)
{
	redlock_lock_free(lease->lock);
	redlock_semaphore_free(lease->semaphore);
}

/* ---- Operations ------------------------------------------------------------------------------ */

int lock_or_permit_acquire(struct lock_or_permit *lease, uint64_t wait_ms, struct outcome *outcome)
{
	return lease->lock != NULL
		       ? redlock_acquire(lease->lock, wait_ms, outcome_on_done, outcome)
		       : redlock_semaphore_acquire(lease->semaphore, wait_ms, permit_done, outcome);
}

int lock_or_permit_release(struct lock_or_permit *lease, struct outcome *outcome)
{
	return lease->lock != NULL
		       ? redlock_release(lease->lock, outcome_on_done, outcome)
		       : redlock_semaphore_release(lease->semaphore, permit_done, outcome);
}

int lock_or_permit_cancel(struct lock_or_permit *lease)
{
	return lease->lock != NULL ? redlock_cancel(lease->lock)
				   : redlock_semaphore_cancel(lease->semaphore);
}

uint64_t lock_or_permit_validity_ms(const struct lock_or_permit *lease)
{
	return lease->lock != NULL ? redlock_lock_validity_ms(lease->lock)
				   : redlock_semaphore_validity_ms(lease->semaphore);
}

const char *lock_or_permit_token(const struct lock_or_permit *lease)
{
	return lease->lock != NULL ? redlock_lock_token(lease->lock, NULL)
				   : redlock_semaphore_token(lease->semaphore, NULL);
}

int lock_or_permit_slot(const struct lock_or_permit *lease)
{
	return redlock_semaphore_slot(lease->semaphore);
}
