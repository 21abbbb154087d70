/* library_cycles.c - the library with many cycles in flight: call to callback. */
#include <malloc.h>
#include <redlock/redlock.h>
#include <stdio.h>
#include <stdlib.h>
#include <uv.h>

#include "alarm.h"
#include "background_locks.h"
#include "clock.h"
#include "library_session.h"
#include "lock_kind.h"
#include "workload.h"

#define IDLE_BLOCKS 10 /* So much longer than other blocks: there is little to be measured. */

enum library_kind { LIBRARY_CYCLES, LIBRARY_PATIENT, LIBRARY_HELD, LIBRARY_WAITING, LIBRARY_IDLE };

/* One lock, acquired and released again and again. */
struct slot {
	struct library_cycles *workload;
	struct redlock_lock *lock;
	uint64_t due_ns;
	uint64_t step_ns;
	struct slot *next_idle;
};

struct library_cycles {
	struct session session;
	enum library_kind kind;
	enum step step;
	struct redlock_client *rival;
	uint64_t wait_ms;
	uint32_t slot_count;
	struct slot *slots;
	struct slot *idle;
	struct run *run;
	struct alarm alarm; /* For the next cycle of a schedule. */
	uv_poll_t alarm_poll;
	struct background_locks background; /* Its other locks. */
	struct other_client *other;
	size_t heap_bytes;
	double lock_bytes;
};

static void fill_up(struct library_cycles *workload);

static void advance(struct library_cycles *workload)
{
	fill_up(workload);
	if (run_is_done(workload->run)) {
		uv_stop(&workload->session.loop);
	}
}

static void on_alarm(uv_poll_t *poll, int status, int events)
{
	struct library_cycles *workload = poll->data;

	(void)status;
	(void)events;
	advance(workload);
}

static void finish(struct slot *slot)
{
	struct library_cycles *workload = slot->workload;

	slot->next_idle = workload->idle;
	workload->idle = slot;
	advance(workload);
}

static void fail(struct slot *slot, const char *step, int status)
{
	run_failed(slot->workload->run, step, redlock_status_name(status), true);
}

static void on_released(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct slot *slot = data;
	uint64_t now = now_ns();

	(void)lock;
	(void)report;
	if (status == REDLOCK_OK) {
		run_finished(slot->workload->run, now - slot->step_ns, now - slot->due_ns);
	} else {
		fail(slot, "release", status);
	}
	finish(slot);
}

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct slot *slot = data;
	uint64_t now = now_ns();
	int rv;

	(void)report;
	if (status != REDLOCK_OK) {
		fail(slot, "acquire", status);
		finish(slot);
		return;
	}
	run_granted(slot->workload->run, now - slot->due_ns);
	slot->step_ns = now;
	rv = redlock_release(lock, on_released, slot);
	if (rv != REDLOCK_OK) {
		fail(slot, "release", rv);
		finish(slot);
	}
}

static void finish_single_step(struct slot *slot, const char *step, int status)
{
	uint64_t took_ns = now_ns() - slot->due_ns;

	if (status == REDLOCK_OK) {
		run_granted(slot->workload->run, took_ns);
		run_finished(slot->workload->run, 0, took_ns);
	} else {
		fail(slot, step, status);
	}
	finish(slot);
}

static void on_extended(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	(void)lock;
	(void)report;
	finish_single_step(data, "extend", status);
}

static void on_peeked(struct redlock_client *client, int status,
		      const struct redlock_holder *holder, void *data)
{
	(void)client;
	(void)holder;
	finish_single_step(data, "peek", status);
}

static int start(struct library_cycles *workload, struct slot *slot)
{
	const char *name;
	size_t len;

	if (workload->step == STEP_LOCK) {
		return redlock_acquire(slot->lock, workload->wait_ms, on_acquired, slot);
	}
	if (workload->step == STEP_PEEK) {
		name = redlock_lock_resource(slot->lock, &len);
		return redlock_peek(workload->session.client, name, len, on_peeked, slot);
	}
	/* The lease is acquired during the warm-up. */
	return redlock_lock_held(slot->lock) ? redlock_extend(slot->lock, on_extended, slot)
					     : redlock_acquire(slot->lock, 0, on_extended, slot);
}

static void fill_up(struct library_cycles *workload)
{
	struct slot *slot;
	uint64_t due_ns;
	int rv;

	while ((slot = workload->idle) != NULL && run_next(workload->run, &due_ns)) {
		slot->due_ns = due_ns;
		rv = start(workload, slot);
		if (rv != REDLOCK_OK) {
			fail(slot, "start", rv);
			workload->run->over = true; /* It would be so for ever. */
			break;
		}
		workload->idle = slot->next_idle;
	}
	alarm_set(&workload->alarm, slot ? run_next_due_ns(workload->run) : 0);
}

/* ---- A run ----------------------------------------------------------------------------------- */

static void run_cycles(struct library_cycles *workload, struct run *run)
{
	fill_up(workload);
	if (!run_is_done(run)) {
		uv_run(&workload->session.loop, UV_RUN_DEFAULT);
	}
	if (!run->leave_open && !session_settle(&workload->session)) {
		run_failed(run, "drain", "a node does not answer", false);
	}
}

