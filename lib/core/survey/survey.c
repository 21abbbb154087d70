/* survey.c - ask every node once; wait for those that are still connecting.
 *
 * Answers are told from the survey's own alarm, never from the middle of an
 * event. A survey outlives its result until no request refers to it. */
#include "survey.h"

#include <string.h>

#include "../base/list.h"
#include "../kinds/parts.h"
#include "../validity.h"

#define LOOK_AGAIN_US 5000

static void bury_if_over(struct rlk_survey *survey)
{
	if (!survey->told || survey->unanswered > 0) {
		return;
	}
	RLK_LIST_REMOVE(survey);
	if (survey->name != NULL) {
		rlk_name_drop(survey->core, survey->name);
	}
	survey->gone(survey);
}

static void describe(struct rlk_asker *asker, const struct rlk_request *request,
		     struct rlk_command *command)
{
	const struct rlk_survey *survey = (const struct rlk_survey *)asker;

	if (request->op == RLK_OP_TRY) {
		return;
	}
	command->name = survey->name;
	command->look = survey->look;
	command->tail_len = survey->tail_len;
	command->several = survey->revokes && rlk_is_several(survey->name);
	command->token = survey->text;
	command->token_len = survey->text_len;
	command->ttl_ms = survey->ttl_ms;
	command->longest_ms = survey->longest_ms;
	command->cursor = survey->findings[request->node].cursor;
}

static void note(struct rlk_finding *finding, const struct rlk_answer *answer)
{
	finding->answered = answer->kind == RLK_VALUE;
	finding->in_line = finding->answered ? answer->in_line : -1;
	if (!finding->answered || !answer->held) {
		return;
	}
	finding->held = true;
	finding->remaining_ms = answer->remaining_ms;
	finding->owner_len = answer->text_len;
	memcpy(finding->owner, answer->text,
	       answer->text_len < RLK_OWNER_MAX ? answer->text_len : RLK_OWNER_MAX);
}

/* Before Redis 7, the error of a script does not begin with its code. */
static bool is_wrong_type(const struct rlk_answer *answer)
{
	static const char code[] = "WRONGTYPE";
	size_t i;

	for (i = 0; answer->kind == RLK_ERROR && i + sizeof code - 1 <= answer->text_len; i++) {
		if (memcmp(answer->text + i, code, sizeof code - 1) == 0) {
			return true;
		}
	}
	return false;
}

static void note_look(struct rlk_survey *survey, const struct rlk_node *node,
		      const struct rlk_answer *answer)
{
	struct rlk_finding *finding = &survey->findings[node->index];
	uint64_t now_us = rlk_now(survey->core);

	finding->barred = node->barred;
	finding->young = rlk_node_is_young(node, now_us);
	finding->guarded = rlk_node_guarded(node, now_us);
	finding->may_vote = rlk_node_may_vote(node, now_us);
	finding->other_type = is_wrong_type(answer);
	finding->failed = answer->kind == RLK_ERROR && !finding->other_type;
	if (answer->kind == RLK_VALUE || answer->kind == RLK_ERROR) {
		finding->rtt_us = node->rtt_us;
	}
	note(finding, answer);
}

static void heard(struct rlk_asker *asker, struct rlk_node *node, const struct rlk_request *request,
		  const struct rlk_answer *answer)
{
	struct rlk_survey *survey = (struct rlk_survey *)asker;
	struct rlk_finding *finding = &survey->findings[node->index];
	bool first = !request->late || answer->kind == RLK_SILENT;

	if (first && finding->open > 0) {
		finding->open--;
		if (request->op != RLK_OP_TRY) {
			note_look(survey, node, answer);
		}
		if (survey->heard != NULL && !survey->told) {
			survey->heard(survey, node->index, answer);
		}
		survey->unsettled -= finding->open == 0;
		if (survey->unsettled == 0 && !survey->told) {
			rlk_timer_set(&survey->core->timers, &survey->alarm, 0);
		}
	}
	if (answer->kind != RLK_SILENT || !request->sent) {
		survey->unanswered--;
		bury_if_over(survey);
	}
}

static const struct rlk_asker_kind kind = {describe, heard};

static void ask(struct rlk_survey *survey, struct rlk_node *node, enum rlk_op op, uint32_t round,
		uint64_t now_us)
{
	bool checked = op != RLK_OP_TRY && rlk_looks_for_owner(survey->look);

	if (rlk_node_ask(node, &survey->asker, op, checked, round, now_us) == RLK_YES) {
		survey->findings[node->index].open++;
		survey->unanswered++;
	}
}

