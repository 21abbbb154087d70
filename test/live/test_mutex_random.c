/* test_mutex_random.c - the random driver of the blocking API and completions: whatever several
 * threads and the callbacks call, the rules of the headers hold.
 *
 * All threads share the mutexes, and count their references. The last one to drop a reference frees
 * or detaches the mutex, so that happens on any thread, and in callbacks too. */
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <redlock/completions.h>
#include <stdatomic.h>

#include "blocking.h"
#include "random_world.h"

#define STEPS 300
#define THREADS_MAX 5
#define USERS_MAX 8
#define CLIENTS_MAX 2
#define BURST_MAX 3 /* Operations that one step can start on a mutex. */

struct client {
	struct redlock_blocking *handle;
	/* Keeps the memory of the client, because a thread cannot know whether its call begins just
	 * before or after another thread has closed it. */
	struct redlock_mutex *anchor;
	unsigned id, seed;
	_Atomic bool draining, closing, closed;
};

enum fate { IN_USE, FREED, KEPT, KEPT_AND_LOST };

struct user {
	struct redlock_mutex *mutex;
	unsigned id;
	struct client *client;
	struct shape shape;
	_Atomic unsigned refs;
	_Atomic bool retired; /* Its first reference has been dropped. */
	_Atomic int fate;
	_Atomic unsigned losses;
	unsigned losses_at_detach;
	/* The operations that may begin a lease: how many have started, have completed, and had
	 * completed before the last successful unlock. */
	_Atomic unsigned asked, answered, unlocked;
};

/* An operation whose result goes to the completion queue. */
struct call {
	struct user *user;
	enum redlock_operation operation;
	bool is_on_client; /* Then @operation is unused. */
	_Atomic bool pending;
};

static struct {
	struct redlock_completions *completions;
	unsigned user_count, client_count;
	_Atomic unsigned steps, owed;
	struct user *_Atomic users[USERS_MAX];
	struct client *_Atomic clients[CLIENTS_MAX];
} play;

/* No record is used twice, so that a late callback or a repeated result shows. */
static struct {
	struct client clients[STEPS + CLIENTS_MAX];
	struct user users[STEPS];
	struct call calls[(STEPS + CLIENTS_MAX) * BURST_MAX * USERS_MAX];
	_Atomic unsigned client_count, user_count, call_count, ids;
} all;

/* The client whose thread this is, or NULL. */
static _Thread_local const struct client *inside;

static void act(struct user *user);

/* ---- Results --------------------------------------------------------------------------------- */

static const char *const names[] = {"lock", "extend", "unlock", "until at risk", "until lost"};

static unsigned if_closed(const struct client *client)
{
	return client->closing || client->draining ? STATUS(ECLOSED) : 0;
}

static bool may_begin_lease(enum redlock_operation operation)
{
	return operation == REDLOCK_LOCK || operation == REDLOCK_EXTEND;
}

static void check_result(struct user *user, enum redlock_operation operation, int status)
{
	unsigned allowed = STATUS(ECANCELED) | if_closed(user->client);

	allowed |= operation == REDLOCK_LOCK ? STATUS(EHELD) | STATUS(ETIMEDOUT) : STATUS(EEXPIRED);
	allowed |= operation <= REDLOCK_UNLOCK ? STATUS(EBUSY) : 0;
	allowed |= operation != REDLOCK_UNTIL_LOST ? STATUS(OK) : 0;
	allowed |= world.calm ? 0 : STATUS(ENOQUORUM) | STATUS(EEXPIRED) | STATUS(ELOST);
	expect_status(user->id, names[operation], status, allowed);
	user->answered += may_begin_lease(operation);
}

static void check_client_result(const struct client *client, const char *what, int status)
{
	expect_status(client->id, what, status,
		      STATUS(OK) | STATUS(ETIMEDOUT) | STATUS(ECANCELED) | if_closed(client) |
			      (world.calm ? 0 : STATUS(ENOQUORUM)));
}

