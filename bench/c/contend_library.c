/* contend_library.c - the waiters of one process with the library: a lock each, of one client. */
#include <redlock/redlock.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "contend.h"
#include "library_session.h"

struct ours_rivals {
	struct rivals rivals;
	struct session session;
	struct redlock_lock *locks[WAITERS_MAX];
	uv_poll_t clock;
};

static uint32_t who_has(const struct ours_rivals *ours, const struct redlock_lock *lock)
{
	uint32_t i = 0;

	while (ours->locks[i] != lock) {
		i++;
	}
	return i;
}

static void stop_if_done(struct ours_rivals *ours)
{
	if (rivals_are_done(&ours->rivals)) {
		uv_stop(&ours->session.loop);
	}
}

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct ours_rivals *ours = data;
	uint32_t who = who_has(ours, lock);

	(void)report;
	if (status == REDLOCK_OK) {
		rivals_granted(&ours->rivals, who);
	} else {
		if (status != REDLOCK_ECANCELED) {
			rivals_failed(&ours->rivals, "acquire", redlock_status_name(status));
		}
		rivals_gave_up(&ours->rivals, who);
	}
	stop_if_done(ours);
}

static void want(void *owner, uint32_t who)
{
	struct ours_rivals *ours = owner;
	int rv = redlock_acquire(ours->locks[who], REDLOCK_WAIT_FOREVER, on_acquired, ours);

	if (rv != REDLOCK_OK) {
		rivals_failed(&ours->rivals, "acquire", redlock_status_name(rv));
		rivals_gave_up(&ours->rivals, who);
	}
}

static void on_released(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct ours_rivals *ours = data;

	(void)report;
	if (status != REDLOCK_OK) {
		rivals_failed(&ours->rivals, "release", redlock_status_name(status));
	}
	rivals_left(&ours->rivals, who_has(ours, lock));
	stop_if_done(ours);
}

static void leave(void *owner, uint32_t who)
{
	struct ours_rivals *ours = owner;
	int rv = redlock_release(ours->locks[who], on_released, ours);

	if (rv != REDLOCK_OK) {
		rivals_failed(&ours->rivals, "release", redlock_status_name(rv));
		rivals_left(&ours->rivals, who);
	}
}

static void stop(void *owner, uint32_t who)
{
	struct ours_rivals *ours = owner;

	redlock_cancel(ours->locks[who]);
}

/* ---- A process ------------------------------------------------------------------------------- */

static void on_clock(uv_poll_t *clock, int status, int events)
{
	struct ours_rivals *ours = clock->data;

	(void)status;
	(void)events;
	rivals_ring(&ours->rivals);
	stop_if_done(ours);
}

static void run(struct ours_rivals *ours)
{
	uv_poll_init(&ours->session.loop, &ours->clock, ours->rivals.clock);
	ours->clock.data = ours;
	uv_poll_start(&ours->clock, UV_READABLE, on_clock);
	rivals_begin(&ours->rivals);
	uv_run(&ours->session.loop, UV_RUN_DEFAULT);
	if (!session_settle(&ours->session)) {
		rivals_failed(&ours->rivals, "drain", "a node does not answer");
	}
	uv_close((uv_handle_t *)&ours->clock, NULL);
}

bool contend_ours(void *shared, void *data)
{
	static struct ours_rivals ours;
	const struct contend_part *part = data;
	struct redlock_options options;
	uint32_t i;

	rivals_open(&ours.rivals, shared, part);
	ours.rivals.owner = &ours;
	ours.rivals.want = want;
	ours.rivals.leave = leave;
	ours.rivals.stop = stop;
	session_options(&options, part->plan);
	if (session_open(&ours.session, part->plan, &options, ours.rivals.own->why, WHY_MAX) != 0) {
		return false;
	}
	for (i = 0; i < part->count; i++) {
		if (redlock_lock_new(&ours.locks[i], ours.session.client, CONTEND_RESOURCE,
				     strlen(CONTEND_RESOURCE), NULL) != REDLOCK_OK) {
			return false;
		}
	}
	run(&ours);
	for (i = 0; i < part->count; i++) {
		redlock_lock_free(ours.locks[i]);
	}
	session_close(&ours.session);
	rivals_close(&ours.rivals);
	return true;
}
