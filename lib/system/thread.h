/* thread.h - starts the library's internal threads. */
#ifndef RLK_SYSTEM_THREAD_H
#define RLK_SYSTEM_THREAD_H

#include <pthread.h>

/* Starts @run(@data) on a thread that has all signals blocked. Returns 0 or an errno value. */
int rlk_thread_start(pthread_t *thread, void *(*run)(void *), void *data);

#endif
