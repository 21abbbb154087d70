/* process.h - the processes of this machine, as /proc describes them. */
#ifndef CLI_GUARDIAN_PROCESS_H
#define CLI_GUARDIAN_PROCESS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct process {
	uint64_t started; /* In clock ticks. Distinguishes processes that had the same ID. */
	pid_t pid;
	pid_t parent;
	pid_t group;
	pid_t session;
	bool exited;	  /* All of its threads have exited, but it has not been reaped. */
	bool only_forked; /* It has forked, but not called exec(). */
	char name[16];	  /* Not escaped. Excludes the arguments, which may contain secrets. */
};

/* Parse the contents of /proc/PID/stat. */
bool process_parse(struct process *process, const char *text);

/* Returns 0 or an errno. */
int process_read(struct process *process, pid_t pid);

/* Read @process again. Returns false if it no longer exists, even if its ID has been reused. */
bool process_refresh(struct process *process);

/* Send a signal to @process, and never to a later process with the same ID. */
void process_signal(const struct process *process, int signum);

/* Returns true if this user lacks permission to signal @pid. As for kill(), a negative @pid is a
 * process group. */
bool process_is_forbidden(pid_t pid);

/* Returns true if this process has a child, even one that has exited. */
bool process_has_children(void);

/* Call @visit for each visible process. Returns false if /proc cannot be used, or if @visit returns
 * false. */
bool process_each(bool (*visit)(const struct process *process, void *data), void *data);

#endif
