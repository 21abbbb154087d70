/* semaphore_state.c - what a handle of a semaphore is, and what it holds. */
#include "semaphore.h"

bool redlock_semaphore_held(const struct redlock_semaphore *semaphore)
{
	return redlock_lock_held(rlk_permit_lock(semaphore));
}

uint64_t redlock_semaphore_validity_ms(const struct redlock_semaphore *semaphore)
{
	return redlock_lock_validity_ms(rlk_permit_lock(semaphore));
}

int redlock_semaphore_slot(const struct redlock_semaphore *semaphore)
{
	int held = semaphore == NULL ? -1 : atomic_load(&semaphore->held);

	return held >= 0 && redlock_lock_held(semaphore->permits[held].lock) ? held : -1;
}

const char *redlock_semaphore_token(const struct redlock_semaphore *semaphore, size_t *len)
{
	return redlock_lock_token(rlk_permit_lock(semaphore), len);
}

uint64_t redlock_semaphore_fence(const struct redlock_semaphore *semaphore)
{
	return redlock_lock_fence(rlk_permit_lock(semaphore));
}

const char *redlock_semaphore_resource(const struct redlock_semaphore *semaphore, size_t *len)
{
	if (semaphore == NULL) {
		return NULL;
	}
	if (len != NULL) {
		*len = semaphore->resource_len;
	}
	return semaphore->resource;
}

/* That of all three callbacks. */
void *redlock_semaphore_data(const struct redlock_semaphore *semaphore)
{
	return semaphore == NULL ? NULL : semaphore->lost.data;
}

void redlock_semaphore_set_data(struct redlock_semaphore *semaphore, void *data)
{
	if (semaphore != NULL) {
		semaphore->at_risk.data = semaphore->lost.data = semaphore->waiting.data = data;
	}
}
