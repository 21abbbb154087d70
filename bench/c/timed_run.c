#include "timed_run.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "clock.h"

/* How long after the end of a schedule its backlog may still be started. */
#define CATCH_UP_NS NS_PER_S
/* A client that ends this much slower than it can be has a backlog: 10 ms and 1% of the run. */
#define BACKLOG_NS(duration_ns) (10 * NS_PER_MS + (duration_ns) / 100)

void run_begin(struct run *run)
{
	size_t asked = offsetof(struct run, begin_ns);

	memset((char *)run + asked, 0, sizeof(*run) - asked);
	if (run->rate > 0) {
		run->scheduled = (run->duration_ns * run->rate + NS_PER_S - 1) / NS_PER_S;
		run->fastest_ns = run->fastest_at_end_ns = UINT64_MAX;
	}
	run->begin_ns = now_ns();
	run->cpu_ns = cpu_ns();
}

/* Cycles are numbered from 1, so that the first one follows a pause like all others. */
static uint64_t due_at_ns(const struct run *run, uint64_t number)
{
	return run->begin_ns + number * NS_PER_S / run->rate;
}

uint64_t run_next_due_ns(const struct run *run)
{
	return run->rate > 0 && !run->over ? due_at_ns(run, run->started + 1) : 0;
}

static bool next_on_schedule(struct run *run, uint64_t *due_ns)
{
	uint64_t now = now_ns();

	*due_ns = run_next_due_ns(run);
	run->over = now > due_at_ns(run, run->scheduled) + CATCH_UP_NS;
	if (run->over || now < *due_ns) {
		return false;
	}
	histogram_add(&run->start_delay, now - *due_ns);
	run->over = ++run->started >= run->scheduled;
	return true;
}

bool run_next(struct run *run, uint64_t *due_ns)
{
	if (run->over) {
		return false;
	}
	if (run->rate > 0) {
		return next_on_schedule(run, due_ns);
	}
	*due_ns = now_ns();
	run->over = run->cycles > 0 ? run->started == run->cycles
				    : *due_ns >= run->begin_ns + run->duration_ns;
	run->started += !run->over;
	return !run->over;
}

bool run_is_done(const struct run *run)
{
	return run->over && run->finished == run->started;
}

/* A backlog delays even the fastest acquire, whereas a brief stall does not. */
static void note_fastest(struct run *run, uint64_t took_ns)
{
	if (took_ns < run->fastest_ns) {
		run->fastest_ns = took_ns;
	}
	if (10 * run->acquire.count > 9 * run->scheduled && took_ns < run->fastest_at_end_ns) {
		run->fastest_at_end_ns = took_ns;
	}
}

bool run_sustained(const struct run *run)
{
	return run->cycle.count == run->scheduled &&
	       run->fastest_at_end_ns - run->fastest_ns < BACKLOG_NS(run->duration_ns);
}

void run_granted(struct run *run, uint64_t took_ns)
{
	histogram_add(&run->acquire, took_ns);
	if (run->rate > 0) {
		note_fastest(run, took_ns);
	}
}

/* A cycle counts where it began: a long one stands at the moment that caused it. */
static void note_interval(struct run *run, uint64_t cycle_ns)
{
	uint64_t which = (now_ns() - cycle_ns - run->begin_ns) / run->interval_ns;

	if (which < INTERVALS_MAX && cycle_ns > run->slowest_ns[which]) {
		run->slowest_ns[which] = cycle_ns;
	}
}

void run_finished(struct run *run, uint64_t release_ns, uint64_t cycle_ns)
{
	if (release_ns > 0) {
		histogram_add(&run->release, release_ns);
	}
	histogram_add(&run->cycle, cycle_ns);
	if (run->interval_ns > 0) {
		note_interval(run, cycle_ns);
	}
	run->finished++;
}

void run_failed(struct run *run, const char *step, const char *why, bool ends)
{
	if (run->errors == 0) {
		snprintf(run->first_error, sizeof(run->first_error), "%s: %s", step, why);
	}
	run->errors++;
	run->finished += ends;
}

/* Leaving out the acquires that never started would hide the stall that kept them waiting. */
static void charge_backlog(struct run *run)
{
	uint64_t number;

	for (number = run->started + 1;
	     number <= run->scheduled && due_at_ns(run, number) < run->end_ns; number++) {
		uint64_t waited_ns = run->end_ns - due_at_ns(run, number);

		histogram_add(&run->start_delay, waited_ns);
		histogram_add(&run->acquire, waited_ns);
	}
}

void run_end(struct run *run)
{
	run->cpu_ns = cpu_ns() - run->cpu_ns;
	run->end_ns = now_ns();
	charge_backlog(run);
}
