/* server_native.c - a node whose users have no right to scripts, and what it does for them: SET
 * with NX or IFEQ, as lib/redis/encode.c sends it. */
#include "sim.h"

void sim_native_execute(const struct sim_server *server, struct sim_key *key,
			const struct sim_command *command, struct rlk_answer *answer)
{
	bool there = sim_server_left_ms(server, key) > 0;
	bool ours = there && sim_key_is(key, command->token, command->token_len);
	/* It cannot look at the end that the key has. */
	uint32_t longest_ms =
		command->ttl_ms > command->longest_ms ? command->ttl_ms : command->longest_ms;

	answer->kind = RLK_NO;
	switch (command->op) {
	case RLK_OP_ACQUIRE:
	case RLK_OP_REPAIR:
		if (!there) {
			sim_key_set(server, key, command->token, command->token_len,
				    command->ttl_ms);
			answer->kind = RLK_YES;
		}
		break;
	case RLK_OP_EXTEND:
		if (ours && command->ttl_ms != RLK_TTL_UNCHANGED) { /* That is a GET. */
			sim_key_set(server, key, command->token, command->token_len, longest_ms);
		}
		answer->kind = ours ? RLK_YES : there ? RLK_NO : RLK_MISSING;
		break;
	case RLK_OP_RELEASE:
		if (ours) {
			key->dies_ms = 0;
			answer->kind = RLK_YES;
		}
		break;
	default:
		answer->kind = RLK_ERROR; /* NOPERM */
		break;
	}
}
