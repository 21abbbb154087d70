/* server.c - a node: keys with an owner and an end, and the commands of the protocol, with the
 * meaning that the scripts and plain commands of lib/redis/ have on a real server. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/keys/token_run.h"
#include "judge.h"
#include "redis/wire.h"

/* A server that has been running for long. */
#define AGE_US UINT64_C(360000000000)

const char *sim_op_name(enum rlk_op op)
{
	static const char *const names[] = {
		[RLK_OP_ACQUIRE] = "acquire",	     [RLK_OP_EXTEND] = "extend",
		[RLK_OP_REPAIR] = "repair",	     [RLK_OP_RELEASE] = "release",
		[RLK_OP_REMAINING] = "remaining",    [RLK_OP_ADVANCE] = "advance",
		[RLK_OP_JOIN] = "join the line for", [RLK_OP_INSPECT] = "inspect",
		[RLK_OP_REVOKE] = "revoke",	     [RLK_OP_TRY] = "say whether it grants",
	};
	return names[op];
}

static const char *answer_name(enum rlk_answer_kind kind)
{
	static const char *const names[] = {
		[RLK_YES] = "yes",
		[RLK_NO] = "no",
		[RLK_MISSING] = "there is no key",
		[RLK_FENCE_LOW] = "the fencing token is too low",
		[RLK_FENCE_HIGH] = "the fencing token is too high",
		[RLK_OTHER_DATA] = "a helper key has other data",
		[RLK_VALUE] = "here it is",
	};
	return kind > RLK_VALUE ? "an error" : names[kind];
}

static uint64_t clock_us(const struct sim_server *server)
{
	return sim_clock_read(&server->clock);
}

static void name_process(struct sim_server *server, unsigned process, unsigned promotion)
{
	server->process = process;
	server->promotion = promotion;
	snprintf(server->run_id, sizeof server->run_id, "process-%u-%u", server->index, process);
}

void sim_server_name_process(struct sim_server *server)
{
	sim_statistics_begin(server, 0);
	server->past_process = server->process;
	server->runs++;
	name_process(server, server->runs, 0);
}

void sim_server_name_past_process(struct sim_server *server)
{
	server->runs++;
	name_process(server, server->past_process, server->runs);
}

void sim_server_init(unsigned index)
{
	struct sim_server *server = &sim->servers[index];

	server->index = index;
	sim->all_servers |= UINT32_C(1) << index;
	server->clock.base_us = SIM_WALL_US;
	server->up = server->loaded_all = true;
	server->dice = dice_for(sim->seed, index);
	sim_server_name_process(server);
	memcpy(server->data.incarnation, server->run_id, sizeof server->run_id);
	sim_statistics_begin(server, AGE_US);
	server->statistics.log_ins = 1;
	server->statistics.commands = 1000;
	server->data.born_us = server->started_us + index; /* No two are equal. */
}

/* ---- Keys ------------------------------------------------------------------------------------ */

static bool is_named(const struct sim_key *key, const char *name, size_t len)
{
	return key->name_len == len && memcmp(key->name, name, len) == 0;
}

static struct sim_key *find(struct sim_server *server, const char *name, size_t len)
{
	unsigned i;

	for (i = 0; i < SIM_KEYS_MAX; i++) {
		if (is_named(&server->data.keys[i], name, len)) {
			return &server->data.keys[i];
		}
	}
	return NULL;
}

struct sim_key *sim_key_find_or_make(struct sim_server *server, const char *name, size_t len)
{
	struct sim_key *key = find(server, name, len);

	if (key == NULL) {
		key = find(server, "", 0);
		sim_fail_if(key == NULL, "too many names for a node");
		memcpy(key->name, name, len);
		key->name_len = len;
	}
	return key;
}

/* Milliseconds that the key has left. To the grain, it dies early rather than late. */
uint64_t sim_server_left_ms(const struct sim_server *server, const struct sim_key *key)
{
	uint64_t now_ms = clock_us(server) / 1000;
	return key->dies_ms > now_ms ? key->dies_ms - now_ms : 0;
}

bool sim_key_is(const struct sim_key *key, const char *token, size_t len)
{
	return key->token_len == len && rlk_token_is_same(key->token, token, len);
}

void sim_key_set(const struct sim_server *server, struct sim_key *key, const char *token,
		 size_t len, uint32_t ttl_ms)
{
	memcpy(key->token, token, len);
	key->token_len = len;
	key->dies_ms = clock_us(server) / 1000 + ttl_ms;
}

const struct sim_key *sim_key(unsigned node, const char *resource)
{
	struct sim_server *server = &sim->servers[node];
	const struct sim_key *key = find(server, resource, strlen(resource));

	return key != NULL && sim_server_left_ms(server, key) > 0 ? key : NULL;
}

