/* test_restart_guard_vs_sim.c - a real server judges its own memory as a node of the simulator
 * does.
 *
 * The simulator decides with server_restart_guard.c since when a node has been remembering, a real
 * server with the scripts enrol.lua and admit.lua. Here both hear the same of processes,
 * promotions, evictions and old files, as several clients log in, and have to come to the same end.
 */
#include "../sim/sim.h"
#include "redis/script.h"
#include "twin_scripts.h"

#include <hiredis/hiredis.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define SEQUENCES 400
#define STEPS 40
#define CLIENTS 3
#define INCARNATION "redlock:incarnation"
#define LIVES INCARNATION ":lives"
#define RAN INCARNATION ":ran"
#define RECORDS INCARNATION ":clients"
#define SECOND_US UINT64_C(1000000)
/* What the simulated node is told of the time is a little older than what the server finds. */
#define SLACK_US (8 * SECOND_US)
#define LIFE_US (60 * SECOND_US)
#define AGE_US (86400 * SECOND_US)

static struct server *server;
static struct sim_data model, model_saved;
static struct sim_seen seen[CLIENTS]; /* By the simulated node... */
static char told[CLIENTS][64];	      /* ...and by the server. */
static char saved[3][256];
static struct sim_dice dice;
static uint64_t seed;

static uint64_t wall_us(void)
{
	struct timespec now;

	ck_assert_int_eq(clock_gettime(CLOCK_REALTIME, &now), 0);
	return (uint64_t)now.tv_sec * SECOND_US + (uint64_t)now.tv_nsec / 1000;
}

/* ---- What happens to the server's data ------------------------------------------------------- */

static void get(const char *key, char *text, size_t size)
{
	redisReply *reply = server_command(server, "GET %s", key);

	(void)snprintf(text, size, "%s", reply->str ? reply->str : "");
	freeReplyObject(reply);
}

static void put(const char *key, const char *text)
{
	server_do(server, text[0] != '\0' ? "SET %s %s" : "DEL %s", key, text);
}

static void forget(void)
{
	server_do(server, "DEL " INCARNATION " " LIVES " " RAN);
	memset(&model, 0, sizeof model);
}

static void save(void)
{
	get(INCARNATION, saved[0], sizeof saved[0]);
	get(LIVES, saved[1], sizeof saved[1]);
	get(RAN, saved[2], sizeof saved[2]);
	model_saved = model;
}

/* An old file comes back. */
static void restore(void)
{
	put(INCARNATION, saved[0]);
	put(LIVES, saved[1]);
	put(RAN, saved[2]);
	model = model_saved;
}

/* Such a client writes the first key alone. Its time may be old, or in the future. */
static void write_without_scripts(void)
{
	unsigned process = (unsigned)dice_between(&dice, 1, 3);
	uint64_t born_us = wall_us() - AGE_US + dice_between(&dice, 0, 2) * AGE_US;

	model.synced = dice_chance(&dice, 50);
	model.born_us = born_us;
	(void)snprintf(model.incarnation, sizeof model.incarnation, "%08u-id", process);
	server_do(server, "SET " INCARNATION " %s:%" PRIu64 ":%d", model.incarnation, born_us,
		  model.synced);
}

/* ---- What clients ask ------------------------------------------------------------------------ */

static struct sim_facts draw_facts(char run_id[16])
{
	struct sim_facts facts = {
		.run_id = run_id,
		.synced = dice_chance(&dice, 50),
		.loaded_all = dice_chance(&dice, 70),
		.life = {1, (unsigned)dice_between(&dice, 1, 3), 0},
		.database = dice_chance(&dice, 5),
		.evictions = dice_chance(&dice, 30) ? dice_between(&dice, 1, 2) : 0,
		.was_full = dice_chance(&dice, 50),
	};

	if (dice_chance(&dice, 20)) {
		facts.life.promotion = (unsigned)dice_between(&dice, 1, 2);
	}
	(void)snprintf(run_id, 16, "%08u-id", facts.life.process);
	return facts;
}

static redisReply *ask(const char *text, const struct sim_facts *facts, const char *last,
		       const struct sim_word_given *word)
{
	char promotion[16] = "", life[24], age[24] = "";
	const char *signs = facts->was_full ? "f" : "";

	if (facts->life.promotion != 0) {
		(void)snprintf(promotion, sizeof promotion, "+%08u", facts->life.promotion);
	}
	if (word == NULL) { /* It only reads the records of other clients. */
		return server_command(
			server, "EVAL %s 1 " INCARNATION " %s %d %d %s %s %u %u %s - %s me %s 0",
			text, facts->run_id, facts->synced, facts->loaded_all, promotion, last,
			facts->database, (unsigned)facts->evictions, signs, "", "");
	}
	(void)snprintf(life, sizeof life, "%" PRIu64, word->life_us);
	if (word->age_us != 0) {
		(void)snprintf(age, sizeof age, "%" PRIu64, word->age_us);
	}
	return server_command(server, "EVAL %s 1 " INCARNATION " %s %d %d %s %s %u %u %s - %s %s",
			      text, facts->run_id, facts->synced, facts->loaded_all, promotion,
			      last, facts->database, (unsigned)facts->evictions, signs, life, age);
}

