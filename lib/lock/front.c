/* front.c - the public functions of a lock: check, pass on to the core, tell the program. */
#include <assert.h>

#include "../client/client.h"
#include "../core/validity.h"

static void **data_of(struct redlock_lock *lock, enum rlk_event news)
{
	return &lock->data[news == RLK_RELEASED ? RLK_LOST : news == RLK_LOST ? RLK_AT_RISK : news];
}

/* ---- Callbacks ------------------------------------------------------------------------------- */

/* Is the callback of this operation still to come? For the program the operation is under way until
 * then, even if the core has decided it. */
static bool is_pending(const struct redlock_lock *lock, enum rlk_event operation)
{
	return lock->cb[operation] != NULL;
}

/* Its callback will say REDLOCK_ECANCELED, whatever the outcome was. */
static void cancel_pending(struct redlock_lock *lock, enum rlk_event operation)
{
	if (is_pending(lock, operation)) {
		lock->cancelled = (uint8_t)(lock->cancelled | 1U << operation);
	}
}

/* What to tell the program now. Other callbacks, a busy loop or a fork may have come between the
 * decision of the core and this callback. */
static int status_now(struct redlock_lock *lock, enum rlk_event news, int status,
		      const struct redlock_report *report)
{
	int refusal = rlk_client_end(lock->client);
	bool begins_lease = status == 0 && (news == RLK_ACQUIRED || news == RLK_EXTENDED);

	if (lock->core.freed || (lock->cancelled & 1U << news) != 0) {
		return REDLOCK_ECANCELED;
	}
	if (news == RLK_LOST && lock->abandoned && status == REDLOCK_EEXPIRED) {
		return REDLOCK_EABANDONED;
	}
	if (refusal != REDLOCK_EFORKED && (!begins_lease || report->validity_ms > 0)) {
		return status;
	}
	return refusal != 0 ? refusal : REDLOCK_EEXPIRED;
}

static void tell(struct rlk_lock *core, enum rlk_event news, int status)
{
	struct redlock_lock *lock = rlk_lock_of(core);
	redlock_lock_cb cb = lock->cb[news];
	struct redlock_report report;
	bool succeeded = status == 0;

	if (news == RLK_ACQUIRED) {
		rlk_wait_end(lock);
		if (lock->taken != NULL) {
			rlk_taken_end(lock->taken);
		}
	}
	if (cb == NULL || (news == RLK_AT_RISK && rlk_is_forked(&lock->client->process))) {
		return;
	}
	rlk_report(lock, &report);
	status = status_now(lock, news, status, &report);
	if (succeeded) {
		rlk_lock_told(core, news, status);
	}
	if (news == RLK_AT_RISK || news == RLK_ACQUIRED) {
		report.reason = core->reason;
	}
	if (news != RLK_AT_RISK && news != RLK_LOST) {
		lock->cb[news] = NULL; /* First: the callback may begin the next operation. */
		lock->cancelled = (uint8_t)(lock->cancelled & ~(1U << news));
	}
	cb(lock, status, &report, *data_of(lock, news));
}

void rlk_lock_free_extras(struct redlock_lock *lock)
{
	if (lock->taken != NULL && lock->taken->key != NULL) {
		rlk_name_drop(&lock->client->cluster, lock->taken->key);
	}
	rlk_free(lock->client, lock->taken);
	rlk_free(lock->client, lock->wait);
}

static void gone(struct rlk_lock *core)
{
	struct redlock_lock *lock = rlk_lock_of(core);
	struct redlock_client *client = lock->client;

	rlk_lock_free_extras(lock);
	rlk_free(client, lock);
	client->lock_count--;
	rlk_client_gone(client);
}

void rlk_front_enter(struct redlock_lock *lock)
{
	rlk_lock_enter(&lock->core);
	lock->client->lock_count++;
}

const struct rlk_lock_user rlk_front = {tell, gone};

void rlk_front_open(struct redlock_lock *lock, const struct redlock_lock_options *options)
{
	lock->cb[RLK_AT_RISK] = options->on_at_risk;
	lock->cb[RLK_LOST] = options->on_lost;
	*data_of(lock, RLK_LOST) = options->data;
}

/* ---- Operations ------------------------------------------------------------------------------ */

void redlock_lock_free(struct redlock_lock *lock)
{
	if (lock == NULL) {
		return;
	}
	assert(!lock->core.freed && "this lock was freed before");
	assert(!rlk_is_elsewhere(lock->client) && "on another thread than that of the event loop");
	if (rlk_is_forked(&lock->client->process) && !lock->client->disowned &&
	    !lock->client->stopped) {
		lock->dropped = true; /* rlk_client_disown() frees it. */
		return;
	}
	rlk_client_wake(lock->client);
	rlk_lock_free(&lock->core);
}

/* Why nothing can be begun now; 0: as far as can be seen here, it can. The core may have decided an
 * acquire already: a lease that the program has not heard of is neither extended nor released. */
static int refusal(const struct redlock_lock *lock)
{
	int status = rlk_client_refusal(lock->client);

	return status == 0 && is_pending(lock, RLK_ACQUIRED) ? REDLOCK_EBUSY : status;
}

