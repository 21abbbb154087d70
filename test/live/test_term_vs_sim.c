/* test_term_vs_sim.c - term.lua on a real server does what its copy in test/sim/group.c does.
 *
 * The script only compares its arguments with the stored term, so every combination can be tried.
 * Both must give the same reply and store the same term, which covers sequences of logins too. */
#include "../sim/sim.h"
#include "redis/script.h"
#include "sandbox.h"
#include "twin_scripts.h"

#include <hiredis/hiredis.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TERM "{0}redlock:incarnation:term"
#define MARKER TERM ":here"
#define EPOCH 7
#define PAST_US UINT64_C(1000000000000001)
#define FUTURE_US UINT64_C(9000000000000001)
#define TEXT_MAX 160

/* A case is a set of these. */
enum {
	/* The stored term. */
	IS_MISSING = 0x1,
	OF_OTHER_PROCESS = 0x2,
	OF_OTHER_BIRTH = 0x4,
	OF_OTHER_EPOCH = 0x8,
	IS_IN_FUTURE = 0x10,
	WAS_ADMITTED = 0x20,
	HAS_MOVED = 0x40,
	/* The login. */
	ADMITS = 0x80,
	NAMES_OTHER_EPOCH = 0x100,
	NAMES_OTHER_MASTER = 0x200,
	CASES = 0x400
};

static struct server *server;
static struct sim_server *node;
static bool in_cluster;
static char node_id[RLK_RUN_ID_MAX];

static void describe(const struct sim_term *term, char text[TEXT_MAX])
{
	(void)snprintf(text, TEXT_MAX, "%s:%" PRIu64 ":%" PRIu64 " %" PRIu64 " %d", term->run_id,
		       term->born_us, term->epoch, term->since_us, term->admitted);
}

/* This is what MIGRATE does to each key of a slot. */
static void move_marker(void)
{
	redisReply *dump = server_command(server, "DUMP " MARKER);

	server_do(server, "RESTORE " MARKER " 0 %b REPLACE", dump->str, (size_t)dump->len);
	freeReplyObject(dump);
}

static void store_term(unsigned bits)
{
	struct sim_term *term = &node->data.term;
	char text[TEXT_MAX];

	server_do(server, "DEL " TERM " " MARKER);
	memset(term, 0, sizeof *term);
	if (bits & IS_MISSING) {
		return;
	}
	(void)snprintf(term->run_id, sizeof term->run_id, "%s",
		       bits & OF_OTHER_PROCESS ? "another" : node->run_id);
	term->born_us = node->data.born_us - (bits & OF_OTHER_BIRTH ? 1 : 0);
	term->epoch = bits & OF_OTHER_EPOCH ? EPOCH + 1 : EPOCH;
	term->since_us = bits & IS_IN_FUTURE ? FUTURE_US : PAST_US;
	term->admitted = bits & WAS_ADMITTED;
	term->has_moved = bits & HAS_MOVED;
	describe(term, text);
	server_do(server, "SET " TERM " %s", text);
	server_do(server, "SETRANGE " MARKER " 0 1");
	if (term->has_moved) {
		move_marker();
	}
}

static uint64_t number_at(const redisReply *reply, size_t index)
{
	ck_assert_uint_eq(reply->elements, 3);
	return strtoull(reply->element[index]->str, NULL, 10);
}