static void collect(struct user *unused)
{
	struct redlock_completion result;

	(void)unused;
	while (redlock_completions_take(play.completions, &result)) {
		struct call *call = result.data;

		EXPECT(atomic_exchange(&call->pending, false), "an operation has one result");
		if (call->is_on_client) {
			check_client_result(call->user->client, "result", result.error.status);
		} else {
			check_result(call->user, call->operation, result.error.status);
		}
		play.owed--;
	}
}

/* ---- References to a mutex ------------------------------------------------------------------- */

static bool borrow(struct user *user)
{
	unsigned refs = user->refs;

	while (refs > 0 && !atomic_compare_exchange_weak(&user->refs, &refs, refs + 1)) {
	}
	return refs > 0;
}

static void drop(struct user *user)
{
	bool kept = false;

	if (--user->refs > 0) {
		return;
	}
	user->losses_at_detach = user->losses;
	if (one_in(2)) {
		kept = redlock_mutex_detach(user->mutex);
	} else {
		redlock_mutex_free(user->mutex);
	}
	user->fate = kept ? KEPT : FREED;
	user->mutex = NULL; /* The pointer would hide a leak. */
	note("#%u %s%s", user->id, kept ? "detached" : "freed", inside ? " in a callback" : "");
}

static void retire(struct user *user)
{
	if (user != NULL && !atomic_exchange(&user->retired, true)) {
		drop(user);
	}
}

/* ---- Callbacks ------------------------------------------------------------------------------- */

static void act_in_callback(const struct client *client, struct user *user)
{
	EXPECT(!client->closed, "a closed client calls back no more");
	if (inside == NULL) {
		inside = client;
		draw_from(client->seed);
	}
	while (!one_in(4)) {
		act(one_in(2) ? user : NULL);
	}
}

static void check_notice(struct redlock_lock *lock, const struct user *user, const char *what)
{
	unsigned unlocked = user->unlocked;

	note("#%u %s", user->id, what);
	EXPECT(user->fate != FREED, "a freed mutex calls back no more");
	/* Another thread may be freeing the mutex. */
	(void)redlock_mutex_held(redlock_lock_mutex(lock));
	if (!user->shape.options.per_thread) { /* Otherwise each thread has a lease. */
		EXPECT(user->asked != unlocked, "no notice arrives after a release");
		EXPECT(user->fate != KEPT_AND_LOST, "on_lost is the last callback after a detach");
	}
}

static void on_notice(struct redlock_lock *lock, int status, const struct redlock_report *report,
		      void *data)
{
	struct user *user = data;

	(void)report;
	check_notice(lock, user, status == 0 ? "on_at_risk" : "on_waiting");
	act_in_callback(user->client, user);
}

static void on_lost(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *data)
{
	struct user *user = data;

	(void)report;
	check_notice(lock, user, "on_lost");
	EXPECT(!world.calm || status == REDLOCK_ECLOSED, "no lease is lost without a reason");
	user->losses++;
	if (user->fate == KEPT) {
		user->fate = KEPT_AND_LOST;
	}
	act_in_callback(user->client, user);
}

static void on_quorum(struct redlock_client *handle, int status,
		      const struct redlock_report *report, void *client)
{
	(void)handle, (void)status, (void)report;
	act_in_callback(client, NULL);
}

/* ---- Actions on a mutex ---------------------------------------------------------------------- */

static void call_and_wait(struct user *user)
{
	enum redlock_operation operation = (enum redlock_operation)draw(REDLOCK_UNLOCK + 1);
	unsigned answered = user->answered;
	struct redlock_error error;
	int status;

	user->asked += may_begin_lease(operation);
	status = operation == REDLOCK_LOCK     ? redlock_mutex_lock(user->mutex, draw(3), &error)
		 : operation == REDLOCK_EXTEND ? redlock_mutex_extend(user->mutex, &error)
					       : redlock_mutex_unlock(user->mutex, &error);
	check_result(user, operation, status);
	EXPECT(error.status == status, "the error describes this call");
	EXPECT(inside == NULL || status == REDLOCK_EBUSY ||
		       (status == REDLOCK_EEXPIRED && user->shape.options.per_thread),
	       "a callback cannot wait");
	if (operation == REDLOCK_UNLOCK && status == 0) {
		user->unlocked = answered;
	}
}