unsigned sim_keys_with(const char *resource, const char *token, size_t token_len)
{
	const struct sim_key *key;
	unsigned i, n = 0;

	for (i = 0; i < sim->node_count; i++) {
		key = sim_key(i, resource);
		n += key != NULL && sim_key_until_ms(key, token, token_len) > 0;
	}
	return n;
}

void sim_plant(unsigned node, const char *resource, const char *token, uint32_t ttl_ms)
{
	struct sim_server *server = &sim->servers[node];

	sim_key_set(server, sim_key_find_or_make(server, resource, strlen(resource)), token,
		    strlen(token), ttl_ms);
}

/* ---- Commands -------------------------------------------------------------------------------- */

/* RLK_SCRIPT_EXTEND. */
static void extend(const struct sim_server *server, struct sim_key *key,
		   const struct sim_command *command, struct rlk_answer *answer)
{
	uint64_t left = sim_server_left_ms(server, key);

	if (left == 0) {
		answer->kind = RLK_MISSING;
	} else if (!sim_key_is(key, command->token, command->token_len)) {
		answer->kind = RLK_NO;
	} else {
		if (left < command->ttl_ms) {
			key->dies_ms += command->ttl_ms - left;
		}
		answer->kind = RLK_YES;
	}
}

/* RLK_SCRIPT_RELEASE. */
static void release(struct sim_server *server, struct sim_key *key,
		    const struct sim_command *command, struct rlk_answer *answer)
{
	answer->kind = RLK_NO;
	if (command->ticket.seq != 0) {
		sim_line_leave(key, command->token);
	}
	if (sim_server_left_ms(server, key) > 0 &&
	    sim_key_is(key, command->token, command->token_len)) {
		answer->kind = RLK_YES;
		answer->passed = sim_line_release(server, key, command);
		if (!answer->passed) {
			key->dies_ms = 0;
		}
	} else if (command->ticket.seq != 0) { /* Others may wait still. */
		sim_line_reset_marker(key);
	}
}

static void look(const struct sim_server *server, const struct sim_key *key, enum rlk_op op,
		 struct rlk_answer *answer)
{
	uint64_t left = sim_server_left_ms(server, key);

	answer->kind = RLK_VALUE;
	answer->remaining_ms = (int64_t)left;
	answer->in_line =
		key->line_dies_ms > clock_us(server) / 1000 ? (int32_t)sim_line_length(key) : 0;
	answer->in_line = answer->in_line < 1000 ? answer->in_line : 1000;
	if (op == RLK_OP_INSPECT && left > 0) {
		answer->held = true;
		answer->text = key->token; /* Lent, as a reply's text is. */
		answer->text_len = key->token_len;
	}
}

static void execute(struct sim_server *server, const struct sim_command *command,
		    struct rlk_answer *answer)
{
	struct sim_key *key;

	if (sim_revoke_has_deleted(server, command)) {
		answer->kind = RLK_NO;
		return;
	}
	if (command->stays) {
		answer->kind = sim_run_mark_done(server, command);
		return;
	}
	if (command->op == RLK_OP_REVOKE) {
		sim_revoke_execute(server, command, answer);
		return;
	}
	if (command->part_count > 0) {
		sim_several_execute(server, command, answer);
		return;
	}
	key = sim_key_find_or_make(server, command->name, command->name_len);
	if (server->no_scripts && command->op != RLK_OP_REMAINING && !rlk_is_look(command->op)) {
		sim_native_execute(server, key, command, answer);
		return;
	}
	switch (command->op) {
	case RLK_OP_ACQUIRE:
	case RLK_OP_REPAIR:
	case RLK_OP_ADVANCE:
		(command->shared ? sim_shared_set : sim_server_set)(server, key, command, answer);
		break;
	case RLK_OP_EXTEND:
		(command->shared ? sim_shared_extend : extend)(server, key, command, answer);
		break;
	case RLK_OP_RELEASE:
		(command->shared ? sim_shared_release : release)(server, key, command, answer);
		break;
	case RLK_OP_JOIN:
		sim_line_join(server, key, command, answer);
		break;
	case RLK_OP_REMAINING:
	case RLK_OP_INSPECT:
		look(server, key, command->op, answer);
		break;
	case RLK_OP_TRY:
		answer->kind = RLK_NO; /* The key is there, and another's. */
		break;
	case RLK_OP_REVOKE:
		break;
	}
}

bool sim_server_has(struct sim_server *server, const struct sim_command *command)
{
	const struct sim_command *part;
	const struct sim_key *key;
	struct sim_command one;
	unsigned i;

	for (i = 0; i < sim_command_parts(command); i++) {
		part = sim_command_part(command, i, &one);
		key = find(server, part->name, part->name_len);
		if (key != NULL && sim_key_until_ms(key, command->token, command->token_len) >
					   clock_us(server) / 1000) {
			return true;
		}
	}
	return false;
}

