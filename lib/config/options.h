/* options.h - copies and validates the options of clients, locks and semaphores. */
#ifndef RLK_CONFIG_OPTIONS_H
#define RLK_CONFIG_OPTIONS_H

#include <redlock/redlock.h>
#include <redlock/semaphore.h>

/* Copy @given, with defaults for the members that an older program does not have. */
int rlk_options_copy(struct redlock_options *options, const struct redlock_options *given,
		     struct redlock_error *error);
/* NULL, or what is wrong. */
const char *rlk_options_find_bad(const struct redlock_options *options);
/* Both in one. */
int rlk_options_import(struct redlock_options *options, const struct redlock_options *given,
		       struct redlock_error *error);
/* These two write what is wrong to options->error. */
int rlk_lock_options_import(struct redlock_lock_options *options,
			    const struct redlock_lock_options *given);
int rlk_semaphore_options_import(struct redlock_semaphore_options *options,
				 const struct redlock_semaphore_options *given);
int rlk_lock_ttl_check(const struct redlock_options *options, uint32_t ttl_ms,
		       struct redlock_error *error);
uint32_t rlk_options_node_timeout_ms(const struct redlock_options *options);

#endif