/* Another thread may collect the result before the function that starts the operation returns. */
static struct call *new_call(struct user *user)
{
	struct call *call = &all.calls[all.call_count++];

	call->user = user;
	call->pending = true;
	play.owed++;
	return call;
}

static void check_start(struct call *call, int status)
{
	if (status != 0) {
		expect_status(call->user->id, "start", status, if_closed(call->user->client));
		EXPECT(atomic_exchange(&call->pending, false), "a refused operation has no result");
		play.owed--;
	}
}

static void start_one(struct user *user, enum redlock_operation operation)
{
	uint64_t wait_ms = one_in(2) ? REDLOCK_WAIT_FOREVER : draw(10);
	struct call *call;

	if (user->shape.options.per_thread) {
		return;
	}
	note("#%u start %s", user->id, names[operation]);
	user->asked += may_begin_lease(operation);
	if (one_in(8)) {
		(void)redlock_mutex_start(user->mutex, operation, wait_ms, NULL, NULL);
		return;
	}
	call = new_call(user);
	call->operation = operation;
	check_start(call,
		    redlock_mutex_start(user->mutex, operation, wait_ms, play.completions, call));
}

static void start(struct user *user)
{
	for (unsigned i = draw(BURST_MAX); i < BURST_MAX; i++) {
		start_one(user, (enum redlock_operation)draw(COUNT(names)));
	}
}

static void cancel(struct user *user)
{
	int status = redlock_mutex_cancel(user->mutex);

	expect_status(user->id, "cancel", status,
		      STATUS(OK) | STATUS(EINVAL) | if_closed(user->client));
}

static void leave(struct user *user)
{
	if (!world.calm) {
		note("#%u leave: %s", user->id,
		     redlock_status_name(redlock_mutex_leave(user->mutex)));
	}
}

static void look(struct user *user)
{
	bool closed = user->client->closed;
	struct redlock_error error;

	EXPECT(!redlock_mutex_held(user->mutex) || !closed, "a closed client holds no lock");
	(void)redlock_mutex_fence(user->mutex);
	(void)redlock_mutex_slot(user->mutex);
	(void)redlock_mutex_why(user->mutex, &error);
}

/* In a callback, this stands for a busy machine: replies, timers and calls pile up. */
static void stall(struct user *user)
{
	(void)user;
	nap_ms(draw(world.calm ? 2 : 16));
}

/* ---- Actions on the client of a mutex -------------------------------------------------------- */

/* Exclusion is checked on a mutex that no other thread can unlock, and whose key nobody deletes. */
static void hold_alone(struct user *user)
{
	static pthread_mutex_t guard = PTHREAD_MUTEX_INITIALIZER;
	static struct redlock_mutex *holder;
	struct redlock_mutex *mutex = NULL;

	if (redlock_mutex_new(&mutex, user->client->handle, NAME, REDLOCK_TEXT, NULL) == 0 &&
	    redlock_mutex_lock(mutex, draw(5), NULL) == 0) {
		pthread_mutex_lock(&guard);
		EXPECT(!redlock_mutex_held(holder) || !redlock_mutex_held(mutex),
		       "a lock has one holder");
		holder = mutex;
		pthread_mutex_unlock(&guard);
		nap_ms(draw(2));
		pthread_mutex_lock(&guard);
		holder = holder == mutex ? NULL : holder;
		pthread_mutex_unlock(&guard);
	}
	redlock_mutex_free(mutex);
}

static void start_on_all(const struct client *client, enum redlock_operation operation)
{
	for (size_t i = 0; i < play.user_count; i++) {
		struct user *user = play.users[i];

		if (user != NULL && user->client == client && borrow(user)) {
			start_one(user, operation);
			drop(user);
		}
	}
}

/* Returns NULL if the caller is to use the function that waits. */
static struct call *draw_client_call(struct user *user)
{
	struct call *call = inside != NULL || one_in(2) ? new_call(user) : NULL;

	if (call != NULL) {
		call->is_on_client = true;
	}
	return call;
}

