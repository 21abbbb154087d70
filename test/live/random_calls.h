/* random_calls.h - locks and semaphores as test_random_calls.c sees them: handles of one kind. */
#ifndef REDLOCK_TEST_RANDOM_CALLS_H
#define REDLOCK_TEST_RANDOM_CALLS_H

#include "rig.h"

#include <redlock/semaphore.h>
#include <string.h>

enum operation { ACQUIRE, EXTEND, RELEASE, OPERATIONS };

struct user;

struct call {
	struct user *user;
	bool pending;
	bool cancelled; /* By redlock_cancel(), or by a release. */
};

/* A lock or a permit, and what the program knows of it. */
struct user {
	void *handle; /* NULL: freed, or not there yet. */
	size_t client;
	struct call calls[OPERATIONS];
	bool held;
	bool closed; /* Its client is. */
};

/* The functions of a lock or of a semaphore; data of their callbacks is a struct call. */
struct kind {
	void *(*open)(struct redlock_client *client, struct user *user);
	int (*acquire)(void *handle, uint64_t wait_ms, struct call *call);
	int (*extend)(void *handle, struct call *call);
	int (*release)(void *handle, struct call *call);
	int (*cancel)(void *handle);
	bool (*held)(const void *handle);
	void (*free)(void *handle);
};

/* The test's: what a callback may say. */
static void on_call(int status, const struct redlock_report *report, struct call *call);
static void on_loss(int status, struct user *user);
static unsigned draw(unsigned below);

/* ---- Locks ----------------------------------------------------------------------------------- */

static void on_lock_call(struct redlock_lock *lock, int status, const struct redlock_report *report,
			 void *call)
{
	(void)lock;
	on_call(status, report, call);
}

static void on_lock_loss(struct redlock_lock *lock, int status, const struct redlock_report *report,
			 void *user)
{
	(void)lock, (void)report;
	on_loss(status, user);
}

static void *lock_open(struct redlock_client *client, struct user *user)
{
	struct redlock_lock_options options;

	redlock_lock_options_init(&options);
	options.on_lost = on_lock_loss;
	options.data = user;
	return rig_lock_with(client, draw(2) ? NAME : "orders:18", &options);
}

static int lock_acquire(void *lock, uint64_t wait_ms, struct call *call)
{
	return redlock_acquire(lock, wait_ms, on_lock_call, call);
}

static int lock_extend(void *lock, struct call *call)
{
	return redlock_extend(lock, on_lock_call, call);
}

static int lock_release(void *lock, struct call *call)
{
	return redlock_release(lock, on_lock_call, call);
}

static int lock_cancel(void *lock)
{
	return redlock_cancel(lock);
}

static bool lock_held(const void *lock)
{
	return redlock_lock_held(lock);
}

static void lock_free(void *lock)
{
	redlock_lock_free(lock);
}

/* ---- Semaphores ------------------------------------------------------------------------------ */

static void on_permit_call(struct redlock_semaphore *semaphore, int status,
			   const struct redlock_report *report, void *call)
{
	(void)semaphore;
	on_call(status, report, call);
}

static void on_permit_loss(struct redlock_semaphore *semaphore, int status,
			   const struct redlock_report *report, void *user)
{
	(void)semaphore, (void)report;
	on_loss(status, user);
}

static void *permit_open(struct redlock_client *client, struct user *user)
{
	struct redlock_semaphore_options options;
	struct redlock_semaphore *semaphore = NULL;

	redlock_semaphore_options_init(&options);
	options.on_lost = on_permit_loss;
	options.data = user;
	ck_assert_int_eq(redlock_semaphore_new(&semaphore, client, NAME, strlen(NAME), 3, &options),
			 REDLOCK_OK);
	return semaphore;
}

static int permit_acquire(void *semaphore, uint64_t wait_ms, struct call *call)
{
	return redlock_semaphore_acquire(semaphore, wait_ms, on_permit_call, call);
}

static int permit_extend(void *semaphore, struct call *call)
{
	return redlock_semaphore_extend(semaphore, on_permit_call, call);
}

static int permit_release(void *semaphore, struct call *call)
{
	return redlock_semaphore_release(semaphore, on_permit_call, call);
}

static int permit_cancel(void *semaphore)
{
	return redlock_semaphore_cancel(semaphore);
}

static bool permit_held(const void *semaphore)
{
	return redlock_semaphore_held(semaphore);
}

static void permit_free(void *semaphore)
{
	redlock_semaphore_free(semaphore);
}

static const struct kind kinds[] = {
	{lock_open, lock_acquire, lock_extend, lock_release, lock_cancel, lock_held, lock_free},
	{permit_open, permit_acquire, permit_extend, permit_release, permit_cancel, permit_held,
	 permit_free},
};

#endif
