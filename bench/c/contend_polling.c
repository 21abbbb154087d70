/* contend_polling.c - the waiters of one process as plain pollers on raw sockets.
 *
 * Each waiter sends SET NX PX to all nodes. If it misses the quorum, it releases the key on all of
 * them and retries a few milliseconds later. This is the published algorithm without additions. The
 * waiters share one socket per node, but have no queue, so each polls independently. */
#include <stdio.h>
#include <sys/epoll.h>

#include "baseline.h"
#include "clock.h"
#include "contend.h"

#define SILENCE_MS 10000
#define PAUSE_NS (5 * NS_PER_MS)

/* The votes for a poller's current attempt or release. */
struct ballot {
	uint32_t turn;
	uint8_t open;
	uint8_t yes;
};

struct pollers {
	struct waiters waiters;
	struct baseline_conns conns;
	size_t quorum;
	struct baseline_template acquire;
	struct baseline_template release;
	struct ballot ballots[WAITERS_MAX];
};

static void ask_all(struct pollers *pollers, const struct baseline_template *request, uint32_t who)
{
	struct ballot *ballot = &pollers->ballots[who];
	struct baseline_due due = {.slot = who, .turn = ++ballot->turn};
	struct baseline_blanks blanks;
	size_t i;

	snprintf(blanks.digits, sizeof(blanks.digits), "%07u",
		 (pollers->waiters.part->first + who) % 10000000U);
	ballot->yes = ballot->open = 0;
	for (i = 0; i < pollers->conns.count; i++) {
		ballot->open += baseline_conn_ask(&pollers->conns.all[i], request, &blanks, due);
	}
}

static void want(void *owner, uint32_t who)
{
	struct pollers *pollers = owner;

	ask_all(pollers, &pollers->acquire, who);
}

static void leave(void *owner, uint32_t who)
{
	struct pollers *pollers = owner;

	ask_all(pollers, &pollers->release, who);
}

/* A poller between attempts gives up now. A pending attempt is allowed to finish. */
static void stop(void *owner, uint32_t who)
{
	struct pollers *pollers = owner;

	if (pollers->ballots[who].open == 0) {
		waiters_wake(&pollers->waiters, who, UINT64_MAX);
		waiters_gave_up(&pollers->waiters, who);
	}
}

/* Undo a failed attempt. The pause varies by 50%, so that the pollers do not stay in lockstep. */
static void lost(struct pollers *pollers, uint32_t who)
{
	uint64_t pause_ns = waiters_draw(&pollers->waiters, PAUSE_NS / 2, PAUSE_NS + PAUSE_NS / 2);

	ask_all(pollers, &pollers->release, who);
	pollers->ballots[who].turn++; /* Ignore the replies to the release. */
	pollers->ballots[who].open = 0;
	if (pollers->waiters.over) {
		waiters_gave_up(&pollers->waiters, who);
	} else {
		waiters_wake(&pollers->waiters, who, now_ns() + pause_ns);
	}
}

static void answered(void *owner, struct baseline_due due, bool yes)
{
	struct pollers *pollers = owner;
	struct ballot *ballot = &pollers->ballots[due.slot];

	if (due.turn != ballot->turn || ballot->open == 0) {
		return;
	}
	ballot->open--;
	ballot->yes += yes;
	if (ballot->yes < pollers->quorum &&
	    (size_t)ballot->yes + ballot->open >= pollers->quorum) {
		return;
	}
	ballot->turn++;
	ballot->open = 0;
	if (pollers->waiters.all[due.slot].state == WAITER_LEAVES) {
		waiters_left(&pollers->waiters, due.slot);
	} else if (ballot->yes >= pollers->quorum) {
		waiters_granted(&pollers->waiters, due.slot);
	} else {
		lost(pollers, due.slot);
	}
}

/* ---- A process ------------------------------------------------------------------------------- */

static void run(struct pollers *pollers)
{
	struct epoll_event alarm = {.events = EPOLLIN};

	epoll_ctl(pollers->conns.epoll, EPOLL_CTL_ADD, pollers->waiters.clock, &alarm);
	waiters_begin(&pollers->waiters);
	while (!waiters_are_done(&pollers->waiters) || baseline_conns_owed(&pollers->conns) > 0) {
		baseline_conns_flush(&pollers->conns);
		if (!baseline_conns_turn(&pollers->conns, SILENCE_MS)) {
			waiters_failed(&pollers->waiters, "wait", "no answer for a long time");
			break;
		}
		waiters_ring(&pollers->waiters);
	}
}

bool contend_polling(void *shared, void *data)
{
	static struct pollers pollers;
	const struct contend_part *part = data;
	char sha[BASELINE_SHA_LEN + 1] = "";
	char key[BASELINE_KEY_MAX];
	char ttl[16];
	const char *acquire[] = {"SET", key, "plain:0000000", "NX", "PX", ttl};
	const char *release[] = {"EVALSHA", sha, "1", key, "plain:0000000"};

	waiters_open(&pollers.waiters, shared, part);
	pollers.waiters.owner = &pollers;
	pollers.waiters.want = pollers.waiters.again = want;
	pollers.waiters.leave = leave;
	pollers.waiters.stop = stop;
	pollers.quorum = part->plan->node_count / 2 + 1;
	pollers.conns.owner = &pollers;
	pollers.conns.answered = answered;
	if (!baseline_conns_open(&pollers.conns, part->plan, baseline_delete_script, sha,
				 pollers.waiters.own->why, WHY_MAX)) {
		return false;
	}
	baseline_key(key, part->plan, CONTEND_RESOURCE);
	snprintf(ttl, sizeof(ttl), "%u", part->plan->ttl_ms);
	baseline_template_build(&pollers.acquire, acquire, 6);
	baseline_template_build(&pollers.release, release, 5);
	run(&pollers);
	baseline_conns_close(&pollers.conns);
	waiters_close(&pollers.waiters);
	return true;
}
