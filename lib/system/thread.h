/* thread.h - a thread of the library's own. */
#ifndef RLK_SYSTEM_THREAD_H
#define RLK_SYSTEM_THREAD_H

#include <pthread.h>
#include <stddef.h>

/* Start @run(@data) on a thread that takes none of the program's signals. @stack: its bytes, or 0
 * for the system's default. Returns 0 or an errno value. */
int rlk_thread_start(pthread_t *thread, size_t stack, void *(*run)(void *), void *data);

#endif
