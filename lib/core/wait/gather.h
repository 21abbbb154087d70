/* gather.h - how a lock on several resources collects their reservations. */
#ifndef RLK_GATHER_H
#define RLK_GATHER_H

#include "../lock.h"

/* Call when the lock gets its first ticket, and when its acquire is over. */
void rlk_gather_begin(struct rlk_lock *lock);
void rlk_gather_end(struct rlk_lock *lock);
/* Returns true if a lock of this client on several resources may be waiting for this single one. */
bool rlk_gather_wants(const struct rlk_core *core, const struct rlk_name *name);
/* Returns about how many such locks wait for the resource that @lock is parked on, or else 0. */
uint32_t rlk_gather_crowd(const struct rlk_lock *lock);

/* Call before the lock joins the queues of all nodes. */
void rlk_gather_join(struct rlk_lock *lock);
/* Note that the node has reserved the resources in the set @reserved, and that readers hold those
 * in @shared. Returns true if it has now reserved all that the lock waits for. */
bool rlk_gather_note(struct rlk_lock *lock, unsigned node, uint16_t reserved, uint16_t shared);
/* Returns true if the lock keeps others from a resource while it lacks another. It must then
 * requeue when its alarm rings. */
bool rlk_gather_obstructs(const struct rlk_lock *lock);
/* Returns true if a resource is reserved on some nodes, but not on a quorum. */
bool rlk_gather_has_minority(const struct rlk_lock *lock);
/* Let the next ticket be for only one resource, which is in the way. */
void rlk_gather_park(struct rlk_lock *lock);
/* Returns when a parked lock must resume although that resource is still held, or RLK_NEVER. */
uint64_t rlk_gather_parked_until_us(const struct rlk_lock *lock);
/* Let the next join be for all resources again. @is_reserved: the lock has the one it parked on. */
void rlk_gather_resume(struct rlk_lock *lock, bool is_reserved);

#endif
