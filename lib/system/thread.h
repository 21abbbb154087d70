/* thread.h - starts the library's internal threads. */
#ifndef RLK_SYSTEM_THREAD_H
#define RLK_SYSTEM_THREAD_H

#include <pthread.h>
#include <stddef.h>

/* Starts @run(@data) on a thread that has all signals blocked. @stack is the stack size in bytes,
 * or 0 for the system's default. Returns 0 or an errno value. */
int rlk_thread_start(pthread_t *thread, size_t stack, void *(*run)(void *), void *data);

#endif
