/* pool.h - free lists for the memory of requests and attempts. */
#ifndef RLK_POOL_H
#define RLK_POOL_H

#include "../node/node.h"
#include "list.h"
#include "timers.h"

struct rlk_core;

/* A free list of pieces of memory that all have the same size. */
struct rlk_spares {
	void *first;	/* Each free piece begins with a pointer to the next. */
	unsigned count; /* The number of allocated pieces, including those in use. */
};

struct rlk_pool {
	struct rlk_spares blocks, attempts;
	bool has_grown; /* A piece was allocated since the alarm last fired. */
	struct rlk_timer alarm;
};

#define RLK_BLOCK_REQUESTS 32

/* Consecutive requests to one node. The node answers them in order, so the request for the next
 * answer is already in the CPU cache. */
struct rlk_block {
	/* How many requests were handed out, and how many are not yet freed. */
	uint8_t given, in_use;
	struct rlk_request requests[RLK_BLOCK_REQUESTS];
};

static inline struct rlk_block *rlk_block_of(struct rlk_request *request)
{
	return RLK_CONTAINER_OF(request - request->place, struct rlk_block, requests);
}

/* Returns an uninitialized piece of @size bytes, or NULL if memory cannot be allocated. */
void *rlk_pool_take(struct rlk_core *core, struct rlk_spares *spares, size_t size);
static inline void rlk_pool_put(struct rlk_spares *spares, void *piece)
{
	*(void **)piece = spares->first;
	spares->first = piece;
}

void rlk_pool_init(struct rlk_core *core);
/* Stop the timer that gradually frees unused pieces. rlk_pool_free() frees the rest. */
void rlk_pool_stop(struct rlk_core *core);
void rlk_pool_free(struct rlk_core *core);

#endif
