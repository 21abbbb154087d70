/* lock.c - a plain lock on an event loop: a program's lock, or one slot of a permit.
 *
 * The core (core/lock.h) makes all decisions about a lease. This file checks what the program asks
 * for, passes it on to the core, and turns the core's events into the program's callbacks. */
#include "lock.h"

#include <string.h>

#include "../client/client.h"
#include "../client/close.h"
#include "../client/health.h"
#include "../client/lock_handle.h"
#include "../client/loop.h"
#include "../client/memory.h"
#include "../client/ports.h"
#include "../client/report.h"
#include "../config/options.h"
#include "../core/keys/token_ttl.h"
#include "../core/kinds/parts.h"
#include "../core/kinds/unless_held.h"
#include "../core/lock_parts.h"
#include "../core/renewal.h"
#include "../core/validity.h"
#include "../core/votes.h"
#include "../messages/status.h"
#include "../redis/wire.h"
#include "../util/secret.h"

/* ---- Callbacks ------------------------------------------------------------------------------- */

/* Returns true if the callback of @operation is outstanding. Until it is called, the program sees
 * the operation as in progress, even if the core has decided it. */
static bool is_pending(const struct redlock_lock *lock, enum rlk_event operation)
{
	return lock->cb[operation] != NULL;
}

/* Make the callback of @operation receive REDLOCK_ECANCELED, whatever the outcome was. */
static void cancel_pending(struct redlock_lock *lock, enum rlk_event operation)
{
	if (is_pending(lock, operation)) {
		lock->cancelled = (uint8_t)(lock->cancelled | 1U << operation);
	}
}

/* Returns the status to report to the program now. Other callbacks, a busy loop or a fork may have
 * come between the decision of the core and this callback. */
static int status_now(struct redlock_lock *lock, enum rlk_event event, int status,
		      const struct redlock_report *report)
{
	int refusal = rlk_client_end(lock->client);
	bool begins_lease = status == 0 && (event == RLK_ACQUIRED || event == RLK_EXTENDED);

	if (lock->core.freed || (lock->cancelled & 1U << event) != 0) {
		return REDLOCK_ECANCELED;
	}
	if (event == RLK_LOST && lock->abandoned && status == REDLOCK_EEXPIRED) {
		return REDLOCK_EABANDONED;
	}
	if (refusal != REDLOCK_EFORKED && (!begins_lease || report->validity_ms > 0)) {
		return status;
	}
	if (refusal != 0) {
		return refusal;
	}
	/* An answer that came after the quorum may have shown that the renewed lease is lost. */
	return event == RLK_EXTENDED && rlk_event_is_due(&lock->core, RLK_LOST)
		       ? lock->core.status[RLK_LOST]
		       : REDLOCK_EEXPIRED;
}

/* Returns why the lease is at risk, has expired or was lost, if @event with @status reports
 * that. */
static enum rlk_risk risk_of(const struct rlk_lock *core, enum rlk_event event, int status)
{
	if (event == RLK_AT_RISK || event == RLK_LOST || rlk_event_is_due(core, RLK_LOST)) {
		return (enum rlk_risk)core->risk;
	}
	/* With a token from the program, the lease may never have existed. */
	if (status == REDLOCK_ELOST && core->config.token_len == 0) {
		return RLK_RISK_DELETED;
	}
	return status == REDLOCK_EEXPIRED ? RLK_RISK_GRANTED_LATE : RLK_RISK_NONE;
}

/* The client outlives the callback, because a lock is not freed while its events are delivered. */
static void call_with_risk(struct redlock_lock *lock, redlock_lock_cb cb, enum rlk_event event,
			   int status, const struct redlock_report *report)
{
	struct rlk_report_buffer *buffer = &lock->client->report;

	buffer->risk = risk_of(&lock->core, event, status);
	buffer->is_release = event == RLK_RELEASED && lock->releases;
	cb(lock, status, report, *rlk_data_of(lock, event));
	buffer->risk = RLK_RISK_NONE;
	buffer->is_release = false;
}

