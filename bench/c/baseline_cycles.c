/* baseline_cycles.c - the baseline with many cycles in flight: nothing but requests and votes. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>

#include "alarm.h"
#include "baseline.h"
#include "clock.h"
#include "library_session.h"

#define TOKEN "00112233445566778899aabbccddeeff"
#define NONE UINT32_MAX

/* No answer at all for this long: what is open counts as failed. */
#define SILENCE_MS 10000

enum baseline_kind { BASELINE_CYCLES, BASELINE_UNCHECKED, BASELINE_PINGS };

/* One client that acquires and releases, again and again, a resource of its own. */
struct slot {
	uint64_t due_ns;  /* Since when the cycle counts. */
	uint64_t step_ns; /* Since when its release counts. */
	uint32_t turn;
	uint32_t next_idle;
	uint8_t open; /* Asked and not yet answered. */
	uint8_t yes;
	bool releasing;
	bool won;
	struct baseline_blanks blanks;
};

struct baseline_cycles {
	struct baseline_conns conns;
	size_t quorum;
	enum baseline_kind kind;
	struct baseline_template acquire;
	struct baseline_template release;
	uint32_t idle;
	uint64_t random;
	struct slot *slots;
	struct run *run;
	struct alarm alarm; /* For the next cycle of a schedule. */
};

static void fill_up(struct baseline_cycles *workload);

static void finish(struct baseline_cycles *workload, uint32_t which)
{
	workload->slots[which].next_idle = workload->idle;
	workload->idle = which;
	fill_up(workload);
}

/* ---- A round --------------------------------------------------------------------------------- */

static bool undecided(const struct baseline_cycles *workload, const struct slot *slot)
{
	return slot->yes < workload->quorum && (size_t)slot->yes + slot->open >= workload->quorum;
}

static void ask_all(struct baseline_cycles *workload, uint32_t which, bool releasing)
{
	struct slot *slot = &workload->slots[which];
	const struct baseline_template *request =
		releasing ? &workload->release : &workload->acquire;
	struct baseline_due due = {.slot = which, .turn = ++slot->turn, .is_vote = !releasing};
	size_t i;

	slot->yes = slot->open = 0;
	slot->releasing = releasing;
	if (request->token_at > 0 && !releasing) {
		baseline_draw_token(&workload->random, slot->blanks.token);
	}
	for (i = 0; i < workload->conns.count; i++) {
		slot->open +=
			baseline_conn_ask(&workload->conns.all[i], request, &slot->blanks, due);
	}
	if (!undecided(workload, slot)) {
		run_failed(workload->run, releasing ? "release" : "acquire", "connections broke",
			   true);
		workload->run->over = true; /* It would be so for ever. */
		finish(workload, which);
	}
}

static void decided(struct baseline_cycles *workload, uint32_t which, bool yes)
{
	struct slot *slot = &workload->slots[which];
	uint64_t now = now_ns();

	if (!slot->releasing) {
		slot->won = yes;
		if (yes) {
			run_granted(workload->run, now - slot->due_ns);
		} else {
			run_failed(workload->run,
				   workload->kind == BASELINE_PINGS ? "PING" : "acquire",
				   "refused by the nodes", false);
		}
		if (workload->kind != BASELINE_PINGS) {
			slot->step_ns = now;
			ask_all(workload, which, true);
			return;
		}
	} else if (slot->won && !yes) {
		run_failed(workload->run, "release", "no quorum deleted", false);
		slot->won = false;
	}
	if (slot->won) {
		run_finished(workload->run, slot->releasing ? now - slot->step_ns : 0,
			     now - slot->due_ns);
	} else {
		workload->run->finished++;
	}
	finish(workload, which);
}

static void answered(void *owner, struct baseline_due due, bool yes)
{
	struct baseline_cycles *workload = owner;
	struct slot *slot = &workload->slots[due.slot];

	if (due.turn != slot->turn) {
		return; /* It has gone on without this one. */
	}
	slot->open--;
	slot->yes += yes;
	if (!undecided(workload, slot)) {
		slot->turn++;
		decided(workload, due.slot, slot->yes >= workload->quorum);
	}
}

/* ---- A run ----------------------------------------------------------------------------------- */