static void peek(struct user *user)
{
	struct redlock_blocking *handle = user->client->handle;
	struct call *call = draw_client_call(user);
	struct redlock_holder holder;

	if (call != NULL) {
		check_start(call, redlock_peek_start(handle, "a", 1, play.completions, call));
	} else {
		check_client_result(user->client, "peek",
				    redlock_blocking_peek(handle, "a", 1, &holder));
	}
}

static void change_nodes(struct user *user)
{
	struct redlock_blocking *handle = user->client->handle;
	struct call *call = draw_client_call(user);
	size_t count = world.calm ? NODES : NODES + draw(2);

	if (call != NULL) {
		check_start(call, redlock_set_nodes_start(handle, world.urls, count, draw(10),
							  play.completions, call));
	} else {
		check_client_result(
			user->client, "change nodes",
			redlock_blocking_set_nodes(handle, world.urls, count, draw(3), NULL));
	}
}

static void drain(struct user *user)
{
	struct redlock_blocking *handle = user->client->handle;
	struct call *call = draw_client_call(user);

	user->client->draining = true;
	if (call != NULL) {
		check_start(call, redlock_drain_start(handle, draw(10), play.completions, call));
	} else {
		check_client_result(user->client, "drain", redlock_blocking_drain(handle, draw(3)));
	}
}

static struct client *new_client(void)
{
	struct redlock_options options = draw_client_options();
	struct client *client = &all.clients[all.client_count++];

	client->id = ++all.ids;
	client->seed = draw(UINT_MAX);
	options.on_quorum = on_quorum;
	options.on_quorum_data = client;
	expect_status(client->id, "new client",
		      redlock_blocking_open(&client->handle, world.urls, NODES, &options, NULL),
		      STATUS(OK));
	client->anchor = mutex_of(client->handle);
	return client;
}

static void close_client(struct client *client)
{
	if (one_in(2)) { /* The close then finds leases that are being handed over. */
		start_on_all(client, REDLOCK_LOCK);
		start_on_all(client, REDLOCK_UNLOCK);
		start_on_all(client, REDLOCK_UNTIL_LOST);
	}
	expect_status(client->id, "close", redlock_blocking_close(client->handle), STATUS(OK));
	client->closed = true;
}

static void replace_client(struct user *user)
{
	struct client *client = user->client;

	if (inside != NULL) {
		expect_status(client->id, "close", redlock_blocking_close(client->handle),
			      STATUS(EBUSY) | STATUS(ECLOSED));
	} else if (!atomic_exchange(&client->closing, true)) {
		for (size_t i = 0; i < play.client_count; i++) {
			if (play.clients[i] == client) {
				play.clients[i] = new_client();
			}
		}
		close_client(client);
	}
}

static struct action actions[] = {
	{call_and_wait, 80}, {start, 80},  {collect, 20},	{cancel, 12},	 {leave, 6},
	{look, 8},	     {retire, 24}, {stall, 4},		{hold_alone, 8}, {peek, 3},
	{change_nodes, 3},   {drain, 1},   {replace_client, 2},
};

/* ---- Choosing what to do --------------------------------------------------------------------- */

static struct user *new_user(void)
{
	struct user *user = &all.users[all.user_count++];
	struct shape *shape = &user->shape;
	int status;

	user->id = ++all.ids;
	user->client = play.clients[draw(play.client_count)];
	user->refs = 1;
	note("#%u belongs to #%u", user->id, user->client->id);
	draw_shape(shape, user->id);
	shape->options.per_thread = shape->options.token == NULL && one_in(4);
	if (!one_in(4)) {
		shape->options.on_at_risk = shape->options.on_waiting = on_notice;
		shape->options.on_lost = on_lost;
		shape->options.data = user;
	}
	status = redlock_mutex_new_all(&user->mutex, user->client->handle, shape->resources,
				       shape->count, &shape->options);
	expect_status(user->id, "new mutex", status, STATUS(OK) | if_closed(user->client));
	return status == 0 ? user : NULL;
}

/* Take one step, with any mutex if @user is NULL. A callback leaves other clients alone, because it
 * must not wait for their threads. */