void rlk_plain_warn(struct redlock_lock *lock, enum redlock_warning_kind kind)
{
	rlk_warn_of_lock(&lock->client->links, kind, lock->resource, lock->resource_len);
	rlk_client_wake(lock->client);
}

static void on_event(struct rlk_lock *core, enum rlk_event event, int status)
{
	struct redlock_lock *lock = rlk_lock_of(core);
	redlock_lock_cb cb = lock->cb[event];
	struct redlock_report report;
	bool succeeded = status == 0;

	if (event == RLK_ACQUIRED) {
		rlk_wait_end(lock);
		if (lock->unless_held != NULL) {
			rlk_unless_held_end(lock->unless_held);
		}
	} else if (event == RLK_AT_RISK && rlk_lock_is_at_max_hold(core)) {
		rlk_plain_warn(lock, REDLOCK_WARNING_MAX_HOLD);
	}
	if (cb == NULL || (event == RLK_AT_RISK && rlk_is_forked(&lock->client->process))) {
		return;
	}
	rlk_report(lock, &report);
	status = status_now(lock, event, status, &report);
	if (succeeded) {
		rlk_lock_told(core, event, status);
	}
	if (event == RLK_AT_RISK) {
		report.reason = core->reason;
		call_with_risk(lock, cb, event, status, &report);
		return;
	}
	if (event == RLK_ACQUIRED) {
		bool is_unconfirmed = status == REDLOCK_ETIMEDOUT && lock->unless_held != NULL;

		report.reason = is_unconfirmed && core->reason == 0 ? REDLOCK_EHELD : core->reason;
	}
	if (event != RLK_LOST) {
		/* Clear this first, because the callback may start the next operation. */
		lock->cb[event] = NULL;
		lock->cancelled = (uint8_t)(lock->cancelled & ~(1U << event));
	}
	if (status != 0) {
		call_with_risk(lock, cb, event, status, &report);
	} else {
		cb(lock, status, &report, *rlk_data_of(lock, event));
	}
}

/* Free what the options on_waiting and unless_held have added to a lock. */
static void free_extras(struct redlock_lock *lock)
{
	if (lock->unless_held != NULL && lock->unless_held->key != NULL) {
		rlk_name_drop(&lock->client->core, lock->unless_held->key);
	}
	rlk_free(lock->client, lock->unless_held);
	rlk_free(lock->client, lock->wait);
}

static void on_freed(struct rlk_lock *core)
{
	struct redlock_lock *lock = rlk_lock_of(core);
	struct redlock_client *client = lock->client;

	rlk_wipe(rlk_token_buffer(lock), strlen(rlk_token_buffer(lock)));
	free_extras(lock);
	rlk_free(client, lock);
	client->lock_count--;
	rlk_client_gone(client);
}

static void on_never_free(struct rlk_lock *core)
{
	rlk_plain_warn(rlk_lock_of(core), REDLOCK_WARNING_NO_EXPIRY);
}

static const struct rlk_lock_user lock_user = {on_event, on_freed, on_never_free};

/* ---- Operations ------------------------------------------------------------------------------ */

/* Returns why no operation can start now, or 0 to let the core decide. The core may have decided
 * an acquire already, but a lease that the program does not know of yet must be neither extended
 * nor released. */
static int refusal(const struct redlock_lock *lock)
{
	int status = rlk_client_refusal(lock->client);

	return status == 0 && is_pending(lock, RLK_ACQUIRED) ? REDLOCK_EBUSY : status;
}

static void begin(struct redlock_lock *lock, enum rlk_event operation, redlock_lock_cb cb,
		  void *data)
{
	lock->cb[operation] = cb;
	*rlk_data_of(lock, operation) = data;
	rlk_client_wake(lock->client);
}

