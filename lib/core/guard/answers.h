/* answers.h - a queue of answers that have been read, but that the core may not act on yet. */
#ifndef RLK_ANSWERS_H
#define RLK_ANSWERS_H

#include "../ports.h"

struct rlk_core;

struct rlk_kept_answer {
	struct rlk_request *request;
	struct rlk_answer answer; /* Its text is a copy, unless it is empty. */
};

/* The entries from first up to end are in use. */
struct rlk_answers {
	struct rlk_kept_answer *at;
	unsigned first, end, room;
};

static inline unsigned rlk_answers_count(const struct rlk_answers *answers)
{
	return answers->end - answers->first;
}

/* Appends a copy of @answer. Returns false if there is no memory. */
bool rlk_answers_add(struct rlk_core *core, struct rlk_answers *answers,
		     struct rlk_request *request, const struct rlk_answer *answer);

/* Removes the oldest entry, which must exist. Pass it to rlk_answers_done() after use. */
static inline struct rlk_kept_answer rlk_answers_take(struct rlk_answers *answers)
{
	struct rlk_kept_answer oldest = answers->at[answers->first++];

	if (answers->first == answers->end) {
		answers->first = answers->end = 0;
	}
	return oldest;
}

void rlk_answers_done(struct rlk_core *core, const struct rlk_kept_answer *kept);
/* Discards all entries, and frees the queue's memory. */
void rlk_answers_clear(struct rlk_core *core, struct rlk_answers *answers);

#endif
