/* scene.c - runs all scenes, each in a process of its own; and what they have in common. */
#include "scene.h"

#include <stdio.h>
#include <stdlib.h>

struct sim_client *alice, *bob;

static Suite *suite;

/* Fails on what was left behind, and on promises not kept. */
static void leave(void)
{
	if (sim != NULL) {
		sim_end();
	}
}

void scene_add(const char *name, const TTest *test)
{
	TCase *tcase = tcase_create(name);

	suite = suite == NULL ? suite_create("scenes") : suite;
	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, NULL, leave);
	tcase_add_test(tcase, test);
	suite_add_tcase(suite, tcase);
}

int main(void)
{
	SRunner *runner = srunner_create(suite);
	int failed;

	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}

/* ---- A new world ----------------------------------------------------------------------------- */

void scene_new(unsigned nodes)
{
	leave();
	sim_new(nodes, 1);
	snprintf(sim->label, sizeof sim->label, "scene");
}

void scene_enter(void)
{
	alice = scene_client();
	bob = scene_client();
	sim_run(10 * MS);
}

void scene(unsigned nodes)
{
	scene_new(nodes);
	scene_enter();
}

void scene_in_pauses(unsigned nodes)
{
	scene_new(nodes);
	sim->config.in_pauses = true;
	scene_enter();
}

void scene_guarded(unsigned nodes)
{
	scene_new(nodes);
	sim->config.max_ttl_ms = 10000;
	scene_enter();
}

/* ---- Clients and locks ----------------------------------------------------------------------- */

struct sim_client *scene_client(void)
{
	struct sim_client *client = sim_client_new();

	sim_client_start(client);
	return client;
}

struct sim_lock *scene_lock(struct sim_client *client)
{
	return sim_lock_new(client, JOB, NULL);
}

struct sim_lock *scene_other(struct sim_client *client)
{
	return sim_lock_new(client, "jobs:43", NULL);
}

struct sim_lock *scene_fenced(struct sim_client *client)
{
	return sim_lock_new(
		client, JOB,
		&(struct rlk_lock_config){.ttl_ms = 10000, .at_risk_ms = 3333, .fence = true});
}

struct sim_lock *scene_renewed(struct sim_client *client)
{
	return sim_lock_new(
		client, JOB,
		&(struct rlk_lock_config){.ttl_ms = 10000, .at_risk_ms = 3333, .auto_renew = true});
}

struct sim_lock *scene_ours(struct sim_client *client)
{
	return scene_lock_token(client, "ours", 10000);
}

struct sim_lock *scene_lock_ttl(struct sim_client *client, uint32_t ttl_ms)
{
	return scene_lock_token(client, "", ttl_ms);
}

struct sim_lock *scene_lock_token(struct sim_client *client, const char *token, uint32_t ttl_ms)
{
	return sim_lock_new(client, JOB,
			    &(struct rlk_lock_config){.ttl_ms = ttl_ms,
						      .at_risk_ms = ttl_ms / 3,
						      .token = token,
						      .token_len = (uint8_t)strlen(token)});
}

struct sim_lock *scene_waiting(struct sim_lock *lock)
{
	ck_assert_int_eq(sim_acquire(lock, REDLOCK_WAIT_FOREVER), 0);
	return lock;
}

struct sim_lock *scene_holding(struct sim_lock *lock)
{
	ck_assert_int_eq(sim_acquired(lock, 0), REDLOCK_OK);
	return lock;
}

struct sim_lock *scene_in_line(struct sim_lock *lock)
{
	unsigned before = scene_tickets();

	scene_waiting(lock);
	sim_run(40 * MS);
	ck_assert_int_eq(lock->core->state, RLK_WAITING);
	ck_assert_uint_eq(scene_tickets(), before + sim->node_count);
	return lock;
}

struct sim_lock *alice_holds(unsigned nodes, scene_make *make)
{
	struct sim_lock *lock;

	scene_guarded(nodes);
	lock = scene_holding(make(alice));
	ck_assert_uint_eq(scene_keys_after(5 * MS), nodes);
	return lock;
}

void scene_let_go(struct sim_lock *lock)
{
	ck_assert_int_eq(sim_release(lock, true), 0);
}

