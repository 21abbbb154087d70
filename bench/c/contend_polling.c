/* contend_polling.c - the waiters of one process as plain pollers on raw sockets.
 *
 * Each asks all nodes (SET NX PX), undoes an attempt without a quorum on all of them, and asks
 * again some milliseconds later: the algorithm as its paper has it, with nothing around it. They
 * share one socket to each node, but no queue: one waiter is one poller. */
#include <stdio.h>
#include <sys/epoll.h>

#include "clock.h"
#include "contend.h"
#include "baseline.h"

#define SILENCE_MS 10000
#define PAUSE_NS (5 * NS_PER_MS)

/* Of one poller, the attempt or release under way. */
struct ballot {
	uint32_t turn;
	uint8_t open;
	uint8_t yes;
};

struct pollers {
	struct rivals rivals;
	struct floor_conns conns;
	size_t quorum;
	struct floor_template acquire;
	struct floor_template release;
	struct ballot ballots[WAITERS_MAX];
};

static void ask_all(struct pollers *pollers, const struct floor_template *request, uint32_t who)
{
	struct ballot *ballot = &pollers->ballots[who];
	struct floor_due due = {.slot = who, .turn = ++ballot->turn};
	struct floor_blanks blanks;
	size_t i;

	snprintf(blanks.digits, sizeof(blanks.digits), "%07u",
		 (pollers->rivals.part->first + who) % 10000000U);
	ballot->yes = ballot->open = 0;
	for (i = 0; i < pollers->conns.count; i++) {
		ballot->open += floor_conn_ask(&pollers->conns.all[i], request, &blanks, due);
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

/* Its attempt ends by itself; between two of them it has none. */
static void stop(void *owner, uint32_t who)
{
	struct pollers *pollers = owner;

	if (pollers->ballots[who].open == 0) {
		rivals_wake(&pollers->rivals, who, UINT64_MAX);
		rivals_gave_up(&pollers->rivals, who);
	}
}

/* Draw half as much more or less, so that they do not ask in step for ever. */
static void lost(struct pollers *pollers, uint32_t who)
{
	uint64_t pause_ns = rivals_draw(&pollers->rivals, PAUSE_NS / 2, PAUSE_NS + PAUSE_NS / 2);

	ask_all(pollers, &pollers->release, who);
	pollers->ballots[who].turn++; /* Whatever the answers are. */
	pollers->ballots[who].open = 0;
	if (pollers->rivals.over) {
		rivals_gave_up(&pollers->rivals, who);
	} else {
		rivals_wake(&pollers->rivals, who, now_ns() + pause_ns);
	}
}

static void answered(void *owner, struct floor_due due, bool yes)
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
	if (pollers->rivals.all[due.slot].state == RIVAL_LEAVES) {
		rivals_left(&pollers->rivals, due.slot);
	} else if (ballot->yes >= pollers->quorum) {
		rivals_granted(&pollers->rivals, due.slot);
	} else {
		lost(pollers, due.slot);
	}
}

/* ---- A process ------------------------------------------------------------------------------- */

static void run(struct pollers *pollers)
{
	struct epoll_event alarm = {.events = EPOLLIN};

	epoll_ctl(pollers->conns.epoll, EPOLL_CTL_ADD, pollers->rivals.clock, &alarm);
	rivals_begin(&pollers->rivals);
	while (!rivals_are_done(&pollers->rivals) || floor_conns_owed(&pollers->conns) > 0) {
		floor_conns_flush(&pollers->conns);
		if (!floor_conns_turn(&pollers->conns, SILENCE_MS)) {
			rivals_failed(&pollers->rivals, "wait", "no answer for a long time");
			break;
		}
		rivals_ring(&pollers->rivals);
	}
}

bool contend_polling(void *shared, void *data)
{
	static struct pollers pollers;
	const struct contend_part *part = data;
	char sha[FLOOR_SHA_LEN + 1] = "";
	char key[FLOOR_KEY_MAX];
	char ttl[16];
	const char *acquire[] = {"SET", key, "plain:0000000", "NX", "PX", ttl};
	const char *release[] = {"EVALSHA", sha, "1", key, "plain:0000000"};

	rivals_open(&pollers.rivals, shared, part);
	pollers.rivals.owner = &pollers;
	pollers.rivals.want = pollers.rivals.again = want;
	pollers.rivals.leave = leave;
	pollers.rivals.stop = stop;
	pollers.quorum = part->plan->node_count / 2 + 1;
	pollers.conns.owner = &pollers;
	pollers.conns.answered = answered;
	if (!floor_conns_open(&pollers.conns, part->plan, floor_delete_script, sha,
			      pollers.rivals.own->why, WHY_MAX)) {
		return false;
	}
	floor_key(key, part->plan, CONTEND_RESOURCE);
	snprintf(ttl, sizeof(ttl), "%u", part->plan->ttl_ms);
	floor_template_build(&pollers.acquire, acquire, 6);
	floor_template_build(&pollers.release, release, 5);
	run(&pollers);
	floor_conns_close(&pollers.conns);
	rivals_close(&pollers.rivals);
	return true;
}
