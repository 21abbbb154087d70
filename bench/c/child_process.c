#include "child_process.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/prctl.h>
#endif

#include "clock.h"

#define LOOK_MS 20

int shared_memory_open(struct shared_memory *memory, size_t size)
{
	void *shared = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (shared == MAP_FAILED) {
		return -1;
	}
	*memory = (struct shared_memory){.size = size, .shared = shared};
	return 0;
}

void shared_memory_close(struct shared_memory *memory)
{
	if (memory->shared) {
		munmap(memory->shared, memory->size);
	}
	memory->shared = NULL;
}

/* The servers are the parent's: no signal to a child may end them, and it must not outlive them. */
static void become_child(pid_t parent)
{
	static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
	size_t i;

	for (i = 0; i < sizeof(signals) / sizeof(signals[0]); i++) {
		signal(signals[i], SIG_DFL);
	}
#ifdef __linux__
	prctl(PR_SET_PDEATHSIG, SIGKILL);
#endif
	if (getppid() != parent) {
		_exit(1);
	}
}

bool child_await(pid_t child, uint64_t until_ns)
{
	struct timespec pause = {.tv_nsec = LOOK_MS * 1000000L};
	int status;

	while (waitpid(child, &status, WNOHANG) == 0) {
		if (now_ns() > until_ns) {
			kill(child, SIGKILL);
			waitpid(child, &status, 0);
			return false;
		}
		nanosleep(&pause, NULL);
	}
	return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

pid_t child_fork(struct shared_memory *memory, bool (*play)(void *shared, void *data), void *data)
{
	pid_t parent = getpid();
	pid_t child;

	fflush(NULL);
	child = fork();
	if (child == 0) {
		become_child(parent);
		_exit(play(memory->shared, data) ? 0 : 1);
	}
	return child;
}
