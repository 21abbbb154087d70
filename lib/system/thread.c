/* thread.c - starts the library's internal threads. Signals belong to the program, so these threads
 * block all of them. */
#include "thread.h"

#include <signal.h>

/* This is added to the system's default stack size, which may be too small for the resolver's
 * modules: musl's is 128 KiB. A fixed size would not do, because glibc takes the program's
 * thread-local data out of the stack, and only its default is sure to be large enough for that. */
#define EXTRA_STACK ((size_t)1 << 20)

int rlk_thread_start(pthread_t *thread, void *(*run)(void *), void *data)
{
	pthread_attr_t attr;
	sigset_t all, old;
	size_t stack;
	int failed = pthread_attr_init(&attr);

	if (failed != 0) {
		return failed;
	}
	if (pthread_attr_getstacksize(&attr, &stack) == 0) {
		/* On failure, the default applies. */
		(void)pthread_attr_setstacksize(&attr, stack + EXTRA_STACK);
	}
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	failed = pthread_create(thread, &attr, run, data);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	pthread_attr_destroy(&attr);
	return failed;
}
