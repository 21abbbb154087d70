/* leftover.h - what COMMAND has started, and left running when it ended. */
#ifndef CLI_LEFTOVER_H
#define CLI_LEFTOVER_H

#include <sys/types.h>

/* For the guardian, whose children the orphans are: say what is about to be ended with the group,
 * and how to let it go on. */
void leftover_tell(const char *lock_name, pid_t group);

#endif
