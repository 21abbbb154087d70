/* call.h - a call that one thread makes and another one carries out. */
#ifndef RLK_BLOCKING_H
#define RLK_BLOCKING_H

#include <pthread.h>
#include <redlock/blocking.h>

/* On the stack of the thread that waits; or of the heap, if no thread does. */
struct rlk_call {
	/* On the client's thread; rlk_call_done() follows, then or later. */
	void (*run)(struct rlk_call *call);
	struct redlock_blocking *client;
	struct rlk_call *next, **at; /* In the list; and what refers to it there. */
	uint64_t batch;		     /* The batch of calls that it belongs to. */
	pthread_cond_t *over;	     /* The thread that waits. */
	bool done;
	bool can_wait; /* For the next call: the client's thread is not woken for it alone. */
	int status;
	/* If no thread waits: hears of the end, and owns the call from then on. */
	void (*on_done)(struct rlk_call *call);
};

/* Carry out, and wait. Returns what it is done with; REDLOCK_ECLOSED, REDLOCK_EBUSY (in a callback)
 * and REDLOCK_EFORKED if it was not run. */
int rlk_call(struct redlock_blocking *client, struct rlk_call *call,
	     void (*run)(struct rlk_call *));
/* The same, and do not wait. Callbacks may do this, too. The caller must keep the client until
 * @on_done. That runs on the client's thread, with the status REDLOCK_ECLOSED if the client was
 * closed before @run. It never runs if this function returns REDLOCK_ECLOSED or REDLOCK_EFORKED. */
int rlk_call_start(struct redlock_blocking *client, struct rlk_call *call,
		   void (*run)(struct rlk_call *), void (*on_done)(struct rlk_call *));
/* The same, and keep the client until @on_done, which drops it. */
int rlk_call_start_kept(struct redlock_blocking *client, struct rlk_call *call,
			void (*run)(struct rlk_call *), void (*on_done)(struct rlk_call *));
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

/* Is this the client's thread? */
bool rlk_blocking_is_inside(const struct redlock_blocking *client);
/* In a child of the process that opened it? */
bool rlk_blocking_is_forked(const struct redlock_blocking *client);
/* Does the program have an allocator? Only the client's thread may call it. */
bool rlk_blocking_has_allocator(const struct redlock_blocking *client);
struct redlock_client *rlk_blocking_client(struct redlock_blocking *client);
/* Count references: the client's memory stays until the last one is dropped. */
void rlk_blocking_keep(struct redlock_blocking *client);
void rlk_blocking_drop(struct redlock_blocking *client);
/* It will be dropped soon, and does not stand in the way of redlock_blocking_close_unused(). */
void rlk_blocking_leave(struct redlock_blocking *client);
/* The same as rlk_blocking_drop(), after rlk_blocking_leave(). */
void rlk_blocking_drop_left(struct redlock_blocking *client);
/* Run @act under the client's guard, after the client's thread has ended. */
void rlk_blocking_alone(struct redlock_blocking *client, void (*act)(void *), void *data);

#endif
