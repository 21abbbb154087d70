/* renewal.h - whether a lease renews itself.
 *
 * A lease expires under a healthy program only if the program chose that:
 *
 *   - A program that has chosen no TTL has not planned for expiry, so its leases are renewed.
 *   - A TTL on a bare lock may mean "at most once in this time", as it does on a scope that keeps
 *     its lock. A scope that releases its lock cannot mean that.
 *   - A bare lock with a supplied token may only be extending the lease of another process. */
#ifndef RLK_RENEWAL_H
#define RLK_RENEWAL_H

#include <redlock/options.h>

static inline bool rlk_renews(const struct redlock_lock_options *options, bool has_chosen_ttl)
{
	if (options->auto_renew != REDLOCK_FLAG_NOT_SET) {
		return options->auto_renew != 0;
	}
	switch (options->scope) {
	case REDLOCK_SCOPE_RELEASES:
		return true;
	case REDLOCK_SCOPE_KEEPS:
		return !has_chosen_ttl;
	default:
		return !has_chosen_ttl && options->token == NULL;
	}
}

#endif
