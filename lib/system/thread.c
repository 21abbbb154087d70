/* thread.c - a thread of the library's own. Signals are the program's, so the thread starts with
 * all of them blocked. */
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
		(void)pthread_attr_setstacksize(&attr, stack); /* Else it has the default. */
	}
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	failed = pthread_create(thread, &attr, run, data);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	pthread_attr_destroy(&attr);
	return failed;
}
