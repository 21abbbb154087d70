/* survivor.h - a process of the command's group that this user may not end. */
#ifndef CLI_SURVIVOR_H
#define CLI_SURVIVOR_H

#include <stdbool.h>
#include <sys/types.h>

/* Does the group have such a process? A command that was started by sudo runs as root, and only
 * root can end it. */
bool survivor_lives(pid_t group);

/* The same, and name the process on standard error at once: two holders may now be at work. */
bool survivor_tell(const char *lock_name, pid_t group);

#endif
