/* server_queue.c - the queue for a key: the part that the scripts release and join share, as
 * lib/redis/lua has it. */
#include <string.h>

#include "core/node_queue.h"
#include "judge.h"
#include "redis/wire.h"

static uint64_t clock_ms(const struct sim_server *server)
{
	return sim_clock_read(&server->clock) / 1000;
}

static void remove_at(struct sim_key *key, unsigned place)
{
	memmove(&key->line[place], &key->line[place + 1],
		(key->places - place - 1) * sizeof key->line[0]);
	key->places--;
}

static unsigned find(const struct sim_key *key, const char *token)
{
	unsigned i;

	for (i = 0; i < key->places; i++) {
		if (memcmp(key->line[i].token, token, RLK_TOKEN_LEN) == 0) {
			break;
		}
	}
	return i;
}

bool sim_line_has(const struct sim_key *key, const char *token)
{
	return find(key, token) < key->places;
}

void sim_line_leave(struct sim_key *key, const char *token)
{
	unsigned place = find(key, token);

	if (place < key->places) {
		remove_at(key, place);
	}
}

static bool comes_before(const struct sim_place *a, const struct sim_place *b)
{
	return a->ticket.since_us != b->ticket.since_us
		       ? a->ticket.since_us < b->ticket.since_us
		       : memcmp(a->token, b->token, RLK_TOKEN_LEN) < 0;
}

static void add(struct sim_key *key, const struct sim_command *command)
{
	struct sim_place place = {
		.caller = command->caller,
		.name = command->hash,
		.ticket = command->ticket,
		.joined_us = sim->now_us,
		.ttl_ms = command->ttl_ms,
		.stray = command->stray,
		.shared = command->shared,
	};
	unsigned i;

	memcpy(place.token, command->token, RLK_TOKEN_LEN);
	sim_line_leave(key, command->token);
	if (key->places == SIM_PLACES) {
		remove_at(key, 0); /* Usually of a client that is long gone. */
	}
	for (i = key->places++; i > 0 && comes_before(&place, &key->line[i - 1]); i--) {
		key->line[i] = key->line[i - 1];
	}
	key->line[i] = place;
}

/* PUBLISH. */
static bool call(const struct sim_server *server, const struct sim_place *place,
		 const struct rlk_notification *what)
{
	struct rlk_notification words = *what;

	words.name = place->name;
	words.seq = place->ticket.seq;
	return sim_ear_call(server->index, place->caller, &words);
}

static void forget_if_over(const struct sim_server *server, struct sim_key *key)
{
	if (key->line_dies_ms <= clock_ms(server)) {
		key->places = 0;
	}
}

bool sim_line_pass(struct sim_server *server, struct sim_key *key,
		   const struct sim_command *command)
{
	struct sim_place first;
	unsigned i;

	forget_if_over(server, key);
	while (key->places > 0) {
		bool own;
		first = key->line[0];
		remove_at(key, 0);
		own = command->op == RLK_OP_JOIN &&
		      memcmp(first.token, command->token, RLK_TOKEN_LEN) == 0;
		if (!own && !call(server, &first, &(struct rlk_notification){.yours = true})) {
			continue;
		}
		memcpy(key->token, first.token, RLK_TOKEN_LEN);
		key->token_len = RLK_TOKEN_LEN;
		key->dies_ms = clock_ms(server) + first.ticket.keep_ms;
		sim_note("  node %u keeps %.*s for client %u as %.4s", server->index,
			 (int)key->name_len, key->name, first.caller, first.token);
		sim_nodes_kept(server, &first);
		for (i = 0; i < key->places && i < 2; i++) {
			call(server, &key->line[i],
			     &(struct rlk_notification){.in_ms = (i + 1) * first.ticket.keep_ms});
		}
		return true;
	}
	return false;
}

const struct sim_place *sim_line_first(const struct sim_server *server, struct sim_key *key,
				       bool verify)
{
	uint64_t left_ms = sim_server_left_ms(server, key);
	struct rlk_notification look = {.in_ms = left_ms > 0 ? (uint32_t)left_ms : 1};

	forget_if_over(server, key);
	while (key->places > 0) {
		if (!verify || key->line[0].shared || call(server, &key->line[0], &look)) {
			return &key->line[0];
		}
		remove_at(key, 0);
	}
	return NULL;
}