/* Returns how many nodes may yet be asked. */
static unsigned ask_those_up(struct rlk_survey *survey)
{
	uint64_t now_us = rlk_now(survey->core);
	uint32_t round = ++survey->core->rounds;
	unsigned i, connecting = 0;

	for (i = 0; i < survey->node_count; i++) {
		struct rlk_node *node = &survey->core->nodes[i];
		if (survey->findings[i].asked) {
			continue;
		}
		if (node->state == RLK_CONNECTING) {
			connecting++;
			continue;
		}
		survey->findings[i].asked = true;
		ask(survey, node, survey->revokes ? RLK_OP_REVOKE : RLK_OP_INSPECT, round, now_us);
		if (survey->tries) {
			ask(survey, node, RLK_OP_TRY, 0, now_us);
		}
		survey->unsettled -= survey->findings[i].open == 0;
	}
	return connecting;
}

static void tell(struct rlk_survey *survey)
{
	survey->told = true;
	rlk_timer_stop(&survey->core->timers, &survey->alarm);
	survey->unanswered++; /* Stay until done() has returned. */
	survey->done(survey, survey->closed);
	survey->unanswered--;
	bury_if_over(survey);
}

static void look(struct rlk_survey *survey, uint64_t now_us)
{
	unsigned connecting = ask_those_up(survey);

	if (survey->closed || survey->settled || survey->unsettled == 0 ||
	    (now_us >= survey->deadline_us && connecting == survey->unsettled)) {
		tell(survey);
	} else if (connecting > 0) {
		rlk_timer_set(&survey->core->timers, &survey->alarm,
			      rlk_later(now_us, LOOK_AGAIN_US));
	}
	/* Else the last answer, or its absence, sets the alarm. */
}

static void on_alarm(struct rlk_timer *timer, uint64_t now_us)
{
	struct rlk_survey *survey = RLK_CONTAINER_OF(timer, struct rlk_survey, alarm);
	struct rlk_core *core = survey->core;

	if (timer->at_us != 0) { /* It has been waiting for logins. */
		survey->deadline_us += rlk_timers_excuse(&core->timers, timer->at_us,
							 rlk_connect_step_us(core), now_us);
	}
	look(survey, now_us);
}

void rlk_survey_start(struct rlk_survey *survey, struct rlk_core *core, struct rlk_name *name)
{
	survey->asker.kind = &kind;
	survey->core = core;
	survey->name = name;
	survey->alarm.fire = on_alarm;
	survey->node_count = survey->unsettled = core->node_count;
	survey->start_us = rlk_now(core);
	survey->deadline_us = rlk_later(survey->start_us, rlk_us(core->config.connect_timeout_ms));
	RLK_LIST_ADD(core->surveys, survey);
	/* Not at once: a callback that asks again must not keep the loop from turning. */
	rlk_timer_set(&core->timers, &survey->alarm, rlk_later(survey->start_us, RLK_NEXT_TURN_US));
}

static void free_spawned(struct rlk_survey *survey)
{
	survey->core->ports->free(survey->core->world, survey);
}

struct rlk_survey *rlk_survey_spawn(const struct rlk_survey *model, struct rlk_core *core,
				    struct rlk_name *name)
{
	size_t size = rlk_survey_size(core);
	struct rlk_survey *survey = core->ports->alloc(core->world, size + model->text_len);

	if (survey == NULL) {
		return NULL;
	}
	*survey = *model;
	survey->gone = free_spawned;
	if (model->text_len > 0) {
		survey->text = memcpy((char *)survey + size, model->text, model->text_len);
	}
	rlk_survey_start(survey, core, name != NULL ? rlk_name_hold(name) : NULL);
	return survey;
}

void rlk_survey_skip(struct rlk_survey *survey, uint32_t nodes)
{
	for (unsigned i = 0; i < survey->node_count; i++) {
		survey->findings[i].asked = (nodes >> i & 1) != 0;
		survey->unsettled -= survey->findings[i].asked;
	}
}

void rlk_survey_settle(struct rlk_survey *survey)
{
	if (!survey->settled && !survey->told) {
		survey->settled = true;
		rlk_timer_set(&survey->core->timers, &survey->alarm, 0);
	}
}

void rlk_surveys_close(struct rlk_core *core)
{
	struct rlk_survey *survey;

	for (survey = core->surveys; survey != NULL; survey = survey->next) {
		survey->closed = true;
		if (!survey->told) {
			rlk_timer_set(&core->timers, &survey->alarm, 0);
		}
	}
}
