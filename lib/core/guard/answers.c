/* answers.c - a queue of answers that have been read, but that the core may not act on yet.
 *
 * Almost every grant passes through such a queue, so it is an array that is kept for reuse. It
 * never has more entries than its node has requests. */
#include "answers.h"

#include <string.h>

#include "../core.h"

#define ROOM_MIN 8

static bool grow(struct rlk_core *core, struct rlk_answers *answers)
{
	unsigned count = rlk_answers_count(answers), room = 2 * count + ROOM_MIN;
	struct rlk_kept_answer *at = core->ports->alloc(core->world, room * sizeof *at);

	if (at == NULL) {
		return false;
	}
	if (answers->at != NULL) {
		memcpy(at, answers->at + answers->first, count * sizeof *at);
		core->ports->free(core->world, answers->at);
	}
	*answers = (struct rlk_answers){.at = at, .end = count, .room = room};
	return true;
}

bool rlk_answers_add(struct rlk_core *core, struct rlk_answers *answers,
		     struct rlk_request *request, const struct rlk_answer *answer)
{
	struct rlk_kept_answer *kept;
	char *text;

	if (answers->end == answers->room && !grow(core, answers)) {
		return false;
	}
	kept = &answers->at[answers->end];
	*kept = (struct rlk_kept_answer){request, *answer};
	kept->answer.text = "";
	if (answer->text_len > 0) {
		text = core->ports->alloc(core->world, answer->text_len + 1);
		if (text == NULL) {
			return false;
		}
		kept->answer.text = memcpy(text, answer->text, answer->text_len);
	}
	answers->end++;
	return true;
}

void rlk_answers_done(struct rlk_core *core, const struct rlk_kept_answer *kept)
{
	if (kept->answer.text_len > 0) {
		core->ports->free(core->world, (char *)kept->answer.text);
	}
}

void rlk_answers_clear(struct rlk_core *core, struct rlk_answers *answers)
{
	unsigned i;

	for (i = answers->first; i < answers->end; i++) {
		rlk_answers_done(core, &answers->at[i]);
	}
	if (answers->at != NULL) {
		core->ports->free(core->world, answers->at);
	}
	*answers = (struct rlk_answers){0};
}
