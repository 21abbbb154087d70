/* call.c - passes calls to a client's thread, and keeps the client alive until they complete.
 *
 *   any thread:  call on its stack --> list, wake the loop --> sleep until it is done
 *   its thread:  list --> run each --> callback of the library: done, wake the sleeper
 *
 * Apart from the few functions that any thread may call, the library runs only on the client's
 * thread. One mutex, client->guard, is therefore enough. */
#include "call.h"

#include <stdlib.h>

/* At most this many calls with can_wait pile up before the client's thread is woken. */
#define WAITING_MAX 64

bool rlk_blocking_is_inside(const struct redlock_blocking *client)
{
	return !client->over && pthread_equal(pthread_self(), client->thread) != 0;
}

bool rlk_blocking_is_forked(const struct redlock_blocking *client)
{
	return rlk_is_forked(&client->process);
}

struct redlock_client *rlk_blocking_client(struct redlock_blocking *client)
{
	return client->client;
}

/* ---- Calls ----------------------------------------------------------------------------------- */

/* The caller must hold client->guard. */
static void append(struct redlock_blocking *client, struct rlk_call *call)
{
	call->next = NULL;
	call->at = client->last;
	call->batch = client->batch;
	*client->last = call;
	client->last = &call->next;
}

void rlk_calls_put(struct redlock_blocking *client, struct rlk_call *call)
{
	append(client, call);
	if (!client->deaf) {
		uv_async_send(&client->wake);
	}
}

struct rlk_call *rlk_calls_take(struct redlock_blocking *client)
{
	struct rlk_call *calls = client->first;

	client->first = NULL;
	client->last = &client->first;
	client->batch++;
	client->waiting = 0;
	return calls;
}

/* Remove @call from the list. Returns false if the client's thread has already taken it, or if it
 * was never queued. The caller must hold client->guard. */
static bool withdraw(struct redlock_blocking *client, struct rlk_call *call)
{
	if (call->batch != client->batch) {
		return false;
	}
	*call->at = call->next;
	if (call->next != NULL) {
		call->next->at = call->at;
	} else {
		client->last = call->at;
	}
	return true;
}

const char *rlk_call_strerror(int status)
{
	return status == REDLOCK_EBUSY ? "not allowed in a callback, which must not block"
				       : redlock_strerror(status);
}

int rlk_call(struct redlock_blocking *client, struct rlk_call *call, void (*run)(struct rlk_call *))
{
	uv_sem_t over;
	bool waits;
	int cancel_state;

	if (rlk_blocking_is_forked(client)) {
		return REDLOCK_EFORKED;
	}
	if (rlk_blocking_is_inside(client)) {
		return REDLOCK_EBUSY; /* The client's thread would wait for itself. */
	}
	call->run = run;
	call->on_done = NULL;
	call->client = client;
	call->over = &over;
	call->status = REDLOCK_ECLOSED;
	if (uv_sem_init(&over, 0) != 0) {
		return REDLOCK_ENOMEM;
	}
	/* This thread must not be canceled while the client's thread points into its stack. */
	cancel_state = rlk_guard_lock(&client->guard);
	waits = !client->over;
	if (waits) {
		client->users++; /* Another thread may close the client meanwhile. */
		rlk_calls_put(client, call);
	}
	pthread_mutex_unlock(&client->guard);
	if (waits) {
		uv_sem_wait(&over); /* Unlike a condition variable, it wakes without the guard. */
		rlk_blocking_drop(client);
	}
	uv_sem_destroy(&over);
	pthread_setcancelstate(cancel_state, NULL);
	return call->status;
}

int rlk_call_start(struct redlock_blocking *client, struct rlk_call *call,
		   void (*run)(struct rlk_call *), void (*on_done)(struct rlk_call *))
{
	int cancel_state;
	bool over;

	if (rlk_blocking_is_forked(client)) {
		return REDLOCK_EFORKED;
	}
	call->run = run;
	call->on_done = on_done;
	call->client = client;
	cancel_state = rlk_guard_lock(&client->guard);
	over = client->over;
	if (!over && call->can_wait && client->waiting < WAITING_MAX) {
		client->waiting++;
		append(client, call);
	} else if (!over) {
		rlk_calls_put(client, call);
	}
	rlk_guard_unlock(&client->guard, cancel_state);
	return over ? REDLOCK_ECLOSED : 0;
}

int rlk_call_here(struct redlock_blocking *client, int (*make)(void *data), void *data,
		  struct rlk_call *enter)
{
	int status, cancel_state;

	if (rlk_blocking_is_forked(client)) {
		return REDLOCK_EFORKED;
	}
	if (rlk_blocking_is_inside(client)) {
		return REDLOCK_EBUSY;
	}
	cancel_state = rlk_guard_lock(&client->guard);
	status = client->closing ? REDLOCK_ECLOSED : make(data);
	if (status == 0) {
		client->users++;
		append(client, enter); /* It precedes any call that closes the client. */
	}
	rlk_guard_unlock(&client->guard, cancel_state);
	return status;
}

bool rlk_call_undo(struct redlock_blocking *client, void (*undo)(void *data), void *data,
		   struct rlk_call *enter)
{
	bool undone;

	pthread_mutex_lock(&client->guard);
	undone = withdraw(client, enter);
	if (undone) {
		/* The client is still open, because closing it would be a later call. */
		undo(data);
	}
	pthread_mutex_unlock(&client->guard);
	if (undone) {
		rlk_blocking_drop(client);
	}
	return undone;
}

void rlk_call_done(struct rlk_call *call, int status)
{
	call->status = status;
	if (call->on_done != NULL) {
		call->on_done(call);
	} else {
		uv_sem_post(call->over); /* @call may be freed from here on. */
	}
}

void rlk_calls_run_all(struct rlk_call *calls)
{
	struct rlk_call *call, *next;

	for (call = calls; call != NULL; call = next) {
		next = call->next;
		call->run(call);
	}
}

void rlk_calls_run(uv_async_t *wake)
{
	struct redlock_blocking *client = wake->data;
	struct rlk_call *calls;

	pthread_mutex_lock(&client->guard);
	calls = rlk_calls_take(client);
	pthread_mutex_unlock(&client->guard);
	rlk_calls_run_all(calls);
}

/* ---- References to the client ---------------------------------------------------------------- */

void rlk_blocking_keep(struct redlock_blocking *client)
{
	pthread_mutex_lock(&client->guard);
	client->users++;
	pthread_mutex_unlock(&client->guard);
}

void rlk_blocking_announce_drop(struct redlock_blocking *client)
{
	pthread_mutex_lock(&client->guard);
	client->leaving++;
	pthread_mutex_unlock(&client->guard);
}

static void drop(struct redlock_blocking *client, bool announced)
{
	bool last;

	pthread_mutex_lock(&client->guard);
	client->leaving -= announced;
	last = --client->users == 0;
	pthread_mutex_unlock(&client->guard);
	if (last) {
		rlk_process_forget(&client->process);
		pthread_mutex_destroy(&client->guard);
		free(client->warnings);
		free(client);
	}
}

void rlk_blocking_drop(struct redlock_blocking *client)
{
	drop(client, false);
}

void rlk_blocking_drop_announced(struct redlock_blocking *client)
{
	drop(client, true);
}

void rlk_blocking_alone(struct redlock_blocking *client, void (*act)(void *), void *data)
{
	pthread_mutex_lock(&client->guard);
	act(data);
	pthread_mutex_unlock(&client->guard);
}
