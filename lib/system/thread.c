/* thread.c - starts the library's internal threads. Signals belong to the program, so these threads
 * block all of them. */
#include "thread.h"

#include <signal.h>

int rlk_thread_start(pthread_t *thread, size_t stack, void *(*run)(void *), void *data)
{
	pthread_attr_t attr;
	sigset_t all, old;
	int failed = pthread_attr_init(&attr);

	if (failed != 0) {
		return failed;
	}
	if (stack != 0) {
		/* On failure, the default applies. */
		(void)pthread_attr_setstacksize(&attr, stack);
	}
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	failed = pthread_create(thread, &attr, run, data);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	pthread_attr_destroy(&attr);
	return failed;
}
