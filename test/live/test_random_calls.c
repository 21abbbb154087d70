/* test_random_calls.c - the random driver of the asynchronous API: whatever is called, and
 * whenever, the rules of the headers hold.
 *
 * The driver acts between turns of the loop, inside every kind of callback, and in a check handle.
 * libuv runs the check handle that was started last first. So the one here runs when the replies
 * have been read but not reported yet, and the program knows less than the library. */
#include "blocking.h"
#include "faulty_allocator.h"
#include "random_world.h"

#define STEPS 300
#define USERS_MAX 8
#define CLIENTS_MAX 3

enum operation { ACQUIRE, EXTEND, RELEASE, OPERATIONS };

struct client {
	struct redlock_client *handle; /* NULL after its close callback. */
	unsigned id;
	unsigned owed; /* Callbacks of operations, except for that of the close. */
	unsigned leases;
	bool draining, closing;
};

/* An operation that the program has started. */
struct call {
	struct client *client;
	struct user *user; /* NULL for an operation on the client. */
	enum operation operation;
	bool pending;
	bool canceled; /* By redlock_cancel(), or because the lease was given up. */
	bool endless;  /* It waits without a time limit. */
};

struct user {
	struct redlock_lock *lock; /* NULL once it is freed. */
	unsigned id;
	struct client *client;
	struct shape shape;
	struct call *calls[OPERATIONS]; /* Those that are pending. */
	bool has_lease;			/* As far as the program has been told. */
	bool may_be_releasing;		/* After a release without a callback. */
	bool has_left;			/* It has been told of no lease since it left one. */
	int64_t slot;
};

static struct {
	uv_loop_t loop;
	uv_timer_t tick; /* Limits how long the loop sleeps. */
	uv_check_t check;
	struct faulty memory;
	bool memory_fails;
	bool in_library; /* A function of the library is running, other than by the loop. */
	unsigned steps, user_count, client_count;
	struct user *users[USERS_MAX];
	struct client *clients[CLIENTS_MAX];
} play;

/* No record is used twice, so that a late or repeated callback shows. */
static struct {
	struct client clients[STEPS];
	struct user users[STEPS];
	struct call calls[2 * STEPS];
	unsigned client_count, user_count, call_count;
} all;

static void act(struct user *user);

/* ---- What the program knows ------------------------------------------------------------------ */

static unsigned if_rough(unsigned statuses)
{
	return world.calm ? 0 : statuses | (play.memory_fails ? STATUS(ENOMEM) : 0);
}

static void set_lease(struct user *user, bool has_lease)
{
	user->client->leases += (unsigned)has_lease - (unsigned)user->has_lease;
	user->has_lease = has_lease;
	user->has_left &= !has_lease;
}

static struct call *new_call(struct client *client)
{
	struct call *call = &all.calls[all.call_count++];

	call->client = client;
	return call;
}

static void mark_pending(struct call *call)
{
	call->pending = true;
	call->client->owed++;
}

/* Returns true if there was anything to cancel. */
static bool mark_canceled(struct call *call)
{
	if (call == NULL || call->canceled) {
		return false;
	}
	call->canceled = true;
	return true;
}

/* ---- Callbacks ------------------------------------------------------------------------------- */

/* Every callback ends here. */
static void act_in_callback(const struct client *client, struct user *user)
{
	EXPECT(!play.in_library, "no callback runs inside a function of the library");
	EXPECT(client->handle != NULL, "the close callback is the last one");
	while (one_in(2)) {
		act(one_in(2) ? user : NULL);
	}
}

static void complete(struct call *call)
{
	EXPECT(call->pending, "a callback is called once, and only if its operation has started");
	call->pending = false;
	call->client->owed--;
}

static unsigned results_of(const struct call *call)
{
	const struct client *client = call->client;
	unsigned results = if_rough(STATUS(ENOQUORUM) | STATUS(EEXPIRED));

	if (call->canceled || call->user->lock == NULL) {
		return STATUS(ECANCELED);
	}
	if (client->closing || (client->draining && call->operation == ACQUIRE)) {
		results |= STATUS(ECLOSED);
	}
	if (!client->closing || call->operation == RELEASE) {
		results |= STATUS(OK);
	}
	if (call->operation != ACQUIRE) {
		return results | if_rough(STATUS(ELOST));
	}
	return results | (call->user->shape.options.unless_held ? STATUS(EHELD) : 0) |
	       (call->endless ? 0 : STATUS(EHELD) | STATUS(ETIMEDOUT));
}

