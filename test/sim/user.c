/* user.c - locks as a program uses them, with a note of every promise that is open. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "judge.h"

#define LIMIT_US UINT64_C(300000000)

/* The core's memory goes when it says so; what the tests look at stays. */
struct body {
	struct sim_lock *lock;
	struct rlk_lock core; /* Last: it ends in an array. */
};

static struct body *body_of(struct rlk_lock *core)
{
	return (struct body *)((char *)core - offsetof(struct body, core));
}

static void tell(struct rlk_lock *core, enum rlk_event news, int status)
{
	static const char *const names[] = {"acquired", "extended", "at risk", "lost", "released"};
	struct sim_lock *lock = body_of(core)->lock;

	sim_note("client %u on %s (lock %u) is told: %s, %s", lock->client->index, lock->resource,
		 lock->no, names[news], redlock_strerror(status));
	if (status == 0) {
		rlk_lock_told(core, news, status);
	}
	if (news == RLK_ACQUIRED && lock->unless_held != NULL) {
		rlk_unless_held_end(lock->unless_held);
	}
	lock->told[news]++;
	lock->status[news] = status;
	lock->told_us[news] = sim_client_now(lock->client);
	sim_judge_told(lock, news, status);
	if (lock->on_tell != NULL) {
		lock->on_tell(lock, news, status);
	}
}

static void gone(struct rlk_lock *core)
{
	struct body *body = body_of(core);
	struct sim_lock *lock = body->lock;

	sim_fail_if(!lock->freed, "a lock is gone that nobody has freed");
	sim_judge(lock->client); /* Its lease has ended, or now. */
	if (lock->unless_held != NULL) {
		rlk_name_drop(core->core, lock->unless_held->key);
		free(lock->unless_held);
	}
	lock->core = NULL;
	free(body);
	if (lock->prev_live != NULL) {
		lock->prev_live->next_live = lock->next_live;
	} else {
		lock->client->locks = lock->next_live;
	}
	if (lock->next_live != NULL) {
		lock->next_live->prev_live = lock->prev_live;
	}
	lock->client->lock_count--;
	if (lock->client->stopped) {
		sim_client_finish(lock->client);
	}
}

static void never_free(struct rlk_lock *core)
{
	struct sim_lock *lock = body_of(core)->lock;

	sim_fail_if(!sim->has_endless, "client %u is told that the key of %s never expires",
		    lock->client->index, lock->resource);
	lock->never_free = true;
}

static const struct rlk_lock_user the_user = {tell, gone, never_free};

/* Several have to be in order. */
struct rlk_name *sim_name_of(struct sim_client *client, const char *const *resources,
			     unsigned count)
{
	struct rlk_name *name;
	size_t len = 0;
	unsigned i;
	char *at;

	for (i = 0; i < count; i++) {
		len += strlen(resources[i]) + (count > 1 ? RLK_PART_HEAD : 0);
	}
	name = client->core.ports->alloc(client, sizeof *name + len + 1);
	if (name == NULL) {
		return NULL;
	}
	name->refs = 1;
	name->len = len;
	name->several = (uint8_t)(count > 1 ? count : 0);
	for (at = name->bytes, i = 0; i < count; i++) {
		at = count > 1 ? rlk_part_begin(at, strlen(resources[i])) : at;
		memcpy(at, resources[i], strlen(resources[i]));
		at += strlen(resources[i]);
	}
	return name;
}

static void describe(struct sim_lock *lock, const char *const *resources, unsigned count)
{
	size_t n = 0;
	unsigned i;

	lock->about_count = count;
	for (i = 0; i < count; i++) {
		lock->about[i] = sim_resource(resources[i]);
		n += (size_t)snprintf(lock->resource + n, sizeof lock->resource - n, "%s%s",
				      i > 0 ? " and " : "", resources[i]);
	}
}

struct sim_lock *sim_lock_new(struct sim_client *client, const char *resource,
			      const struct rlk_lock_config *config)
{
	return sim_lock_new_all(client, &resource, 1, config);
}

