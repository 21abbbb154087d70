/* find_clients.c - redlock_find_clients(): the clients that hold a resource or wait for it.
 *
 * This takes two surveys. The first asks each node for its owner tokens, and a token counts if a
 * quorum reports it. If any token is from this library, the second asks each node for its
 * connections, whose names describe the client that created the token. See client/identity.h. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../client/client.h"
#include "../client/identity.h"
#include "../client/loop.h"
#include "../client/memory.h"
#include "../core/survey.h"
#include "../text/acl.h"

#define DIGEST_LEN 8 /* Too short to reveal the token. */

/* A client that holds the resource or waits for it, as the nodes have reported it so far. */
struct party {
	struct redlock_client_info info;
	struct rlk_identity identity;
	char digest[DIGEST_LEN + 1], head[RLK_TOKEN_HEAD_LEN + 1];
	uint32_t node_mask; /* A bit mask of the nodes that report this client. */
	uint64_t since_us;  /* When the client began to wait, by the clocks of the nodes. */
	int64_t left_ms[REDLOCK_NODES_MAX];
	struct party *next;
};

/* All clients that a search has found so far. */
struct parties {
	struct redlock_client *client;
	struct party *first; /* Unordered until sort() is called. */
	size_t readers[REDLOCK_NODES_MAX], waiting[REDLOCK_NODES_MAX], answers;
	char refusal[RLK_NODE_ERROR_MAX]; /* Why a node did not list its connections. */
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
static struct party *find(struct parties *parties, enum redlock_role role, unsigned slot,
			  const char *digest, const char *head)
{
	struct party *party;

	for (party = parties->first; party != NULL; party = party->next) {
		if (party->info.role == role && party->info.slot == slot &&
		    strcmp(party->digest, digest) == 0 && strcmp(party->head, head) == 0) {
			return party;
		}
	}
	party = rlk_calloc(parties->client, sizeof *party);
	if (party == NULL) {
		return NULL;
	}
	memset(party->left_ms, -1, sizeof party->left_ms);
	party->info.role = role;
	party->info.slot = slot;
	snprintf(party->digest, sizeof party->digest, "%s", digest);
	snprintf(party->head, sizeof party->head, "%s", head);
	party->info.lease = (uint32_t)strtoul(digest, NULL, 16);
	party->next = parties->first;
	parties->first = party;
	return party;
}

/* Parse "kind slot ms digest head" or "n readers waiting". Returns false if out of memory. */
static bool note_line(struct parties *parties, unsigned node, const char *line)
{
	char kind, digest[DIGEST_LEN + 1], head[RLK_TOKEN_HEAD_LEN + 1] = "";
	unsigned slot, readers, waiting;
	struct party *party;
	int64_t ms;

	if (sscanf(line, "n %u %u", &readers, &waiting) == 2) {
		parties->readers[node] = readers;
		parties->waiting[node] = waiting;
		return true;
	}
	if (sscanf(line, "%c %u %" SCNd64 " %8[0-9a-f] %16[!-~]", &kind, &slot, &ms, digest, head) <
	    4) {
		return true;
	}
	party = find(parties, role_of(kind), slot, digest, head);
	if (party == NULL) {
		return false;
	}
	party->info.nodes++;
	party->node_mask |= UINT32_C(1) << node;
	party->left_ms[node] = ms;
	party->since_us = party->info.role == REDLOCK_ROLE_WAITING ? (uint64_t)ms : 0;
	return true;
}

/* Parse a node's reply to holders.lua. Returns false if out of memory. */
static bool note_holders(struct parties *parties, unsigned node, const char *text)
{
	parties->answers++;
	while (note_line(parties, node, text)) {
		text = strchr(text, '\n');
		if (text == NULL) {
			return true;
		}
		text++;
	}
	return false;
}

static bool is_ours(const struct party *party)
{
	return strlen(party->head) == RLK_TOKEN_HEAD_LEN;
}

/* Returns true if any party has an owner token of this library. */
static bool any_is_ours(const struct parties *parties)
{
	const struct party *party;

	for (party = parties->first; party != NULL; party = party->next) {
		if (is_ours(party)) {
			return true;
		}
	}
	return false;
}

/* ---- Parsing connections --------------------------------------------------------------------- */

/* Parse a node's reply to CLIENT LIST. */
static void note_connections(struct parties *parties, const char *text)
{
	const char *name, *mark;
	struct party *party;

	while ((name = rlk_identity_next(&text, &mark)) != NULL) {
		for (party = parties->first; party != NULL; party = party->next) {
			if (party->identity.pid == 0 &&
			    memcmp(party->head, mark, RLK_MARK_LEN) == 0) {
				rlk_identity_read(name, mark, &party->identity);
			}
		}
	}
}

/* ---- The result ------------------------------------------------------------------------------ */

/* Returns the largest value that a quorum of any one list reaches. No value may be less than -1. */
static int64_t quorum_value(const struct redlock_client *client, const int64_t *values)
{
	uint64_t shifted[REDLOCK_NODES_MAX] = {0};
	unsigned i;

	for (i = 0; i < client->cluster.node_count; i++) {
		shifted[i] = (uint64_t)(values[i] + 1);
	}
	return (int64_t)rlk_lists_most(&client->cluster.lists, shifted, UINT32_MAX) - 1;
}

static size_t quorum_count(const struct redlock_client *client, const size_t *counts)
{
	int64_t values[REDLOCK_NODES_MAX] = {0};
	size_t i;

	for (i = 0; i < client->cluster.node_count; i++) {
		values[i] = (int64_t)counts[i];
	}
	return (size_t)quorum_value(client, values);
}

/* Parties that are not on a quorum of the nodes sort last. */
static bool comes_before(const struct party *a, const struct party *b,
			 const struct rlk_lists *lists)
{
	if (rlk_lists_any_agrees(lists, a->node_mask) !=
	    rlk_lists_any_agrees(lists, b->node_mask)) {
		return rlk_lists_any_agrees(lists, a->node_mask);
	}
	if (a->info.role != b->info.role) {
		return a->info.role < b->info.role;
	}
	if (a->info.slot != b->info.slot) {
		return a->info.slot < b->info.slot;
	}
	return a->since_us != b->since_us ? a->since_us < b->since_us
					  : strcmp(a->digest, b->digest) < 0;
}

/* Returns how many parties are on a quorum of the nodes. */
static size_t sort(struct parties *parties)
{
	const struct rlk_lists *lists = &parties->client->cluster.lists;
	struct party *party, *next, **at, *sorted = NULL;
	size_t count = 0;

	for (party = parties->first; party != NULL; party = next) {
		next = party->next;
		at = &sorted;
		while (*at != NULL && !comes_before(party, *at, lists)) {
			at = &(*at)->next;
		}
		party->next = *at;
		*at = party;
		count += rlk_lists_any_agrees(lists, party->node_mask);
	}
	parties->first = sorted;
	return count;
}

static const char *why_unknown(const struct parties *parties, const struct party *party)
{
	if (party->identity.pid != 0) {
		return "";
	}
	if (!is_ours(party)) {
		return "its owner token comes from another library, or was supplied by the program";
	}
	return parties->refusal[0] != '\0' ? parties->refusal : "it is not connected any more";
}

static void complete(const struct parties *parties, struct party *party)
{
	uint64_t now_us = parties->client->cluster.ports->wall_us(parties->client);
	struct redlock_client_info *info = &party->info;

	info->remaining_ms = quorum_value(parties->client, party->left_ms);
	info->asked_ms = -1;
	if (info->role == REDLOCK_ROLE_WAITING) {
		info->remaining_ms = -1;
		info->asked_ms = (int64_t)(party->since_us / 1000);
	} else if (party->identity.pid != 0) {
		info->asked_ms = 1000 * (int64_t)rlk_asked_read(party->head + RLK_MARK_LEN,
								now_us / 1000000);
	}
	info->host = party->identity.host;
	info->user = party->identity.user;
	info->purpose = party->identity.purpose;
	info->pid = party->identity.pid;
	info->unknown = why_unknown(parties, party);
	party->head[8] = '\0'; /* A longer prefix would add no information. */
	info->token = party->head;
}

/* Fill in @clients with the parties that are on a quorum of the nodes. The caller must free
 * @clients->clients. Returns false if out of memory. */
static bool list_parties(struct parties *parties, struct redlock_clients *clients)
{
	const struct redlock_client_info **list;
	size_t i, count = sort(parties);
	struct party *party;

	/* NOLINTNEXTLINE(*-sizeof-expression): it is an array of pointers. */
	list = rlk_calloc(parties->client, (count + 1) * sizeof *list);
	clients->clients = list;
	if (list == NULL) {
		return false;
	}
	for (i = 0, party = parties->first; i < count && party != NULL; i++, party = party->next) {
		complete(parties, party);
		list[i] = &party->info;
		clients->permits += party->info.role == REDLOCK_ROLE_PERMIT;
	}
	clients->count = count;
	clients->answers = parties->answers;
	clients->readers = quorum_count(parties->client, parties->readers);
	clients->waiting = quorum_count(parties->client, parties->waiting);
	return true;
}

static void free_parties(struct parties *parties)
{
	struct party *party;

	while ((party = parties->first) != NULL) {
		parties->first = party->next;
		rlk_free(parties->client, party);
	}
}

/* ---- Surveys --------------------------------------------------------------------------------- */

struct search {
	redlock_clients_cb cb;
	void *data;
	int status;
	struct parties parties;
};

/* A survey of a search. It may outlive the search, since late answers refer to it. */
struct look {
	struct search *search;
	struct redlock_client *client;
	struct rlk_survey survey; /* Must be last, because it ends in a flexible array. */
};

static struct look *look_of(struct rlk_survey *survey)
{
	return RLK_CONTAINER_OF(survey, struct look, survey);
}

static void gone(struct rlk_survey *survey)
{
	struct look *look = look_of(survey);
	rlk_free(look->client, look);
}

/* @survey is a template with the members that differ between the two surveys. Returns false if out
 * of memory. */
static bool start_survey(struct search *search, struct rlk_name *name,
			 const struct rlk_survey *survey)
{
	struct redlock_client *client = search->parties.client;
	struct look *look = rlk_calloc(client, offsetof(struct look, survey) +
						       rlk_survey_size(&client->cluster));

	if (look == NULL) {
		return false;
	}
	look->search = search;
	look->client = client;
	look->survey = *survey;
	look->survey.gone = gone;
	rlk_survey_start(&look->survey, &client->cluster, name);
	rlk_client_wake(client);
	return true;
}

static void finish_search(struct search *search)
{
	struct redlock_client *client = search->parties.client;
	struct redlock_clients clients = {
		.node_count = client->shown_count,
		.quorum = rlk_lists_fewest(&client->cluster.lists),
	};

	if (!list_parties(&search->parties, &clients)) {
		search->status = REDLOCK_ENOMEM;
	}
	search->cb(client, search->status, &clients, search->data);
	rlk_free(client, (void *)clients.clients);
	free_parties(&search->parties);
	rlk_free(client, search);
}

/* ---- Second survey: connections -------------------------------------------------------------- */

static void note_refusal(struct parties *parties, unsigned node, const struct rlk_answer *answer)
{
	if (rlk_acl_has_command(parties->client->link[node].lacks, "+client")) {
		snprintf(parties->refusal, sizeof parties->refusal,
			 "the user of the nodes lacks the permission +client|list");
	} else {
		snprintf(parties->refusal, sizeof parties->refusal, "CLIENT LIST: %.*s",
			 (int)answer->text_len, answer->text);
	}
}

static void on_connections(struct rlk_survey *survey, unsigned node,
			   const struct rlk_answer *answer)
{
	struct parties *parties = &look_of(survey)->search->parties;

	if (answer->kind == RLK_ERROR) {
		note_refusal(parties, node, answer);
	} else if (answer->kind == RLK_VALUE && answer->text != NULL) {
		note_connections(parties, answer->text);
	}
}

static void done_connections(struct rlk_survey *survey, bool closed)
{
	struct search *search = look_of(survey)->search;

	search->status = closed ? rlk_client_refusal(search->parties.client) : search->status;
	finish_search(search);
}

/* ---- First survey: owner tokens -------------------------------------------------------------- */

static void on_holders(struct rlk_survey *survey, unsigned node, const struct rlk_answer *answer)
{
	struct search *search = look_of(survey)->search;

	if (answer->kind == RLK_VALUE && answer->text != NULL &&
	    !note_holders(&search->parties, node, answer->text)) {
		search->status = REDLOCK_ENOMEM;
	}
}

static void done_holders(struct rlk_survey *survey, bool closed)
{
	static const struct rlk_survey connections = {
		.look = RLK_LOOK_CLIENTS, .heard = on_connections, .done = done_connections};
	struct search *search = look_of(survey)->search;

	search->status = closed ? rlk_client_refusal(search->parties.client) : search->status;
	if (search->status != 0 || !any_is_ours(&search->parties)) {
		finish_search(search);
	} else if (!start_survey(search, NULL, &connections)) {
		search->status = REDLOCK_ENOMEM;
		finish_search(search);
	}
}

/* Returns the length of the suffix that the key format appends to a name. */
static uint16_t tail_len(const char *format)
{
	while (format[0] != '%' || format[1] != 's') {
		format += format[0] == '%' ? 2 : 1;
	}
	return (uint16_t)rlk_format_key(format + 2, "", 0, NULL);
}

int redlock_find_clients(struct redlock_client *client, const void *resource, size_t resource_len,
			 redlock_clients_cb cb, void *data)
{
	struct rlk_survey holders = {
		.look = RLK_LOOK_HOLDERS, .heard = on_holders, .done = done_holders};
	struct search *search;
	struct rlk_name *name;
	int refusal;

	refusal =
		cb == NULL ? REDLOCK_EINVAL : rlk_resource_refusal(client, resource, resource_len);
	if (refusal != 0) {
		return refusal;
	}
	holders.tail_len = tail_len(client->key_format);
	search = rlk_calloc(client, sizeof *search);
	name = rlk_key(client, resource, resource_len);
	if (search != NULL) {
		*search = (struct search){.cb = cb, .data = data, .parties.client = client};
	}
	if (search == NULL || name == NULL || !start_survey(search, name, &holders)) {
		rlk_free(client, name);
		rlk_free(client, search);
		return REDLOCK_ENOMEM;
	}
	return 0;
}
