/* local_queue.h - the locks of one client that want the same resource: which one has it or tries
 * for it, and which wait. */
#ifndef RLK_LOCAL_QUEUE_H
#define RLK_LOCAL_QUEUE_H

#include "lock.h"

/* The lock wants to wait for its resource. True: it waits behind another lock of this client.
 * False: it is the one that tries, or a reader, of which many may try. */
bool rlk_local_queue_join(struct rlk_lock *lock);
/* The lock, which is no reader, has a lease now: those that come later wait for it. */
void rlk_local_queue_keep(struct rlk_lock *lock);
/* The lock neither has nor wants its resource any more. */
void rlk_local_queue_leave(struct rlk_lock *lock);
/* The resource has no keeper: the first waiting lock, which must exist, becomes the keeper. */
struct rlk_lock *rlk_local_queue_next(struct rlk_name *name);
/* The same, if @lock may hand over its lease to the next waiter; else NULL. */
struct rlk_lock *rlk_local_queue_succeed(struct rlk_lock *lock, uint64_t now_us);
/* Has the client of @lock, which is being released, kept the resource to itself for long enough?
 * Then the next waiter has to wait until the release is done. */
bool rlk_local_queue_must_yield(const struct rlk_lock *lock);
/* Until when must @lock, whose turn it is, stay away, so that clients that poll get a chance? 0: it
 * may try now. Clients in the queues of the nodes need no such pause: the release has notified
 * them. */
uint64_t rlk_local_queue_away_until_us(const struct rlk_lock *lock);

/* The reader was refused. True: it waits behind another reader. False: it is the keeper. */
bool rlk_local_queue_follow(struct rlk_lock *reader);
/* The keeper of the readers has its lease, and is their keeper no longer. */
void rlk_local_queue_begin_turn(struct rlk_lock *keeper, uint64_t now_us);
/* Was the first waiting reader already there when the turn began? */
bool rlk_local_queue_has_turn(const struct rlk_name *name);

#endif
