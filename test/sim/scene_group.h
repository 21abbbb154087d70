/* scene_group.h - what the scenes with groups have in common. */
#ifndef REDLOCK_TEST_SCENE_GROUP_H
#define REDLOCK_TEST_SCENE_GROUP_H

#include "scene.h"

#define HOUR (3600 * S)
/* Longer than the 3 s of trust and the longest TTL of 10 s, with drift and a poll. */
#define TERM_GUARD_US (15 * S)

extern struct sim_group *the_group;

/* A new world whose first place is a group. No client is there yet. */
struct sim_url *scene_group_new(enum sim_group_kind kind, unsigned machines, unsigned places);
/* The group is the only node, and Alice and Bob are connected. */
void scene_group(enum sim_group_kind kind, unsigned machines);
/* A failover of the first slot, which all machines hear of at once. */
void scene_fail_over(unsigned host);
/* The same, but machine 0 does not hear of it, and stays a master. */
void scene_depose(void);
/* The client cannot reach the machines from @from up to @to. */
void scene_cut_off(struct sim_client *client, unsigned from, unsigned to, uint64_t for_us);
/* The client's loop is blocked, and has not turned yet when this returns. */
void scene_block(struct sim_client *client, uint64_t for_us);
/* The status of an acquire that does not wait. The lock is released again. */
int scene_try(struct sim_client *client);

#endif
