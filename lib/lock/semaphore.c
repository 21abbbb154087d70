/* semaphore.c - the functions of semaphore.h, as wrappers around a lock with the permits option. */
#include "semaphore.h"

#include "../config/options.h"
#include "../text/status.h"
#include "handle.h"
#include "permit.h"

/* A redlock_semaphore_cb cannot be called as a redlock_lock_cb, so each needs an adapter. */
#define ADAPTER(event)                                                                             \
	static void on_##event(struct redlock_lock *lock, int status,                              \
			       const struct redlock_report *report, void *data)                    \
	{                                                                                          \
		rlk_permit_of(lock)->semaphore.event((struct redlock_semaphore *)lock, status,     \
						     report, data);                                \
	}

ADAPTER(acquired)
ADAPTER(extended)
ADAPTER(released)
ADAPTER(at_risk)
ADAPTER(lost)
ADAPTER(waiting)

int rlk_semaphore_convert(struct redlock_lock_options *options, uint32_t permits,
			  const struct redlock_semaphore_options *given)
{
	struct redlock_semaphore_options known;
	int status = rlk_semaphore_options_import(&known, given);

	*options = (struct redlock_lock_options){
		.size = sizeof *options,
		.permits = permits,
		.ttl_ms = known.ttl_ms,
		.at_risk_ms = known.at_risk_ms,
		.max_hold_ms = known.max_hold_ms,
		.quorum_wait_ms = known.quorum_wait_ms,
		.auto_renew = known.auto_renew,
		.fence = known.fence,
		.data = known.data,
		.error = known.error,
		.on_at_risk = known.on_at_risk != NULL ? on_at_risk : NULL,
		.on_lost = known.on_lost != NULL ? on_lost : NULL,
		.on_waiting = known.on_waiting != NULL ? on_waiting : NULL,
	};
	return status != 0 ? status : rlk_permits_check(permits, known.error);
}

void rlk_semaphore_bind(struct redlock_lock *lock, const struct redlock_semaphore_options *given)
{
	struct rlk_permit *permit = rlk_permit_of(lock);
	struct redlock_semaphore_options known;

	(void)rlk_semaphore_options_import(&known, given);
	permit->semaphore.at_risk = known.on_at_risk;
	permit->semaphore.lost = known.on_lost;
	permit->semaphore.waiting = known.on_waiting;
}

int redlock_semaphore_new(struct redlock_semaphore **out, struct redlock_client *client,
			  const void *resource, size_t resource_len, uint32_t permits,
			  const struct redlock_semaphore_options *given)
{
	struct redlock_lock_options options;
	struct redlock_lock *lock;
	int status = rlk_semaphore_convert(&options, permits, given);

	if (status != 0) {
		return status;
	}
	if (out == NULL) {
		return rlk_error(options.error, REDLOCK_EINVAL, "semaphore: NULL");
	}
	status = redlock_lock_new(&lock, client, resource, resource_len, &options);
	if (status == 0) {
		rlk_semaphore_bind(lock, given);
		*out = (struct redlock_semaphore *)lock;
	}
	return status;
}

void redlock_semaphore_free(struct redlock_semaphore *semaphore)
{
	redlock_lock_free(rlk_semaphore_lock(semaphore));
}

int redlock_semaphore_acquire(struct redlock_semaphore *semaphore, uint64_t wait_ms,
			      redlock_semaphore_cb cb, void *data)
{
	struct redlock_lock *lock = rlk_semaphore_lock(semaphore);
	int status = redlock_acquire(lock, wait_ms, cb != NULL ? on_acquired : NULL, data);

	if (status == 0) {
		rlk_permit_of(lock)->semaphore.acquired = cb;
	}
	return status;
}

int redlock_semaphore_extend(struct redlock_semaphore *semaphore, redlock_semaphore_cb cb,
			     void *data)
{
	struct redlock_lock *lock = rlk_semaphore_lock(semaphore);
	int status = redlock_extend(lock, cb != NULL ? on_extended : NULL, data);

	if (status == 0) {
		rlk_permit_of(lock)->semaphore.extended = cb;
	}
	return status;
}

int redlock_semaphore_release(struct redlock_semaphore *semaphore, redlock_semaphore_cb cb,
			      void *data)
{
	struct redlock_lock *lock = rlk_semaphore_lock(semaphore);
	int status = redlock_release(lock, cb != NULL ? on_released : NULL, data);

	if (status == 0) {
		rlk_permit_of(lock)->semaphore.released = cb;
	}
	return status;
}

int redlock_semaphore_cancel(struct redlock_semaphore *semaphore)
{
	return redlock_cancel(rlk_semaphore_lock(semaphore));
}

bool redlock_semaphore_held(const struct redlock_semaphore *semaphore)
{
	return redlock_lock_held(rlk_semaphore_lock(semaphore));
}

uint64_t redlock_semaphore_validity_ms(const struct redlock_semaphore *semaphore)
{
	return redlock_lock_validity_ms(rlk_semaphore_lock(semaphore));
}

int redlock_semaphore_slot(const struct redlock_semaphore *semaphore)
{
	return rlk_lock_slot(rlk_semaphore_lock(semaphore));
}

const char *redlock_semaphore_token(const struct redlock_semaphore *semaphore, size_t *len)
{
	return redlock_lock_token(rlk_semaphore_lock(semaphore), len);
}

uint64_t redlock_semaphore_fence(const struct redlock_semaphore *semaphore)
{
	return redlock_lock_fence(rlk_semaphore_lock(semaphore));
}

const char *redlock_semaphore_resource(const struct redlock_semaphore *semaphore, size_t *len)
{
	return redlock_lock_resource(rlk_semaphore_lock(semaphore), len);
}

void *redlock_semaphore_data(const struct redlock_semaphore *semaphore)
{
	return redlock_lock_data(rlk_semaphore_lock(semaphore));
}

void redlock_semaphore_set_data(struct redlock_semaphore *semaphore, void *data)
{
	redlock_lock_set_data(rlk_semaphore_lock(semaphore), data);
}