/* {born, node time, life}: as the simulated node has it? */
static void compare(const redisReply *reply, const struct sim_seen *expected, const char *what)
{
	uint64_t born_us = strtoull(reply->element[0]->str, NULL, 10);
	char life[80], first[24], last[24];
	const struct sim_life *lives[] = {&expected->first, &expected->last};
	char *texts[] = {first, last};

	ck_assert_msg(born_us >= model.born_us && born_us - model.born_us < SLACK_US,
		      "seed %" PRIu64 ", %s: born %" PRIu64 ", and %" PRIu64
		      " by the simulated node",
		      seed, what, born_us, model.born_us);
	model.born_us = born_us;
	for (size_t i = 0; i < 2; i++) {
		int len = snprintf(texts[i], 24, "%08u", lives[i]->process);
		if (lives[i]->promotion != 0) {
			(void)snprintf(texts[i] + len, 24 - (size_t)len, "+%08u",
				       lives[i]->promotion);
		}
	}
	(void)snprintf(life, sizeof life, "%s@%u %u %s", first, model.database, expected->number,
		       last);
	ck_assert_msg(strcmp(reply->element[2]->str, life) == 0,
		      "seed %" PRIu64 ", %s: life '%s', and '%s' by the simulated node", seed, what,
		      reply->element[2]->str, life);
}

/* No client has left a record, or one has that is recent, or one that is older than its leases. */
static void draw_records(void)
{
	uint64_t age_us = dice_chance(&dice, 50) ? 80 * SECOND_US : 110 * SECOND_US;
	char line[128] = "";

	model.busy_until_us = 0;
	if (dice_chance(&dice, 70)) {
		(void)snprintf(line, sizeof line, "1 %" PRIu64 " 1 60000 %%25s node who",
			       wall_us() - age_us);
		model.busy_until_us = wall_us() - age_us + 98 * SECOND_US;
	}
	put(RECORDS, line);
}

static void compare_time(const redisReply *element, uint64_t *expected_us, const char *what)
{
	uint64_t at_us = strtoull(element->str, NULL, 10);

	ck_assert_msg(at_us >= *expected_us && at_us - *expected_us < SLACK_US,
		      "seed %" PRIu64 ": %s %" PRIu64 ", and %" PRIu64 " by the simulated node",
		      seed, what, at_us, *expected_us);
	*expected_us = at_us;
}

static void log_in(size_t client)
{
	char run_id[16];
	struct sim_facts facts = draw_facts(run_id);
	uint64_t now_us = wall_us();
	redisReply *reply;

	draw_records();
	reply = ask(rlk_scripts[RLK_SCRIPT_ENROL].text, &facts, told[client], NULL);
	sim_data_note_evictions(&model, &facts,
				sim_data_enrol(&model, &facts, &seen[client], now_us), now_us);
	compare_time(reply->element[6], &model.evictions.times.noticed_us, "noticed");
	compare_time(reply->element[7], &model.evictions.times.harmful_us, "harmful");
	compare(reply, &seen[client], "log-in");
	(void)snprintf(told[client], sizeof told[client], "%s", reply->element[2]->str);
	freeReplyObject(reply);
}

static void vouch(size_t client)
{
	static const char *const words[] = {
		[SIM_VOTES] = "votes", [SIM_USED] = "used", [SIM_NEW] = "new"};
	char run_id[16];
	struct sim_facts facts = draw_facts(run_id);
	struct sim_word_given word = {LIFE_US, dice_chance(&dice, 50) ? AGE_US : 0};
	uint64_t now_us = wall_us();
	redisReply *reply = ask(rlk_scripts[RLK_SCRIPT_ADMIT].text, &facts, told[client], &word);
	enum sim_admission expected = sim_data_admit(&model, &facts, &seen[client], &word, now_us);

	if (expected == SIM_ADMITTED) {
		compare(reply, &seen[client], "admit");
		(void)snprintf(told[client], sizeof told[client], "%s", reply->element[2]->str);
	} else {
		ck_assert_msg(strcmp(reply->element[0]->str, words[expected]) == 0,
			      "seed %" PRIu64 ", admit: '%s', and '%s' by the simulated node", seed,
			      reply->element[0]->str, words[expected]);
	}
	freeReplyObject(reply);
}

static void step(void)
{
	size_t client = dice_between(&dice, 0, CLIENTS - 1);

	switch (dice_between(&dice, 0, 11)) {
	case 0:
		forget();
		break;
	case 1:
		save();
		break;
	case 2:
		restore();
		break;
	case 3:
		write_without_scripts();
		break;
	case 4:
	case 5:
		vouch(client);
		break;
	default:
		log_in(client);
		break;
	}
}

START_TEST(a_real_server_judges_its_memory_like_a_simulated_node)
{
	rig_open(1, NULL);
	server = &rig.servers.at[0];
	for (seed = 0; seed < SEQUENCES; seed++) {
		dice = dice_for(seed, 0);
		memset(seen, 0, sizeof seen);
		memset(told, 0, sizeof told);
		forget();
		save();
		for (unsigned i = 0; i < STEPS; i++) {
			step();
		}
	}
	twin_assert_compared(server, TWIN_RESTART_GUARD);
	forget();
	rig_close();
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("enrol");
	TCase *one = tcase_create("one node");

	tcase_set_timeout(one, RIG_CASE_SECONDS);
	suite_add_tcase(suite, one);
	tcase_add_test(one, a_real_server_judges_its_memory_like_a_simulated_node);
	return rig_run(suite);
}
