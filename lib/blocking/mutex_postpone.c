/* mutex_postpone.c - operations that overlap, because the program does not wait for each of them.
 *
 * The program may start an operation while a release is in progress, or while on_lost is due. It
 * cannot detect either case, and the lock would fail with REDLOCK_EBUSY. The operation is therefore
 * postponed until that callback.
 *
 * An adoption takes over the lease of another process. Its result may wait in the program's
 * completion queue. Until the program collects it, the other process may still rely on the lease,
 * so its keys must not be deleted. The thread that collects the result races with the client's
 * thread, which may revoke the adoption. An atomic counter decides which of them wins:
 *
 *   n (even) --begun--> n + 1 --collected--> n + 2    the program owns the lease
 *                         `-----revoked----> n + 4    the result becomes an error */
#include "../core/lock_parts.h"
#include "mutex.h"

/* ---- Postponed operations -------------------------------------------------------------------- */

/* Returns true if the lease has expired or been lost, but on_lost has not been called yet. */
static bool is_loss_due(const struct redlock_mutex *mutex)
{
	const struct rlk_lock *core = rlk_mutex_core(mutex);

	return core != NULL && rlk_event_is_due(core, RLK_LOST);
}

bool rlk_mutex_postpone(struct rlk_operation *operation)
{
	struct redlock_mutex *mutex = operation->mutex;
	struct rlk_call **at = &mutex->postponed;

	if (!mutex->releasing && !is_loss_due(mutex)) {
		return false;
	}
	while (*at != NULL) {
		at = &(*at)->next;
	}
	operation->call.next = NULL;
	*at = &operation->call;
	return true;
}

struct rlk_call *rlk_mutex_pop_postponed(struct redlock_mutex *mutex)
{
	struct rlk_call *calls = mutex->postponed;

	mutex->postponed = NULL;
	return calls;
}

bool rlk_mutex_cancel_postponed(struct redlock_mutex *mutex)
{
	struct rlk_call **at = &mutex->postponed, *call;
	bool any = false;

	while ((call = *at) != NULL) {
		struct rlk_operation *operation =
			RLK_CONTAINER_OF(call, struct rlk_operation, call);

		if (operation->cancellable) {
			*at = call->next;
			rlk_call_done(call, REDLOCK_ECANCELED);
			any = true;
		} else {
			at = &call->next;
		}
	}
	return any;
}

/* ---- Unreported adoptions -------------------------------------------------------------------- */

void rlk_adoption_track(struct rlk_operation *operation)
{
	_Atomic unsigned *adoption = &operation->mutex->adoption;
	unsigned now = operation->adopts ? atomic_fetch_or(adoption, 1) | 1 : atomic_load(adoption);

	operation->adoption = now % 2 == 1 ? now : 0;
}

int rlk_adoption_report(const struct rlk_operation *operation)
{
	struct redlock_mutex *mutex = operation->mutex;
	unsigned seen = operation->adoption, reported = seen + 1;

	if (seen == 0 || atomic_compare_exchange_strong(&mutex->adoption, &seen, reported) ||
	    seen == reported) { /* Another extension has already reported it. */
		return 0;
	}
	return atomic_load(&mutex->revoked_by_close) ? REDLOCK_ECLOSED : REDLOCK_ECANCELED;
}

bool rlk_adoption_revoke(struct redlock_mutex *mutex)
{
	unsigned seen = atomic_load(&mutex->adoption);

	return seen % 2 == 1 && atomic_compare_exchange_strong(&mutex->adoption, &seen, seen + 3);
}
