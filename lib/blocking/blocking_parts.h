/* blocking_parts.h - a client with a thread, as blocking.c and blocking_call.c see it. */
#ifndef RLK_BLOCKING_PARTS_H
#define RLK_BLOCKING_PARTS_H

#include <uv.h>

#include "../redis/forked.h"
#include "call.h"

struct redlock_blocking {
	pthread_mutex_t guard; /* Of the list, and all flags. */
	struct rlk_call *first, **last;
	unsigned waiting;  /* Calls in it that can wait for others. */
	uint64_t batch;	   /* How often the list was taken; never 0. */
	bool closing;	   /* A thread is closing it. */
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
};

/* loop.c */
int rlk_loop_open(uv_loop_t *loop, uv_async_t *wake, uv_async_cb on_wake,
		  struct redlock_error *error);

/* blocking_call.c */
/* With the guard: append a call; remove and return all calls. */
void rlk_calls_put(struct redlock_blocking *client, struct rlk_call *call);
struct rlk_call *rlk_calls_take(struct redlock_blocking *client);
/* When the loop is woken. */
void rlk_calls_run(uv_async_t *wake);

#endif
