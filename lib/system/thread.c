/* thread.c - starts the library's internal threads. Signals belong to the program, so these threads
 * block all of them. */
#define _GNU_SOURCE
#include "thread.h"

#include <errno.h>
#include <signal.h>
#ifdef __GLIBC__
#include <link.h>
#endif

#include "fork_gate.h"

/* This is added to the system's default stack size, which may be too small for the resolver's
 * modules: musl's is 128 KiB. A fixed size would not do, because glibc takes the program's
 * thread-local data out of the stack, and only its default is sure to be large enough for that. */
#define EXTRA_STACK ((size_t)1 << 20)

#ifdef __GLIBC__
static int add_thread_locals(struct dl_phdr_info *object, size_t size, void *total)
{
	(void)size;
	for (unsigned i = 0; i < object->dlpi_phnum; i++) {
		if (object->dlpi_phdr[i].p_type == PT_TLS) {
			*(size_t *)total += object->dlpi_phdr[i].p_memsz;
		}
	}
	return 0;
}
#endif

/* Returns a stack size that leaves EXTRA_STACK beside the thread-local data. */
static size_t smallest_stack(void)
{
	size_t size = EXTRA_STACK;

#ifdef __GLIBC__
	dl_iterate_phdr(add_thread_locals, &size);
#endif
	return size;
}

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
	/* When glibc reuses a stack, it frees the old thread's data before it clears the pointers.
	 * A child that is forked in between would free that data again. */
	rlk_fork_gate_enter(RLK_GATE_BRIEF);
	failed = pthread_create(thread, &attr, run, data);
	/* A limit on locked memory or address space may leave no room for the default size. */
	if (failed == EAGAIN && pthread_attr_setstacksize(&attr, smallest_stack()) == 0) {
		failed = pthread_create(thread, &attr, run, data);
	}
	rlk_fork_gate_leave(RLK_GATE_BRIEF);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	pthread_attr_destroy(&attr);
	return failed;
}