static void begin(struct redlock_lock *lock, enum rlk_event operation, redlock_lock_cb cb,
		  void *data)
{
	lock->cb[operation] = cb;
	*data_of(lock, operation) = data;
	rlk_client_wake(lock->client);
}

int redlock_acquire(struct redlock_lock *lock, uint64_t wait_ms, redlock_lock_cb cb, void *data)
{
	int status;

	if (lock == NULL || cb == NULL) {
		return REDLOCK_EINVAL;
	}
	status = refusal(lock);
	if (status == 0) {
		status = rlk_lock_acquire(&lock->core, wait_ms);
	}
	if (status == 0) {
		begin(lock, RLK_ACQUIRED, cb, data);
		if (wait_ms != 0) {
			rlk_wait_begin(lock);
			rlk_quorum_wait_begin(lock);
		}
		if (wait_ms != 0 && lock->taken != NULL) {
			rlk_taken_begin(lock->taken);
		}
	}
	return status;
}

int redlock_extend(struct redlock_lock *lock, redlock_lock_cb cb, void *data)
{
	int status;

	if (lock == NULL || cb == NULL) {
		return REDLOCK_EINVAL;
	}
	status = refusal(lock);
	if (status == 0) {
		status = rlk_lock_extend(&lock->core);
	}
	if (status == 0) {
		begin(lock, RLK_EXTENDED, cb, data);
	}
	return status;
}

int redlock_release(struct redlock_lock *lock, redlock_lock_cb cb, void *data)
{
	int status;

	if (lock == NULL) {
		return REDLOCK_EINVAL;
	}
	status = refusal(lock);
	if (status == 0) {
		status = rlk_lock_release(&lock->core, cb != NULL);
	}
	if (status == 0) {
		cancel_pending(lock, RLK_EXTENDED);
		begin(lock, RLK_RELEASED, cb, data);
	} else if (status == REDLOCK_EEXPIRED) {
		rlk_client_wake(lock->client); /* For the keys that a lost lease had left. */
	}
	return status;
}

int redlock_leave(struct redlock_lock *lock)
{
	int status;

	if (lock == NULL) {
		return REDLOCK_EINVAL;
	}
	if (lock->core.config.shared) {
		return REDLOCK_EUNSUPPORTED;
	}
	status = refusal(lock);
	if (status == 0) {
		status = rlk_lock_leave(&lock->core);
	}
	if (status == 0) {
		cancel_pending(lock, RLK_EXTENDED);
	}
	return status;
}

int redlock_cancel(struct redlock_lock *lock)
{
	unsigned cancelled;

	if (lock == NULL) {
		return REDLOCK_EINVAL;
	}
	if (rlk_is_forked(&lock->client->process)) {
		return REDLOCK_EFORKED;
	}
	if (rlk_is_elsewhere(lock->client)) {
		return REDLOCK_ETHREAD;
	}
	cancelled = lock->cancelled;
	cancel_pending(lock, RLK_ACQUIRED);
	cancel_pending(lock, RLK_EXTENDED);
	if (lock->cancelled == cancelled) {
		return REDLOCK_EINVAL;
	}
	if (rlk_lock_cancel(&lock->core) != 0 && is_pending(lock, RLK_ACQUIRED)) {
		rlk_lock_end(&lock->core, REDLOCK_ECANCELED); /* It may have been granted. */
	}
	rlk_client_wake(lock->client);
	return 0;
}

/* ---- Questions ------------------------------------------------------------------------------- */

const char *redlock_lock_resource(const struct redlock_lock *lock, size_t *len)
{
	if (lock == NULL) {
		return NULL;
	}
	if (len != NULL) {
		*len = lock->resource_len;
	}
	return lock->resource;
}

void *redlock_lock_data(const struct redlock_lock *lock)
{
	return lock == NULL ? NULL : lock->data[RLK_AT_RISK];
}

void redlock_lock_set_data(struct redlock_lock *lock, void *data)
{
	if (lock != NULL) {
		lock->data[RLK_AT_RISK] = data;
	}
}

bool redlock_lock_held(const struct redlock_lock *lock)
{
	return lock != NULL && !rlk_is_forked(&lock->client->process) &&
	       rlk_clock_us() < atomic_load(&lock->core.valid_until_us);
}

uint64_t redlock_lock_validity_ms(const struct redlock_lock *lock)
{
	if (lock == NULL || rlk_is_forked(&lock->client->process)) {
		return 0;
	}
	return rlk_until(atomic_load(&lock->core.valid_until_us), rlk_clock_us()) / 1000;
}

const char *redlock_lock_token(const struct redlock_lock *lock, size_t *len)
{
	if (!redlock_lock_held(lock)) {
		return NULL;
	}
	if (len != NULL) {
		*len = lock->core.attempt->token_len;
	}
	return lock->core.attempt->token;
}

uint64_t redlock_lock_fence(const struct redlock_lock *lock)
{
	return redlock_lock_held(lock) ? lock->core.attempt->fence : 0;
}