int rlk_plain_acquire(struct redlock_lock *lock, uint64_t wait_ms, redlock_lock_cb cb, void *data)
{
	int status = refusal(lock);

	if (status == 0) {
		status = rlk_lock_acquire(&lock->core, wait_ms);
	}
	if (status == 0) {
		begin(lock, RLK_ACQUIRED, cb, data);
		if (wait_ms != 0) {
			rlk_wait_begin(lock);
			rlk_health_wait_begin(lock);
		}
		if (lock->unless_held != NULL) {
			rlk_unless_held_begin(lock->unless_held);
		}
	}
	return status;
}

int rlk_plain_park(struct redlock_lock *lock, uint64_t deadline_us, redlock_lock_cb cb, void *data)
{
	int status = refusal(lock);

	if (status == 0) {
		status = rlk_lock_park(&lock->core, deadline_us);
	}
	if (status == 0) {
		begin(lock, RLK_ACQUIRED, cb, data);
		if (deadline_us != 0) {
			rlk_wait_begin(lock);
			rlk_health_wait_begin(lock);
		}
	}
	return status;
}

int rlk_plain_extend(struct redlock_lock *lock, redlock_lock_cb cb, void *data)
{
	int status = refusal(lock);

	if (status == 0) {
		status = rlk_lock_extend(&lock->core);
	}
	if (status == 0) {
		begin(lock, RLK_EXTENDED, cb, data);
	} else if (status == REDLOCK_EEXPIRED) {
		rlk_client_wake(lock->client); /* on_lost may be due. */
	}
	return status;
}

/* @status is what the core has returned for an operation that ends the lease. */
static int begin_release(struct redlock_lock *lock, int status, redlock_lock_cb cb, void *data)
{
	if (status == 0) {
		cancel_pending(lock, RLK_EXTENDED);
		lock->releases = false;
		begin(lock, RLK_RELEASED, cb, data);
	} else if (status == REDLOCK_EEXPIRED) {
		rlk_client_wake(lock->client); /* A lost lease may have left keys to release. */
	}
	return status;
}

void rlk_plain_end_scope(struct redlock_lock *lock)
{
	if (lock->core.attempt != NULL && !rlk_is_elsewhere(lock->client)) {
		rlk_lock_end(&lock->core, REDLOCK_ECLOSED);
		rlk_client_wake(lock->client);
	}
}

int rlk_plain_release(struct redlock_lock *lock, redlock_lock_cb cb, void *data)
{
	int status = refusal(lock);

	if (status == 0) {
		status = rlk_lock_release(&lock->core, cb != NULL);
	} else if (status == REDLOCK_ECLOSED) {
		rlk_plain_end_scope(lock);
	}
	if (begin_release(lock, status, cb, data) == 0) {
		lock->releases = true;
	}
	return status;
}

/* A program that leaves a lease may rely on its expiry at the end of the TTL that it chose. */
static bool has_outlived_its_ttl(const struct redlock_lock *lock)
{
	return lock->has_chosen_ttl && lock->core.config.renews_unasked &&
	       atomic_load(&lock->core.valid_until_us) != 0 && lock->core.holding.has_renewed;
}

/* @leave is rlk_lock_leave() or rlk_lock_keep(). */
static int leave_with(struct redlock_lock *lock, int (*leave)(struct rlk_lock *))
{
	int status = refusal(lock);
	bool warns = status == 0 && has_outlived_its_ttl(lock);

	if (status == 0) {
		status = leave(&lock->core);
	}
	if (status == 0 && warns) {
		rlk_plain_warn(lock, REDLOCK_WARNING_RENEWED);
	}
	return status;
}

int rlk_plain_keep(struct redlock_lock *lock, redlock_lock_cb cb, void *data)
{
	return begin_release(lock, leave_with(lock, rlk_lock_keep), cb, data);
}

int rlk_plain_remember(struct redlock_lock *lock, uint32_t duration_ms, redlock_lock_cb cb,
		       void *data)
{
	int status = refusal(lock);

	if (status == 0) {
		status = rlk_lock_remember(&lock->core, duration_ms);
	}
	return begin_release(lock, status, cb, data);
}

