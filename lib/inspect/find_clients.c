/* find_clients.c - redlock_find_clients(): the clients that hold a resource or wait for it.
 *
 * Each node is asked for its owner tokens, and a token counts if a quorum reports it. identify.c
 * then finds the clients that created those tokens. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../client/loop.h"
#include "../client/memory.h"
#include "../core/survey/survey.h"
#include "identify.h"

#define DIGEST_LEN 8 /* Too short to reveal the token. */

/* A client that holds the resource or waits for it, as the nodes have reported it so far. */
struct party {
	struct rlk_party who; /* Must be the first member. */
	char digest[DIGEST_LEN + 1];
	uint32_t node_mask; /* A bit mask of the nodes that report this client. */
	uint64_t since_us;  /* When the client began to wait, by the clocks of the nodes. */
	int64_t left_ms[REDLOCK_NODES_MAX];
	struct party *next;
};

/* One call of redlock_find_clients(). */
struct search {
	redlock_clients_cb cb;
	void *data;
	int status;
	struct party *first; /* All that were found so far, in no order. */
	int64_t readers[REDLOCK_NODES_MAX], waiting[REDLOCK_NODES_MAX];
	size_t found, answers;
	struct rlk_identification all; /* The parties that are on a quorum of the nodes. */
	const struct redlock_client_info **list; /* The same, in order. */
};

/* ---- Parsing owner tokens -------------------------------------------------------------------- */

static enum redlock_role role_of(char kind)
{
	switch (kind) {
	case 'h':
		return REDLOCK_ROLE_HOLDER;
	case 'r':
		return REDLOCK_ROLE_READER;
	case 'p':
		return REDLOCK_ROLE_PERMIT;
	default:
		return REDLOCK_ROLE_WAITING;
	}
}

/* Find a party that another node has already reported, or add it. Returns NULL if out of memory. */
static struct party *find(struct search *search, enum redlock_role role, unsigned slot,
			  const char *digest, const char *head)
{
	struct party *party;

	for (party = search->first; party != NULL; party = party->next) {
		if (party->who.info.role == role && party->who.info.slot == slot &&
		    strcmp(party->digest, digest) == 0 && strcmp(party->who.head, head) == 0) {
			return party;
		}
	}
	party = rlk_calloc(search->all.client, sizeof *party);
	if (party == NULL) {
		return NULL;
	}
	memset(party->left_ms, -1, sizeof party->left_ms);
	party->who.info.role = role;
	party->who.info.slot = slot;
	snprintf(party->digest, sizeof party->digest, "%s", digest);
	snprintf(party->who.head, sizeof party->who.head, "%s", head);
	party->who.info.lease = (uint32_t)strtoul(digest, NULL, 16);
	party->next = search->first;
	search->first = party;
	search->found++;
	return party;
}

/* Parse "kind slot ms digest head" or "n readers waiting". Returns false if out of memory. */
static bool note_line(struct search *search, unsigned node, const char *line)
{
	char kind, digest[DIGEST_LEN + 1], head[RLK_TOKEN_HEAD_LEN + 1] = "";
	unsigned slot, readers, waiting;
	struct party *party;
	int64_t ms;

	if (sscanf(line, "n %u %u", &readers, &waiting) == 2) {
		search->readers[node] = readers;
		search->waiting[node] = waiting;
		return true;
	}
	if (sscanf(line, "%c %u %" SCNd64 " %8[0-9a-f] %16[!-~]", &kind, &slot, &ms, digest, head) <
	    4) {
		return true;
	}
	party = find(search, role_of(kind), slot, digest, head);
	if (party == NULL) {
		return false;
	}
	party->who.info.nodes++;
	party->node_mask |= UINT32_C(1) << node;
	party->left_ms[node] = ms;
	party->since_us = party->who.info.role == REDLOCK_ROLE_WAITING ? (uint64_t)ms : 0;
	return true;
}

/* ---- The result ------------------------------------------------------------------------------ */

/* Returns the largest value that a quorum of any one list reaches. No value may be less than -1. */
static int64_t quorum_value(const struct redlock_client *client, const int64_t *values)
{
	uint64_t shifted[REDLOCK_NODES_MAX] = {0};
	unsigned i;

	for (i = 0; i < client->core.node_count; i++) {
		shifted[i] = (uint64_t)(values[i] + 1);
	}
	return (int64_t)rlk_lists_most(&client->core.lists, shifted, UINT32_MAX) - 1;
}