static void begin_lease(struct user *user, const struct redlock_report *report)
{
	EXPECT(!world.calm || (report->validity_ms > 0 && redlock_lock_held(user->lock)),
	       "success means a valid lease");
	set_lease(user, true);
	user->slot = report->slot;
	for (size_t i = 0; i < play.user_count; i++) {
		const struct user *other = play.users[i];

		if (other != NULL && other != user && other->has_lease &&
		    other->slot == user->slot && shapes_conflict(&user->shape, &other->shape)) {
			EXPECT(!redlock_lock_held(other->lock) || !redlock_lock_held(user->lock),
			       "a lock has one holder");
		}
	}
}

static void on_result(struct redlock_lock *lock, int status, const struct redlock_report *report,
		      void *data)
{
	static const char *const names[] = {"acquired", "extended", "released"};
	struct call *call = data;
	struct user *user = call->user;
	struct redlock_error text;

	(void)lock;
	expect_status(user->id, names[call->operation], status, results_of(call));
	complete(call);
	user->calls[call->operation] = NULL;
	if (status == 0 && call->operation != RELEASE) {
		begin_lease(user, report);
	} else if (call->operation != EXTEND) {
		EXPECT(!redlock_lock_held(user->lock),
		       "a release or failed acquire leaves no lease");
	}
	act_in_callback(user->client, user);
	(void)redlock_report_text(report, status, &text); /* The report is still valid. */
}

static void on_at_risk(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *data)
{
	struct user *user = data;

	(void)report;
	expect_status(user->id, "on_at_risk", status, STATUS(OK));
	EXPECT(lock == user->lock && user->has_lease, "on_at_risk is only for the program's lease");
	act_in_callback(user->client, user);
}

static void on_lost(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *data)
{
	struct user *user = data;

	(void)report;
	expect_status(user->id, "on_lost", status,
		      if_rough(STATUS(EEXPIRED) | STATUS(ELOST)) |
			      (user->client->closing ? STATUS(ECLOSED) : 0));
	EXPECT(lock == user->lock && user->has_lease, "on_lost is only for the program's lease");
	EXPECT(!redlock_lock_held(lock), "a lost lock is not held");
	set_lease(user, false);
	act_in_callback(user->client, user);
}

static void on_waiting(struct redlock_lock *lock, int status, const struct redlock_report *report,
		       void *data)
{
	struct user *user = data;

	(void)report;
	expect_status(user->id, "on_waiting", status,
		      STATUS(EHELD) | if_rough(STATUS(ENOQUORUM) | STATUS(EEXPIRED)));
	EXPECT(lock == user->lock && user->calls[ACQUIRE] != NULL, "on_waiting is only for a wait");
	act_in_callback(user->client, user);
}

static void on_client_result(struct call *call, const char *what, int status, unsigned errors)
{
	expect_status(call->client->id, what, status,
		      STATUS(OK) | errors | (call->client->closing ? STATUS(ECLOSED) : 0));
	complete(call);
	act_in_callback(call->client, NULL);
}

static void on_drained(struct redlock_client *handle, int status, const void *unused, void *data)
{
	struct call *call = data;

	(void)handle, (void)unused;
	EXPECT(status != 0 || call->client->leases == 0, "a drained client holds no lock");
	on_client_result(call, "drained", status, 0);
}

static void on_changed(struct redlock_client *handle, int status,
		       const struct redlock_report *report, void *call)
{
	(void)handle, (void)report;
	on_client_result(call, "changed nodes", status, STATUS(ECANCELED));
}

static void on_peeked(struct redlock_client *handle, int status,
		      const struct redlock_holder *holder, void *call)
{
	(void)handle, (void)holder;
	on_client_result(call, "peeked", status, if_rough(STATUS(ENOQUORUM)));
}

static void on_inspected(struct redlock_client *handle, int status,
			 const struct redlock_inspection *inspection, void *call)
{
	(void)handle, (void)inspection;
	on_client_result(call, "inspected", status, if_rough(0));
}

static void on_found(struct redlock_client *handle, int status,
		     const struct redlock_clients *clients, void *call)
{
	(void)handle, (void)clients;
	on_client_result(call, "found clients", status, if_rough(0));
}