static void act(struct user *user)
{
	unsigned place = draw(play.user_count);

	user = user != NULL ? user : play.users[place];
	if (play.steps++ >= STEPS || (inside != NULL && (user == NULL || user->client != inside))) {
		return;
	}
	if (inside == NULL && (user == NULL || user->retired)) {
		retire(atomic_exchange(&play.users[place], new_user()));
	} else if (borrow(user)) {
		if (user->client->closing && one_in(2)) {
			retire(user);
		} else if (user->client->draining && one_in(8)) {
			replace_client(user);
		} else {
			actions_run_one(actions, COUNT(actions), user);
		}
		drop(user);
	}
}

static void *work(void *seed)
{
	draw_from(*(unsigned *)seed);
	while (play.steps < STEPS / 2) {
		act(NULL);
	}
	nap_ms(world.lingers ? 1100 : 0);
	while (play.steps < STEPS) {
		act(NULL);
	}
	return NULL;
}

/* ---- One seed -------------------------------------------------------------------------------- */

static void run_threads(unsigned count)
{
	pthread_t threads[THREADS_MAX];
	unsigned seeds[THREADS_MAX];

	for (size_t i = 0; i < count; i++) {
		seeds[i] = draw(UINT_MAX);
		ck_assert_int_eq(pthread_create(&threads[i], NULL, work, &seeds[i]), 0);
	}
	while (play.steps < STEPS) {
		nap_ms(1 + draw(10));
		world_disturb();
	}
	for (size_t i = 0; i < count; i++) {
		pthread_join(threads[i], NULL);
	}
}

static void retire_all(void)
{
	for (size_t i = 0; i < play.user_count; i++) {
		retire(play.users[i]);
	}
}

static void end_client(struct client *client)
{
	redlock_mutex_free(client->anchor);
	if (!atomic_exchange(&client->closing, true) &&
	    (one_in(2) || redlock_blocking_close_unused(client->handle) != 0)) {
		close_client(client);
	}
	client->anchor = NULL;
	client->handle = NULL;
}

static void expect_nothing_owed(void)
{
	struct pollfd results = {.fd = redlock_completions_fd(play.completions), .events = POLLIN};

	while (play.owed > 0) {
		EXPECT(poll(&results, 1, LOOP_DEADLINE_MS) == 1, "every operation completes");
		collect(NULL);
	}
	for (size_t i = 0; i < all.user_count; i++) {
		const struct user *user = &all.users[i];

		if (user->fate == KEPT && user->shape.options.on_lost != NULL) {
			note("#%u was detached", user->id);
			EXPECT(user->losses > user->losses_at_detach,
			       "a detached mutex gets on_lost");
		}
	}
}

static void play_seed(void)
{
	world_draw();
	actions_skew(actions, COUNT(actions));
	play.user_count = 1 + draw(USERS_MAX);
	play.client_count = 1 + draw(CLIENTS_MAX);
	ck_assert_int_eq(redlock_completions_new(&play.completions), 0);
	for (size_t i = 0; i < play.client_count; i++) {
		play.clients[i] = new_client();
	}
	run_threads(1 + draw(THREADS_MAX));
	if (one_in(2)) {
		retire_all();
	}
	for (size_t i = 0; i < all.client_count; i++) {
		end_client(&all.clients[i]);
	}
	retire_all();
	expect_nothing_owed();
	redlock_completions_free(play.completions);
	play.completions = NULL;
	world_expect_clean();
}

#ifdef __SANITIZE_THREAD__
/* libuv closes the file descriptors of a loop with a raw system call, which ThreadSanitizer does
 * not see. If another client's thread gets the same number, the sanitizer reports a race on its own
 * record of the old descriptor. */
__attribute__((visibility("default"))) const char *__tsan_default_suppressions(void);
const char *__tsan_default_suppressions(void)
{
	return "race_top:epoll_create1$\nrace_top:eventfd$\nrace_top:pipe2$\n";
}
#endif

int main(void)
{
	return seeds_main("blocking API", world_open, play_seed);
}
