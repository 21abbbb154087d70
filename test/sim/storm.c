/* storm.c - a schedule of one job, with all the failures in its first moments.
 *
 * Ordinary schedules spread their failures over a long time, so few of them meet the first attempts
 * and looks of a job, on which everything else depends. Here the machines have the default
 * timeouts, and may have early votes or different lists of nodes. */
#include "chaos.h"
#include "job.h"

#define MS UINT64_C(1000)
#define TTL_MS 10000
#define WAIT_MS 30000
#define OUTAGE_MAX_MS 15000
#define STRIKES_MAX 9

static struct storm {
	struct sim_job *job;
	uint32_t out; /* The nodes that are stopped or paused. */
	unsigned due; /* Machines that have yet to start. */
} storm;

/* The data of events. */
static unsigned numbers[STRIKES_MAX] = {0, 1, 2, 3, 4, 5, 6, 7, 8};

/* ---- Failures -------------------------------------------------------------------------------- */

static void on_restart(void *data)
{
	unsigned node = *(unsigned *)data;

	sim_start(node);
	storm.out &= ~(UINT32_C(1) << node);
}

static void on_resume(void *data)
{
	unsigned node = *(unsigned *)data;

	sim_resume(node);
	storm.out &= ~(UINT32_C(1) << node);
}

static void on_strike(void *data)
{
	struct sim_dice dice;
	bool strikes = chaos_decide(CHAOS_FATE, *(unsigned *)data, &dice);
	unsigned node = (unsigned)dice_between(&dice, 0, sim->node_count - 1);
	struct sim_client *client = chaos->clients[dice_between(&dice, 0, chaos->client_count - 1)];
	uint64_t limit_ms = PICK(&dice, 5, 20, 600, 3000, OUTAGE_MAX_MS, OUTAGE_MAX_MS);
	uint64_t for_us = dice_between(&dice, 1, limit_ms * MS);
	unsigned kind = PICK(&dice, CHAOS_CUT, CHAOS_CUT, CHAOS_CUT, CHAOS_BREAK, CHAOS_NODE_PAUSE,
			     CHAOS_NODE_PAUSE, CHAOS_CRASH, CHAOS_CRASH);

	if (!strikes || (storm.out >> node & 1) != 0) {
		return;
	}
	chaos->struck[kind]++;
	if (kind == CHAOS_CUT) {
		sim_cut(client, node, for_us);
	} else if (kind == CHAOS_BREAK) {
		sim_break(client, node);
	} else if (kind == CHAOS_NODE_PAUSE) {
		storm.out |= UINT32_C(1) << node;
		sim_pause(node);
		sim_at(sim->now_us + for_us, on_resume, &numbers[node]);
	} else {
		storm.out |= UINT32_C(1) << node;
		sim_stop(node, dice_chance(&dice, 50) ? SIM_KEEPS_ALL : SIM_FORGETS_ALL, false);
		sim_at(sim->now_us + for_us, on_restart, &numbers[node]);
	}
}

/* ---- The machines ---------------------------------------------------------------------------- */

static void on_start(void *data)
{
	unsigned index = *(unsigned *)data;
	struct sim_dice dice;

	storm.due--;
	if (chaos_decide(CHAOS_JOBS, index, &dice)) {
		sim_job_start(storm.job, index, chaos->clients[index],
			      dice_chance(&dice, 10) ? 0 : WAIT_MS);
	}
}

/* With four nodes, the first is being replaced by the last. Each machine is at one of two adjacent
 * steps of that change. */
static void draw_lists(struct sim_dice *dice)
{
	const uint32_t steps[][2] = {{0x7, 0}, {0x7, 0xe}, {0xe, 0}};
	const uint32_t *step = steps[sim->seed % 2 + dice_between(dice, 0, 1)];

	sim->lists = (struct rlk_lists){0};
	for (unsigned i = 0; i < 2 && step[i] != 0; i++) {
		rlk_lists_set(&sim->lists, i, step[i]);
	}
}

static void draw_world(uint64_t seed, struct sim_dice *dice)
{
	bool votes_early = dice_chance(dice, 20);

	chaos_new_world(PICK(dice, 3, 3, 3, 4, 5), seed);
	sim->config.max_ttl_ms = TTL_MS;
	sim->jitter_us = PICK(dice, 500, 3000, 30000, 100000);
	for (unsigned i = 0; i < sim->node_count && votes_early; i++) {
		sim_never_used(i);
	}
	chaos->client_count = (unsigned)dice_between(dice, 2, SIM_CONTENDERS_MAX);
	for (unsigned i = 0; i < chaos->client_count; i++) {
		if (sim->node_count == 4) {
			draw_lists(dice);
		}
		chaos->clients[i] = sim_client_new();
		sim_client_start(chaos->clients[i]);
	}
	sim_run(PICK(dice, 0, 1000, 1000, 9000) * MS);
}

static bool is_over(void)
{
	for (unsigned i = 0; i < chaos->client_count; i++) {
		if (storm.job->contenders[i].fate == SIM_CONTENDS) {
			return false;
		}
	}
	return storm.due == 0 && storm.out == 0;
}

void storm_play(uint64_t seed)
{
	struct sim_dice dice = dice_for(seed, UINT64_MAX);

	draw_world(seed, &dice);
	storm = (struct storm){
		.job = sim_job_new("backup", TTL_MS, PICK(&dice, 0, TTL_MS, 2 * TTL_MS), 100 * MS),
		.due = chaos->client_count,
	};
	storm.job->fails = dice_chance(&dice, 30);
	for (unsigned i = 0; i < chaos->client_count; i++) {
		uint64_t within_us = dice_chance(&dice, 90) ? sim->jitter_us : TTL_MS * MS * 2;

		chaos_next(CHAOS_JOBS, i, sim->now_us + dice_between(&dice, 0, within_us), on_start,
			   &numbers[i]);
	}
	for (unsigned i = (unsigned)dice_between(&dice, 2, STRIKES_MAX); i-- > 0;) {
		uint64_t within_us = PICK(&dice, 1, 5, 5, 30) * (sim->jitter_us + 2 * MS);

		chaos_next(CHAOS_FATE, i, sim->now_us + dice_between(&dice, 0, within_us),
			   on_strike, &numbers[i]);
	}
	sim_run(30 * (sim->jitter_us + 2 * MS));
	while (!is_over() && sim_step()) {
	}
	sim_judge_job(storm.job);
}
