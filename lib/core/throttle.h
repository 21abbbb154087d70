/* throttle.h - how many waiting locks may ask at once. */
#ifndef RLK_THROTTLE_H
#define RLK_THROTTLE_H

#include <stdbool.h>
#include <stdint.h>

struct rlk_cluster;
struct rlk_lock;

/* A node with this many unanswered requests does not keep up. */
#define RLK_PACE_MOST 512

/* The lock, which is between two rounds, wants to ask all nodes. True: other locks want that, too,
 * and the lock has to wait behind them. */
bool rlk_throttle_wait(struct rlk_lock *lock);
/* The lock no longer waits for admission: it has given up, or begins its round. */
void rlk_throttle_leave(struct rlk_lock *lock);
/* Must the next lock wait? */
bool rlk_throttle_is_full(const struct rlk_cluster *cluster);
/* Set the alarm for the locks that wait, if there are any. */
void rlk_throttle_rearm(struct rlk_cluster *cluster, uint64_t now_us);

#endif