void sim_line_call_readers(const struct sim_server *server, struct sim_key *key,
			   const struct sim_command *command)
{
	uint32_t longest_ms = 0;

	forget_if_over(server, key);
	for (unsigned i = 0; i < key->places;) {
		struct sim_place place = key->line[i];
		uint32_t ms = place.ticket.keep_ms;

		if (!place.shared) {
			i++;
			continue;
		}
		sim_shared_add(server, key, place.token, RLK_TOKEN_LEN, ms);
		sim_nodes_kept(server, &place);
		remove_at(key, i);
		if (command->op != RLK_OP_JOIN ||
		    memcmp(place.token, command->token, RLK_TOKEN_LEN) != 0) {
			call(server, &place, &(struct rlk_notification){.yours = true});
		}
		longest_ms = ms > longest_ms ? ms : longest_ms;
	}
	for (unsigned i = 0; i < key->places && i < 2 && longest_ms > 0; i++) {
		call(server, &key->line[i],
		     &(struct rlk_notification){.in_ms = (i + 1) * longest_ms});
	}
}

void sim_line_update_marker(struct sim_key *key)
{
	if (key->places == 0) {
		key->wait_dies_ms = key->due_ms = 0;
	}
}

void sim_line_reset_marker(struct sim_key *key)
{
	key->is_unmarked = sim_key_has_data(key, SIM_MARKER);
	key->wait_dies_ms = key->is_unmarked ? 0 : key->line_dies_ms;
	key->due_ms = 0;
}

bool sim_line_release(struct sim_server *server, struct sim_key *key,
		      const struct sim_command *command)
{
	sim_line_reset_marker(key);
	return sim_line_pass(server, key, command);
}

static bool is_foreign(const struct sim_key *key)
{
	size_t i;

	for (i = 0; i < key->token_len; i++) {
		if (strchr(RLK_TOKEN_LETTERS, key->token[i]) == NULL) {
			return true;
		}
	}
	return key->token_len != RLK_TOKEN_LEN;
}

static void wait_beside_readers(const struct sim_server *server, struct sim_key *key,
				const struct sim_command *command)
{
	bool overdue = key->due_ms != 0 && key->due_ms < clock_ms(server);
	unsigned places = key->places;
	bool is_writer = !sim_line_first(server, key, overdue)->shared;
	bool drops = overdue && key->was_notified && is_writer && key->places == places;

	if ((overdue || key->due_ms == 0) && !sim_key_has_data(key, SIM_MARKER)) {
		key->due_ms = key->dies_ms + 1000;
		key->was_notified = overdue && !drops;
	}
	if (drops) {
		remove_at(key, 0);
	}
	if (key->line[0].shared) {
		sim_line_call_readers(server, key, command);
	}
}

/* The key of the queue has other data, so the client polls. */
static void wait_without_queue(const struct sim_server *server, struct sim_key *key,
			       const struct sim_command *command, struct rlk_answer *answer)
{
	uint64_t left = sim_server_left_ms(server, key);

	if (left == 0) {
		sim_key_set(server, key, command->token, RLK_TOKEN_LEN, command->ticket.keep_ms);
	}
	if (sim_key_is(key, command->token, RLK_TOKEN_LEN) ||
	    (command->shared && sim_key_is_shared(key))) {
		answer->kind = RLK_YES;
		return;
	}
	answer->kind = RLK_NO;
	answer->remaining_ms = (int64_t)left;
	answer->foreign = true;
}

/* RLK_SCRIPT_JOIN and RLK_SCRIPT_SHARED_JOIN. */
void sim_line_join(struct sim_server *server, struct sim_key *key,
		   const struct sim_command *command, struct rlk_answer *answer)
{
	bool beside_readers =
		command->shared && sim_server_left_ms(server, key) > 0 && sim_key_is_shared(key);
	bool has_marker = !sim_key_has_data(key, SIM_MARKER);
	uint64_t left, dies_ms, had_ms;

	if (sim_key_has_data(key, SIM_LINE)) {
		wait_without_queue(server, key, command, answer);
		return;
	}
	if (!beside_readers || key->wait_dies_ms <= clock_ms(server)) {
		key->due_ms = 0;
	}
	forget_if_over(server, key);
	had_ms = key->places == 0 ? 0 : key->line_dies_ms;
	dies_ms = clock_ms(server) + sim_server_left_ms(server, key) + RLK_LINE_LIFE_MS;
	add(key, command);
	if (sim_server_left_ms(server, key) == 0) {
		key->line_dies_ms = UINT64_MAX; /* For as long as this script takes. */
		sim_line_pass(server, key, command);
	}
	left = sim_server_left_ms(server, key);
	key->line_dies_ms = dies_ms > had_ms ? dies_ms : had_ms;
	key->is_unmarked = !has_marker;
	key->wait_dies_ms = has_marker ? key->line_dies_ms : 0;
	if (beside_readers) {
		wait_beside_readers(server, key, command);
	}
	if (left > 0 && sim_server_has(server, command)) {
		sim_line_leave(key, command->token);
		answer->kind = RLK_YES;
		return;
	}
	answer->kind = RLK_NO;
	answer->remaining_ms = (int64_t)left;
	answer->rank = find(key, command->token);
	answer->foreign =
		!has_marker || (sim_key_is_shared(key) ? beside_readers : is_foreign(key));
}
