/* test_random_calls.c - whatever is called, and whenever: what the headers promise of callbacks
 * holds.
 *
 * libuv runs the check handle that was started last first. So the one here has its turn when the
 * answers of the nodes have been read, and before the library tells of them: the moment at which a
 * program knows less than the library. */
#include "random_calls.h"

#include <stdlib.h>

#define ACTIONS 3000
#define USERS 6
#define CLIENTS 2

static struct {
	const struct kind *kind;
	uv_idle_t idle; /* Keeps the loop from sleeping. */
	uv_check_t check;
	struct redlock_client *clients[CLIENTS];
	struct user users[USERS];
	unsigned random;
	unsigned actions, callbacks;
	bool drained[CLIENTS]; /* They acquire nothing any more. */
	unsigned closing;      /* Clients, those that drain, and the handles above. */
	bool ending;
} play;

static unsigned draw(unsigned below)
{
	return (unsigned)rand_r(&play.random) / 7 % below;
}

/* ---- What a callback may say ----------------------------------------------------------------- */

static void act(void);

static void on_call(int status, const struct redlock_report *report, struct call *call)
{
	struct user *user = call->user;
	enum operation operation = (enum operation)(call - user->calls);
	bool cancelled = call->cancelled;

	ck_assert_msg(call->pending, "a callback comes once, and not before its function returns");
	call->pending = call->cancelled = false;
	play.callbacks++;
	if (user->handle == NULL || cancelled) {
		ck_assert_msg(status == REDLOCK_ECANCELED, "operation %d, %s: %s", operation,
			      user->handle ? "cancelled" : "freed", redlock_status_name(status));
	} else if (operation != RELEASE && status == REDLOCK_OK) {
		ck_assert_msg(report->validity_ms > 0 && play.kind->held(user->handle),
			      "operation %d: success without a lease", operation);
		user->held = true;
	} else if (operation != ACQUIRE && !user->closed) {
		ck_assert_msg(status == REDLOCK_OK, "operation %d: %s", operation,
			      redlock_status_name(status));
	}
	if (draw(3) == 0) {
		act();
	}
}

static void on_loss(int status, struct user *user)
{
	ck_assert_msg(user->held && user->closed && status == REDLOCK_ECLOSED, "lost by itself");
	user->held = false;
}

/* ---- What a function may return -------------------------------------------------------------- */

static void expect(const char *function, int status, int expected)
{
	ck_assert_msg(status == expected, "%s: %s instead of %s", function,
		      redlock_status_name(status), redlock_status_name(expected));
}

static void begin(struct user *user, enum operation operation)
{
	static const uint64_t waits_ms[] = {0, 0, 20, REDLOCK_WAIT_FOREVER};
	struct call *calls = user->calls, *call = &calls[operation];
	bool busy = calls[ACQUIRE].pending || calls[RELEASE].pending ||
		    (calls[EXTEND].pending && operation != RELEASE);
	int status, expected = user->closed ? REDLOCK_ECLOSED : busy ? REDLOCK_EBUSY : REDLOCK_OK;

	if (operation == ACQUIRE) {
		status = play.kind->acquire(user->handle, waits_ms[draw(4)], call);
		expected = expected == REDLOCK_OK && user->held ? REDLOCK_EBUSY : expected;
	} else {
		status = operation == EXTEND ? play.kind->extend(user->handle, call)
					     : play.kind->release(user->handle, call);
		expected = expected == REDLOCK_OK && !user->held ? REDLOCK_EEXPIRED : expected;
	}
	if (operation == ACQUIRE && play.drained[user->client] && status == REDLOCK_ECLOSED) {
		return;
	}
	expect(operation == ACQUIRE  ? "acquire"
	       : operation == EXTEND ? "extend"
				     : "release",
	       status, expected);
	if (status == REDLOCK_OK) {
		*call = (struct call){.user = user, .pending = true};
		if (operation == RELEASE) {
			user->held = false;
			calls[EXTEND].cancelled = true;
		}
	}
}

static void cancel(struct user *user)
{
	struct call *calls = user->calls;
	bool acquires = calls[ACQUIRE].pending && !calls[ACQUIRE].cancelled;
	bool extends = calls[EXTEND].pending && !calls[EXTEND].cancelled;

	if (user->closed) {
		return;
	}
	expect("cancel", play.kind->cancel(user->handle),
	       acquires || extends ? REDLOCK_OK : REDLOCK_EINVAL);
	calls[ACQUIRE].cancelled |= acquires;
	calls[EXTEND].cancelled |= extends;
}