static void fill_up(struct baseline_cycles *workload)
{
	uint64_t due_ns;
	uint32_t which;

	while ((which = workload->idle) != NONE && run_next(workload->run, &due_ns)) {
		workload->idle = workload->slots[which].next_idle;
		workload->slots[which].due_ns = due_ns;
		ask_all(workload, which, false);
	}
	alarm_set(&workload->alarm, which != NONE ? run_next_due_ns(workload->run) : 0);
}

static bool turn(struct baseline_cycles *workload, struct run *run)
{
	baseline_conns_flush(&workload->conns);
	if (!baseline_conns_turn(&workload->conns, SILENCE_MS)) {
		run_failed(run, "wait", "no answer for a long time", false);
		return false;
	}
	return true;
}

static void run_workload(void *self, struct run *run)
{
	struct baseline_cycles *workload = self;

	workload->run = run;
	run_begin(run);
	fill_up(workload);
	while (!run_is_done(run) && turn(workload, run)) {
		fill_up(workload);
	}
	while (!run->leave_open && baseline_conns_owed(&workload->conns) > 0 &&
	       turn(workload, run)) {
	}
	run_end(run);
}

/* ---- Life ------------------------------------------------------------------------------------ */

/* The one step of a PING is in the place of acquire. */
static void build_requests(struct baseline_cycles *workload, const struct plan *plan,
			   const char *sha)
{
	char name[RESOURCE_NAME_MAX];
	char key[BASELINE_KEY_MAX];
	char ttl[16];
	const char *acquire[] = {"SET", key, TOKEN, "NX", "PX", ttl};
	const char *release[] = {"EVALSHA", sha, "1", key, TOKEN};
	static const char *const ping[] = {"PING"};

	snprintf(name, sizeof(name), RESOURCE_NAME_FORMAT, 'f', 0U);
	baseline_key(key, plan, name);
	snprintf(ttl, sizeof(ttl), "%u", plan->ttl_ms);
	if (workload->kind == BASELINE_PINGS) {
		baseline_template_build(&workload->acquire, ping, 1);
		return;
	}
	baseline_template_build(&workload->acquire, acquire, 6);
	baseline_template_build(&workload->release, release, 5);
	baseline_template_leave_token(&workload->acquire, TOKEN);
	baseline_template_leave_token(&workload->release, TOKEN);
	if (workload->kind == BASELINE_CYCLES && session_is_guarded()) {
		baseline_check_build(&workload->conns.check, plan);
	}
}

static bool make_slots(struct baseline_cycles *workload, uint32_t count)
{
	uint32_t i;

	workload->slots = calloc(count, sizeof(*workload->slots));
	for (i = 0; workload->slots && i < count; i++) {
		workload->slots[i].next_idle = i + 1 < count ? i + 1 : NONE;
		snprintf(workload->slots[i].blanks.digits, BASELINE_DIGITS + 1, "%07u",
			 i % 10000000U);
	}
	return workload->slots != NULL;
}

static void close_workload(void *self)
{
	struct baseline_cycles *workload = self;

	alarm_close(&workload->alarm);
	baseline_conns_close(&workload->conns);
	free(workload->slots);
	free(workload);
}

static void *open_workload(int kind, const struct plan *plan, char *why, size_t why_len)
{
	const char *script = kind == BASELINE_PINGS ? NULL : baseline_release_script;
	struct baseline_cycles *workload = calloc(1, sizeof(*workload));
	char sha[BASELINE_SHA_LEN + 1] = "";

	if (!workload || !make_slots(workload, plan->in_flight)) {
		abort();
	}
	workload->kind = (enum baseline_kind)kind;
	workload->random = now_ns();
	workload->quorum = plan->node_count / 2 + 1;
	workload->conns.owner = workload;
	workload->conns.answered = answered;
	alarm_open(&workload->alarm);
	if (!baseline_conns_open(&workload->conns, plan, script, sha, why, why_len)) {
		close_workload(workload);
		return NULL;
	}
	epoll_ctl(workload->conns.epoll, EPOLL_CTL_ADD, workload->alarm.fd,
		  &(struct epoll_event){.events = EPOLLIN});
	build_requests(workload, plan, sha);
	return workload;
}

const struct workload workload_baseline = {"floor", BASELINE_CYCLES, open_workload, run_workload,
					   close_workload};
const struct workload workload_ping = {"ping", BASELINE_PINGS, open_workload, run_workload,
				       close_workload};
const struct workload workload_unchecked = {"unchecked", BASELINE_UNCHECKED, open_workload,
					    run_workload, close_workload};