static void on_quorum(struct redlock_client *handle, int status,
		      const struct redlock_report *report, void *client)
{
	(void)handle, (void)status, (void)report;
	act_in_callback(client, NULL);
}

static void on_warning(struct redlock_client *handle, const struct redlock_warning *warning,
		       void *client)
{
	(void)handle;
	act_in_callback(client, NULL);
	note("warning: %s", warning->text);
}

static void on_closed(struct redlock_client *handle, int status, const void *unused, void *data)
{
	struct client *client = data;

	(void)handle, (void)unused;
	expect_status(client->id, "closed", status, STATUS(OK));
	EXPECT(client->owed == 0, "every operation completes before its client is closed");
	EXPECT(client->leases == 0, "on_lost is called for every lease of a closed client");
	act_in_callback(client, NULL);
	client->handle = NULL;
}

/* ---- Actions on a lock ----------------------------------------------------------------------- */

static unsigned returns_of(const struct user *user, enum operation operation)
{
	bool busy = user->calls[ACQUIRE] != NULL || user->calls[RELEASE] != NULL ||
		    (user->calls[EXTEND] != NULL && operation != RELEASE) ||
		    (user->has_lease && operation == ACQUIRE);
	bool needs_lease = operation != ACQUIRE && user->shape.options.token == NULL;
	bool drained = user->client->draining && operation != RELEASE && !needs_lease;
	unsigned also =
		(drained ? STATUS(ECLOSED) : 0) | (user->may_be_releasing ? STATUS(EBUSY) : 0);

	if (user->client->closing) {
		return STATUS(ECLOSED);
	}
	if (busy) {
		return also | STATUS(EBUSY);
	}
	if (user->has_lease) { /* Its on_lost may be due. */
		return STATUS(OK) | if_rough(STATUS(EEXPIRED) | STATUS(EBUSY));
	}
	also |= user->has_left && operation == RELEASE ? STATUS(EEXPIRED) : 0;
	return also | (needs_lease ? STATUS(EEXPIRED) : drained ? 0 : STATUS(OK) | if_rough(0));
}

/* @call is NULL for a release without a callback. Returns true if the operation has started. */
static bool check_start(struct user *user, enum operation operation, struct call *call, int status)
{
	static const char *const names[] = {"acquire", "extend", "release"};

	expect_status(user->id, names[operation], status, returns_of(user, operation));
	if (status != 0) {
		return false;
	}
	user->may_be_releasing = call == NULL;
	user->calls[operation] = call;
	if (call != NULL) {
		call->user = user;
		call->operation = operation;
		mark_pending(call);
	}
	return true;
}

static void acquire(struct user *user)
{
	static const uint64_t waits_ms[] = {
		0, 0, 1, 20, REDLOCK_WAIT_FOREVER, REDLOCK_WAIT_FOREVER};
	uint64_t wait_ms = DRAW_OF(waits_ms);
	struct call *call = new_call(user->client);

	call->endless = wait_ms == REDLOCK_WAIT_FOREVER;
	check_start(user, ACQUIRE, call, redlock_acquire(user->lock, wait_ms, on_result, call));
}

static void extend(struct user *user)
{
	struct call *call = new_call(user->client);

	check_start(user, EXTEND, call, redlock_extend(user->lock, on_result, call));
}

static void give_up_lease(struct user *user)
{
	EXPECT(!redlock_lock_held(user->lock), "a lease ends with the call that gives it up");
	set_lease(user, false);
	mark_canceled(user->calls[EXTEND]);
}

static void release(struct user *user)
{
	struct call *call = one_in(4) ? NULL : new_call(user->client);
	int status = redlock_release(user->lock, call != NULL ? on_result : NULL, call);

	if (check_start(user, RELEASE, call, status)) {
		give_up_lease(user);
	}
}

static void leave(struct user *user)
{
	if (!world.calm && redlock_leave(user->lock) == 0) {
		note("#%u leave", user->id);
		give_up_lease(user);
		user->has_left = true;
	}
}

static void cancel(struct user *user)
{
	bool any = mark_canceled(user->calls[ACQUIRE]) || mark_canceled(user->calls[EXTEND]);

	expect_status(user->id, "cancel", redlock_cancel(user->lock),
		      any ? STATUS(OK) : STATUS(EINVAL));
}

