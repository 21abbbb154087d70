/* chaos_jobs.c - in some schedules the clients start jobs that only one of them is to run: at the
 * same instant, as cron does, or late. */
#include "chaos.h"
#include "core/validity.h"
#include "job.h"

#define JOBS_PERCENT 30
#define NO_LOOKS_PERCENT 10 /* Of the schedules with jobs. */
#define JOBS_MAX 3

static struct start {
	struct sim_job *job;
	unsigned client, ordinal;
	struct sim_client *paused; /* See start_after_a_pause(). */
	uint64_t resume_by_us;
} starts[JOBS_MAX][CHAOS_CLIENTS_MAX];

static void on_signal(void *data)
{
	sim_job_interrupt(data);
}

/* Preferably when the latecomer has just won, and has not been told yet. */
static void on_resume(void *data)
{
	const struct start *start = data;
	const struct sim_contender *late = &start->job->contenders[start->client];

	if (late->fate == SIM_CONTENDS && !sim_held(late->lock) &&
	    sim->now_us < start->resume_by_us) {
		sim_at(sim->now_us + 50, on_resume, data);
	} else {
		sim_client_resume(start->paused);
	}
}

static void on_latecomer(void *data)
{
	const struct start *start = data;
	struct sim_client *client = chaos->clients[start->client];

	if (!chaos->over && !client->paused) {
		sim_job_start(start->job, start->client, client, chaos->ttl_ms);
	}
}

/* Pause a machine that has run the job until its lease has expired, and resume it while this one
 * starts. Returns false if there is no such machine. */
static bool start_after_a_pause(struct start *start, struct sim_dice *dice)
{
	uint64_t at_us = sim->now_us + dice_between(dice, 950, 1100) * chaos->ttl_ms;
	unsigned i;

	for (i = 0; i < SIM_CONTENDERS_MAX && at_us < chaos->end_us; i++) {
		const struct sim_contender *runner = &start->job->contenders[i];

		if (runner->fate == SIM_RUNS && !runner->lock->freed &&
		    runner->lock->client == chaos->clients[i]) {
			sim_client_pause(chaos->clients[i]);
			sim_at(at_us, on_latecomer, start);
			start->paused = chaos->clients[i];
			start->resume_by_us = at_us + 4 * sim->latency_us + 2 * sim->jitter_us;
			sim_at(at_us, on_resume, start);
			return true;
		}
	}
	return false;
}

static void on_start(void *data)
{
	struct start *start = data;
	struct sim_client *client = chaos->clients[start->client];
	struct sim_contender *contender;
	struct sim_dice dice;

	if (chaos->over || !chaos_decide(CHAOS_JOBS, start->ordinal, &dice) || client->paused) {
		return;
	}
	if (dice_chance(&dice, 60) && start_after_a_pause(start, &dice)) {
		return;
	}
	if (dice_chance(&dice, 30)) {
		chaos_trouble_soon(client, &dice);
	}
	contender =
		sim_job_start(start->job, start->client, client,
			      dice_chance(&dice, 10) ? 0
						     : dice_between(&dice, chaos->ttl_ms,
								    UINT64_C(6) * chaos->ttl_ms));
	if (dice_chance(&dice, 20)) {
		sim_at(sim->now_us + dice_between(&dice, 0, chaos->pace_us), on_signal, contender);
	}
}

static void plan(unsigned number, struct sim_dice *dice)
{
	static const char *const names[JOBS_MAX] = {"backup", "report", "upgrade"};
	uint64_t at_us = dice_between(dice, sim->now_us, chaos->end_us);
	uint64_t once_ms = dice_between(dice, chaos->ttl_ms, UINT64_C(3) * chaos->ttl_ms);
	struct sim_job *job =
		sim_job_new(names[number], chaos->ttl_ms, dice_chance(dice, 70) ? once_ms : 0,
			    dice_between(dice, 0, chaos->pace_us / 4));
	unsigned i;

	job->fails = dice_chance(dice, 40);
	for (i = 0; i < chaos->client_count; i++) {
		struct start *start = &starts[number][i];
		uint64_t most_us = dice_chance(dice, 70) ? 4 * sim->latency_us + sim->jitter_us
							 : chaos->pace_us;

		*start = (struct start){
			.job = job, .client = i, .ordinal = number * CHAOS_CLIENTS_MAX + i};
		chaos_next(CHAOS_JOBS, start->ordinal, at_us + dice_between(dice, 0, most_us),
			   on_start, start);
	}
}

static void forbid_looks(struct sim_dice *dice)
{
	for (unsigned i = 0; i < sim->node_count; i++) {
		sim->servers[i].no_looks = dice_chance(dice, 75);
	}
}

void chaos_jobs_start(void)
{
	struct sim_dice dice = dice_for(sim->seed, CHAOS_JOBS);
	unsigned i;

	/* Law of leftovers: a job's keys are left on purpose. */
	if (!chaos->patient && dice_chance(&dice, JOBS_PERCENT)) {
		for (i = 0; i < JOBS_MAX; i++) {
			plan(i, &dice);
		}
		if (dice_chance(&dice, NO_LOOKS_PERCENT)) {
			forbid_looks(&dice);
		}
	}
}
