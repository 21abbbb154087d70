/* survey.h - look at every node once: is it well, would it grant a lock, and which owner has a key
 * there? */
#ifndef RLK_SURVEY_H
#define RLK_SURVEY_H

#include <string.h>

#include "../core.h"
#include "../keys/token_run.h"

#define RLK_OWNER_MAX 256

struct rlk_finding {
	bool asked, answered, held;
	bool failed;	 /* It has answered with an error. */
	bool other_type; /* The key exists, but is no string, so it has no owner to read. */
	/* The node's state when it answered. A lost connection or a later log-in says nothing about
	 * the server that gave the answer. */
	bool barred, young, guarded, may_vote;
	uint8_t open; /* Requests whose answer the result waits for. */
	uint32_t rtt_us;
	int64_t remaining_ms;
	int32_t in_line;
	uint64_t cursor; /* The question, for RLK_LOOK_SCAN. */
	size_t owner_len;
	char owner[RLK_OWNER_MAX]; /* The beginning of it, if it is longer. */
};

struct rlk_survey {
	struct rlk_asker asker;
	struct rlk_survey *next, **at; /* All surveys of the core: list.h. */
	struct rlk_core *core;
	struct rlk_name *name; /* NULL: the nodes alone. */
	struct rlk_timer alarm;
	uint64_t start_us, deadline_us;
	unsigned node_count; /* Of those that there were at its start. */
	unsigned unanswered; /* Requests that are still to be heard of. */
	unsigned unsettled;  /* Nodes that the result waits for. */
	bool told, closed;
	bool settled; /* The asker knows enough: see rlk_survey_settle(). */
	bool tries;   /* Have each node say, too, whether it would grant a lock: node->refusal. */
	uint8_t look; /* What to ask for: enum rlk_look. */
	bool revokes; /* Send REVOKE, whose answer has the mark as the owner. */
	/* These five are as in struct rlk_command, where the text is the token. */
	uint16_t tail_len;
	uint32_t ttl_ms, longest_ms;
	const char *text;
	size_t text_len;
	void *data; /* The asker's. */
	/* An answer or an error, also to TRY; may be NULL. Never called after done. */
	void (*heard)(struct rlk_survey *survey, unsigned node, const struct rlk_answer *answer);
	/* All is known, or as much as will be; called once. */
	void (*done)(struct rlk_survey *survey, bool closed);
	/* Nothing refers to it any more. */
	void (*gone)(struct rlk_survey *survey);
	struct rlk_finding findings[]; /* One for each node that there can be. */
};

static inline bool rlk_is_same_owner(const struct rlk_finding *a, const struct rlk_finding *b)
{
	size_t len = a->owner_len < RLK_OWNER_MAX ? a->owner_len : RLK_OWNER_MAX;

	return a->owner_len == b->owner_len && rlk_token_is_same(a->owner, b->owner, len);
}

static inline size_t rlk_survey_size(const struct rlk_core *core)
{
	return sizeof(struct rlk_survey) + core->room * sizeof(struct rlk_finding);
}

/* @survey: zeroed memory of rlk_survey_size(), with its callbacks and look set; takes over @name.
 */
void rlk_survey_start(struct rlk_survey *survey, struct rlk_core *core, struct rlk_name *name);
/* Start a copy of @model, with a copy of its text and another reference to @name, which may be
 * NULL. The survey frees itself. Returns NULL if out of memory. */
struct rlk_survey *rlk_survey_spawn(const struct rlk_survey *model, struct rlk_core *core,
				    struct rlk_name *name);
/* Do not ask these nodes. Call this right after the start. */
void rlk_survey_skip(struct rlk_survey *survey, uint32_t nodes);
/* Wait for no other node: done() follows soon. heard() may call this. */
void rlk_survey_settle(struct rlk_survey *survey);
/* End all surveys, as closed. */
void rlk_surveys_close(struct rlk_core *core);

#endif
