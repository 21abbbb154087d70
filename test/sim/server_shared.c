/* server_shared.c - readers, who have a key together, as the scripts for them in lib/redis/lua
 * have it: each is there until its own end, and the key, which has no reader's token, until the
 * last one's. */
#include <string.h>

#include "core/wait/node_queue.h"
#include "redis/wire.h"
#include "sim.h"

static uint64_t clock_ms(const struct sim_server *server)
{
	return sim_clock_read(&server->clock) / 1000;
}

bool sim_key_is_shared(const struct sim_key *key)
{
	return sim_key_is(key, REDLOCK_OWNER_READERS, sizeof REDLOCK_OWNER_READERS - 1);
}

/* NULL: it is none of them. */
static struct sim_reader *find(struct sim_key *key, const char *token, size_t len)
{
	unsigned i;

	for (i = 0; i < key->reader_count; i++) {
		if (key->readers[i].token_len == len &&
		    memcmp(key->readers[i].token, token, len) == 0) {
			return &key->readers[i];
		}
	}
	return NULL;
}

static void remove_reader(struct sim_key *key, struct sim_reader *reader)
{
	*reader = key->readers[--key->reader_count];
}

static void end_those_over(struct sim_key *key, uint64_t now_ms)
{
	unsigned i;

	for (i = key->reader_count; i-- > 0;) {
		if (key->readers[i].ends_ms <= now_ms) {
			remove_reader(key, &key->readers[i]);
		}
	}
}

uint64_t sim_key_until_ms(const struct sim_key *key, const char *token, size_t len)
{
	const struct sim_reader *reader;

	if (sim_key_is(key, token, len)) {
		return key->dies_ms;
	}
	reader = sim_key_is_shared(key) ? find((struct sim_key *)key, token, len) : NULL;
	if (reader == NULL) {
		return 0;
	}
	return reader->ends_ms < key->dies_ms ? reader->ends_ms : key->dies_ms;
}

/* The key ends with the last of them. */
static void end_with_last(struct sim_key *key)
{
	unsigned i;

	key->dies_ms = 0;
	for (i = 0; i < key->reader_count; i++) {
		if (key->readers[i].ends_ms > key->dies_ms) {
			key->dies_ms = key->readers[i].ends_ms;
		}
	}
}

static void lengthen(const struct sim_server *server, struct sim_key *key,
		     struct sim_reader *reader, uint32_t ttl_ms)
{
	uint64_t ends_ms = clock_ms(server) + ttl_ms;

	if (reader->ends_ms < ends_ms) {
		reader->ends_ms = ends_ms;
	}
	end_with_last(key);
}

bool sim_shared_add(const struct sim_server *server, struct sim_key *key, const char *token,
		    size_t len, uint32_t ms)
{
	struct sim_reader *reader;

	end_those_over(key, clock_ms(server));
	reader = find(key, token, len);
	if (reader == NULL) {
		if (key->reader_count == SIM_READERS) {
			return false;
		}
		reader = &key->readers[key->reader_count++];
		*reader = (struct sim_reader){.token_len = len};
		memcpy(reader->token, token, len);
	}
	sim_key_set(server, key, REDLOCK_OWNER_READERS, sizeof REDLOCK_OWNER_READERS - 1, 0);
	lengthen(server, key, reader, ms);
	return true;
}

static bool is_reserved(const struct sim_server *server, const struct sim_key *key,
			const struct sim_command *command)
{
	return command->ticket.seq != 0 && sim_server_left_ms(server, key) > 0 &&
	       sim_key_is(key, command->token, command->token_len);
}

/* Sets @turn if a reader is first in the queue. */
static bool is_refused(struct sim_server *server, struct sim_key *key,
		       const struct sim_command *command, struct rlk_answer *answer, bool *turn)
{
	uint64_t left = sim_server_left_ms(server, key);
	const struct sim_reader *own = find(key, command->token, command->token_len);
	bool is_new = command->ticket.seq == 0;
	uint64_t now_ms = clock_ms(server);
	const struct sim_place *first;

	answer->kind = RLK_NO;
	answer->remaining_ms = left > 0 ? (int64_t)left : -1;
	if (left > 0 && !sim_key_is_shared(key)) {
		return true;
	}
	if (command->op != RLK_OP_ACQUIRE) {
		return false;
	}
	if (is_new && own != NULL && own->ends_ms > now_ms) {
		answer->remaining_ms = (int64_t)(own->ends_ms - now_ms);
		return true;
	}
	if (is_new && left == 0 && sim_line_pass(server, key, command)) {
		answer->remaining_ms = (int64_t)sim_server_left_ms(server, key);
		return true;
	}
	first = sim_line_first(server, key, is_new);
	*turn = first != NULL && first->shared;
	return first != NULL && !*turn &&
	       (is_new || (left > 0 && sim_line_has(key, command->token)));
}

/* RLK_SCRIPT_SHARE. */
void sim_shared_set(struct sim_server *server, struct sim_key *key,
		    const struct sim_command *command, struct rlk_answer *answer)
{
	bool turn = is_reserved(server, key, command);

	key->removed = 0;
	if (sim_key_has_data(key, SIM_READER_SET) &&
	    (turn || sim_server_left_ms(server, key) == 0 || sim_key_is_shared(key))) {
		answer->kind = RLK_OTHER_DATA;
		return;
	}
	if (!turn && is_refused(server, key, command, answer, &turn)) {
		return;
	}
	if (!sim_shared_add(server, key, command->token, command->token_len, command->ttl_ms)) {
		answer->kind = RLK_ERROR; /* It has no memory for more. */
		return;
	}
	if (command->ticket.seq != 0) {
		sim_line_leave(key, command->token);
	}
	if (turn) {
		sim_line_call_readers(server, key, command);
	}
	answer->kind = RLK_YES;
}

/* RLK_SCRIPT_SHARED_EXTEND. A reader that is refused is removed for good. */
void sim_shared_extend(const struct sim_server *server, struct sim_key *key,
		       const struct sim_command *command, struct rlk_answer *answer)
{
	uint64_t left = sim_server_left_ms(server, key);
	struct sim_reader *reader = find(key, command->token, command->token_len);

	if ((left > 0 && !sim_key_is_shared(key)) || left == 0 || reader == NULL ||
	    reader->ends_ms <= clock_ms(server)) {
		answer->kind = left > 0 && !sim_key_is_shared(key) ? RLK_NO : RLK_MISSING;
		if (reader != NULL) {
			remove_reader(key, reader);
		}
	} else {
		lengthen(server, key, reader, command->ttl_ms);
		answer->kind = RLK_YES;
	}
}

/* RLK_SCRIPT_SHARED_RELEASE. */
void sim_shared_release(struct sim_server *server, struct sim_key *key,
			const struct sim_command *command, struct rlk_answer *answer)
{
	bool shared = sim_server_left_ms(server, key) > 0 && sim_key_is_shared(key);
	bool reserved = is_reserved(server, key, command);
	struct sim_reader *own;

	if (command->ticket.seq != 0) {
		sim_line_leave(key, command->token);
	}
	end_those_over(key, clock_ms(server));
	own = find(key, command->token, command->token_len);
	answer->kind = (shared || reserved) && own != NULL ? RLK_YES : RLK_NO;
	if (own != NULL) {
		remove_reader(key, own);
	}
	if (!shared && !reserved) {
		return;
	}
	end_with_last(key);
	if (key->reader_count == 0 || reserved) {
		key->dies_ms = 0;
		answer->passed = sim_line_release(server, key, command) && own != NULL;
	}
}