void sim_server_note_stray(struct sim_server *server, const struct sim_command *command)
{
	const struct sim_command *part;
	struct sim_command one;
	unsigned i;

	for (i = 0; i < sim_command_parts(command); i++) {
		part = sim_command_part(command, i, &one);
		sim_key_find_or_make(server, part->name, part->name_len)->stray = command->stray;
	}
}

static void note_promise(struct sim_server *server, const struct sim_command *command,
			 enum rlk_answer_kind kind)
{
	if (command->op == RLK_OP_RELEASE && !command->stays) {
		sim_nodes_released(server, command);
		sim_nodes_given_back(server, find(server, command->name, command->name_len));
	} else if (kind == RLK_YES && rlk_is_vote(command->op)) {
		sim_nodes_voted(server, command,
				sim_key_until_ms(find(server, command->name, command->name_len),
						 command->token, command->token_len));
	}
}

/* What is refused several may have given some of them back. */
static void note_all(struct sim_server *server, const struct sim_command *command,
		     enum rlk_answer_kind kind)
{
	const struct sim_command *part;
	struct sim_command one;
	unsigned i;

	for (i = 0; i < sim_command_parts(command); i++) {
		struct sim_key *key;

		part = sim_command_part(command, i, &one);
		key = find(server, part->name, part->name_len);
		sim_line_update_marker(key);
		sim_judge_data(server, key, part);
		note_promise(server, part, kind);
	}
	for (i = 0; i < sim_command_parts(command); i++) {
		if (kind == RLK_YES || command->part_count > 0) {
			part = sim_command_part(command, i, &one);
			sim_judge_keys(part->name, part->name_len);
		}
	}
}

/* A command that looks for an expired key deletes it, so it stays gone if the clock is set back. */
static void bury_dead(struct sim_server *server, const struct sim_command *command)
{
	const struct sim_command *part;
	struct sim_command one;
	struct sim_key *key;
	unsigned i;

	for (i = 0; i < sim_command_parts(command); i++) {
		part = sim_command_part(command, i, &one);
		key = find(server, part->name, part->name_len);
		if (key != NULL && sim_server_left_ms(server, key) == 0) {
			key->dies_ms = 0;
		}
		sim_nodes_looked(server, part);
	}
}

static struct rlk_answer error_of(const char *text)
{
	return (struct rlk_answer){
		.kind = RLK_ERROR, .remaining_ms = -1, .text = text, .text_len = strlen(text)};
}

void sim_server_execute(struct sim_server *server, const struct sim_command *command,
			struct rlk_answer *answer)
{
	bool error = dice_chance(&server->dice, server->error_percent) ||
		     (server->no_line && command->op == RLK_OP_JOIN);

	*answer = error_of("");
	server->asked[command->op]++;
	server->failed_us = error ? sim->now_us : server->failed_us;
	if (server->replica && server->group != NULL && server->group->kind == SIM_CLUSTER) {
		*answer = error_of("MOVED to another server");
		return;
	}
	if (server->replica && sim_server_writes(server, command)) {
		*answer = error_of("READONLY You can't write against a read only replica.");
		return;
	}
	if (server->no_looks && command->op == RLK_OP_INSPECT) {
		*answer = error_of("NOPERM No permissions to access a key");
		return;
	}
	/* A script may fail after its first write: an error does not mean that nothing was done. */
	if (!error || (!server->no_line && dice_chance(&server->dice, 50))) {
		bool had = command->op == RLK_OP_EXTEND && sim_server_has(server, command);
		bury_dead(server, command);
		execute(server, command, answer);
		sim_report_endless(answer);
		if (command->finished && rlk_is_vote(command->op) &&
		    !sim_revoke_has_deleted(server, command)) {
			sim_run_mark_done(server, command);
		}
		sim_fail_if(command->op == RLK_OP_EXTEND && answer->kind == RLK_YES && !had,
			    "node %u lengthens what is over, or another's", server->index);
		sim->tally.repairs += command->op == RLK_OP_REPAIR && answer->kind == RLK_YES;
		note_all(server, command, answer->kind);
	}
	if (error || answer->kind == RLK_ERROR) {
		*answer = error_of("OOM command not allowed when used memory > 'maxmemory'.");
	}
	if (sim->trace) {
		sim_note("  node %u is asked to %s %.*s%s as %.4s: %s", server->index,
			 sim_op_name(command->op), (int)command->name_len, command->name,
			 command->part_count > 0 ? " and others" : "", command->token,
			 answer_name(answer->kind));
	}
	if (sim->trace && command->fence != 0) {
		sim_note("    with fencing token %+lld us by its clock, its last one is %+lld us",
			 (long long)(command->fence - clock_us(server)),
			 (long long)(sim_key_find_or_make(server, command->name, command->name_len)
					     ->fence -
				     clock_us(server)));
	}
}
