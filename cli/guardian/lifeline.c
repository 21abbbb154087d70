/* lifeline.c - makes the kernel kill COMMAND's group if both redlock and its guardian die.
 *
 * Both processes hold both ends of a pipe that is never used. When the second of them exits, one
 * end closes before the other, which is an I/O event on the remaining end. The pipe is set up to
 * report such events to COMMAND's group, with KILL in place of SIGIO. */
#include "guardian.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

int lifeline_open(struct lifeline *lifeline)
{
	return pipe2(lifeline->ends, O_CLOEXEC) == 0 ? 0 : errno;
}

static bool attach_end(int fd)
{
#ifdef F_SETSIG
	return fcntl(fd, F_SETSIG, SIGKILL) == 0 && fcntl(fd, F_SETOWN, -getpid()) == 0 &&
	       fcntl(fd, F_SETFL, O_ASYNC) == 0;
#else
	(void)fd;
	return false;
#endif
}

bool lifeline_attach(const struct lifeline *lifeline)
{
	bool attached = attach_end(lifeline->ends[0]) && attach_end(lifeline->ends[1]);
	close(lifeline->ends[0]);
	close(lifeline->ends[1]);
	return attached;
}
