/* revoke.h - end another client's lease, without giving the lock a second holder. */
#ifndef RLK_REVOKE_H
#define RLK_REVOKE_H

#include "../keys/token_mark.h"
#include "survey.h"

/* The caller sets the first three members, and keeps the structure until done() is called. */
struct rlk_revocation {
	struct rlk_name *name; /* All keys of the lease. The reference stays the caller's. */
	char lease_id[RLK_LEASE_ID_LEN];
	/* @last is the last round. @status is one of these:
	 *   0                  The lease cannot be renewed, and the lock is free by free_us.
	 *   REDLOCK_EEXPIRED   The lease has ended without this revocation.
	 *   REDLOCK_ENOQUORUM  Too few nodes have the mark, so the lease may go on.
	 *   REDLOCK_ECLOSED, REDLOCK_ENOMEM */
	void (*done)(struct rlk_revocation *revocation, int status, const struct rlk_survey *last);
	uint64_t free_us;
	uint64_t keys_until_us[RLK_NODES_MAX]; /* The keys that the round has replaced. */
	unsigned rounds;
};

/* Returns 0, or REDLOCK_ENOMEM without calling done(). */
int rlk_revocation_start(struct rlk_revocation *revocation, struct rlk_core *core);

#endif