int rlk_plain_leave(struct redlock_lock *lock)
{
	int status = leave_with(lock, rlk_lock_leave);

	if (status == 0) {
		cancel_pending(lock, RLK_EXTENDED);
	}
	if (status == 0 || status == REDLOCK_EEXPIRED) {
		rlk_client_wake(lock->client);
	}
	return status;
}

int rlk_plain_cancel(struct redlock_lock *lock)
{
	unsigned cancelled = lock->cancelled;

	cancel_pending(lock, RLK_ACQUIRED);
	cancel_pending(lock, RLK_EXTENDED);
	if (lock->cancelled == cancelled) {
		return REDLOCK_EINVAL;
	}
	if (rlk_lock_cancel(&lock->core) != 0 && is_pending(lock, RLK_ACQUIRED)) {
		/* The lock may already have been granted. */
		rlk_lock_end(&lock->core, REDLOCK_ECANCELED);
	}
	rlk_client_wake(lock->client);
	return 0;
}

int rlk_plain_timeout_status(struct redlock_lock *lock)
{
	const struct rlk_lock *core = &lock->core;
	struct redlock_report report;
	int status;

	if (!rlk_lock_wants(core)) {
		return 0;
	}
	status = core->state == RLK_QUEUED ? rlk_wait_why(lock, &report)
					   : rlk_votes_why_waiting(core);
	if (status == REDLOCK_EHELD) {
		return REDLOCK_ETIMEDOUT;
	}
	return status == REDLOCK_ENOQUORUM ? status : 0;
}

/* ---- Creating a lock ------------------------------------------------------------------------- */

_Static_assert(REDLOCK_RESOURCES_MAX == RLK_PARTS_MAX, "a name has room for them");

static uint32_t ttl_of(const struct redlock_client *client,
		       const struct redlock_lock_options *options)
{
	uint32_t token_ttl_ms = options->ttl_in_token && options->token != NULL
					? rlk_token_ttl_read(options->token, options->token_len)
					: 0;

	if (token_ttl_ms != 0 && token_ttl_ms <= client->options.max_ttl_ms) {
		return token_ttl_ms;
	}
	return options->ttl_ms != 0 ? options->ttl_ms : client->options.ttl_ms;
}

static bool has_chosen_ttl(const struct redlock_client *client,
			   const struct redlock_lock_options *options)
{
	return options->ttl_ms != 0 || client->has_chosen_ttl;
}

static struct rlk_lock_config config_of(const struct redlock_client *client,
					const struct redlock_lock_options *options)
{
	uint32_t ttl_ms = ttl_of(client, options);
	bool renews = rlk_renews(options, has_chosen_ttl(client, options));
	struct rlk_lock_config config = {
		.ttl_ms = ttl_ms,
		.at_risk_ms = options->at_risk_ms != 0
				      ? options->at_risk_ms
				      : rlk_default_at_risk_ms(ttl_ms, options->max_hold_ms),
		.max_hold_ms = options->max_hold_ms,
		.scope = (uint8_t)options->scope,
		.auto_renew = renews,
		.renews_unasked = renews && options->auto_renew == REDLOCK_FLAG_NOT_SET,
		.fence = options->fence,
		.ttl_in_token = options->ttl_in_token,
		.unless_held = options->unless_held,
		.shared = options->shared,
		.token = options->token,
		.token_len = options->token != NULL ? (uint8_t)options->token_len : 0,
	};

	return config;
}

/* Refuse a name whose key could be a helper key of another lock, or one of a client's own keys. */
static int check_keys(const struct rlk_name *name, struct redlock_error *error)
{
	struct rlk_part key = {0};

	while (rlk_part_next(name, &key)) {
		const char *suffix = rlk_reserved_suffix(key.bytes, key.len);

		if (suffix != NULL) {
			return rlk_error_about(error, "resource",
					       "its key may not end in \"%s\", as "
					       "the library's own keys do",
					       suffix);
		}
	}
	return 0;
}

static int check_resources(const struct redlock_resource *resources, size_t count,
			   struct redlock_error *error)
{
	size_t i;

