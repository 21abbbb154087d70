/* server_queue.c - the queue for a key: the part that the scripts release and join share, as
 * lib/redis/lua has it. */
#include <string.h>

#include "core/wait/node_queue.h"
#include "judge.h"
#include "redis/wire.h"

/* As in pass_on.lua and sweep.lua. */
#define REMOVALS_MAX 500
#define STALLED_US 250000
#define READERS_WITHIN 1000

static uint64_t clock_ms(const struct sim_server *server)
{
	return sim_clock_read(&server->clock) / 1000;
}

static void remove_at(struct sim_key *key, unsigned place)
{
	if (key->line[place].copies > 0) {
		key->line[place].copies--;
		return;
	}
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

/* Returns the number of tickets ahead of @place. */
static unsigned rank_of(const struct sim_key *key, unsigned place)
{
	unsigned rank = 0;

	for (unsigned i = 0; i < place; i++) {
		rank += 1 + key->line[i].copies;
	}
	return rank;
}

static unsigned place_of(const struct sim_key *key, unsigned rank)
{
	unsigned place = 0;

	for (; rank > key->line[place].copies; place++) {
		rank -= 1 + key->line[place].copies;
	}
	return place;
}

unsigned sim_line_length(const struct sim_key *key)
{
	return rank_of(key, key->places);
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

static void insert(struct sim_key *key, const struct sim_place *place)
{
	unsigned i;

	if (key->places == SIM_PLACES) {
		key->line[0].copies = 0;
		remove_at(key, 0); /* Usually of a client that is long gone. */
	}
	for (i = key->places++; i > 0 && comes_before(place, &key->line[i - 1]); i--) {
		key->line[i] = key->line[i - 1];
	}
	key->line[i] = *place;
}

static void add(struct sim_key *key, const struct sim_command *command)
{
	struct sim_place place = {
		.caller = command->caller,
		.name = command->hash,
		.part = command->part,
		.ticket = command->ticket,
		.joined_us = sim->now_us,
		.ttl_ms = command->ttl_ms,
		.stray = command->stray,
		.shared = command->shared,
	};

	memcpy(place.token, command->token, RLK_TOKEN_LEN);
	sim_line_leave(key, command->token);
	insert(key, &place);
}

/* PUBLISH. Without @what, the message is a probe. */
static bool call(const struct sim_server *server, const struct sim_place *place,
		 const struct rlk_notification *what)
{
	struct rlk_notification words;

	if (place->gone_us != 0) {
		return sim->now_us < place->gone_us;
	}
	if (what == NULL) {
		return sim_ear_call(server->index, place->caller, NULL);
	}
	words = *what;
	words.name = place->name;
	words.part = place->part;
	words.seq = place->ticket.seq;
	return sim_ear_call(server->index, place->caller, &words);
}

static bool may_remove(const struct sim_key *key)
{
	return key->removed < REMOVALS_MAX;
}

/* Like call(), but removes the ticket of a client that is not subscribed. */
static bool stays(const struct sim_server *server, struct sim_key *key, unsigned place,
		  const struct rlk_notification *what)
{
	if (call(server, &key->line[place], what)) {
		return true;
	}
	remove_at(key, place);
	key->removed++;
	return false;
}

static void alert_next(const struct sim_server *server, struct sim_key *key, uint32_t ms)
{
	for (unsigned i = 0; i < 2 && i < sim_line_length(key) && may_remove(key);) {
		i += stays(server, key, place_of(key, i),
			   &(struct rlk_notification){.in_ms = (i + 1) * ms});
	}
}

static bool is_stalled(const struct sim_server *server, const struct sim_key *key)
{
	uint64_t now_us = sim_clock_read(&server->clock), since_us = key->line[0].ticket.since_us;

	return (now_us > since_us ? now_us - since_us : since_us - now_us) >= STALLED_US;
}

static void sweep(const struct sim_server *server, struct sim_key *key,
		  const struct sim_command *command)
{
	unsigned ahead = rank_of(key, find(key, command->token)), live = 0, at;

	if (ahead == 0 || !is_stalled(server, key)) {
		return;
	}
	at = (unsigned)(command->ticket.since_us % ahead);
	while (live < 2 && live < ahead && may_remove(key)) {
		at %= ahead;
		if (stays(server, key, place_of(key, at), NULL)) {
			at++;
			live++;
		} else {
			ahead--;
		}
	}
}

static void forget_if_over(const struct sim_server *server, struct sim_key *key)
{
	if (key->line_dies_ms <= clock_ms(server)) {
		key->places = 0;
	}
}

void sim_line_plant_at(struct sim_server *server, struct sim_key *key, uint64_t since_us,
		       unsigned count, bool shared, uint64_t gone_us)
{
	struct sim_place place = {
		.ticket = {.since_us = since_us, .keep_ms = 100},
		.stray = true,
		.shared = shared,
		.copies = count - 1,
		.gone_us = gone_us,
	};

	memset(place.token, 'v', RLK_TOKEN_LEN);
	forget_if_over(server, key);
	insert(key, &place);
	key->line_dies_ms = clock_ms(server) + sim_server_left_ms(server, key) + RLK_LINE_LIFE_MS;
	sim_line_reset_marker(key);
}

void sim_line_plant(const char *name, unsigned count, bool shared, uint64_t gone_us)
{
	for (unsigned i = 0; i < sim->node_count; i++) {
		struct sim_server *server = &sim->servers[i];

		sim_line_plant_at(server, sim_key_find_or_make(server, name, strlen(name)),
				  sim_clock_read(&sim->servers[0].clock), count, shared, gone_us);
	}
}

static bool is_callers(const struct sim_place *place, const struct sim_command *command)
{
	return command->op == RLK_OP_JOIN &&
	       memcmp(place->token, command->token, RLK_TOKEN_LEN) == 0;
}

bool sim_line_pass(struct sim_server *server, struct sim_key *key,
		   const struct sim_command *command)
{
	forget_if_over(server, key);
	while (key->places > 0 && may_remove(key)) {
		struct sim_place first = key->line[0];

		remove_at(key, 0);
		if (!is_callers(&first, command) &&
		    !call(server, &first, &(struct rlk_notification){.yours = true})) {
			key->removed++;
			continue;
		}
		memcpy(key->token, first.token, RLK_TOKEN_LEN);
		key->token_len = RLK_TOKEN_LEN;
		key->dies_ms = clock_ms(server) + first.ticket.keep_ms;
		sim_note("  node %u keeps %.*s for client %u as %.4s", server->index,
			 (int)key->name_len, key->name, first.caller, first.token);
		sim_nodes_kept(server, &first);
		alert_next(server, key, first.ticket.keep_ms);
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
		if (!verify || key->line[0].shared ||
		    (may_remove(key) && stays(server, key, 0, &look))) {
			return &key->line[0];
		}
		if (!may_remove(key)) {
			break;
		}
	}
	return NULL;
}

void sim_line_call_readers(const struct sim_server *server, struct sim_key *key,
			   const struct sim_command *command)
{
	uint32_t longest_ms = 0;

	forget_if_over(server, key);
	for (unsigned seen = 0, rank = 0; seen < READERS_WITHIN && rank < sim_line_length(key);
	     seen++) {
		unsigned i = place_of(key, rank);
		struct sim_place place = key->line[i];
		bool own = is_callers(&place, command);
		uint32_t ms = place.ticket.keep_ms;

		if (!place.shared || (!own && !may_remove(key))) {
			rank++;
		} else if (own ||
			   stays(server, key, i, &(struct rlk_notification){.yours = true})) {
			sim_shared_add(server, key, place.token, RLK_TOKEN_LEN, ms);
			sim_nodes_kept(server, &place);
			remove_at(key, i);
			longest_ms = ms > longest_ms ? ms : longest_ms;
		}
	}
	if (longest_ms > 0) {
		alert_next(server, key, longest_ms);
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
	key->removed = 0;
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
	unsigned removed = key->removed;
	const struct sim_place *first = sim_line_first(server, key, overdue);
	bool is_writer = first != NULL && !first->shared;
	bool drops = overdue && key->was_notified && is_writer && key->removed == removed;

	if ((overdue || key->due_ms == 0) && !sim_key_has_data(key, SIM_MARKER)) {
		key->due_ms = key->dies_ms + 1000;
		key->was_notified = overdue && !drops;
	}
	if (drops) {
		remove_at(key, 0);
	}
	if (first != NULL && key->places > 0 && key->line[0].shared) {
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

	key->removed = 0;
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
	} else {
		sweep(server, key, command);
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
	if (!may_remove(key)) {
		answer->remaining_ms = 1;
		return;
	}
	answer->remaining_ms = (int64_t)left;
	answer->rank =
		sim_line_has(key, command->token) ? rank_of(key, find(key, command->token)) : 0;
	answer->foreign =
		!has_marker || (sim_key_is_shared(key) ? beside_readers : is_foreign(key));
}
