/* contend_library.c - the waiters of one process with the library: they share a client, and each
 * has its own lock, which may be a permit of a semaphore. */
#include <redlock/redlock.h>
#include <stdlib.h>
#include <uv.h>

#include "contend.h"
#include "library_session.h"

struct handle {
	struct library_waiters *library;
	uint32_t who;
	struct redlock_lock *lock;
};

struct library_waiters {
	struct waiters waiters;
	struct session session;
	struct handle handles[WAITERS_MAX];
};

void contend_stop_if_done(const struct waiters *waiters, struct session *session)
{
	if (waiters_are_done(waiters)) {
		uv_stop(&session->loop);
	}
}

static void acquired(const struct handle *handle, int status)
{
	struct waiters *waiters = &handle->library->waiters;

	if (status == REDLOCK_OK) {
		waiters_granted(waiters, handle->who);
	} else {
		if (status != REDLOCK_ECANCELED) {
			waiters_failed(waiters, "acquire", redlock_status_name(status));
		}
		waiters_gave_up(waiters, handle->who);
	}
	contend_stop_if_done(waiters, &handle->library->session);
}

static void released(const struct handle *handle, int status)
{
	struct waiters *waiters = &handle->library->waiters;

	if (status != REDLOCK_OK) {
		waiters_failed(waiters, "release", redlock_status_name(status));
	}
	waiters_left(waiters, handle->who);
	contend_stop_if_done(waiters, &handle->library->session);
}

static void completed(const struct handle *handle, int status)
{
	if (handle->library->waiters.all[handle->who].state == WAITER_WANTS) {
		acquired(handle, status);
	} else {
		released(handle, status);
	}
}

static void on_lock(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *handle)
{
	(void)lock, (void)report;
	completed(handle, status);
}

static void want(void *owner, uint32_t who)
{
	struct handle *handle = &((struct library_waiters *)owner)->handles[who];
	int rv = redlock_acquire(handle->lock, REDLOCK_WAIT_FOREVER, on_lock, handle);

	if (rv != REDLOCK_OK) {
		acquired(handle, rv);
	}
}

static void leave(void *owner, uint32_t who)
{
	struct handle *handle = &((struct library_waiters *)owner)->handles[who];
	int rv = redlock_release(handle->lock, on_lock, handle);

	if (rv != REDLOCK_OK) {
		released(handle, rv);
	}
}

static void stop(void *owner, uint32_t who)
{
	struct handle *handle = &((struct library_waiters *)owner)->handles[who];

	redlock_cancel(handle->lock);
}

/* ---- A process ------------------------------------------------------------------------------- */

struct clock {
	uv_poll_t poll;
	struct waiters *waiters;
	struct session *session;
};

static void on_clock(uv_poll_t *poll, int status, int events)
{
	struct clock *clock = poll->data;

	(void)status;
	(void)events;
	waiters_ring(clock->waiters);
	contend_stop_if_done(clock->waiters, clock->session);
}

void contend_run(struct waiters *waiters, struct session *session)
{
	static struct clock clock; /* It is still closing when this returns. */

	clock = (struct clock){.waiters = waiters, .session = session};
	uv_poll_init(&session->loop, &clock.poll, waiters->clock);
	clock.poll.data = &clock;
	uv_poll_start(&clock.poll, UV_READABLE, on_clock);
	waiters_begin(waiters);
	uv_run(&session->loop, UV_RUN_DEFAULT);
	if (!session_settle(session)) {
		waiters_failed(waiters, "drain", "a node does not answer");
	}
	uv_close((uv_handle_t *)&clock.poll, NULL);
}

static int open_handle(struct library_waiters *library, uint32_t who)
{
	const struct contend_part *part = library->waiters.part;
	struct handle *handle = &library->handles[who];

	*handle = (struct handle){.library = library, .who = who};
	return session_lock_new(&library->session, part->plan, CONTEND_RESOURCE, part->first + who,
				&handle->lock);
}

bool contend_library(void *shared, void *data)
{
	static struct library_waiters library;
	const struct contend_part *part = data;
	struct redlock_options options;
	uint32_t i;

	waiters_open(&library.waiters, shared, part);
	library.waiters.owner = &library;
	library.waiters.want = want;
	library.waiters.leave = leave;
	library.waiters.stop = stop;
	session_options(&options, part->plan);
	if (session_open(&library.session, part->plan, &options, library.waiters.own->why,
			 WHY_MAX) != 0) {
		return false;
	}
	for (i = 0; i < part->count; i++) {
		if (open_handle(&library, i) != REDLOCK_OK) {
			return false;
		}
	}
	contend_run(&library.waiters, &library.session);
	for (i = 0; i < part->count; i++) {
		redlock_lock_free(library.handles[i].lock);
	}
	session_close(&library.session);
	waiters_close(&library.waiters);
	return true;
}