	for (i = 0; i < count; i++) {
		if (resources[i].bytes == NULL || resources[i].len == 0 ||
		    resources[i].len > RLK_RESOURCE_MAX) {
			return rlk_error_about(error, "resource", "expected 1 to %d bytes, got %zu",
					       RLK_RESOURCE_MAX,
					       resources[i].bytes != NULL ? resources[i].len : 0);
		}
		/* With a suffix in the key format, check_keys() does not recognize this one. */
		if (resources[i].len == strlen(RLK_INCARNATION) &&
		    memcmp(resources[i].bytes, RLK_INCARNATION, resources[i].len) == 0) {
			return rlk_error_about(error, "resource",
					       "the name \"" RLK_INCARNATION "\" is reserved");
		}
	}
	return 0;
}

static int check(const struct redlock_client *client, const struct redlock_resource *resources,
		 size_t count, const struct redlock_lock_options *options)
{
	uint32_t ttl_ms = ttl_of(client, options);
	int status = check_resources(resources, count, options->error);

	if (status == 0) {
		status = rlk_lock_ttl_check(&client->options, ttl_ms, options->error);
	}
	/* The core counts so short a lease as expired, so the lock would wait forever. */
	if (status == 0 && options->max_hold_ms != 0 &&
	    options->max_hold_ms <= RLK_EARLY_US / 1000) {
		return rlk_error_spelled(
			options->error, client->options.spelling, "max_hold_ms",
			"too short: a lease must last longer than %s",
			rlk_spell_ms(client->options.spelling, RLK_EARLY_US / 1000, " ms").text);
	}
	if (status == 0 && rlk_client_end(client) != 0) {
		return rlk_error_of_status(options->error, rlk_client_end(client));
	}
	return status;
}

/* Free a partially constructed lock. @lock and @name may be NULL. */
static void discard(struct redlock_client *client, struct redlock_lock *lock, struct rlk_name *name)
{
	if (lock != NULL) {
		free_extras(lock);
	}
	rlk_free(client, lock);
	rlk_free(client, name);
}

void rlk_plain_discard(struct redlock_lock *lock)
{
	struct redlock_client *client = lock->client;

	rlk_wipe(rlk_token_buffer(lock), lock->core.config.token_len);
	discard(client, lock, lock->core.name);
}

/* Join the names with ", ". Returns the length, and writes the text if @out is not NULL. */
static size_t write_names(char *out, const struct redlock_resource *resources, size_t count)
{
	size_t i, n = 0, between = 0;

	for (i = 0; i < count; i++) {
		if (out != NULL) {
			memcpy(out + n, ", ", between);
			memcpy(out + n + between, resources[i].bytes, resources[i].len);
		}
		n += between + resources[i].len;
		between = 2;
	}
	return n;
}

/* Allocate the lock, followed by its token buffer and its name. */
static struct redlock_lock *allocate(struct redlock_client *client, size_t token_len,
				     const struct redlock_resource *resources, size_t count)
{
	size_t len = write_names(NULL, resources, count);
	size_t size =
		offsetof(struct redlock_lock, core) +
		rlk_lock_size(client->core.room, (token_len > 0 ? token_len : RLK_TOKEN_LEN) + 1);
	struct redlock_lock *lock = rlk_calloc(client, size + len + 1);

	if (lock != NULL) {
		lock->client = client;
		lock->resource = (char *)lock + size;
		lock->resource_len = write_names((char *)lock + size, resources, count);
	}
	return lock;
}

/* Allocate the state of the option unless_held. Returns 0 or REDLOCK_ENOMEM. */
static int open_unless_held(struct redlock_lock *lock, const struct redlock_resource *first,
			    uint64_t once_ms)
{
	lock->unless_held = rlk_calloc(lock->client, sizeof *lock->unless_held);
	if (lock->unless_held == NULL) {
		return REDLOCK_ENOMEM;
	}
	rlk_unless_held_init(lock->unless_held, &lock->core,
			     rlk_key(lock->client, first->bytes, first->len));
	lock->unless_held->once_ms = once_ms;
	return lock->unless_held->key != NULL ? 0 : REDLOCK_ENOMEM;
}

