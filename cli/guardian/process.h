/* process.h - what a process of this machine is called. */
#ifndef CLI_PROCESS_H
#define CLI_PROCESS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* Its name without arguments, which may hold secrets. False if the process has ended. */
bool process_name(pid_t pid, char *name, size_t size);

#endif
