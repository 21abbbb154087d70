/* scene.h - two programs and a few nodes, on a quiet network: one millisecond each way. */
#ifndef REDLOCK_TEST_SCENE_H
#define REDLOCK_TEST_SCENE_H

#include <string.h>

#include "sim.h"

#define MS UINT64_C(1000)
#define S UINT64_C(1000000)
#define JOB "jobs:42"
#define OTHER "somebody else"
/* Of the default TTL of 10 s: less 1 % and 2 ms. */
#define VALID_US (10 * S - 102 * MS)

/* TEST(what_holds) { ... }: it need not be listed anywhere, and CK_RUN_CASE takes its name. */
#define TEST(name)                                                                                 \
	static const TTest *name;                                                                  \
	__attribute__((constructor)) static void add_##name(void)                                  \
	{                                                                                          \
		scene_add(#name, name);                                                            \
	}                                                                                          \
	START_TEST(name)
void scene_add(const char *name, const TTest *test);

#define COUNT(rows) (sizeof(rows) / sizeof((rows)[0]))

extern struct sim_client *alice, *bob;

/* ---- A new world: the old one ends, and must have left nothing ------------------------------- */

/* No client is there yet: change the settings, then enter. */
void scene_new(unsigned nodes);
/* Alice and Bob start, and are connected to every node. */
void scene_enter(void);
/* Both. */
void scene(unsigned nodes);
/* The same, where all clients poll and none queues. */
void scene_in_pauses(unsigned nodes);
/* The same, where no lease is longer than 10 s, so that a restart guard lasts no longer either. */
void scene_guarded(unsigned nodes);

/* ---- Clients and locks ----------------------------------------------------------------------- */

typedef struct sim_lock *scene_make(struct sim_client *client);

struct sim_client *scene_client(void);
struct sim_lock *scene_lock(struct sim_client *client);
struct sim_lock *scene_fenced(struct sim_client *client);
struct sim_lock *scene_renewed(struct sim_client *client);
/* Its token is "ours". */
struct sim_lock *scene_ours(struct sim_client *client);
struct sim_lock *scene_lock_ttl(struct sim_client *client, uint32_t ttl_ms);
struct sim_lock *scene_lock_token(struct sim_client *client, const char *token, uint32_t ttl_ms);
/* For another resource. */
struct sim_lock *scene_other(struct sim_client *client);

/* The lock, which waits from now on, or holds. */
struct sim_lock *scene_waiting(struct sim_lock *lock);
struct sim_lock *scene_holding(struct sim_lock *lock);
/* The lock, which is in the queue of every node. */
struct sim_lock *scene_in_line(struct sim_lock *lock);
/* A new world, in which Alice holds such a lock, on all nodes. */
struct sim_lock *alice_holds(unsigned nodes, scene_make *make);
/* Let go of it, and do not wait for the answers. */
void scene_let_go(struct sim_lock *lock);
/* Alice's loop is blocked for so long. It then reads the nodes' replies, and runs its timers. */
void scene_slow_turn(uint64_t for_us);

/* ---- Nodes, from @from up to @to, and without that one --------------------------------------- */

void scene_pause(unsigned from, unsigned to);
/* All nodes. */
void scene_resume(void);
void scene_stop(unsigned from, unsigned to, enum sim_memory memory);
void scene_start(unsigned from, unsigned to);
/* Stop and start, and all clients are connected again. */
void scene_restart(unsigned from, unsigned to, enum sim_memory memory);
/* Alice's connections break. */
void scene_break(unsigned from, unsigned to);
/* OTHER has JOB on these nodes for @for_ms; 0: its key is deleted. */
void scene_taken(unsigned from, unsigned to, uint32_t for_ms);
/* From each node, Alice's answers take this long. */
void scene_slow_answers(uint64_t first_us, uint64_t step_us);

/* ---- What has become of it ------------------------------------------------------------------- */

/* Let the world turn until then. */
#define scene_until(condition)                                                                     \
	do {                                                                                       \
		while (!(condition)) {                                                             \
			ck_assert(sim_step());                                                     \
		}                                                                                  \
	} while (0)
/* Wait until it has the lease: for how long, in the world's time? */
uint64_t scene_until_had_us(struct sim_lock *lock);
/* How long the last operation of that kind has taken, up to now. */
uint64_t scene_took_us(const struct sim_lock *lock, enum rlk_event news);
uint64_t scene_until_us(const struct sim_lock *lock);
/* Does the lease count from the beginning of the round that won it? */
bool scene_is_full(const struct sim_lock *lock);
unsigned scene_votes(const struct sim_lock *lock, enum redlock_vote vote);
/* How many nodes have a key for JOB; after so long; under the lock's token; and under OTHER's. */
unsigned scene_keys(void);
unsigned scene_keys_after(uint64_t us);
unsigned scene_keys_of(const struct sim_lock *lock);
unsigned scene_keys_of_other(void);
/* How many tickets there are for JOB, on all nodes. */
unsigned scene_tickets(void);
/* How often all nodes together were asked this; and anything. */
unsigned scene_asked_in_all(enum rlk_op op);
unsigned scene_asked_anything(void);

#endif