static void free_lock(struct user *user)
{
	note("#%u free", user->id);
	set_lease(user, false);
	redlock_lock_free(user->lock);
	user->lock = NULL;
}

/* ---- Actions on the client of a lock, and on the world --------------------------------------- */

static bool check_client_start(struct call *call, const char *what, int status)
{
	const struct client *client = call->client;

	expect_status(client->id, what, status,
		      client->handle == NULL ? STATUS(EINVAL)
		      : client->closing	     ? STATUS(ECLOSED)
					     : STATUS(OK) | if_rough(0));
	if (status == 0) {
		mark_pending(call);
	}
	return status == 0;
}

static void query(struct user *user)
{
	struct redlock_client *handle = user->client->handle;
	struct call *call = new_call(user->client);

	check_client_start(call, "query",
			   one_in(3)   ? redlock_peek(handle, "a", 1, on_peeked, call)
			   : one_in(2) ? redlock_inspect(handle, "a", 1, on_inspected, call)
				       : redlock_find_clients(handle, "a", 1, on_found, call));
}

static void change_nodes(struct user *user)
{
	struct call *call = new_call(user->client);
	size_t count = world.calm ? NODES : NODES + draw(2);

	check_client_start(call, "change nodes",
			   redlock_client_set_nodes(user->client->handle, world.urls, count,
						    on_changed, call, NULL));
}

static void drain(struct user *user)
{
	struct call *call = new_call(user->client);
	int status = redlock_client_drain(user->client->handle, on_drained, call);

	user->client->draining |= check_client_start(call, "drain", status);
}

static void unref(struct user *user)
{
	note("#%u unref", user->client->id);
	redlock_client_unref(user->client->handle);
}

static void close_client(struct client *client)
{
	if (client->handle != NULL) {
		expect_status(client->id, "close",
			      redlock_client_close(client->handle, on_closed, client),
			      client->closing ? STATUS(ECLOSED) : STATUS(OK));
		client->closing = true;
	}
}

static void close_its_client(struct user *user)
{
	close_client(user->client);
	EXPECT(!redlock_lock_held(user->lock), "a closing client holds no lock");
}

static void disturb(struct user *user)
{
	(void)user;
	if (play.memory_fails && one_in(2)) {
		faulty_break(&play.memory, draw(4), false);
	} else if (!world.calm && one_in(8)) {
		nap_ms(draw(20));
	} else {
		world_disturb();
	}
}

static struct action actions[] = {
	{acquire, 80},	       {extend, 30},  {release, 50},	 {leave, 6}, {cancel, 12},
	{free_lock, 12},       {query, 4},    {change_nodes, 4}, {drain, 1}, {unref, 4},
	{close_its_client, 2}, {disturb, 10},
};

/* ---- Choosing what to do --------------------------------------------------------------------- */

static void on_check(uv_check_t *check)
{
	(void)check;
	while (one_in(2)) {
		act(NULL);
	}
}

static struct client *new_client(void)
{
	struct redlock_allocator allocator = faulty_allocator(&play.memory);
	struct redlock_options options = draw_client_options();
	struct client *client = &all.clients[all.client_count++];
	int status;

	client->id = all.client_count + all.user_count;
	options.allocator = &allocator;
	options.on_quorum = one_in(2) ? on_quorum : NULL;
	options.on_warning = on_warning;
	options.on_quorum_data = options.on_warning_data = client;
	status = redlock_client_new(&client->handle, &play.loop, world.urls, NODES, &options, NULL);
	expect_status(client->id, "new client", status, STATUS(OK) | if_rough(0));
	(void)uv_check_stop(&play.check);
	(void)uv_check_start(&play.check, on_check);
	return status == 0 ? client : NULL;
}

static struct user *new_user(void)
{
	struct client **client = &play.clients[draw(play.client_count)];
	struct user *user = &all.users[all.user_count++];
	struct shape *shape = &user->shape;

	user->id = all.client_count + all.user_count;
	if (*client == NULL || (*client)->closing) {
		*client = new_client();
	}
	if (*client == NULL) {
		return NULL;
	}
	user->client = *client;
	note("#%u belongs to #%u", user->id, user->client->id);
	draw_shape(shape, user->id);
	shape->options.on_at_risk = on_at_risk;
	shape->options.on_lost = on_lost;
	shape->options.on_waiting = on_waiting;
	shape->options.data = user;
	expect_status(user->id, "new lock",
		      redlock_lock_new_all(&user->lock, user->client->handle, shape->resources,
					   shape->count, &shape->options),
		      STATUS(OK) | if_rough(0));
	return user;
}