struct sim_lock *sim_lock_new_all(struct sim_client *client, const char *const *resources,
				  unsigned count, const struct rlk_lock_config *config)
{
	struct sim_lock *lock = sim_alloc(sizeof *lock);
	static const struct rlk_lock_config fallback = {.ttl_ms = 10000, .at_risk_ms = 3333};
	size_t token_len = config != NULL ? config->token_len : 0;
	struct body *body = sim_alloc(offsetof(struct body, core) +
				      rlk_lock_size(client->core.room, token_len));
	struct rlk_name *name = sim_name_of(client, resources, count);

	if (name == NULL) { /* As redlock_lock_new() would say. */
		free(body);
		free(lock);
		return NULL;
	}
	lock->client = client;
	lock->core = &body->core;
	describe(lock, resources, count);
	body->lock = lock;
	rlk_lock_init(&body->core, &client->core, name, config != NULL ? config : &fallback,
		      &the_user);
	rlk_lock_enter(&body->core);
	if (body->core.config.ttl_ms < sim->shortest_ttl_ms) {
		sim->shortest_ttl_ms = body->core.config.ttl_ms;
	}
	client->lock_count++;
	lock->next = sim->locks;
	lock->no = lock->next == NULL ? 0 : lock->next->no + 1;
	sim->locks = lock;
	lock->next_live = client->locks;
	if (client->locks != NULL) {
		client->locks->prev_live = lock;
	}
	client->locks = lock;
	return lock;
}

void sim_unless_held(struct sim_lock *lock)
{
	lock->unless_held = sim_alloc(sizeof *lock->unless_held);
	lock->core->config.unless_held = true;
	rlk_unless_held_init(lock->unless_held, lock->core, rlk_name_hold(lock->core->name));
}

static void say(const struct sim_lock *lock, const char *what)
{
	sim_note("client %u %s %s (lock %u)", lock->client->index, what, lock->resource, lock->no);
}

/* What a call may have caused is the loop's business. */
static int started(struct sim_lock *lock, int status)
{
	if (status != 0) {
		sim_note("client %u may not (lock %u): %s", lock->client->index, lock->no,
			 redlock_strerror(status));
	}
	sim_judge(lock->client);
	sim_client_wake(lock->client);
	return status;
}

static void expect(struct sim_lock *lock, enum rlk_event news, int status)
{
	if (status == 0) {
		lock->pending[news]++;
		lock->asked_us[news] = sim->now_us;
	}
}

int sim_acquire(struct sim_lock *lock, uint64_t wait_ms)
{
	int status;

	say(lock, wait_ms == 0		  ? "tries once for"
		  : wait_ms == UINT64_MAX ? "waits for ever for"
					  : "waits a while for");
	if (lock->core->state == RLK_IDLE) {
		lock->rules.record_until_us = 0;
		sim_rules_use_token(lock);
	}
	status = rlk_lock_acquire(lock->core, wait_ms);
	if (status == 0 && lock->unless_held != NULL) {
		rlk_unless_held_begin(lock->unless_held);
	}
	expect(lock, RLK_ACQUIRED, status);
	if (status == 0) {
		sim_replies_asked(lock);
		sim_rules_asked(lock, wait_ms);
		lock->held_since_asked = false;
		lock->endless = wait_ms == UINT64_MAX;
	}
	return started(lock, status);
}

int sim_park(struct sim_lock *lock, uint64_t deadline_us)
{
	uint64_t now_us = sim_client_now(lock->client);
	int status = rlk_lock_park(lock->core, deadline_us);

	say(lock, "takes a seat at");
	expect(lock, RLK_ACQUIRED, status);
	if (status == 0) {
		sim_replies_asked(lock);
		sim_rules_asked(lock, deadline_us > now_us ? (deadline_us - now_us) / 1000 : 0);
	}
	return started(lock, status);
}

int sim_extend(struct sim_lock *lock)
{
	bool adopts = lock->core->state == RLK_IDLE;
	int status;

	say(lock, "extends");
	sim_nodes_believed(lock);
	status = rlk_lock_extend(lock->core);
	expect(lock, RLK_EXTENDED, status);
	if (status == 0 && adopts) {
		sim_rules_adopts(lock);
	}
	return started(lock, status);
}

