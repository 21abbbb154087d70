/* baseline_cycles.c - the floor with many cycles in flight: nothing but requests and votes. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clock.h"
#include "baseline.h"

#define TOKEN "00112233445566778899aabbccddeeff"
#define NONE UINT32_MAX

/* No answer at all for this long: what is open counts as failed. */
#define SILENCE_MS 10000

enum floor_kind { FLOOR_CYCLES, FLOOR_PINGS, FLOOR_EXTENDS };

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
	struct floor_blanks blanks;
};

struct floor_crowd {
	struct floor_conns conns;
	size_t quorum;
	enum floor_kind kind;
	struct floor_template acquire;
	struct floor_template release;
	uint32_t idle;
	uint64_t random;
	struct slot *slots;
	struct run *run;
};

static void fill_up(struct floor_crowd *crowd);

static void finish(struct floor_crowd *crowd, uint32_t which)
{
	crowd->slots[which].next_idle = crowd->idle;
	crowd->idle = which;
	fill_up(crowd);
}

/* ---- A round --------------------------------------------------------------------------------- */

static bool undecided(const struct floor_crowd *crowd, const struct slot *slot)
{
	return slot->yes < crowd->quorum && (size_t)slot->yes + slot->open >= crowd->quorum;
}

static void ask_all(struct floor_crowd *crowd, uint32_t which, bool releasing)
{
	struct slot *slot = &crowd->slots[which];
	const struct floor_template *request = releasing ? &crowd->release : &crowd->acquire;
	struct floor_due due = {.slot = which, .turn = ++slot->turn};
	size_t i;

	slot->yes = slot->open = 0;
	slot->releasing = releasing;
	if (request->token_at > 0 && !releasing) {
		floor_draw_token(&crowd->random, slot->blanks.token);
	}
	for (i = 0; i < crowd->conns.count; i++) {
		slot->open += floor_conn_ask(&crowd->conns.all[i], request, &slot->blanks, due);
	}
	if (!undecided(crowd, slot)) {
		run_failed(crowd->run, releasing ? "release" : "acquire", "connections broke",
			   true);
		crowd->run->over = true; /* It would be so for ever. */
		finish(crowd, which);
	}
}

static void decided(struct floor_crowd *crowd, uint32_t which, bool yes)
{
	struct slot *slot = &crowd->slots[which];
	uint64_t now = now_ns();

	if (!slot->releasing) {
		slot->won = yes;
		if (yes) {
			run_granted(crowd->run, now - slot->due_ns);
		} else {
			run_failed(crowd->run, crowd->kind == FLOOR_PINGS ? "PING" : "acquire",
				   "refused by the nodes", false);
		}
		if (crowd->kind == FLOOR_CYCLES) {
			slot->step_ns = now;
			ask_all(crowd, which, true);
			return;
		}
	} else if (slot->won && !yes) {
		run_failed(crowd->run, "release", "no quorum deleted", false);
		slot->won = false;
	}
	if (slot->won) {
		run_finished(crowd->run, slot->releasing ? now - slot->step_ns : 0,
			     now - slot->due_ns);
	} else {
		crowd->run->finished++;
	}
	finish(crowd, which);
}

static void answered(void *owner, struct floor_due due, bool yes)
{
	struct floor_crowd *crowd = owner;
	struct slot *slot = &crowd->slots[due.slot];

	if (due.turn != slot->turn) {
		return; /* It has gone on without this one. */
	}
	slot->open--;
	slot->yes += yes;
	if (!undecided(crowd, slot)) {
		slot->turn++;
		decided(crowd, due.slot, slot->yes >= crowd->quorum);
	}
}

/* ---- A run ----------------------------------------------------------------------------------- */

static void fill_up(struct floor_crowd *crowd)
{
	uint64_t due_ns;
	uint32_t which;

	while ((which = crowd->idle) != NONE && run_next(crowd->run, &due_ns)) {
		crowd->idle = crowd->slots[which].next_idle;
		crowd->slots[which].due_ns = due_ns;
		ask_all(crowd, which, false);
	}
}

static bool turn(struct floor_crowd *crowd, struct run *run)
{
	floor_conns_flush(&crowd->conns);
	if (!floor_conns_turn(&crowd->conns, SILENCE_MS)) {
		run_failed(run, "wait", "no answer for a long time", false);
		return false;
	}
	return true;
}

static void run_crowd(void *self, struct run *run)
{
	struct floor_crowd *crowd = self;

	crowd->run = run;
	run_begin(run);
	fill_up(crowd);
	while (!run_is_done(run) && turn(crowd, run)) {
	}
	while (!run->leave_open && floor_conns_owed(&crowd->conns) > 0 && turn(crowd, run)) {
	}
	run_end(run);
}

/* ---- Life ------------------------------------------------------------------------------------ */

