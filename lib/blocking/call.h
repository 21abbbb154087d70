/* call.h - a client with a thread of its own, and the calls that other threads hand to it. */
#ifndef RLK_BLOCKING_CALL_H
#define RLK_BLOCKING_CALL_H

#include <pthread.h>
#include <redlock/blocking.h>
#include <uv.h>

#include "../redis/platform.h"

/* A call that one thread makes and the client's thread runs. It is on the stack of the thread that
 * waits for it, or on the heap if no thread does. */
struct rlk_call {
	/* On the client's thread; rlk_call_done() follows, then or later. */
	void (*run)(struct rlk_call *call);
	struct redlock_blocking *client;
	struct rlk_call *next, **at; /* In the list; and what refers to it there. */
	uint64_t batch;		     /* The batch of calls that it belongs to. */
	uv_sem_t *over;		     /* The thread that waits. */
	bool can_wait; /* For the next call: the client's thread is not woken for it alone. */
	int status;
	/* If no thread waits: hears of the end, and owns the call from then on. */
	void (*on_done)(struct rlk_call *call);
	void *data; /* For on_done. */
};

struct redlock_blocking {
	pthread_mutex_t guard; /* Of the list, and all flags. */
	struct rlk_call *first, **last;
	unsigned waiting;  /* Calls in it that can wait for others. */
	uint64_t batch;	   /* How often the list was taken; never 0. */
	bool closing;	   /* A thread is closing it. */
	uintptr_t closer;  /* That thread, or 0. */
	bool lingers;	   /* That thread has left it to wait for its scopes. */
	bool unused;	   /* It closes itself, and frees its memory. */
	bool deaf;	   /* The loop is not to be woken any more. */
	_Atomic bool over; /* Its thread takes no calls any more, and its id may be another's. */
	unsigned users, leaving;    /* References; and those that are about to go. */
	struct rlk_process process; /* The process that opened it. */
	pthread_t thread;
	uv_loop_t loop;
	uv_async_t wake;
	struct redlock_client *client;
	_Atomic bool closed; /* The program must not use it any more. */
	bool has_allocator;  /* The program has one, which only the client's thread may call. */
	struct rlk_call last_call; /* Of one that closes itself. */
	char *warnings; /* For the next completion, or NULL. Only the client's thread uses it. */
};

/* Returns the ID of the calling thread. */
static inline uintptr_t rlk_thread_id(void)
{
	return (uintptr_t)pthread_self();
}

/* Lock @guard and disable cancellation, because a canceled thread would leave it locked. Returns
 * the previous cancellation state, for rlk_guard_unlock(). */
static inline int rlk_guard_lock(pthread_mutex_t *guard)
{
	int cancel_state;

	pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &cancel_state);
	pthread_mutex_lock(guard);
	return cancel_state;
}

static inline void rlk_guard_unlock(pthread_mutex_t *guard, int cancel_state)
{
	pthread_mutex_unlock(guard);
	pthread_setcancelstate(cancel_state, NULL);
}

/* ---- Calls ----------------------------------------------------------------------------------- */

/* Have the client's thread call @run, and wait for rlk_call_done(). Returns the status given to
 * that; or REDLOCK_ECLOSED, REDLOCK_EBUSY (in a callback) or REDLOCK_EFORKED if @run was not
 * called. */
int rlk_call(struct redlock_blocking *client, struct rlk_call *call,
	     void (*run)(struct rlk_call *));
/* Like redlock_strerror(), for a status that rlk_call() has returned without calling @run. */
const char *rlk_call_strerror(int status);
/* Like rlk_call(), but without waiting, so callbacks may use it. The caller must keep the client
 * until @on_done. That runs on the client's thread, with the status REDLOCK_ECLOSED if the client
 * was closed before @run. It never runs if this function returns REDLOCK_ECLOSED or
 * REDLOCK_EFORKED. */
int rlk_call_start(struct redlock_blocking *client, struct rlk_call *call,
		   void (*run)(struct rlk_call *), void (*on_done)(struct rlk_call *));
/* Complete a call: wake the thread that waits for it, or run its on_done. */
void rlk_call_done(struct rlk_call *call, int status);
/* On the client's thread: run each call of a list. */
void rlk_calls_run_all(struct rlk_call *calls);
/* Run @make on this thread, while no other thread can close the client. If @make returns 0, the
 * client is kept, and @enter->run comes before all later calls; the client's thread is not woken
 * for it. Returns the result of @make, or an error as rlk_call() does if @make was not run. */
int rlk_call_here(struct redlock_blocking *client, int (*make)(void *data), void *data,
		  struct rlk_call *enter);
/* If the client's thread has not taken @enter yet, it never will: undo what was made, and do not
 * keep the client for it any more. Returns whether that is so. */
bool rlk_call_undo(struct redlock_blocking *client, void (*undo)(void *data), void *data,
		   struct rlk_call *enter);

/* With the guard held: append a call, and wake the client's thread. */
void rlk_calls_put(struct redlock_blocking *client, struct rlk_call *call);
/* With the guard held: remove and return all calls. */
struct rlk_call *rlk_calls_take(struct redlock_blocking *client);
/* The callback of client->wake: runs all calls. */
void rlk_calls_run(uv_async_t *wake);

/* ---- The client ------------------------------------------------------------------------------ */

/* Is this the client's thread? */
bool rlk_blocking_is_inside(const struct redlock_blocking *client);
/* In a child of the process that opened it? */
bool rlk_blocking_is_forked(const struct redlock_blocking *client);
struct redlock_client *rlk_blocking_client(struct redlock_blocking *client);
/* Count references: the client's memory stays until the last one is dropped. */
void rlk_blocking_keep(struct redlock_blocking *client);
void rlk_blocking_drop(struct redlock_blocking *client);
/* Announce that a reference is about to be dropped, so that it no longer prevents
 * redlock_blocking_close_unused(). */
void rlk_blocking_announce_drop(struct redlock_blocking *client);
/* Drop a reference that was announced with rlk_blocking_announce_drop(). */
void rlk_blocking_drop_announced(struct redlock_blocking *client);
/* Run @act under the client's guard, after the client's thread has ended. */
void rlk_blocking_alone(struct redlock_blocking *client, void (*act)(void *), void *data);

#endif
