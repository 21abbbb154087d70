/* client.c - redlock_blocking_open() and redlock_blocking_close(): a client with its own thread.
 *
 * The thread runs an event loop with an ordinary client on it, until that client is closed. Other
 * threads reach it through the calls of call.c. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "../client/client.h"
#include "../client/memory.h"
#include "../lock/lock.h"
#include "../messages/status.h"
#include "../system/thread.h"
#include "../util/standard_streams.h"
#include "call.h"
#include "completions.h"
#include "mutex.h"

/* ---- The loop -------------------------------------------------------------------------------- */

/* Of libuv 1.44: what it polls, its wake-up, and two pipes for signals. */
#define FILES_OF_A_LOOP 6

/* libuv ends the program if it cannot open the files of its first loop: so see whether it could. */
static bool may_open_files(void)
{
	uv_file pipes[FILES_OF_A_LOOP / 2][2];
	int count = 0, error = 0;

	while (count < FILES_OF_A_LOOP / 2 && error == 0) {
		error = uv_pipe(pipes[count], 0, 0);
		count += error == 0;
	}
	while (count-- > 0) {
		close(pipes[count][0]);
		close(pipes[count][1]);
	}
	return error == 0;
}

/* Once a process has a loop, libuv opens a pipe in each of its children. The program may have
 * closed a standard stream by then, so this handler must run first. */
static void reserve_streams_in_children(void)
{
	(void)pthread_atfork(NULL, NULL, rlk_reserve_standard_streams);
}

static int init_loop(uv_loop_t *loop)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, reserve_streams_in_children);
	rlk_reserve_standard_streams();
	return may_open_files() ? uv_loop_init(loop) : UV_EMFILE;
}

static int open_loop(uv_loop_t *loop, uv_async_t *wake, uv_async_cb on_wake,
		     struct redlock_error *error)
{
	int failed = init_loop(loop);

	if (failed == 0) {
		failed = uv_async_init(loop, wake, on_wake);
		if (failed != 0) {
			uv_loop_close(loop);
		}
	}
	if (failed == UV_EMFILE || failed == UV_ENFILE) {
		return rlk_error(error, REDLOCK_ENOMEM,
				 "too many open files: a client needs %d and one for each node; "
				 "raise the limit (ulimit -n), or close some",
				 FILES_OF_A_LOOP);
	}
	return failed == 0 ? 0 : REDLOCK_ENOMEM;
}

/* ---- The thread ------------------------------------------------------------------------------ */

static void *run_thread(void *data)
{
	struct redlock_blocking *client = data;
	struct rlk_call *call, *next;
	bool unused, has_tls = client->client->has_tls;

	pthread_mutex_lock(&client->guard); /* Wait until client->thread is set. */
	pthread_mutex_unlock(&client->guard);
	uv_run(&client->loop, UV_RUN_DEFAULT);
	uv_loop_close(&client->loop);
	pthread_mutex_lock(&client->guard);
	client->over = true;
	unused = client->unused;
	call = rlk_calls_take(client);
	pthread_mutex_unlock(&client->guard);
	for (; call != NULL; call = next) {
		next = call->next;
		rlk_call_done(call, REDLOCK_ECLOSED);
	}
	if (unused) {
		rlk_blocking_drop(client); /* No other thread knows it. */
	}
	if (has_tls) {
		rlk_tls_end_thread();
	}
	return NULL;
}

static int start_thread(struct redlock_blocking *client, struct redlock_error *error)
{
	int failed;

	pthread_mutex_lock(&client->guard);
	failed = rlk_thread_start(&client->thread, run_thread, client);
	pthread_mutex_unlock(&client->guard);
	return failed == 0 ? 0
			   : rlk_error(error, REDLOCK_ENOMEM, "cannot start a thread: %s",
				       strerror(failed));
}

static void on_gone(struct redlock_client *gone, int status, const void *unused, void *data)
{
	struct redlock_blocking *client = data;

	(void)gone, (void)status, (void)unused;
	pthread_mutex_lock(&client->guard);
	client->deaf = true;
	pthread_mutex_unlock(&client->guard);
	uv_close((uv_handle_t *)&client->wake, NULL);
}

/* ---- Opening --------------------------------------------------------------------------------- */

/* What was opened without a thread is closed without one. */
static void undo(struct redlock_blocking *client)
{
	if (client->client != NULL) {
		rlk_warnings_close(&client->client->links);
		redlock_client_close(client->client, on_gone, client);
	} else {
		uv_close((uv_handle_t *)&client->wake, NULL);
	}
	uv_run(&client->loop, UV_RUN_DEFAULT);
	uv_loop_close(&client->loop);
}

static int start(struct redlock_blocking *client, const char *const *urls, size_t url_count,
		 const struct redlock_options *options, struct redlock_error *error)
{
	int status = open_loop(&client->loop, &client->wake, rlk_calls_run, error);

	if (status != 0) {
		return status;
	}
	client->wake.data = client;
	status =
		redlock_client_new(&client->client, &client->loop, urls, url_count, options, error);
	if (status == 0) {
		client->has_allocator =
			client->client->allocator.calloc != rlk_libc_allocator.calloc;
		client->client->links.warnings.queue = rlk_completion_queue_warning;
		client->client->links.warnings.data = client;
		client->client->links.key_expiry.is_first_due = true;
		status = start_thread(client, error);
	}
	if (status != 0) {
		undo(client);
	}
	return status;
}

