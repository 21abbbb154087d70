/* local_queue.h - the queue of one client's locks that want the same resource. One of them, the
 * *keeper*, holds the lease or is trying to acquire it, and the others wait. */
#ifndef RLK_LOCAL_QUEUE_H
#define RLK_LOCAL_QUEUE_H

#include "../lock.h"

/* Call when the lock begins to wait for its resource. Returns true if it is queued behind another
 * lock of this client. Returns false if it may ask the nodes, as the keeper or as a reader. */
bool rlk_local_queue_join(struct rlk_lock *lock);
/* Call when an exclusive lock has won its lease, so that later locks wait behind it. */
void rlk_local_queue_keep(struct rlk_lock *lock);
/* Call when the lock no longer holds or wants its resource. */
void rlk_local_queue_leave(struct rlk_lock *lock);
/* Make the first waiting lock the keeper, and return it. The queue must not be empty. */
struct rlk_lock *rlk_local_queue_next(struct rlk_name *name);
/* Like rlk_local_queue_next(), but returns NULL unless @lock may hand its lease to that waiter. */
struct rlk_lock *rlk_local_queue_succeed(struct rlk_lock *lock, uint64_t now_us);
/* Call while @lock is being released. Returns true if this client has kept the resource for so long
 * that its next waiter must wait until the release is complete. */
bool rlk_local_queue_must_yield(const struct rlk_lock *lock);
/* Returns the time until which the new keeper @lock must pause to give polling clients a chance, or
 * 0 if it may try now. Clients in the nodes' queues need no such pause, because the release has
 * notified them. */
uint64_t rlk_local_queue_away_until_us(const struct rlk_lock *lock);

/* Call when a reader was refused. Returns true if it is queued behind another reader, and false if
 * it must ask the nodes itself. */
bool rlk_local_queue_follow(struct rlk_lock *reader);
/* Call when the readers' keeper has won its lease. It then ceases to be the keeper. */
void rlk_local_queue_begin_turn(struct rlk_lock *keeper, uint64_t now_us);
/* Returns true if the first waiting reader was already waiting when the turn began. */
bool rlk_local_queue_has_turn(const struct rlk_name *name);

#endif
