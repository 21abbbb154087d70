/* test_term_vs_sim.c - term.lua on a real server does what its copy in test/sim/group.c does.
 *
 * The script only compares its arguments with the stored term, so every combination can be tried.
 * Both must give the same reply and store the same term, which covers sequences of logins too. */
#include "../sim/sim.h"
#include "redis/script.h"
#include "twin_scripts.h"

#include <hiredis/hiredis.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TERM "{0}redlock:incarnation:term"
#define EPOCH 9
#define PAST_US UINT64_C(1000000000000001)
#define FUTURE_US UINT64_C(9000000000000001)
#define TEXT_MAX 160

/* A case is a set of these. */
enum {
	/* The stored term. */
	IS_MISSING = 0x1,
	OF_OTHER_PROCESS = 0x2,
	OF_OTHER_BIRTH = 0x4,
	OF_LATER_EPOCH = 0x8,
	IS_IN_FUTURE = 0x10,
	WAS_ADMITTED = 0x20,
	/* The login. */
	ADMITS = 0x40,
	NAMES_LATEST_EPOCH = 0x80,
	HAS_CONFIRMED_SINCE = 0x100,
	HAS_SEEN_ANOTHER_SINCE = 0x200,
	CONTINUES_EARLIER = 0x400,
	CONTINUES_ADMITTED = 0x800,
	CASES = 0x1000
};

static struct server *server;
static struct sim_server *node;

static void describe(const struct sim_term *term, char text[TEXT_MAX])
{
	(void)snprintf(text, TEXT_MAX, "%s:%" PRIu64 ":%" PRIu64 " %" PRIu64 " %d", term->run_id,
		       term->born_us, term->epoch, term->since_us, term->admitted);
}

static void store_term(unsigned bits)
{
	struct sim_term *term = &node->data.term;
	char text[TEXT_MAX];

	server_do(server, "DEL " TERM);
	memset(term, 0, sizeof *term);
	if (bits & IS_MISSING) {
		return;
	}
	(void)snprintf(term->run_id, sizeof term->run_id, "%s",
		       bits & OF_OTHER_PROCESS ? "another" : node->run_id);
	term->born_us = node->data.born_us - (bits & OF_OTHER_BIRTH ? 1 : 0);
	term->epoch = bits & OF_LATER_EPOCH ? EPOCH + 1 : EPOCH;
	term->since_us = bits & IS_IN_FUTURE ? FUTURE_US : PAST_US;
	term->admitted = bits & WAS_ADMITTED;
	describe(term, text);
	server_do(server, "SET " TERM " %s", text);
}

static uint64_t number_at(const redisReply *reply, size_t index)
{
	ck_assert_uint_eq(reply->elements, 3);
	return strtoull(reply->element[index]->str, NULL, 10);
}

static void compare_replies(unsigned bits)
{
	const struct rlk_term_claim claim = {
		.epoch = bits & NAMES_LATEST_EPOCH ? EPOCH + 2 : EPOCH,
		.stale_from_us = bits & HAS_CONFIRMED_SINCE ? PAST_US + 1 : PAST_US,
		.not_before_us = bits & HAS_SEEN_ANOTHER_SINCE ? PAST_US + 1 : PAST_US,
		.since_us = bits & CONTINUES_EARLIER	? PAST_US - 1
			    : bits & CONTINUES_ADMITTED ? PAST_US
							: 0,
		.admitted = bits & CONTINUES_ADMITTED,
	};
	bool admits = bits & ADMITS;
	redisReply *reply = redisCommand(
		server->control,
		"EVAL %s 1 " TERM " %s %" PRIu64 " %" PRIu64 " %d %" PRIu64 " %" PRIu64 " %" PRIu64
		" %d",
		rlk_scripts[RLK_SCRIPT_TERM].text, node->run_id, node->data.born_us, claim.epoch,
		admits, claim.stale_from_us, claim.not_before_us, claim.since_us, claim.admitted);
	struct rlk_enrolment expected = {.node_now_us = FUTURE_US - 1};

	ck_assert_ptr_nonnull(reply);
	if (reply->type == REDIS_REPLY_ERROR) {
		ck_assert_msg(strstr(reply->str, "CHANGED") != NULL &&
				      !sim_term_script(node, &claim, admits, &expected),
			      "case %#x: only the server replies '%s'", bits, reply->str);
	} else {
		expected.node_now_us = number_at(reply, 1);
		ck_assert_msg(sim_term_script(node, &claim, admits, &expected),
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
	char text[TEXT_MAX];

	describe(&node->data.term, text);
	ck_assert_msg(server_has(server, TERM, text),
		      "case %#x: only the simulated node stores '%s'", bits, text);
}

RIG_TEST(a_master_keeps_terms_like_a_simulated_one, NULL)
{
	rig_open(1, NULL);
	server = rig.servers.at;
	sim_new(1, 0);
	node = sim_group_master(sim_group_new(SIM_SENTINEL, SIM_HOSTS, 1), 0);
	for (unsigned bits = 0; bits < CASES; bits++) {
		store_term(bits);
		compare_replies(bits);
		compare_terms(bits);
	}
	twin_assert_compared(server, TWIN_TERM);
	server_do(server, "FLUSHALL");
	sim_end();
}
END_TEST
