/* semaphore.h - converts the types of the public semaphore.h to those of a lock. */
#ifndef RLK_LOCK_SEMAPHORE_H
#define RLK_LOCK_SEMAPHORE_H

#include <redlock/semaphore.h>

/* struct redlock_semaphore is never defined: it is another name for the handle of a permit. */
static inline struct redlock_lock *rlk_semaphore_lock(const struct redlock_semaphore *semaphore)
{
	return (struct redlock_lock *)semaphore;
}

/* Validate @given, which may be NULL, and convert it to @options. Returns 0 or REDLOCK_EINVAL. */
int rlk_semaphore_convert(struct redlock_lock_options *options, uint32_t permits,
			  const struct redlock_semaphore_options *given);
/* Store the callbacks of @given in a lock that has just been created with the converted options. */
void rlk_semaphore_bind(struct redlock_lock *lock, const struct redlock_semaphore_options *given);

#endif
