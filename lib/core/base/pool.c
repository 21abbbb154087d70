/* pool.c - reuse the memory of requests and attempts, and free it after a burst.
 *
 * A client that has released ten thousand locks at once had fifty thousand requests under way, and
 * will hardly need them all again. So while the pool is large, a timer looks at it every second,
 * and frees unused pieces in portions. */
#include "pool.h"

#include <limits.h>

#include "../core.h"
#include "../validity.h"

/* This many pieces of each kind stay. */
#define BLOCKS_KEPT 32
#define ATTEMPTS_KEPT 256
#define POOL_LOOK_US 1000000
/* At most this many are freed at once; the next portion follows soon. */
#define PORTION 2048
#define POOL_SOON_US 50000

static void look_in(struct rlk_core *core, uint64_t us)
{
	if (!core->pool.alarm.armed) {
		rlk_timer_set(&core->timers, &core->pool.alarm, rlk_later(rlk_now(core), us));
	}
}

static bool is_much(const struct rlk_pool *pool)
{
	return pool->blocks.count > BLOCKS_KEPT || pool->attempts.count > ATTEMPTS_KEPT;
}

void *rlk_pool_take(struct rlk_core *core, struct rlk_spares *spares, size_t size)
{
	void *piece = spares->first;

	if (piece != NULL) {
		spares->first = *(void **)piece;
		return piece;
	}
	piece = core->ports->alloc(core->world, size);
	if (piece != NULL) {
		spares->count++;
		core->pool.has_grown = true;
		if (is_much(&core->pool)) {
			look_in(core, POOL_LOOK_US);
		}
	}
	return piece;
}

/* Free at most @most unused pieces, but keep the @kept that were used last. Returns how many. */
static unsigned trim(struct rlk_core *core, struct rlk_spares *spares, unsigned kept, unsigned most)
{
	void **at = &spares->first, *piece;
	unsigned i, freed = 0;

	for (i = 0; i < kept && *at != NULL; i++) {
		at = *at;
	}
	while ((piece = *at) != NULL && freed < most) {
		*at = *(void **)piece;
		core->ports->free(core->world, piece);
		freed++;
	}
	spares->count -= freed;
	return freed;
}

static void on_alarm(struct rlk_timer *timer, uint64_t now_us)
{
	struct rlk_core *core = RLK_CONTAINER_OF(timer, struct rlk_core, pool.alarm);
	struct rlk_pool *pool = &core->pool;
	unsigned blocks, attempts;

	(void)now_us;
	if (pool->has_grown) { /* The burst is not over. */
		pool->has_grown = false;
		look_in(core, POOL_LOOK_US);
		return;
	}
	blocks = trim(core, &pool->blocks, BLOCKS_KEPT, PORTION);
	attempts = trim(core, &pool->attempts, ATTEMPTS_KEPT, PORTION);
	if (is_much(pool)) {
		look_in(core,
			blocks == PORTION || attempts == PORTION ? POOL_SOON_US : POOL_LOOK_US);
	}
}

void rlk_pool_init(struct rlk_core *core)
{
	core->pool.alarm.fire = on_alarm;
}

void rlk_pool_stop(struct rlk_core *core)
{
	rlk_timer_stop(&core->timers, &core->pool.alarm);
}

void rlk_pool_free(struct rlk_core *core)
{
	rlk_pool_stop(core);
	trim(core, &core->pool.blocks, 0, UINT_MAX);
	trim(core, &core->pool.attempts, 0, UINT_MAX);
}
