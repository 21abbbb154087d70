#include "timed_run.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "clock.h"

void run_begin(struct run *run)
{
	size_t asked = offsetof(struct run, begin_ns);

	memset((char *)run + asked, 0, sizeof(*run) - asked);
	run->begin_ns = now_ns();
	run->cpu_ns = cpu_ns();
}

bool run_next(struct run *run, uint64_t *due_ns)
{
	if (run->over) {
		return false;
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

void run_granted(struct run *run, uint64_t took_ns)
{
	histogram_add(&run->acquire, took_ns);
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

void run_end(struct run *run)
{
	run->cpu_ns = cpu_ns() - run->cpu_ns;
	run->end_ns = now_ns();
}
