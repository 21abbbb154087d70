/* library_cycles.c - the library with many cycles in flight: call to callback. */
#include <malloc.h>
#include <redlock/redlock.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "clock.h"
#include "workload.h"
#include "background_locks.h"
#include "library_session.h"

#define IDLE_BLOCKS 10 /* So much longer than other blocks: there is little to be measured. */

enum ours_kind { OURS_CYCLES, OURS_PATIENT, OURS_EXTENDS, OURS_HELD, OURS_WAITING, OURS_IDLE };

/* One lock, acquired and released again and again. */
struct slot {
	struct ours_crowd *crowd;
	struct redlock_lock *lock;
	uint64_t due_ns;
	uint64_t step_ns;
	struct slot *next_idle;
};

struct ours_crowd {
	struct session session;
	enum ours_kind kind;
	uint64_t wait_ms;
	uint32_t slot_count;
	struct slot *slots;
	struct slot *idle;
	struct run *run;
	struct many many; /* Its other locks; or those that are extended. */
	struct other_client *other;
	size_t heap_bytes;
	double lock_bytes;
};

static void fill_up(struct ours_crowd *crowd);

static void finish(struct slot *slot)
{
	struct ours_crowd *crowd = slot->crowd;

	slot->next_idle = crowd->idle;
	crowd->idle = slot;
	fill_up(crowd);
	if (run_is_done(crowd->run)) {
		uv_stop(&crowd->session.loop);
	}
}

static void fail(struct slot *slot, const char *step, int status)
{
	run_failed(slot->crowd->run, step, redlock_status_name(status), true);
}

