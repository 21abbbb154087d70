/* random_world.h - what a seed chooses for either API: options, actions and server failures. */
#ifndef REDLOCK_TEST_RANDOM_WORLD_H
#define REDLOCK_TEST_RANDOM_WORLD_H

#include "seeds.h"

/* A client starts with this many nodes. A change of nodes may add one more. */
#define NODES 3

struct world {
	/* Nothing fails, expires or is left on the nodes, so results can be predicted exactly. */
	bool calm;
	bool deletes_keys; /* Then a lock can have two holders. */
	bool lingers;	   /* The program once waits long enough for on_waiting. */
	const char *urls[NODES + 1];
};

extern struct world world;

/* The fixture, which starts the servers. */
void world_open(void);
/* Call this first in each seed. */
void world_draw(void);
/* Unless the world is calm: hang or resume a server, cut its connections, or delete keys. Only one
 * thread may call this function and the next two. */
void world_disturb(void);
void world_resume(void);
/* In a calm world, wait until the closed clients have left no key behind. */
void world_expect_clean(void);

struct redlock_options draw_client_options(void);

/* The arguments of redlock_lock_new_all(), without callbacks. */
struct shape {
	const struct redlock_resource *resources;
	size_t count;
	struct redlock_lock_options options;
	char token[16];
};

/* @id must be unique within the seed. */
void draw_shape(struct shape *shape, unsigned id);
/* Returns true if the two must never be held together, or for permits, not with the same slot. */
bool shapes_conflict(const struct shape *one, const struct shape *other);

/* Each driver defines this: a lock, and what the program knows about it. */
struct user;

struct action {
	void (*run)(struct user *user);
	unsigned weight;
};

/* Make some actions much more frequent in this seed, so that rare sequences occur. */
void actions_skew(struct action *actions, size_t count);
void actions_run_one(const struct action *actions, size_t count, struct user *user);

/* A set of statuses is the bitwise OR of these. */
#define STATUS(name) (1U << -REDLOCK_##name)
/* Log the @status of @what on the lock or client @id, and fail unless it is in @allowed. */
void expect_status(unsigned id, const char *what, int status, unsigned allowed);

#endif