static void run_workload(void *self, struct run *run)
{
	struct library_cycles *workload = self;

	workload->run = run;
	run_begin(run);
	if (workload->kind == LIBRARY_IDLE) {
		session_pass(&workload->session, IDLE_BLOCKS * run->duration_ns / NS_PER_MS);
	} else {
		run_cycles(workload, run);
	}
	run_end(run);
	run->lock_bytes = workload->lock_bytes;
	if (workload->other && workload->background.ended > 0) {
		run_failed(run, "wait", "the other client has lost its locks", false);
	}
}

/* ---- Life ------------------------------------------------------------------------------------ */

static void close_workload(void *self)
{
	struct library_cycles *workload = self;
	uint32_t i;

	for (i = 0; i < workload->slot_count; i++) {
		redlock_lock_free(workload->slots[i].lock);
	}
	background_locks_close(&workload->background);
	uv_close((uv_handle_t *)&workload->alarm_poll, NULL);
	if (workload->rival) {
		redlock_client_close(workload->rival, NULL, NULL);
	}
	session_close(&workload->session);
	alarm_close(&workload->alarm);
	if (workload->other) {
		other_client_stop(workload->other);
	}
	free(workload->slots);
	free(workload);
}

static bool make_slots(struct library_cycles *workload, const struct plan *plan)
{
	uint32_t i, count = lock_kind_callers(plan);
	struct redlock_client *client;
	struct lock_kind kind;

	workload->slots = calloc(count, sizeof(*workload->slots));
	for (i = 0; workload->slots && i < count; i++) {
		struct slot *slot = &workload->slots[i];

		*slot = (struct slot){.workload = workload, .next_idle = workload->idle};
		client = lock_kind_of_caller(&kind, plan, i) ? workload->rival
							     : workload->session.client;
		if (redlock_lock_new_all(&slot->lock, client, kind.resources, kind.count,
					 &kind.options) != REDLOCK_OK) {
			return false;
		}
		workload->slot_count++;
		workload->idle = slot;
	}
	return workload->slots != NULL;
}

static bool make_background_locks(struct library_cycles *workload, const struct plan *plan)
{
	size_t before = workload->heap_bytes;
	bool fine = true;

	if (workload->kind == LIBRARY_HELD) {
		fine = background_locks_hold(&workload->background, &workload->session, 'm',
					     plan->others);
	} else if (workload->other) {
		fine = background_locks_wait(&workload->background, &workload->session, plan);
	}
	if (workload->background.count > 0) {
		workload->lock_bytes =
			(double)(workload->heap_bytes - before) / workload->background.count;
	}
	return fine;
}

static void *counting_calloc(size_t count, size_t size, void *data)
{
	struct library_cycles *workload = data;
	void *block = calloc(count, size);

	workload->heap_bytes += malloc_usable_size(block);
	return block;
}

static void counting_free(void *block, void *data)
{
	struct library_cycles *workload = data;

	workload->heap_bytes -= malloc_usable_size(block);
	free(block);
}

static void watch_alarm(struct library_cycles *workload)
{
	alarm_open(&workload->alarm);
	uv_poll_init(&workload->session.loop, &workload->alarm_poll, workload->alarm.fd);
	workload->alarm_poll.data = workload;
	uv_poll_start(&workload->alarm_poll, UV_READABLE, on_alarm);
}

static void *open_workload(int kind, const struct plan *plan, char *why, size_t why_len)
{
	struct library_cycles *workload = calloc(1, sizeof(*workload));
	const struct redlock_allocator allocator = {counting_calloc, counting_free, workload};
	struct redlock_options options;

	if (!workload) {
		snprintf(why, why_len, "out of memory");
		return NULL;
	}
	workload->kind = (enum library_kind)kind;
	workload->step = (enum step)plan->step;
	workload->wait_ms = kind == LIBRARY_PATIENT || plan->rivals ? REDLOCK_WAIT_FOREVER : 0;
	session_options(&options, plan);
	if (kind >= LIBRARY_HELD) {
		options.allocator = &allocator;
	}
	if (kind >= LIBRARY_WAITING) {
		snprintf(why, why_len, "another client does not get the locks to wait for");
		workload->other = other_client_start(plan);
	}
	if ((kind >= LIBRARY_WAITING && !workload->other) ||
	    session_open(&workload->session, plan, &options, why, why_len) != 0) {
		/* The process of the block ends, and the other client with it. */
		free(workload);
		return NULL;
	}
	watch_alarm(workload);
	if (plan->rivals == RIVALS_OTHER_CLIENT) { /* If this fails, so does make_slots(). */
		(void)redlock_client_new(&workload->rival, &workload->session.loop, plan->urls,
					 plan->node_count, &options, NULL);
	}
	if (!make_background_locks(workload, plan) || !make_slots(workload, plan)) {
		snprintf(why, why_len, "the library does not get the locks that it is to have");
		close_workload(workload);
		return NULL;
	}
	return workload;
}

#define LIBRARY(name, kind)                                                                        \
	{                                                                                          \
		name, kind, open_workload, run_workload, close_workload                            \
	}

const struct workload workload_library = LIBRARY("ours", LIBRARY_CYCLES);
const struct workload workload_library_patient = LIBRARY("patient", LIBRARY_PATIENT);
const struct workload workload_library_held = LIBRARY("held", LIBRARY_HELD);
const struct workload workload_library_waiting = LIBRARY("waiting", LIBRARY_WAITING);
const struct workload workload_library_idle = LIBRARY("idle", LIBRARY_IDLE);