static void on_released(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct slot *slot = data;
	uint64_t now = now_ns();

	(void)lock;
	(void)report;
	if (status == REDLOCK_OK) {
		run_finished(slot->crowd->run, now - slot->step_ns, now - slot->due_ns);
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
	run_granted(slot->crowd->run, now - slot->due_ns);
	slot->step_ns = now;
	rv = redlock_release(lock, on_released, slot);
	if (rv != REDLOCK_OK) {
		fail(slot, "release", rv);
		finish(slot);
	}
}

static void on_extended(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct slot *slot = data;
	uint64_t took_ns = now_ns() - slot->due_ns;

	(void)lock;
	(void)report;
	if (status == REDLOCK_OK) {
		run_granted(slot->crowd->run, took_ns);
		run_finished(slot->crowd->run, 0, took_ns);
	} else {
		fail(slot, "extend", status);
	}
	finish(slot);
}

static void fill_up(struct ours_crowd *crowd)
{
	struct slot *slot;
	uint64_t due_ns;
	int rv;

	while ((slot = crowd->idle) != NULL && run_next(crowd->run, &due_ns)) {
		slot->due_ns = due_ns;
		rv = crowd->kind == OURS_EXTENDS
			     ? redlock_extend(slot->lock, on_extended, slot)
			     : redlock_acquire(slot->lock, crowd->wait_ms, on_acquired, slot);
		if (rv != REDLOCK_OK) {
			fail(slot, "start", rv);
			crowd->run->over = true; /* It would be so for ever. */
			return;
		}
		crowd->idle = slot->next_idle;
	}
}

/* ---- A run ----------------------------------------------------------------------------------- */

static void run_cycles(struct ours_crowd *crowd, struct run *run)
{
	fill_up(crowd);
	if (!run_is_done(run)) {
		uv_run(&crowd->session.loop, UV_RUN_DEFAULT);
	}
	if (!run->leave_open && !session_settle(&crowd->session)) {
		run_failed(run, "drain", "a node does not answer", false);
	}
}

static void run_crowd(void *self, struct run *run)
{
	struct ours_crowd *crowd = self;

	crowd->run = run;
	run_begin(run);
	if (crowd->kind == OURS_IDLE) {
		session_pass(&crowd->session, IDLE_BLOCKS * run->duration_ns / NS_PER_MS);
	} else {
		run_cycles(crowd, run);
	}
	run_end(run);
	run->lock_bytes = crowd->lock_bytes;
	if (crowd->other && crowd->many.ended > 0) {
		run_failed(run, "wait", "the other client has lost its locks", false);
	}
}

/* ---- Life ------------------------------------------------------------------------------------ */

static void close_crowd(void *self)
{
	struct ours_crowd *crowd = self;
	uint32_t i;

	for (i = 0; i < crowd->slot_count; i++) {
		redlock_lock_free(crowd->slots[i].lock);
	}
	many_close(&crowd->many);
	session_close(&crowd->session);
	if (crowd->other) {
		other_client_stop(crowd->other);
	}
	free(crowd->slots);
	free(crowd);
}

static bool make_slots(struct ours_crowd *crowd, const struct plan *plan)
{
	char name[CROWD_NAME_MAX];
	uint32_t i;

	crowd->slots = calloc(plan->in_flight, sizeof(*crowd->slots));
	if (!crowd->slots) {
		return false;
	}
	for (i = 0; i < plan->in_flight; i++) {
		struct slot *slot = &crowd->slots[i];

		*slot = (struct slot){.crowd = crowd, .next_idle = crowd->idle};
		if (crowd->kind == OURS_EXTENDS) {
			slot->lock = crowd->many.locks[i];
		} else {
			snprintf(name, sizeof(name), CROWD_NAME_FORMAT, 'o', i);
			if (redlock_lock_new(&slot->lock, crowd->session.client, name, strlen(name),
					     NULL) != REDLOCK_OK) {
				return false;
			}
			crowd->slot_count++;
		}
		crowd->idle = slot;
	}
	return true;
}

static bool make_many(struct ours_crowd *crowd, const struct plan *plan)
{
	size_t before = crowd->heap_bytes;
	bool fine = true;

	if (crowd->kind == OURS_EXTENDS) {
		return many_hold(&crowd->many, &crowd->session, 'x', plan->in_flight);
	}
	if (crowd->kind == OURS_HELD) {
		fine = many_hold(&crowd->many, &crowd->session, 'm', plan->others);
	} else if (crowd->other) {
		fine = many_wait(&crowd->many, &crowd->session, plan);
	}
	if (crowd->many.count > 0) {
		crowd->lock_bytes = (double)(crowd->heap_bytes - before) / crowd->many.count;
	}
	return fine;
}

static void *counting_calloc(size_t count, size_t size, void *data)
{
	struct ours_crowd *crowd = data;
	void *block = calloc(count, size);

	crowd->heap_bytes += malloc_usable_size(block);
	return block;
}

static void counting_free(void *block, void *data)
{
	struct ours_crowd *crowd = data;

	crowd->heap_bytes -= malloc_usable_size(block);
	free(block);
}

static void *open_crowd(int kind, const struct plan *plan, char *why, size_t why_len)
{
	struct ours_crowd *crowd = calloc(1, sizeof(*crowd));
	const struct redlock_allocator allocator = {counting_calloc, counting_free, crowd};
	struct redlock_options options;

	if (!crowd) {
		snprintf(why, why_len, "out of memory");
		return NULL;
	}
	crowd->kind = (enum ours_kind)kind;
	crowd->wait_ms = kind == OURS_PATIENT ? REDLOCK_WAIT_FOREVER : 0;
	session_options(&options, plan);
	if (kind >= OURS_HELD) {
		options.allocator = &allocator;
	}
	if (kind >= OURS_WAITING) {
		snprintf(why, why_len, "another client does not get the locks to wait for");
		crowd->other = other_client_start(plan);
	}
	if ((kind >= OURS_WAITING && !crowd->other) ||
	    session_open(&crowd->session, plan, &options, why, why_len) != 0) {
		/* The process of the block ends, and the other client with it. */
		free(crowd);
		return NULL;
	}
	if (!make_many(crowd, plan) || !make_slots(crowd, plan)) {
		snprintf(why, why_len, "the library does not get the locks that it is to have");
		close_crowd(crowd);
		return NULL;
	}
	return crowd;
}

#define OURS(name, kind)                                                                           \
	{                                                                                          \
		name, kind, open_crowd, run_crowd, close_crowd                                     \
	}

const struct crowd crowd_ours = OURS("ours", OURS_CYCLES);
const struct crowd crowd_ours_patient = OURS("patient", OURS_PATIENT);
const struct crowd crowd_ours_extend = OURS("extend", OURS_EXTENDS);
const struct crowd crowd_ours_held = OURS("held", OURS_HELD);
const struct crowd crowd_ours_waiting = OURS("waiting", OURS_WAITING);
const struct crowd crowd_ours_idle = OURS("idle", OURS_IDLE);