static void first_key(char key[FLOOR_KEY_MAX], const struct plan *plan, char family)
{
	char name[CROWD_NAME_MAX];

	snprintf(name, sizeof(name), CROWD_NAME_FORMAT, family, 0U);
	floor_key(key, plan, name);
}

/* The one step of a PING, and of extending, is in the place of acquire. */
static void build_requests(struct floor_crowd *crowd, const struct plan *plan, const char *sha)
{
	char name[FLOOR_KEY_MAX];
	char ttl[16];
	const char *acquire[] = {"SET", name, TOKEN, "NX", "PX", ttl};
	const char *extend[] = {"EVALSHA", sha, "1", name, TOKEN, ttl};
	const char *release[] = {"EVALSHA", sha, "1", name, TOKEN};
	static const char *const ping[] = {"PING"};

	first_key(name, plan, crowd->kind == FLOOR_EXTENDS ? 'e' : 'f');
	snprintf(ttl, sizeof(ttl), "%u", plan->ttl_ms);
	if (crowd->kind == FLOOR_PINGS) {
		floor_template_build(&crowd->acquire, ping, 1);
	} else if (crowd->kind == FLOOR_EXTENDS) {
		floor_template_build(&crowd->acquire, extend, 6);
	} else {
		floor_template_build(&crowd->acquire, acquire, 6);
		floor_template_build(&crowd->release, release, 5);
		floor_template_leave_token(&crowd->acquire, TOKEN);
		floor_template_leave_token(&crowd->release, TOKEN);
	}
}

/* What is to be extended is there, whatever was before. */
static bool set_keys(struct floor_crowd *crowd, const struct plan *plan)
{
	const struct floor_due nobody = {.turn = UINT32_MAX};
	struct floor_template request = {0};
	char name[FLOOR_KEY_MAX];
	char ttl[16];
	const char *set[] = {"SET", name, TOKEN, "PX", ttl};
	uint32_t i;
	size_t node;

	first_key(name, plan, 'e');
	snprintf(ttl, sizeof(ttl), "%u", plan->ttl_ms);
	floor_template_build(&request, set, 5);
	for (i = 0; i < plan->in_flight; i++) {
		for (node = 0; node < crowd->conns.count; node++) {
			floor_conn_ask(&crowd->conns.all[node], &request, &crowd->slots[i].blanks,
				       nobody);
		}
	}
	floor_conns_flush(&crowd->conns);
	while (floor_conns_owed(&crowd->conns) > 0) {
		if (!floor_conns_turn(&crowd->conns, SILENCE_MS)) {
			return false;
		}
	}
	return true;
}

static bool make_slots(struct floor_crowd *crowd, uint32_t count)
{
	uint32_t i;

	crowd->slots = calloc(count, sizeof(*crowd->slots));
	for (i = 0; crowd->slots && i < count; i++) {
		crowd->slots[i].next_idle = i + 1 < count ? i + 1 : NONE;
		snprintf(crowd->slots[i].blanks.digits, FLOOR_DIGITS + 1, "%07u", i % 10000000U);
	}
	return crowd->slots != NULL;
}

static void close_crowd(void *self)
{
	struct floor_crowd *crowd = self;

	floor_conns_close(&crowd->conns);
	free(crowd->slots);
	free(crowd);
}

static void *open_crowd(int kind, const struct plan *plan, char *why, size_t why_len)
{
	const char *scripts[] = {[FLOOR_CYCLES] = floor_release_script,
				 [FLOOR_PINGS] = NULL,
				 [FLOOR_EXTENDS] = floor_extend_script};
	struct floor_crowd *crowd = calloc(1, sizeof(*crowd));
	char sha[FLOOR_SHA_LEN + 1] = "";

	if (!crowd || !make_slots(crowd, plan->in_flight)) {
		abort();
	}
	crowd->kind = (enum floor_kind)kind;
	crowd->random = now_ns();
	crowd->quorum = plan->node_count / 2 + 1;
	crowd->conns.owner = crowd;
	crowd->conns.answered = answered;
	if (!floor_conns_open(&crowd->conns, plan, scripts[kind], sha, why, why_len)) {
		close_crowd(crowd);
		return NULL;
	}
	build_requests(crowd, plan, sha);
	if (kind == FLOOR_EXTENDS && !set_keys(crowd, plan)) {
		snprintf(why, why_len, "it cannot set its keys");
		close_crowd(crowd);
		return NULL;
	}
	return crowd;
}

const struct crowd crowd_floor = {"floor", FLOOR_CYCLES, open_crowd, run_crowd, close_crowd};
const struct crowd crowd_ping = {"ping", FLOOR_PINGS, open_crowd, run_crowd, close_crowd};
const struct crowd crowd_floor_extend = {"extend-floor", FLOOR_EXTENDS, open_crowd, run_crowd,
					 close_crowd};
