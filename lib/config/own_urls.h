/* own_urls.h - what the settings of this machine mean for a client with its own URLs. */
#ifndef RLK_CONFIG_OWN_URLS_H
#define RLK_CONFIG_OWN_URLS_H

#include <redlock/redlock.h>

struct rlk_url;

/* Check a client that has no key format of its own against the settings file, for the nodes at
 * @urls, and against the environment. */
int rlk_key_format_check(const struct rlk_url *urls, unsigned count, struct redlock_error *error);
/* If the settings file distrusts the nodes at @urls, so do @options from now on, unless the program
 * has decided otherwise in @given. */
int rlk_adopt_distrust(struct redlock_options *options, const struct redlock_options *given,
		       const struct rlk_url *urls, unsigned count, struct redlock_error *error);

#endif