static void end(struct user *user)
{
	void *handle = user->handle;

	user->handle = NULL;
	user->held = false;
	play.kind->free(handle);
}

static bool is_awaited(const struct user *user)
{
	return user->calls[ACQUIRE].pending || user->calls[EXTEND].pending ||
	       user->calls[RELEASE].pending;
}

static void on_closed(struct redlock_client *client, int status, const void *unused, void *data)
{
	(void)client, (void)status, (void)unused, (void)data;
	play.closing--;
}

static void on_drained(struct redlock_client *client, int status, const void *unused, void *data)
{
	(void)unused, (void)data;
	play.closing--;
	for (size_t i = 0; i < USERS && status == REDLOCK_OK; i++) {
		const struct user *user = &play.users[i];

		ck_assert_msg(user->handle == NULL || user->closed || !user->held ||
				      play.clients[user->client] != client,
			      "a client is drained though it holds a lock");
	}
}

static void drain_client(size_t client)
{
	ck_assert_int_eq(redlock_client_drain(play.clients[client], on_drained, NULL), REDLOCK_OK);
	play.drained[client] = true;
	play.closing++;
}

static void close_client(size_t client)
{
	ck_assert_int_eq(redlock_client_close(play.clients[client], on_closed, NULL), REDLOCK_OK);
	play.clients[client] = NULL;
	play.closing++;
	for (size_t i = 0; i < USERS; i++) {
		play.users[i].closed |= play.users[i].client == client;
	}
}

static void act_on(struct user *user)
{
	static const enum operation often[] = {ACQUIRE, ACQUIRE, ACQUIRE, EXTEND, RELEASE, RELEASE};
	unsigned what = draw(8);

	if (what < 6) {
		begin(user, often[what]);
	} else if (what == 6) {
		cancel(user);
	} else {
		end(user);
	}
}

static void on_check(uv_check_t *check)
{
	(void)check;
	if (draw(4) == 0) {
		act();
	}
}

static void be_first(void)
{
	(void)uv_check_stop(&play.check);
	ck_assert_int_eq(uv_check_start(&play.check, on_check), 0);
}

static void act(void)
{
	struct user *user = &play.users[draw(USERS)];
	size_t client = draw(CLIENTS);

	play.actions++;
	if (play.ending) {
		return;
	}
	if (draw(play.drained[client] ? 15 : 150) == 0 && play.clients[client] != NULL) {
		close_client(client);
	} else if (draw(200) == 0 && play.clients[client] != NULL) {
		drain_client(client);
	} else if (user->handle != NULL) {
		act_on(user);
	} else if (!is_awaited(user)) {
		if (play.clients[client] == NULL) {
			play.clients[client] = rig_client();
			play.drained[client] = false;
			be_first();
		}
		*user = (struct user){.client = client};
		user->handle = play.kind->open(play.clients[client], user);
	}
}

/* ---- Playing --------------------------------------------------------------------------------- */

static void on_idle(uv_idle_t *idle)
{
	(void)idle;
}

static void on_handle_closed(uv_handle_t *handle)
{
	(void)handle;
	play.closing--;
}

static bool is_over(void *unused)
{
	(void)unused;
	for (size_t i = 0; i < USERS; i++) {
		if (is_awaited(&play.users[i])) {
			return false;
		}
	}
	return play.closing == 0;
}

/* Even numbers are of locks, odd ones of semaphores. */
RIG_TESTS(calls_at_any_moment_keep_the_promises, rig_3_alone, 0, 6)
{
	play.kind = &kinds[_i % 2];
	play.random = (unsigned)_i + 1;
	ck_assert_int_eq(uv_idle_init(&rig.loop, &play.idle), 0);
	ck_assert_int_eq(uv_idle_start(&play.idle, on_idle), 0);
	ck_assert_int_eq(uv_check_init(&rig.loop, &play.check), 0);
	be_first();
	while (play.actions < ACTIONS) {
		(void)uv_run(&rig.loop, UV_RUN_ONCE);
	}
	play.ending = true;
	play.closing += 2; /* So that the loop runs even if both clients have closed already. */
	uv_close((uv_handle_t *)&play.idle, on_handle_closed);
	uv_close((uv_handle_t *)&play.check, on_handle_closed);
	for (size_t i = 0; i < USERS; i++) {
		if (play.users[i].handle != NULL) {
			end(&play.users[i]);
		}
	}
	for (size_t i = 0; i < CLIENTS; i++) {
		if (play.clients[i] != NULL) {
			close_client(i);
		}
	}
	loop_until(&rig.loop, is_over, NULL, "every callback has come");
	ck_assert_uint_gt(play.callbacks, ACTIONS / 10);
}
