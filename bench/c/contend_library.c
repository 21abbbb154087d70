/* contend_library.c - the waiters of one process with the library: a lock each, of one client. */
#include <redlock/redlock.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "contend.h"
#include "library_session.h"

struct library_waiters {
	struct waiters waiters;
	struct session session;
	struct redlock_lock *locks[WAITERS_MAX];
	uv_poll_t clock;
};

static uint32_t who_has(const struct library_waiters *library, const struct redlock_lock *lock)
{
	uint32_t i = 0;

	while (library->locks[i] != lock) {
		i++;
	}
	return i;
}

static void stop_if_done(struct library_waiters *library)
{
	if (waiters_are_done(&library->waiters)) {
		uv_stop(&library->session.loop);
	}
}

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct library_waiters *library = data;
	uint32_t who = who_has(library, lock);

	(void)report;
	if (status == REDLOCK_OK) {
		waiters_granted(&library->waiters, who);
	} else {
		if (status != REDLOCK_ECANCELED) {
			waiters_failed(&library->waiters, "acquire", redlock_status_name(status));
		}
		waiters_gave_up(&library->waiters, who);
	}
	stop_if_done(library);
}

static void want(void *owner, uint32_t who)
{
	struct library_waiters *library = owner;
	int rv = redlock_acquire(library->locks[who], REDLOCK_WAIT_FOREVER, on_acquired, library);

	if (rv != REDLOCK_OK) {
		waiters_failed(&library->waiters, "acquire", redlock_status_name(rv));
		waiters_gave_up(&library->waiters, who);
	}
}

static void on_released(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct library_waiters *library = data;

	(void)report;
	if (status != REDLOCK_OK) {
		waiters_failed(&library->waiters, "release", redlock_status_name(status));
	}
	waiters_left(&library->waiters, who_has(library, lock));
	stop_if_done(library);
}

static void leave(void *owner, uint32_t who)
{
	struct library_waiters *library = owner;
	int rv = redlock_release(library->locks[who], on_released, library);

	if (rv != REDLOCK_OK) {
		waiters_failed(&library->waiters, "release", redlock_status_name(rv));
		waiters_left(&library->waiters, who);
	}
}

static void stop(void *owner, uint32_t who)
{
	struct library_waiters *library = owner;

	redlock_cancel(library->locks[who]);
}

/* ---- A process ------------------------------------------------------------------------------- */

static void on_clock(uv_poll_t *clock, int status, int events)
{
	struct library_waiters *library = clock->data;

	(void)status;
	(void)events;
	waiters_ring(&library->waiters);
	stop_if_done(library);
}

static void run(struct library_waiters *library)
{
	uv_poll_init(&library->session.loop, &library->clock, library->waiters.clock);
	library->clock.data = library;
	uv_poll_start(&library->clock, UV_READABLE, on_clock);
	waiters_begin(&library->waiters);
	uv_run(&library->session.loop, UV_RUN_DEFAULT);
	if (!session_settle(&library->session)) {
		waiters_failed(&library->waiters, "drain", "a node does not answer");
	}
	uv_close((uv_handle_t *)&library->clock, NULL);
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
		if (redlock_lock_new(&library.locks[i], library.session.client, CONTEND_RESOURCE,
				     strlen(CONTEND_RESOURCE), NULL) != REDLOCK_OK) {
			return false;
		}
	}
	run(&library);
	for (i = 0; i < part->count; i++) {
		redlock_lock_free(library.locks[i]);
	}
	session_close(&library.session);
	waiters_close(&library.waiters);
	return true;
}
