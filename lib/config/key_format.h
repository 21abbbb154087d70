/* key_format.h - refuses a client that would miss the key format of this machine. */
#ifndef RLK_CONFIG_KEY_FORMAT_H
#define RLK_CONFIG_KEY_FORMAT_H

#include <redlock/redlock.h>

struct rlk_url;

/* Check a client that has no key format of its own against the settings file, for the nodes at
 * @urls, and against the environment. */
int rlk_key_format_check(const struct rlk_url *urls, unsigned count, struct redlock_error *error);

#endif
