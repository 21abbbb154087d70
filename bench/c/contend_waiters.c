/* contend_waiters.c - when the waiters of one process ask for the lock and release it, and how long
 * they waited. contend_library.c and contend_polling.c send the requests. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "clock.h"
#include "contend.h"

#define LOOK_NS 10000000 /* Shorter than the head start in contend.c. */
#define READY_MS 30000
#define NEVER UINT64_MAX

uint64_t waiters_draw(struct waiters *waiters, uint64_t low, uint64_t high)
{
	double part = (double)rand_r(&waiters->seed) / RAND_MAX;

	return low + (uint64_t)(part * (double)(high - low));
}

void waiters_open(struct waiters *waiters, struct contend_shared *shared,
		  const struct contend_part *part)
{
	uint32_t i;

	*waiters = (struct waiters){
		.part = part,
		.shared = shared,
		.own = &shared->process[part->process],
		.clock = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC),
		.clock_ns = NEVER,
		.seed = part->first + 1,
		.all = calloc(part->count + 1, sizeof(*waiters->all)),
	};
	if (!waiters->all || waiters->clock < 0) {
		abort();
	}
	for (i = 0; i <= part->count; i++) {
		waiters->all[i].alarm_ns = NEVER;
	}
}

void waiters_close(struct waiters *waiters)
{
	close(waiters->clock);
	free(waiters->all);
}

/* ---- Alarms ---------------------------------------------------------------------------------- */

static uint32_t earliest(const struct waiters *waiters)
{
	uint32_t first = 0;
	uint32_t i;

	for (i = 1; i <= waiters->part->count; i++) {
		if (waiters->all[i].alarm_ns < waiters->all[first].alarm_ns) {
			first = i;
		}
	}
	return first;
}

static void set_clock(struct waiters *waiters, uint64_t at_ns)
{
	struct itimerspec when = {0}; /* Off. */

	if (at_ns != NEVER) {
		when.it_value = (struct timespec){.tv_sec = (time_t)(at_ns / NS_PER_S),
						  .tv_nsec = (long)(at_ns % NS_PER_S)};
	}
	waiters->clock_ns = at_ns;
	timerfd_settime(waiters->clock, TFD_TIMER_ABSTIME, &when, NULL);
}

void waiters_wake(struct waiters *waiters, uint32_t who, uint64_t at_ns)
{
	waiters->all[who].alarm_ns = at_ns;
	if (at_ns < waiters->clock_ns) {
		set_clock(waiters, at_ns);
	}
}

/* ---- A turn ---------------------------------------------------------------------------------- */

static uint64_t think_ns(struct waiters *waiters, uint64_t least_ms)
{
	return waiters_draw(waiters, least_ms * NS_PER_MS,
			    waiters->part->plan->think_max_ms * NS_PER_MS);
}

void waiters_begin(struct waiters *waiters)
{
	const struct contend_part *part = waiters->part;
	uint64_t give_up_ns = now_ns() + READY_MS * NS_PER_MS;
	uint64_t ramp_ns = part->plan->ramp_ms * NS_PER_MS;
	uint64_t begin_ns = 0;
	uint32_t i;

	atomic_fetch_add(&waiters->shared->ready, 1);
	while (begin_ns == 0 && now_ns() < give_up_ns) {
		sleep_ns(LOOK_NS);
		begin_ns = atomic_load(&waiters->shared->begin_ns);
	}
	waiters->from_ns = begin_ns + ramp_ns;
	waiters->until_ns = waiters->from_ns + part->plan->ms * NS_PER_MS;
	/* They arrive one after another, or they would keep releasing their permits together. */
	for (i = 0; i < part->count; i++) {
		uint64_t arrival_ns = ramp_ns / 2 * (part->first + i) / part->plan->waiters;

		waiters_wake(waiters, i, begin_ns + arrival_ns + think_ns(waiters, 0));
	}
	waiters_wake(waiters, part->count, waiters->until_ns);
}

static void want(struct waiters *waiters, uint32_t who)
{
	waiters->all[who].state = WAITER_WANTS;
	waiters->all[who].asked_ns = now_ns();
	atomic_fetch_add(&waiters->shared->wanting, 1);
	waiters->want(waiters->owner, who);
}

static void end_wait(struct waiters *waiters, uint32_t who, uint64_t now)
{
	uint64_t wait_ns = now - waiters->all[who].asked_ns;

	atomic_fetch_sub(&waiters->shared->wanting, 1);
	if (wait_ns > waiters->own->wait_max_ns) {
		waiters->own->wait_max_ns = wait_ns;
	}
}

