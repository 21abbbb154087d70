/* throttle.h - limit how many waiting locks ask the nodes at the same time. */
#ifndef RLK_THROTTLE_H
#define RLK_THROTTLE_H

#include <stdbool.h>
#include <stdint.h>

struct rlk_core;
struct rlk_lock;
struct rlk_node;

/* The upper limit of config.pace, the number of unanswered requests at which a node is busy. */
#define RLK_PACE_MOST 512
/* The pace of a node that has just missed the node timeout. */
#define RLK_PACE_LEAST 8

/* Returns true if the node has as many unanswered requests as its pace allows. */
bool rlk_throttle_is_busy(const struct rlk_node *node);

/* Call before a waiting lock begins a round. Returns true if the lock is throttled, which means
 * that it has been queued and must not ask the nodes yet. */
bool rlk_throttle_wait(struct rlk_lock *lock);
/* Remove the lock from the throttle's queue, because it has given up or begins its round. */
void rlk_throttle_leave(struct rlk_lock *lock);
/* Returns true if so many nodes are busy that the next lock must wait. */
bool rlk_throttle_is_full(const struct rlk_core *core);
/* Call before the timer starts the first queued lock. Returns false if that lock has to wait. */
bool rlk_throttle_lets_pass(struct rlk_core *core, uint64_t now_us);
/* Set the throttle's alarm, if any locks are queued. */
void rlk_throttle_rearm(struct rlk_core *core, uint64_t now_us);

#endif