int sim_release(struct sim_lock *lock, bool tell_me)
{
	int status;

	say(lock, "releases");
	sim_nodes_believed(lock);
	sim_rules_use_token(lock);
	status = rlk_lock_release(lock->core, tell_me);
	if (tell_me) {
		expect(lock, RLK_RELEASED, status);
	}
	if (status == 0) {
		sim_rules_let_go(lock);
	}
	sim_fail_if(status == 0 && sim_held(lock), "held after the release was asked for");
	return started(lock, status);
}

static void note_left_token(struct sim_lock *lock)
{
	if (sim_held(lock)) {
		sim_rules_leaves(lock);
	}
}

int sim_leave(struct sim_lock *lock)
{
	int status;

	say(lock, "leaves");
	note_left_token(lock);
	status = rlk_lock_leave(lock->core);
	if (status == 0) {
		sim_rules_let_go(lock);
	}
	return started(lock, status);
}

int sim_keep(struct sim_lock *lock)
{
	int status;

	say(lock, "keeps");
	note_left_token(lock);
	status = rlk_lock_keep(lock->core);
	expect(lock, RLK_RELEASED, status);
	if (status == 0) {
		sim_rules_let_go(lock);
	}
	return started(lock, status);
}

int sim_remember(struct sim_lock *lock, uint32_t duration_ms)
{
	int status;

	say(lock, "leaves a record of");
	note_left_token(lock);
	lock->rules.record_until_us = sim_client_now(lock->client) + 1000 * (uint64_t)duration_ms;
	status = rlk_lock_remember(lock->core, duration_ms);
	expect(lock, RLK_RELEASED, status);
	if (status == 0) {
		sim_rules_let_go(lock);
	} else {
		lock->rules.record_until_us = 0;
	}
	return started(lock, status);
}

int sim_cancel(struct sim_lock *lock)
{
	say(lock, "stops waiting for");
	return started(lock, rlk_lock_cancel(lock->core));
}

void sim_lock_free(struct sim_lock *lock)
{
	struct sim_client *client = lock->client;

	say(lock, "frees its lock on");
	lock->freed = true;
	sim_nodes_believed(lock);
	sim_rules_let_go(lock);
	rlk_lock_free(lock->core);
	sim_judge(client);
	sim_client_wake(client);
}

bool sim_held(const struct sim_lock *lock)
{
	return lock->core != NULL &&
	       sim_client_now(lock->client) < atomic_load(&lock->core->valid_until_us);
}

uint64_t sim_fence(const struct sim_lock *lock)
{
	return sim_held(lock) ? lock->core->attempt->fence : 0;
}

/* ---- As if they blocked ---------------------------------------------------------------------- */

static int heard_within(struct sim_lock *lock, enum rlk_event news, uint64_t within_us)
{
	uint64_t limit_us = sim->now_us + within_us;
	unsigned before = lock->told[news];

	while (lock->told[news] == before && sim->now_us < limit_us && sim_step()) {
	}
	return lock->told[news] == before ? -100 : lock->status[news];
}

int sim_heard(struct sim_lock *lock, enum rlk_event news)
{
	return heard_within(lock, news, LIMIT_US);
}

int sim_acquired(struct sim_lock *lock, uint64_t wait_ms)
{
	/* Twice the wait, because the client's clock may be slow. */
	uint64_t wait_us = wait_ms == REDLOCK_WAIT_FOREVER ? 0 : 2000 * wait_ms;
	int status = sim_acquire(lock, wait_ms);

	return status != 0 ? status : heard_within(lock, RLK_ACQUIRED, wait_us + LIMIT_US);
}

int sim_extended(struct sim_lock *lock)
{
	int status = sim_extend(lock);
	return status != 0 ? status : sim_heard(lock, RLK_EXTENDED);
}

int sim_released(struct sim_lock *lock)
{
	int status = sim_release(lock, true);
	return status != 0 ? status : sim_heard(lock, RLK_RELEASED);
}