/* @resources must be sorted and free of duplicates. @first is the resource that the program listed
 * first. */
static int create_sorted(struct redlock_lock **out, struct redlock_client *client,
			 const struct redlock_resource *resources, size_t count,
			 const struct redlock_resource *first,
			 const struct redlock_lock_options *options)
{
	struct rlk_lock_config config;
	struct redlock_lock *lock;
	struct rlk_name *name;
	int status = check(client, resources, count, options);

	if (status != 0) {
		return status;
	}
	config = config_of(client, options);
	lock = allocate(client, config.token_len, resources, count);
	name = rlk_keys(client, resources, count);
	status = lock == NULL || name == NULL ? REDLOCK_ENOMEM : check_keys(name, options->error);
	if (status == 0) {
		status = rlk_wait_open(lock, options);
	}
	if (status == 0 && options->unless_held) {
		status = open_unless_held(lock, first, options->once_ms);
	}
	if (status != 0) {
		discard(client, lock, name);
		return status == REDLOCK_ENOMEM ? rlk_error_of_status(options->error, status)
						: status;
	}
	lock->cb[RLK_AT_RISK] = options->on_at_risk;
	lock->cb[RLK_LOST] = options->on_lost;
	*rlk_data_of(lock, RLK_LOST) = options->data;
	lock->quorum_wait_ms = options->quorum_wait_ms;
	lock->has_chosen_ttl = has_chosen_ttl(client, options);
	rlk_lock_init(&lock->core, &client->core, name, &config, &lock_user);
	*out = lock;
	return 0;
}

static int compare(const struct redlock_resource *a, const struct redlock_resource *b)
{
	size_t len = a->len < b->len ? a->len : b->len;
	int order = memcmp(a->bytes, b->bytes, len);

	return order != 0 ? order : (a->len > b->len) - (a->len < b->len);
}

/* Sort the resources by name, so that all clients derive the same key from them. */
static int sort(struct redlock_resource *sorted, const struct redlock_resource *given, size_t count,
		struct redlock_error *error)
{
	size_t i, at;

	for (i = 0; i < count; i++) {
		struct redlock_resource one = given[i];

		if (one.bytes == NULL) {
			return rlk_error_about(error, "resource", "NULL");
		}
		one.len = rlk_name_len(one.bytes, one.len);
		for (at = i; at > 0 && compare(&one, &sorted[at - 1]) < 0; at--) {
			sorted[at] = sorted[at - 1];
		}
		if (at > 0 && compare(&one, &sorted[at - 1]) == 0) {
			return rlk_error_about(error, "resources", "one of them is listed twice");
		}
		sorted[at] = one;
	}
	return 0;
}

int rlk_plain_create(struct redlock_lock **lock, struct redlock_client *client,
		     const struct redlock_resource *resources, size_t count,
		     const struct redlock_lock_options *options)
{
	struct redlock_resource sorted[REDLOCK_RESOURCES_MAX] = {0};
	int status = count > 1 && options->shared
			     ? rlk_error_about(options->error, "shared", "only with one {resource}")
			     : sort(sorted, resources, count, options->error);

	return status != 0 ? status
			   : create_sorted(lock, client, sorted, count, &resources[0], options);
}

void rlk_plain_register(struct redlock_lock *lock)
{
	rlk_lock_enter(&lock->core);
	lock->client->lock_count++;
}

/* ---- Freeing a lock -------------------------------------------------------------------------- */

void rlk_plain_free(struct redlock_lock *lock)
{
	if (rlk_is_forked(&lock->client->process) && !lock->client->closing.disowned &&
	    !lock->client->closing.stopped) {
		lock->dropped = true; /* rlk_client_disown() frees it. */
		return;
	}
	rlk_client_wake(lock->client);
	rlk_lock_free(&lock->core);
}