/* Take one step, with any lock if @user is NULL. Clients that acquire nothing are soon replaced. */
static void act(struct user *user)
{
	struct user **place = &play.users[draw(play.user_count)];

	if (play.steps == STEPS) {
		return;
	}
	play.steps++;
	play.in_library = true;
	user = user != NULL && user->lock != NULL ? user : *place;
	if (user == NULL || user->lock == NULL) {
		*place = new_user();
	} else if (user->client->closing && one_in(2)) {
		free_lock(user);
	} else if (user->client->draining && one_in(4)) {
		(one_in(2) ? drain : close_its_client)(user);
	} else {
		actions_run_one(actions, COUNT(actions), user);
	}
	play.in_library = false;
}

/* ---- One seed -------------------------------------------------------------------------------- */

static bool is_callback_owed(void)
{
	for (size_t i = 0; i < all.client_count; i++) {
		const struct client *client = &all.clients[i];

		if (client->handle != NULL &&
		    (client->closing || client->owed + client->leases > 0)) {
			return true;
		}
	}
	return false;
}

static void run_loop(uv_run_mode mode)
{
	EXPECT(uv_run(&play.loop, mode) != 0 || !is_callback_owed(),
	       "the loop stays alive while a callback is owed");
}

static void run_until_step(unsigned step)
{
	while (play.steps < step) {
		if (one_in(2)) {
			act(NULL);
		}
		run_loop(UV_RUN_ONCE);
	}
}

/* Every operation must complete without the help of a close. However, a busy machine may never
 * acquire the short leases of a rough world. */
static void settle(void)
{
	world_resume();
	while (is_callback_owed()) {
		for (size_t i = 0; i < all.user_count; i++) {
			struct user *user = &all.users[i];
			const struct call *wait = user->calls[ACQUIRE];

			if (user->has_lease) {
				release(user);
			} else if (!world.calm && user->lock != NULL && wait != NULL &&
				   wait->endless) {
				cancel(user);
			}
		}
		run_loop(UV_RUN_ONCE);
	}
}

static void free_locks(unsigned one_of)
{
	for (size_t i = 0; i < all.user_count; i++) {
		if (all.users[i].lock != NULL && one_in(one_of)) {
			free_lock(&all.users[i]);
		}
	}
}

static void on_tick(uv_timer_t *tick)
{
	(void)tick;
}

/* Only the clients keep this loop alive. */
static void open_loop(void)
{
	ck_assert_int_eq(uv_loop_init(&play.loop), 0);
	ck_assert_int_eq(uv_check_init(&play.loop, &play.check), 0);
	ck_assert_int_eq(uv_timer_init(&play.loop, &play.tick), 0);
	ck_assert_int_eq(uv_timer_start(&play.tick, on_tick, 1, 1), 0);
	uv_unref((uv_handle_t *)&play.check);
	uv_unref((uv_handle_t *)&play.tick);
}

static void play_seed(void)
{
	world_draw();
	actions_skew(actions, COUNT(actions));
	play.user_count = 1 + draw(USERS_MAX);
	play.client_count = 1 + draw(CLIENTS_MAX);
	play.memory_fails = !world.calm && one_in(4);
	faulty_mend(&play.memory);
	open_loop();
	run_until_step(STEPS / 2);
	nap_ms(world.lingers ? 1000 : 0);
	run_until_step(STEPS);
	if (one_in(2)) {
		settle();
	}
	free_locks(2);
	for (size_t i = 0; i < all.client_count; i++) {
		close_client(&all.clients[i]);
	}
	uv_close((uv_handle_t *)&play.check, NULL);
	uv_close((uv_handle_t *)&play.tick, NULL);
	run_loop(UV_RUN_DEFAULT);
	EXPECT(uv_loop_close(&play.loop) == 0, "a closed client leaves no handle");
	free_locks(1);
	EXPECT(play.memory.in_use == 0, "all memory is freed");
	world_expect_clean();
}

int main(void)
{
	return seeds_main("asynchronous API", world_open, play_seed);
}