/* How much room a holder takes. All readers fit into the room of one writer. */
static uint32_t room_of(const struct waiters *waiters, uint32_t who)
{
	if (waiters->part->plan->accounts > 0) {
		return 0; /* contend_accounts.c counts the holders of each account. */
	}
	return waiters->part->first + who < waiters->part->plan->readers ? 1 : WAITERS_MAX;
}

void waiters_granted(struct waiters *waiters, uint32_t who)
{
	struct waiter *waiter = &waiters->all[who];
	uint64_t now = now_ns();
	uint64_t released_ns = atomic_exchange(&waiters->shared->released_ns, 0);
	uint32_t permits = waiters->part->plan->permits;
	uint32_t capacity = WAITERS_MAX * (permits > 0 ? permits : 1);
	uint32_t room = room_of(waiters, who);

	if (atomic_fetch_add(&waiters->shared->inside, room) + room > capacity) {
		atomic_fetch_add(&waiters->shared->overlaps, 1);
	}
	waiter->state = WAITER_HOLDS;
	waiter->granted_ns = now;
	end_wait(waiters, who, now);
	if (now >= waiters->from_ns && now < waiters->until_ns) {
		waiters->shared->grants[waiters->part->first + who]++;
		histogram_add(&waiters->own->wait, now - waiter->asked_ns);
		/* With several permits, the last release may be that of another one. */
		if (permits <= 1 && released_ns > 0 && released_ns <= now) {
			histogram_add(&waiters->own->handover, now - released_ns);
		}
	}
	waiters_wake(waiters, who, now + waiters->part->plan->hold_ms * NS_PER_MS);
}

/* Returns the moment within the measurement that is nearest to @at_ns. */
static uint64_t clamp(const struct waiters *waiters, uint64_t at_ns)
{
	if (at_ns < waiters->from_ns) {
		return waiters->from_ns;
	}
	return at_ns < waiters->until_ns ? at_ns : waiters->until_ns;
}

static void leave(struct waiters *waiters, uint32_t who)
{
	bool wanted = atomic_load(&waiters->shared->wanting) > 0;

	waiters->own->held_ns +=
		clamp(waiters, now_ns()) - clamp(waiters, waiters->all[who].granted_ns);
	waiters->all[who].state = WAITER_LEAVES;
	atomic_store(&waiters->shared->released_ns, wanted ? now_ns() : 0);
	atomic_fetch_sub(&waiters->shared->inside, room_of(waiters, who));
	waiters->leave(waiters->owner, who);
}

void waiters_left(struct waiters *waiters, uint32_t who)
{
	waiters->all[who].state = WAITER_THINKS;
	if (!waiters->over) {
		waiters_wake(waiters, who,
			     now_ns() + think_ns(waiters, waiters->part->plan->think_min_ms));
	}
}

void waiters_gave_up(struct waiters *waiters, uint32_t who)
{
	end_wait(waiters, who, now_ns());
	waiters_left(waiters, who);
}

void waiters_failed(struct waiters *waiters, const char *step, const char *why)
{
	struct contend_process *own = waiters->own;

	if (own->errors++ == 0) {
		snprintf(own->first_error, sizeof(own->first_error), "%s: %s", step, why);
	}
}

static void stop(struct waiters *waiters)
{
	uint32_t i;

	waiters->over = true;
	for (i = 0; i < waiters->part->count; i++) {
		if (waiters->all[i].state == WAITER_THINKS) {
			waiters_wake(waiters, i, NEVER);
		} else if (waiters->all[i].state == WAITER_WANTS) {
			waiters->stop(waiters->owner, i);
		}
	}
}

void waiters_ring(struct waiters *waiters)
{
	uint64_t ticks;
	uint32_t who;

	if (read(waiters->clock, &ticks, sizeof(ticks)) < 0) {
		ticks = 0; /* Read already, or set anew since. */
	}
	while (who = earliest(waiters), waiters->all[who].alarm_ns <= now_ns()) {
		waiters->all[who].alarm_ns = NEVER;
		if (who == waiters->part->count) {
			stop(waiters);
		} else if (waiters->all[who].state == WAITER_THINKS) {
			want(waiters, who);
		} else if (waiters->all[who].state == WAITER_HOLDS) {
			leave(waiters, who);
		} else if (waiters->again) {
			waiters->again(waiters->owner, who);
		}
	}
	set_clock(waiters, waiters->all[earliest(waiters)].alarm_ns);
}

bool waiters_are_done(const struct waiters *waiters)
{
	uint32_t i;

	for (i = 0; waiters->over && i < waiters->part->count; i++) {
		if (waiters->all[i].state != WAITER_THINKS) {
			return false;
		}
	}
	return waiters->over;
}