static int compare_parties(const void *first, const void *second)
{
	const struct party *a = (struct party *)*(struct rlk_party *const *)first;
	const struct party *b = (struct party *)*(struct rlk_party *const *)second;

	if (a->who.info.role != b->who.info.role) {
		return a->who.info.role < b->who.info.role ? -1 : 1;
	}
	if (a->who.info.slot != b->who.info.slot) {
		return a->who.info.slot < b->who.info.slot ? -1 : 1;
	}
	if (a->since_us != b->since_us) {
		return a->since_us < b->since_us ? -1 : 1;
	}
	return strcmp(a->digest, b->digest);
}

/* ---- The search ------------------------------------------------------------------------------ */

static void finish_search(struct rlk_identification *all, int status)
{
	struct search *search = RLK_CONTAINER_OF(all, struct search, all);
	struct redlock_client *client = all->client;
	struct redlock_clients clients = {
		.node_count = client->shown_count,
		.quorum = rlk_lists_fewest(&client->core.lists),
		.answers = search->answers,
		.count = all->count,
		.clients = search->list,
		.readers = (size_t)quorum_value(client, search->readers),
		.waiting = (size_t)quorum_value(client, search->waiting),
	};
	struct party *party;

	for (size_t i = 0; i < all->count; i++) {
		clients.permits += search->list[i]->role == REDLOCK_ROLE_PERMIT;
	}
	search->cb(client, status, &clients, search->data);
	rlk_free(client, (void *)search->list);
	rlk_free(client, (void *)all->parties);
	while ((party = search->first) != NULL) {
		search->first = party->next;
		rlk_free(client, party);
	}
	rlk_free(client, search);
}

/* Returns false if out of memory. */
static bool list_parties(struct search *search)
{
	struct rlk_identification *all = &search->all;

	search->list = rlk_calloc(all->client, (search->found + 1) * sizeof(void *));
	all->parties = rlk_calloc(all->client, (search->found + 1) * sizeof(void *));
	if (search->list == NULL || all->parties == NULL) {
		return false;
	}
	for (struct party *party = search->first; party != NULL; party = party->next) {
		struct redlock_client_info *info = &party->who.info;
		bool waits = info->role == REDLOCK_ROLE_WAITING;

		if (rlk_lists_any_agrees(&all->client->core.lists, party->node_mask)) {
			info->remaining_ms = waits ? -1 : quorum_value(all->client, party->left_ms);
			info->asked_ms = (int64_t)(party->since_us / 1000);
			all->parties[all->count++] = &party->who;
		}
	}
	qsort((void *)all->parties, all->count, sizeof(void *), compare_parties);
	for (size_t i = 0; i < all->count; i++) {
		search->list[i] = &all->parties[i]->info;
	}
	return true;
}

/* Parses a node's reply to holders.lua. */
static void heard(struct rlk_survey *survey, unsigned node, const struct rlk_answer *answer)
{
	struct search *search = survey->data;
	const char *line = answer->kind == RLK_VALUE ? answer->text : NULL;

	search->answers += line != NULL;
	while (line != NULL) {
		if (!note_line(search, node, line)) {
			search->status = REDLOCK_ENOMEM;
			return;
		}
		line = strchr(line, '\n');
		line = line != NULL ? line + 1 : NULL;
	}
}

static void done(struct rlk_survey *survey, bool closed)
{
	struct search *search = survey->data;
	int status = closed ? rlk_client_refusal(search->all.client) : search->status;

	if (status == 0 && list_parties(search)) {
		rlk_identify(&search->all);
	} else {
		finish_search(&search->all, status != 0 ? status : REDLOCK_ENOMEM);
	}
}

int redlock_find_clients(struct redlock_client *client, const void *resource, size_t resource_len,
			 redlock_clients_cb cb, void *data)
{
	struct rlk_survey holders = {.look = RLK_LOOK_HOLDERS, .heard = heard, .done = done};
	struct search *search;
	struct rlk_name *name;
	int status;

	status = cb == NULL ? REDLOCK_EINVAL : rlk_resource_refusal(client, resource, resource_len);
	if (status != 0) {
		return status;
	}
	holders.tail_len = rlk_key_tail_len(client);
	holders.data = search = rlk_calloc(client, sizeof *search);
	name = rlk_key(client, resource, resource_len);
	if (search == NULL || name == NULL ||
	    rlk_survey_spawn(&holders, &client->core, name) == NULL) {
		rlk_free(client, name);
		rlk_free(client, search);
		return REDLOCK_ENOMEM;
	}
	rlk_name_drop(&client->core, name);
	*search = (struct search){
		.cb = cb, .data = data, .all = {.client = client, .done = finish_search}};
	rlk_client_wake(client);
	return 0;
}
