/* forked.h - is this the process that made a client, or a child of it? */
#ifndef RLK_FORKED_H
#define RLK_FORKED_H

#include <stdbool.h>
#include <unistd.h>

struct rlk_links;

/* The process that made the client. */
struct rlk_process {
	/* Points to 1, which the kernel turns into 0 in a forked child, so that the check needs no
	 * system call. NULL: this system cannot do that. */
	const volatile unsigned char *here;
	pid_t pid;
};

void rlk_process_note(struct rlk_process *process);
void rlk_process_forget(struct rlk_process *process);

/* Any thread may ask. A child of vfork() is the same process: it shares all memory. */
static inline bool rlk_is_forked(const struct rlk_process *process)
{
	return process->here != NULL ? *process->here == 0 : getpid() != process->pid;
}

/* In the child: close its copies of all connections, so that the parent's are as they were. Nothing
 * is sent. */
void rlk_links_forked(struct rlk_links *all);

#endif