int redlock_blocking_open(struct redlock_blocking **out, const char *const *urls, size_t url_count,
			  const struct redlock_options *options, struct redlock_error *error)
{
	struct redlock_blocking *client;
	int status;

	if (out == NULL) {
		return rlk_error_of_status(error, REDLOCK_EINVAL);
	}
	client = calloc(1, sizeof *client);
	if (client == NULL || pthread_mutex_init(&client->guard, NULL) != 0) {
		free(client);
		return rlk_error_of_status(error, REDLOCK_ENOMEM);
	}
	rlk_error_of_status(error, REDLOCK_ENOMEM); /* For failures that write no message. */
	client->last = &client->first;
	client->batch = 1;
	client->users = 1;
	rlk_process_note(&client->process);
	status = start(client, urls, url_count, options, error);
	if (status != 0) {
		rlk_blocking_drop(client);
		return status;
	}
	*out = client;
	return 0;
}

/* ---- Closing --------------------------------------------------------------------------------- */

/* The client must not wait for a scope of the thread that closes it. */
static void begin_close(struct rlk_call *call)
{
	struct redlock_client *client = rlk_blocking_client(call->client);
	struct rlk_lock *core;

	for (core = client->core.locks; core != NULL; core = core->next) {
		struct redlock_lock *lock = rlk_lock_of(core);

		if (!core->freed && lock->mutex != NULL) {
			rlk_mutex_before_close(lock->mutex);
		}
		if (lock->locker == call->client->closer) {
			rlk_lock_outlast_client(lock);
		}
	}
	redlock_client_close(client, on_gone, call->client);
}

static void run_close(struct rlk_call *call)
{
	begin_close(call);
	rlk_call_done(call, 0);
}

static void run_close_early(struct rlk_call *call)
{
	call->client->closer = 0; /* The scopes of that thread can still release their locks. */
	begin_close(call);
	rlk_call_done(call, call->client->client->closing.awaits_scopes ? REDLOCK_EHELD : 0);
}

/* Treat all locks as bare ones, because their scopes will never run again. */
static void run_close_at_exit(struct rlk_call *call)
{
	struct redlock_client *client = rlk_blocking_client(call->client);
	struct rlk_lock *core;

	for (core = client->core.locks; core != NULL; core = core->next) {
		core->config.scope = REDLOCK_SCOPE_NONE;
		if (client->closing.requested) {
			rlk_plain_end_scope(rlk_lock_of(core));
		}
	}
	run_close(call);
}

static void run_is_releasing(struct rlk_call *call)
{
	const struct redlock_client *client = call->client->client;
	bool is_releasing = rlk_grace_waits(&client->core);

	rlk_call_done(call, is_releasing ? REDLOCK_EBUSY : 0);
}

/* Wait only for the releases that the close has sent, and leave the rest to the client's thread. */
static void linger(struct redlock_blocking *client)
{
	struct rlk_call call;

	while (rlk_call(client, &call, run_is_releasing) == REDLOCK_EBUSY) {
		uv_sleep(1);
	}
	pthread_mutex_lock(&client->guard);
	client->lingers = true;
	pthread_mutex_unlock(&client->guard);
}

static int close_with(struct redlock_blocking *client, void (*run)(struct rlk_call *))
{
	struct rlk_call call;
	int status, cancelling;

	if (client == NULL) {
		return 0;
	}
	if (rlk_blocking_is_forked(client)) {
		return REDLOCK_EFORKED;
	}
	pthread_mutex_lock(&client->guard);
	status = client->closing && !client->lingers ? REDLOCK_ECLOSED
		 : rlk_blocking_is_inside(client)    ? REDLOCK_EBUSY
						     : 0;
	if (status == 0) {
		client->closer = rlk_thread_id();
		client->closing = true;
		client->lingers = false;
	}
	pthread_mutex_unlock(&client->guard);
	if (status != 0) {
		return status;
	}
	pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &cancelling);
	/* If the client has lingered, its thread may have ended, and then the call does not run. */
	if (rlk_call(client, &call, run) == REDLOCK_EHELD) {
		status = REDLOCK_EHELD;
		linger(client);
	} else {
		pthread_join(client->thread, NULL);
		client->closed = true;
		rlk_blocking_drop(client);
	}
	pthread_setcancelstate(cancelling, NULL);
	return status;
}

int redlock_blocking_close(struct redlock_blocking *client)
{
	assert((client == NULL || !client->closed) && "this client was already closed");
	return close_with(client, run_close);
}

int redlock_blocking_close_early(struct redlock_blocking *client)
{
	return close_with(client, run_close_early);
}

int redlock_blocking_close_at_exit(struct redlock_blocking *client)
{
	return close_with(client, run_close_at_exit);
}

int redlock_blocking_close_unused(struct redlock_blocking *client)
{
	int status = 0;
	bool has_lingered;

	if (client == NULL) {
		return 0;
	}
	if (rlk_blocking_is_forked(client)) {
		return REDLOCK_EFORKED;
	}
	pthread_mutex_lock(&client->guard);
	has_lingered = client->lingers && client->over;
	if (client->closing) {
		status = client->lingers ? REDLOCK_EBUSY : REDLOCK_ECLOSED;
	} else if (client->users - client->leaving > 1) { /* One is the program. */
		status = REDLOCK_EBUSY;
	} else {
		client->closing = client->unused = true;
		client->last_call.run = begin_close;
		client->last_call.client = client;
		pthread_detach(client->thread);
		rlk_calls_put(client, &client->last_call);
	}
	pthread_mutex_unlock(&client->guard);
	return has_lingered ? redlock_blocking_close(client) : status;
}
