/* ready.h - tells the caller that the lock is held, when there is no COMMAND. */
#ifndef CLI_READY_H
#define CLI_READY_H

#include "run.h"

/* One line on standard output, and READY=1 for a service manager that waits for it. */
void ready_tell(const struct run *run);

#endif
