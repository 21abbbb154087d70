/* identify.c - find the clients behind owner tokens.
 *
 * Each node is asked for its connections, whose names describe the client that created a token. See
 * client/identity.h. */
#include "identify.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../client/loop.h"
#include "../core/survey/survey.h"
#include "../parse/acl.h"

static bool is_ours(const struct rlk_party *party)
{
	return strlen(party->head) == RLK_TOKEN_HEAD_LEN;
}

static int compare_marks(const void *a, const void *b)
{
	return memcmp((*(struct rlk_party *const *)a)->head, (*(struct rlk_party *const *)b)->head,
		      RLK_MARK_LEN);
}

/* Returns the first party with this mark, or NULL. */
static struct rlk_party **find_first(const struct rlk_identification *all, const char *mark)
{
	size_t low = 0, high = all->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (memcmp(all->parties[middle]->head, mark, RLK_MARK_LEN) < 0) {
			low = middle + 1;
		} else {
			high = middle;
		}
	}
	return low < all->count && memcmp(all->parties[low]->head, mark, RLK_MARK_LEN) == 0
		       ? &all->parties[low]
		       : NULL;
}

static void note_refusal(struct rlk_identification *all, unsigned node,
			 const struct rlk_answer *answer)
{
	if (rlk_acl_has_command(all->client->link[node].lacks, "+client")) {
		snprintf(all->refusal, sizeof all->refusal,
			 "the user of the nodes lacks the permission +client|list");
	} else {
		snprintf(all->refusal, sizeof all->refusal, "CLIENT LIST: %.*s",
			 (int)answer->text_len, answer->text);
	}
}

/* Only the first party of each client gets its identity here. */
static void heard(struct rlk_survey *survey, unsigned node, const struct rlk_answer *answer)
{
	const char *text = answer->kind == RLK_VALUE ? answer->text : NULL, *name, *mark;

	if (answer->kind == RLK_ERROR) {
		note_refusal(survey->data, node, answer);
	}
	while (text != NULL && (name = rlk_identity_next(&text, &mark)) != NULL) {
		struct rlk_party **first = find_first(survey->data, mark);

		if (first != NULL && (*first)->identity.pid == 0) {
			rlk_identity_read(name, mark, &(*first)->identity);
		}
	}
}

static const char *why_unknown(const struct rlk_identification *all, const struct rlk_party *party)
{
	if (party->identity.pid != 0) {
		return "";
	}
	if (!is_ours(party)) {
		return "its owner token comes from another library, or was supplied by the program";
	}
	return all->refusal[0] != '\0' ? all->refusal : "it is not connected any more";
}

static void complete(const struct rlk_identification *all, struct rlk_party *party, uint64_t now_s)
{
	struct redlock_client_info *info = &party->info;

	if (info->role != REDLOCK_ROLE_WAITING) {
		info->asked_ms =
			party->identity.pid != 0
				? 1000 * (int64_t)rlk_asked_read(party->head + RLK_MARK_LEN, now_s)
				: -1;
	}
	info->host = party->identity.host;
	info->user = party->identity.user;
	info->purpose = party->identity.purpose;
	info->pid = party->identity.pid;
	info->unknown = why_unknown(all, party);
	party->head[8] = '\0'; /* A longer prefix would add no information. */
	info->token = party->head;
}

static void finish(struct rlk_identification *all, int status)
{
	uint64_t now_s = all->client->core.ports->wall_us(all->client) / 1000000;

	for (size_t i = 1; i < all->count; i++) {
		if (compare_marks((void *)&all->parties[i - 1], (void *)&all->parties[i]) == 0) {
			all->parties[i]->identity = all->parties[i - 1]->identity;
		}
	}
	for (size_t i = 0; i < all->count; i++) {
		complete(all, all->parties[i], now_s);
	}
	all->done(all, status);
}

static void done(struct rlk_survey *survey, bool closed)
{
	struct rlk_identification *all = survey->data;

	finish(all, closed ? rlk_client_refusal(all->client) : 0);
}

void rlk_identify(struct rlk_identification *all)
{
	const struct rlk_survey survey = {
		.look = RLK_LOOK_CLIENTS, .heard = heard, .done = done, .data = all};
	bool any_is_ours = false;

	for (size_t i = 0; i < all->count; i++) {
		any_is_ours = any_is_ours || is_ours(all->parties[i]);
	}
	if (!any_is_ours) {
		finish(all, 0);
		return;
	}
	/* NOLINTNEXTLINE(*-sizeof-expression): it is an array of pointers. */
	qsort((void *)all->parties, all->count, sizeof *all->parties, compare_marks);
	if (rlk_survey_spawn(&survey, &all->client->core, NULL) == NULL) {
		finish(all, REDLOCK_ENOMEM);
		return;
	}
	rlk_client_wake(all->client);
}
