/* no_command.h - what runs in place of COMMAND if there is none. */
#ifndef CLI_NO_COMMAND_H
#define CLI_NO_COMMAND_H

#include "guardian.h"

/* Wait for INT, TERM, HUP, QUIT or the end of standard input, then exit with 0. The caller has
 * blocked all signals. */
_Noreturn void no_command_wait(const struct command *command);

#endif
