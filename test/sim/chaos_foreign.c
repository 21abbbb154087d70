/* chaos_foreign.c - another library on the same resource: plain SET NX on every node, a quorum of
 * them in time, compare-and-delete. It excludes us, and we exclude it.
 *
 * It knows no restart guard, so it takes part only where no node loses data. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "chaos.h"
#include "core/round.h"
#include "core/validity.h"

/* A client of another library. */
static struct foreigner {
	const char *resource;
	char token[8];
	uint64_t start_us; /* Of its attempt; 0: there is nothing to release. */
	uint32_t round;
	unsigned votes;
	bool held;
	struct sim_lease lease;
	uint32_t acts; /* Ordinal. */
} foreigner;

/* One command on its way to one node, and its answer back. */
struct letter {
	unsigned node;
	uint32_t round;
	struct sim_command command;
	bool granted;
};

static void forget(void)
{
	foreigner.held = false;
	sim_judge_foreign(&foreigner.lease, foreigner.resource, 0);
}

static void on_answer(void *data)
{
	struct letter *letter = data;
	const struct rlk_config *config = &sim->config;
	uint64_t until_us =
		rlk_valid_until_us(foreigner.start_us, chaos->ttl_ms, config->drift_ppm);

	if (letter->round == foreigner.round && letter->granted &&
	    ++foreigner.votes == rlk_quorum(sim->node_count) && until_us > sim->now_us) {
		sim_note("another library holds %s as %.4s", foreigner.resource,
			 letter->command.token);
		foreigner.held = true;
		sim_judge_foreign(&foreigner.lease, foreigner.resource, until_us);
	}
	free(letter);
}

static void on_arrival(void *data)
{
	struct letter *letter = data;
	struct sim_server *server = &sim->servers[letter->node];
	struct rlk_answer answer;

	if (!server->up || server->paused) {
		free(letter);
		return;
	}
	sim_server_execute(server, &letter->command, &answer);
	letter->granted = letter->command.op == RLK_OP_ACQUIRE && answer.kind == RLK_YES;
	sim_at(sim->now_us + sim->latency_us, on_answer, letter);
}

static void ask_all(enum rlk_op op, struct sim_dice *dice)
{
	struct letter *letter;
	unsigned i;

	for (i = 0; i < sim->node_count; i++) {
		if (dice_chance(dice, 10)) {
			continue; /* It is lost. */
		}
		letter = sim_alloc(sizeof *letter);
		letter->node = i;
		letter->round = foreigner.round;
		letter->command.op = op;
		letter->command.name_len = strlen(foreigner.resource);
		memcpy(letter->command.name, foreigner.resource, letter->command.name_len);
		letter->command.token_len = sizeof foreigner.token;
		memcpy(letter->command.token, foreigner.token, sizeof foreigner.token);
		letter->command.ttl_ms = chaos->ttl_ms;
		sim_at(sim->now_us + dice_between(dice, 1, 3 * sim->latency_us), on_arrival,
		       letter);
	}
}

static void begin(struct sim_dice *dice)
{
	char text[sizeof foreigner.token + 1];

	snprintf(text, sizeof text, "%08x", (unsigned)dice_roll(dice));
	memcpy(foreigner.token, text, sizeof foreigner.token);
	foreigner.round++;
	foreigner.votes = 0;
	foreigner.start_us = sim->now_us;
	ask_all(RLK_OP_ACQUIRE, dice);
}

/* Whatever it has, or may have, goes before it asks for more. */
static void on_act(void *data)
{
	struct sim_dice dice;

	(void)data;
	if (chaos->over) {
		return;
	}
	if (chaos_decide(CHAOS_FOREIGNER, foreigner.acts, &dice) &&
	    !(foreigner.held && dice_chance(&dice, 80))) {
		chaos->acts++;
		forget();
		foreigner.round++;
		if (foreigner.start_us != 0) {
			ask_all(RLK_OP_RELEASE, &dice);
			foreigner.start_us = 0;
		} else {
			begin(&dice);
		}
	}
	foreigner.acts++;
	chaos_next(CHAOS_FOREIGNER, foreigner.acts, chaos_moment_us(&dice), on_act, NULL);
}

void chaos_foreigner_start(void)
{
	foreigner = (struct foreigner){.resource = chaos->slots[0].resources[0]};
	chaos_next(CHAOS_FOREIGNER, 0, chaos_moment_us(&chaos->dice), on_act, NULL);
}

void chaos_foreigner_end(void)
{
	struct sim_dice dice = dice_for(sim->seed, CHAOS_FOREIGNER);

	if (chaos->foreign) {
		forget();
		foreigner.round++;
		ask_all(RLK_OP_RELEASE, &dice);
	}
}