static void compare_replies(unsigned bits)
{
	uint64_t epoch = bits & NAMES_OTHER_EPOCH ? EPOCH + 2 : EPOCH;
	bool admits = bits & ADMITS, is_deposed = in_cluster && (bits & NAMES_OTHER_MASTER);
	redisReply *reply =
		redisCommand(server->control, "EVAL %s 1 " TERM " %s %" PRIu64 " %" PRIu64 " %s %d",
			     rlk_scripts[RLK_SCRIPT_TERM].text, node->run_id, node->data.born_us,
			     epoch, is_deposed ? "another" : node_id, admits);
	struct rlk_enrolment expected = {0};

	ck_assert_ptr_nonnull(reply);
	node->replica = is_deposed;
	if (reply->type == REDIS_REPLY_ERROR) {
		ck_assert_msg(strstr(reply->str, "CHANGED") != NULL &&
				      !sim_term_script(node, epoch, admits, &expected),
			      "case %#x: only the server replies '%s'", bits, reply->str);
	} else {
		expected.node_now_us = number_at(reply, 1);
		ck_assert_msg(sim_term_script(node, epoch, admits, &expected),
			      "case %#x: only the simulated node refuses", bits);
		ck_assert_msg(number_at(reply, 0) == expected.term_us &&
				      number_at(reply, 2) == expected.term_admitted,
			      "case %#x: the server replies %s %s, the simulated node %" PRIu64
			      " %d",
			      bits, reply->element[0]->str, reply->element[2]->str,
			      expected.term_us, expected.term_admitted);
	}
	freeReplyObject(reply);
}

static void compare_terms(unsigned bits)
{
	const struct sim_term *term = &node->data.term;
	redisReply *encoding = server_command(server, "OBJECT ENCODING " MARKER);
	bool has_stayed = encoding->str != NULL && strcmp(encoding->str, "raw") == 0;
	bool exists = term->since_us != 0;
	char text[TEXT_MAX];

	freeReplyObject(encoding);
	describe(term, text);
	ck_assert_msg(server_has(server, TERM, exists ? text : NULL),
		      "case %#x: only the simulated node stores '%s'", bits, text);
	ck_assert_msg(!in_cluster || has_stayed == (exists && !term->has_moved),
		      "case %#x: they disagree on whether the slot has moved", bits);
}

static void compare_all_cases(enum sim_group_kind kind)
{
	sim_new(1, 0);
	node = sim_group_master(sim_group_new(kind, SIM_HOSTS, 1), 0);
	while (node->group->epoch < EPOCH) {
		sim_group_raise_epoch(node->group, 0);
	}
	in_cluster = kind == SIM_CLUSTER;
	for (unsigned bits = 0; bits < CASES; bits++) {
		store_term(bits);
		compare_replies(bits);
		compare_terms(bits);
	}
	twin_assert_compared(server, TWIN_TERM);
	server_do(server, "FLUSHALL");
	sim_end();
}

RIG_TEST(a_master_under_sentinel_keeps_terms_like_a_simulated_one, NULL)
{
	rig_open(1, NULL);
	server = rig.servers.at;
	node_id[0] = '\0';
	compare_all_cases(SIM_SENTINEL);
}
END_TEST

static bool is_up(void *master)
{
	redisReply *reply = server_command(master, "CLUSTER INFO");
	bool up = strstr(reply->str, "cluster_state:ok") != NULL;

	freeReplyObject(reply);
	return up;
}

RIG_TEST(a_master_in_a_cluster_keeps_terms_like_a_simulated_one, NULL)
{
	static char lines[64];
	redisReply *id;

	if (servers_skip_without(SERVER_CLUSTER_PORT, NULL)) {
		rig_open(1, NULL);
		return;
	}
	(void)snprintf(lines, sizeof lines, "cluster-enabled yes\ncluster-port %u", sandbox_port());
	rig_open(1, &(struct server_options){.acl = lines});
	server = rig.servers.at;
	server_do(server, "CLUSTER SET-CONFIG-EPOCH %d", EPOCH);
	server_do(server, "CLUSTER ADDSLOTSRANGE 0 16383");
	id = server_command(server, "CLUSTER MYID");
	(void)snprintf(node_id, sizeof node_id, "%s", id->str);
	freeReplyObject(id);
	loop_until(&rig.loop, is_up, server, "the Cluster is up");
	compare_all_cases(SIM_CLUSTER);
}
END_TEST
