/* server_revoke.c - what a node does to revoke a lease, as lua/revoke.lua does. */
#include "core/validity.h"
#include "sim.h"

static const char *lease_of(const struct sim_key *key)
{
	if (sim_key_is_shared(key)) {
		return RLK_LEASE_OF_READERS;
	}
	return rlk_token_is_generated(key->token, key->token_len) ? key->token : NULL;
}

static bool is_id(const char *id, const char *token)
{
	return id != NULL && memcmp(id, token, RLK_LEASE_ID_LEN) == 0;
}

bool sim_key_is_mark_of(const struct sim_key *key, const char *token, size_t len, bool shared)
{
	return rlk_token_is_mark(key->token, key->token_len) &&
	       (shared ? is_id(key->token, RLK_LEASE_OF_READERS)
		       : len == RLK_TOKEN_LEN && is_id(key->token, token));
}

static struct sim_key *key_of(struct sim_server *server, const struct sim_command *command,
			      unsigned i)
{
	struct sim_command one;
	const struct sim_command *part = sim_command_part(command, i, &one);

	return sim_key_find_or_make(server, part->name, part->name_len);
}

static bool has_note(const struct sim_server *server, const struct sim_key *key, const char *token)
{
	for (unsigned i = 0; i < SIM_DELETIONS; i++) {
		if (key->deletions[i].dies_ms > sim_clock_read(&server->clock) / 1000 &&
		    is_id(key->deletions[i].lease_id, token)) {
			return true;
		}
	}
	return false;
}

bool sim_revoke_has_deleted(struct sim_server *server, const struct sim_command *command)
{
	bool is_run_extend = command->stays || (command->op == RLK_OP_EXTEND &&
						rlk_token_run(command->token, command->token_len) !=
							RLK_RUN_UNMARKED &&
						(command->finished || command->supplied));

	for (unsigned i = 0; is_run_extend && i < sim_command_parts(command); i++) {
		const struct sim_key *key = key_of(server, command, i);

		if (sim_server_left_ms(server, key) == 0 && has_note(server, key, command->token)) {
			return true;
		}
	}
	return false;
}

static void delete_record(struct sim_server *server, struct sim_key *key,
			  const struct sim_command *command)
{
	struct sim_deletion *note = key->deletions;

	for (unsigned i = 1; i < SIM_DELETIONS; i++) {
		note = key->deletions[i].dies_ms < note->dies_ms ? &key->deletions[i] : note;
	}
	if (!has_note(server, key, command->token)) {
		memcpy(note->lease_id, command->token, RLK_LEASE_ID_LEN);
		note->dies_ms = key->dies_ms;
	}
	if (!sim_line_release(server, key, command)) {
		key->dies_ms = 0;
	}
}

void sim_revoke_execute(struct sim_server *server, const struct sim_command *command,
			struct rlk_answer *answer)
{
	uint64_t longest_ms = 0;
	unsigned count = 0;

	for (unsigned i = 0; i < sim_command_parts(command); i++) {
		struct sim_key *key = key_of(server, command, i);
		uint64_t left_ms = sim_server_left_ms(server, key);

		if (left_ms == 0 || !is_id(lease_of(key), command->token)) {
			count += has_note(server, key, command->token);
			continue;
		}
		count++;
		if (rlk_token_run(key->token, key->token_len) == RLK_RUN_DONE) {
			delete_record(server, key, command);
			continue;
		}
		left_ms = rlk_min_us(left_ms + 1, command->longest_ms);
		longest_ms = rlk_max_us(longest_ms, left_ms);
		sim_key_set(server, key, command->token, RLK_TOKEN_LEN,
			    (uint32_t)rlk_max_us(left_ms, command->ttl_ms));
	}
	*answer = (struct rlk_answer){.kind = RLK_VALUE, .remaining_ms = -1};
	if (count == sim_command_parts(command)) {
		answer->held = true;
		answer->text = command->token;
		answer->text_len = RLK_TOKEN_LEN;
		answer->remaining_ms = (int64_t)longest_ms;
	}
}
