/* fork_gate.c - keeps fork() from copying locks that the library's calls are holding.
 *
 * OpenSSL, the system's resolver and uv_async_send() take locks that nothing resets in a child. If
 * one of our threads held such a lock during a fork, the child would wait for it forever. These
 * calls, and the creation of a thread, therefore pass a gate that fork() closes:
 *
 *   a call:  lock the door -> inside++ -> unlock the door -> work -> inside--
 *   fork():  lock the door -> wait until no thread is inside -> copy the process -> unlock the door
 *
 * This is a read-write lock, except that the writer's wait is bounded, because a lookup can take
 * any time. Lookups have a gate of their own, which closes first, so that leases are still renewed
 * while fork() waits for one. The state is global because fork handlers take no arguments. */
#include "fork_gate.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <time.h>

/* A lookup that is older than this is waiting for a name server, and holds no lock meanwhile. */
#define LOOKUP_LIMIT_MS 250
/* Only a call that is stuck takes this long, for example on a file system that does not respond. */
#define BRIEF_LIMIT_MS 5000
#define POLL_NS 50000

struct gate {
	pthread_mutex_t door;
	atomic_uint inside;
	atomic_uint queued; /* Threads that found the door locked. */
};

static struct gate gates[RLK_GATE_COUNT] = {
	[RLK_GATE_LOOKUP] = {.door = PTHREAD_MUTEX_INITIALIZER},
	[RLK_GATE_BRIEF] = {.door = PTHREAD_MUTEX_INITIALIZER},
};
/* When the newest lookup began. The door of RLK_GATE_LOOKUP protects it. */
static uint64_t last_lookup_ms;
/* How many gates and forks this thread is in. Only the outermost one counts, so a thread never
 * waits for itself, even if a signal handler forks or a fork handler calls the library. */
static _Thread_local volatile unsigned depth;

static uint64_t now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/* ---- Calls ----------------------------------------------------------------------------------- */

void rlk_fork_gate_enter(enum rlk_fork_gate which)
{
	struct gate *gate = &gates[which];

	if (depth++ > 0) {
		return;
	}
	if (pthread_mutex_trylock(&gate->door) != 0) {
		gate->queued++;
		pthread_mutex_lock(&gate->door);
		gate->queued--;
	}
	gate->inside++;
	if (which == RLK_GATE_LOOKUP) {
		last_lookup_ms = now_ms();
	}
	pthread_mutex_unlock(&gate->door);
}

void rlk_fork_gate_leave(enum rlk_fork_gate which)
{
	if (depth == 1) {
		gates[which].inside--;
	}
	depth--;
}

/* ---- Fork handlers --------------------------------------------------------------------------- */

static void wait_for_zero(atomic_uint *count, uint64_t deadline_ms)
{
	while (*count > 0 && now_ms() < deadline_ms) {
		nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
	}
}

/* The threads that the previous fork held up pass first. Otherwise, a program that forks in a loop
 * could keep its leases from being renewed. */
static void lock_door(struct gate *gate)
{
	wait_for_zero(&gate->queued, now_ms() + LOOKUP_LIMIT_MS);
	pthread_mutex_lock(&gate->door);
}

static void before_fork(void)
{
	int cancel_state;

	if (depth++ > 0) {
		return;
	}
	pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &cancel_state);
	lock_door(&gates[RLK_GATE_LOOKUP]);
	wait_for_zero(&gates[RLK_GATE_LOOKUP].inside, last_lookup_ms + LOOKUP_LIMIT_MS);
	lock_door(&gates[RLK_GATE_BRIEF]);
	wait_for_zero(&gates[RLK_GATE_BRIEF].inside, now_ms() + BRIEF_LIMIT_MS);
	pthread_setcancelstate(cancel_state, NULL);
}

static void open_doors(void)
{
	for (int i = 0; depth == 1 && i < RLK_GATE_COUNT; i++) {
		pthread_mutex_unlock(&gates[i].door);
	}
	depth--;
}

static void in_child(void)
{
	for (int i = 0; depth == 1 && i < RLK_GATE_COUNT; i++) {
		gates[i].inside = 0;
		gates[i].queued = 0;
	}
	open_doors();
}

/* fork() runs the newest prepare handler first. Those of the program may wait for a client's
 * thread, so ours must be older. However, threads inside a gate allocate memory, so ours must be
 * newer than that of an allocator such as jemalloc, which registers it on first use. */
__attribute__((constructor)) static void install_handlers(void)
{
	void *volatile block = malloc(1);

	free(block);
	(void)pthread_atfork(before_fork, open_doors, in_child);
}