void scene_slow_turn(uint64_t for_us)
{
	sim_run(0);
	sim_client_pause(alice);
	sim_run(for_us);
	alice->paused = false;
	alice->resumed_us = sim_client_now(alice);
	for (unsigned i = 0; i < sim->node_count; i++) {
		sim_conn_wake(alice->links[i].conn);
	}
	alice->wake_us = sim->now_us; /* Keeps the replies from scheduling a turn. */
	sim_run(0);
	sim_client_turn(alice);
}

/* ---- Nodes ----------------------------------------------------------------------------------- */

void scene_pause(unsigned from, unsigned to)
{
	for (; from < to; from++) {
		sim_pause(from);
	}
}

void scene_resume(void)
{
	unsigned i;

	for (i = 0; i < sim->node_count; i++) {
		sim_resume(i);
	}
}

void scene_stop(unsigned from, unsigned to, enum sim_memory memory)
{
	for (; from < to; from++) {
		sim_stop(from, memory, false);
	}
}

void scene_start(unsigned from, unsigned to)
{
	for (; from < to; from++) {
		sim_start(from);
	}
}

void scene_restart(unsigned from, unsigned to, enum sim_memory memory)
{
	scene_stop(from, to, memory);
	scene_start(from, to);
	sim_run(200 * MS);
}

void scene_break(unsigned from, unsigned to)
{
	for (; from < to; from++) {
		sim_break(alice, from);
	}
}

void scene_taken(unsigned from, unsigned to, uint32_t for_ms)
{
	for (; from < to; from++) {
		sim_plant(from, JOB, OTHER, for_ms);
	}
}

void scene_slow_answers(uint64_t first_us, uint64_t step_us)
{
	unsigned i;

	for (i = 0; i < sim->node_count; i++) {
		alice->from_us[i] = first_us + i * step_us;
	}
}

/* ---- What has become of it ------------------------------------------------------------------- */

uint64_t scene_until_had_us(struct sim_lock *lock)
{
	uint64_t start_us = sim->now_us;

	while (!sim_held(lock) && sim->now_us < start_us + 60 * S && sim_step()) {
	}
	ck_assert(sim_held(lock));
	return sim->now_us - start_us;
}

uint64_t scene_took_us(const struct sim_lock *lock, enum rlk_event news)
{
	return sim->now_us - lock->asked_us[news];
}

uint64_t scene_until_us(const struct sim_lock *lock)
{
	return atomic_load(&lock->core->valid_until_us);
}

bool scene_is_full(const struct sim_lock *lock)
{
	return scene_until_us(lock) == lock->core->round.start_us + VALID_US;
}

unsigned scene_votes(const struct sim_lock *lock, enum redlock_vote vote)
{
	unsigned i, n = 0;

	for (i = 0; i < sim->node_count; i++) {
		n += lock->core->votes[i].vote == vote;
	}
	return n;
}

unsigned scene_keys(void)
{
	unsigned i, n = 0;

	for (i = 0; i < sim->node_count; i++) {
		n += sim_key(i, JOB) != NULL;
	}
	return n;
}

unsigned scene_keys_after(uint64_t us)
{
	sim_run(us);
	return scene_keys();
}

unsigned scene_keys_of(const struct sim_lock *lock)
{
	return sim_keys_with(JOB, lock->core->attempt->token, lock->core->attempt->token_len);
}

unsigned scene_keys_of_other(void)
{
	return sim_keys_with(JOB, OTHER, sizeof OTHER - 1);
}

unsigned scene_tickets(void)
{
	unsigned i, j, n = 0;

	for (i = 0; i < sim->node_count; i++) {
		for (j = 0; j < SIM_KEYS_MAX; j++) {
			const struct sim_key *key = &sim->servers[i].data.keys[j];
			n += strcmp(key->name, JOB) == 0 ? key->places : 0;
		}
	}
	return n;
}

unsigned scene_asked_in_all(enum rlk_op op)
{
	unsigned i, n = 0;

	for (i = 0; i < sim->node_count; i++) {
		n += sim->servers[i].asked[op];
	}
	return n;
}

unsigned scene_asked_anything(void)
{
	unsigned op, n = 0;

	for (op = 0; op <= RLK_OP_INSPECT; op++) {
		n += scene_asked_in_all((enum rlk_op)op);
	}
	return n;
}
