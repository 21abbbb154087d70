/* answers.c - a queue of answers that have been read, but that the core may not act on yet.
 *
 * Almost every grant passes through such a queue, so it is an array that is kept for reuse. It
 * never has more entries than its node has requests. */
#include "answers.h"

#include <string.h>

#include "../cluster.h"

#define ROOM_MIN 8

static bool grow(struct rlk_cluster *cluster, struct rlk_answers *answers)
{
	unsigned count = rlk_answers_count(answers), room = 2 * count + ROOM_MIN;
	struct rlk_kept_answer *at = cluster->ports->alloc(cluster->world, room * sizeof *at);

	if (at == NULL) {
		return false;
	}
	if (answers->at != NULL) {
		memcpy(at, answers->at + answers->first, count * sizeof *at);
		cluster->ports->free(cluster->world, answers->at);
	}
	*answers = (struct rlk_answers){.at = at, .end = count, .room = room};
	return true;
}

bool rlk_answers_add(struct rlk_cluster *cluster, struct rlk_answers *answers,
		     struct rlk_request *request, const struct rlk_answer *answer)
{
	struct rlk_kept_answer *kept;
	char *text;

	if (answers->end == answers->room && !grow(cluster, answers)) {
		return false;
	}
	kept = &answers->at[answers->end];
	*kept = (struct rlk_kept_answer){request, *answer};
	kept->answer.text = "";
	if (answer->text_len > 0) {
		text = cluster->ports->alloc(cluster->world, answer->text_len + 1);
		if (text == NULL) {
			return false;
		}
		kept->answer.text = memcpy(text, answer->text, answer->text_len);
	}
	answers->end++;
	return true;
}

void rlk_answers_done(struct rlk_cluster *cluster, const struct rlk_kept_answer *kept)
{
	if (kept->answer.text_len > 0) {
		cluster->ports->free(cluster->world, (char *)kept->answer.text);
	}
}

void rlk_answers_clear(struct rlk_cluster *cluster, struct rlk_answers *answers)
{
	unsigned i;

	for (i = answers->first; i < answers->end; i++) {
		rlk_answers_done(cluster, &answers->at[i]);
	}
	if (answers->at != NULL) {
		cluster->ports->free(cluster->world, answers->at);
	}
	*answers = (struct rlk_answers){0};
}
