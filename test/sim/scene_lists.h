/* scene_lists.h - six nodes, old and new, and two clients that go from the ones to the others. */
#ifndef REDLOCK_TEST_SCENE_LISTS_H
#define REDLOCK_TEST_SCENE_LISTS_H

#include "core/node/node_change.h"
#include "scene.h"

/* Sets of nodes. */
#define OLD 7U
#define NEW 56U
#define NOTHING 0U

/* For so long a node that has left the lists may have keys. */
#define LEAVES_US (10 * S + 200 * MS)

/* Alice and Bob use the old three. */
void scene_begin_old(void);
/* The same, and Alice holds such a lock. */
struct sim_lock *scene_begin_with(scene_make *make);
/* Change the lists, and wait until it is done. */
void scene_move(struct sim_client *client, uint32_t first, uint32_t second);
void scene_both_move(uint32_t first, uint32_t second);
/* How many of these nodes have a key for JOB. */
unsigned scene_keys_at(uint32_t nodes);

#endif
