#include <stdio.h>
#include <stdlib.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "clock.h"
#include "contend.h"

#define LOOK_NS 200000
#define READY_MS 30000
#define NEVER UINT64_MAX

uint64_t rivals_draw(struct rivals *rivals, uint64_t low, uint64_t high)
{
	double part = (double)rand_r(&rivals->seed) / RAND_MAX;

	return low + (uint64_t)(part * (double)(high - low));
}

void rivals_open(struct rivals *rivals, struct contend_shared *shared,
		 const struct contend_part *part)
{
	uint32_t i;

	*rivals = (struct rivals){
		.part = part,
		.shared = shared,
		.own = &shared->process[part->process],
		.clock = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC),
		.clock_ns = NEVER,
		.seed = part->first + 1,
		.all = calloc(part->count + 1, sizeof(*rivals->all)),
	};
	if (!rivals->all || rivals->clock < 0) {
		abort();
	}
	for (i = 0; i <= part->count; i++) {
		rivals->all[i].alarm_ns = NEVER;
	}
}

void rivals_close(struct rivals *rivals)
{
	close(rivals->clock);
	free(rivals->all);
}

/* ---- Alarms ---------------------------------------------------------------------------------- */

static uint32_t earliest(const struct rivals *rivals)
{
	uint32_t first = 0;
	uint32_t i;

	for (i = 1; i <= rivals->part->count; i++) {
		if (rivals->all[i].alarm_ns < rivals->all[first].alarm_ns) {
			first = i;
		}
	}
	return first;
}

static void set_clock(struct rivals *rivals, uint64_t at_ns)
{
	struct itimerspec when = {0}; /* Off. */

	if (at_ns != NEVER) {
		when.it_value = (struct timespec){.tv_sec = (time_t)(at_ns / NS_PER_S),
						  .tv_nsec = (long)(at_ns % NS_PER_S)};
	}
	rivals->clock_ns = at_ns;
	timerfd_settime(rivals->clock, TFD_TIMER_ABSTIME, &when, NULL);
}

void rivals_wake(struct rivals *rivals, uint32_t who, uint64_t at_ns)
{
	rivals->all[who].alarm_ns = at_ns;
	if (at_ns < rivals->clock_ns) {
		set_clock(rivals, at_ns);
	}
}

/* ---- A turn ---------------------------------------------------------------------------------- */

static void think(struct rivals *rivals, uint32_t who, uint64_t least_ms)
{
	uint64_t most_ms = rivals->part->plan->think_max_ms;

	rivals->all[who].state = RIVAL_THINKS;
	if (!rivals->over) {
		rivals_wake(rivals, who,
			    now_ns() +
				    rivals_draw(rivals, least_ms * NS_PER_MS, most_ms * NS_PER_MS));
	}
}

void rivals_begin(struct rivals *rivals)
{
	uint64_t give_up_ns = now_ns() + READY_MS * NS_PER_MS;
	uint64_t begin_ns = 0;
	uint32_t i;

	atomic_fetch_add(&rivals->shared->ready, 1);
	while ((begin_ns == 0 || now_ns() < begin_ns) && now_ns() < give_up_ns) {
		sleep_ns(LOOK_NS);
		begin_ns = atomic_load(&rivals->shared->begin_ns);
	}
	rivals->until_ns = begin_ns + rivals->part->plan->ms * NS_PER_MS;
	for (i = 0; i < rivals->part->count; i++) {
		think(rivals, i, 0); /* The first time, so that they do not come together. */
	}
	rivals_wake(rivals, rivals->part->count, rivals->until_ns);
}

static void want(struct rivals *rivals, uint32_t who)
{
	rivals->all[who].state = RIVAL_WANTS;
	rivals->all[who].asked_ns = now_ns();
	atomic_fetch_add(&rivals->shared->wanting, 1);
	rivals->want(rivals->owner, who);
}

void rivals_granted(struct rivals *rivals, uint32_t who)
{
	struct rival *rival = &rivals->all[who];
	uint64_t now = now_ns();
	uint64_t released_ns = atomic_exchange(&rivals->shared->released_ns, 0);

	if (atomic_fetch_add(&rivals->shared->inside, 1) != 0) {
		atomic_fetch_add(&rivals->shared->overlaps, 1);
	}
	rival->state = RIVAL_HOLDS;
	atomic_fetch_sub(&rivals->shared->wanting, 1);
	if (now < rivals->until_ns) {
		rivals->shared->grants[rivals->part->first + who]++;
		histogram_add(&rivals->own->wait, now - rival->asked_ns);
		if (released_ns > 0 && released_ns <= now) {
			histogram_add(&rivals->own->handover, now - released_ns);
		}
	}
	rivals_wake(rivals, who, now + rivals->part->plan->hold_ms * NS_PER_MS);
}

static void leave(struct rivals *rivals, uint32_t who)
{
	bool wanted = atomic_load(&rivals->shared->wanting) > 0;

	rivals->all[who].state = RIVAL_LEAVES;
	atomic_store(&rivals->shared->released_ns, wanted ? now_ns() : 0);
	atomic_fetch_sub(&rivals->shared->inside, 1);
	rivals->leave(rivals->owner, who);
}

void rivals_left(struct rivals *rivals, uint32_t who)
{
	think(rivals, who, rivals->part->plan->think_min_ms);
}

void rivals_gave_up(struct rivals *rivals, uint32_t who)
{
	atomic_fetch_sub(&rivals->shared->wanting, 1);
	rivals_left(rivals, who);
}

void rivals_failed(struct rivals *rivals, const char *step, const char *why)
{
	struct contend_process *own = rivals->own;

	if (own->errors++ == 0) {
		snprintf(own->first_error, sizeof(own->first_error), "%s: %s", step, why);
	}
}

static void stop(struct rivals *rivals)
{
	uint32_t i;

	rivals->over = true;
	for (i = 0; i < rivals->part->count; i++) {
		if (rivals->all[i].state == RIVAL_THINKS) {
			rivals_wake(rivals, i, NEVER);
		} else if (rivals->all[i].state == RIVAL_WANTS) {
			rivals->stop(rivals->owner, i);
		}
	}
}

void rivals_ring(struct rivals *rivals)
{
	uint64_t ticks;
	uint32_t who;

	if (read(rivals->clock, &ticks, sizeof(ticks)) < 0) {
		ticks = 0; /* Read already, or set anew since. */
	}
	while (who = earliest(rivals), rivals->all[who].alarm_ns <= now_ns()) {
		rivals->all[who].alarm_ns = NEVER;
		if (who == rivals->part->count) {
			stop(rivals);
		} else if (rivals->all[who].state == RIVAL_THINKS) {
			want(rivals, who);
		} else if (rivals->all[who].state == RIVAL_HOLDS) {
			leave(rivals, who);
		} else if (rivals->again) {
			rivals->again(rivals->owner, who);
		}
	}
	set_clock(rivals, rivals->all[earliest(rivals)].alarm_ns);
}

bool rivals_are_done(const struct rivals *rivals)
{
	uint32_t i;

	for (i = 0; rivals->over && i < rivals->part->count; i++) {
		if (rivals->all[i].state != RIVAL_THINKS) {
			return false;
		}
	}
	return rivals->over;
}
