/* environment.h - reads environment variables, and warns of those that look like settings. */
#ifndef RLK_CONFIG_ENVIRONMENT_H
#define RLK_CONFIG_ENVIRONMENT_H

#include <redlock/redlock.h>

#define RLK_FILE_VARIABLE "REDLOCK_CONFIG"
#define RLK_NODES_VARIABLE "REDLOCK_NODES"
#define RLK_KEY_FORMAT_VARIABLE "REDLOCK_KEY_FORMAT"
#define RLK_ENVIRONMENT_WARNING_MAX 640

/* Like getenv(), but returns NULL in a setuid or setgid program. */
const char *rlk_environment_get(const char *name);

/* Returns true if REDLOCK_KEY_FORMAT names a format other than @format. */
bool rlk_key_format_is_disputed(const char *format);
/* Write the error for that case, and return its status. */
int rlk_key_format_refuse_variable(struct redlock_error *error);

/* Write a warning about the variables that are named like settings and differ from the options
 * @in_force. Returns @text, or NULL if there are none. */
const char *rlk_environment_warning(char text[RLK_ENVIRONMENT_WARNING_MAX],
				    const struct redlock_options *in_force);

#endif
