/* runs.c - what a node does with the token of a job that is done: lib/core/keys/token_run.h.
 *
 * sim_key_is() takes all forms of such a token for the same, as the scripts run_*.lua do. So the
 * ordinary commands serve, and only the marking is left to do. */
#include "core/keys/token_run.h"
#include "sim.h"

/* Returns how many of the command's keys have another owner, and sets @ours to the others that
 * exist. */
static unsigned find_keys(struct sim_server *server, const struct sim_command *command,
			  struct sim_key **ours)
{
	unsigned others = 0;

	for (unsigned i = 0; i < sim_command_parts(command); i++) {
		struct sim_command one;
		const struct sim_command *part = sim_command_part(command, i, &one);
		struct sim_key *key = sim_key_find_or_make(server, part->name, part->name_len);
		bool exists = sim_server_left_ms(server, key) > 0;

		ours[i] =
			exists && sim_key_is(key, command->token, command->token_len) ? key : NULL;
		others += exists && ours[i] == NULL;
	}
	return others;
}

/* RLK_SCRIPT_RUN_EXTEND, without the extension. */
enum rlk_answer_kind sim_run_mark_done(struct sim_server *server, const struct sim_command *command)
{
	struct sim_key *ours[SIM_PARTS_MAX] = {0};
	enum rlk_answer_kind kind = RLK_YES;

	if (find_keys(server, command, ours) > 0) {
		return RLK_NO;
	}
	for (unsigned i = 0; i < SIM_PARTS_MAX && i < sim_command_parts(command); i++) {
		if (ours[i] != NULL) {
			ours[i]->token[RLK_RUN_STATE_AT] =
				command->stays ? RLK_RUN_LEFT : RLK_RUN_DONE;
		} else {
			kind = RLK_NO;
		}
	}
	return kind;
}
