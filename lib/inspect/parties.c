/* parties.c - the clients that were found on the nodes, as redlock_find_clients() tells them. */
#include "find_clients.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- Owner tokens ---------------------------------------------------------------------------- */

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

/* Find the party, which another node may have shown before, or add it. NULL: out of memory. */
static struct rlk_party *find(struct rlk_parties *parties, enum redlock_role role, unsigned slot,
			      const char *digest, const char *head)
{
	struct rlk_party *party;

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

/* "kind slot ms digest head", or "n readers waiting". */
static bool note_line(struct rlk_parties *parties, unsigned node, const char *line)
{
	char kind, digest[RLK_DIGEST_LEN + 1], head[RLK_TOKEN_HEAD_LEN + 1] = "";
	unsigned slot, readers, waiting;
	struct rlk_party *party;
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
	party->on |= UINT32_C(1) << node;
	party->left_ms[node] = ms;
	party->since_us = party->info.role == REDLOCK_ROLE_WAITING ? (uint64_t)ms : 0;
	return true;
}

bool rlk_parties_note(struct rlk_parties *parties, unsigned node, const char *text)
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

static bool is_ours(const struct rlk_party *party)
{
	return strlen(party->head) == RLK_TOKEN_HEAD_LEN;
}

bool rlk_parties_ours(const struct rlk_parties *parties)
{
	const struct rlk_party *party;

	for (party = parties->first; party != NULL; party = party->next) {
		if (is_ours(party)) {
			return true;
		}
	}
	return false;
}

/* ---- Connections ----------------------------------------------------------------------------- */

void rlk_parties_name(struct rlk_parties *parties, const char *text)
{
	const char *name, *mark;
	struct rlk_party *party;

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

/* What a quorum of the nodes reaches, in one of the lists. The values are not below -1. */
static int64_t quorum_th(const struct redlock_client *client, const int64_t *values)
{
	uint64_t above[REDLOCK_NODES_MAX] = {0};
	unsigned i;

	for (i = 0; i < client->cluster.node_count; i++) {
		above[i] = (uint64_t)(values[i] + 1);
	}
	return (int64_t)rlk_lists_most(&client->cluster.lists, above, UINT32_MAX) - 1;
}

static size_t quorum_count(const struct redlock_client *client, const size_t *counts)
{
	int64_t values[REDLOCK_NODES_MAX] = {0};
	size_t i;

	for (i = 0; i < client->cluster.node_count; i++) {
		values[i] = (int64_t)counts[i];
	}
	return (size_t)quorum_th(client, values);
}

/* What is on too few nodes comes last. */
static bool comes_before(const struct rlk_party *a, const struct rlk_party *b,
			 const struct rlk_lists *lists)
{
	if (rlk_lists_any_agrees(lists, a->on) != rlk_lists_any_agrees(lists, b->on)) {
		return rlk_lists_any_agrees(lists, a->on);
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
static size_t sort(struct rlk_parties *parties)
{
	const struct rlk_lists *lists = &parties->client->cluster.lists;
	struct rlk_party *party, *next, **at, *sorted = NULL;
	size_t count = 0;

	for (party = parties->first; party != NULL; party = next) {
		next = party->next;
		at = &sorted;
		while (*at != NULL && !comes_before(party, *at, lists)) {
			at = &(*at)->next;
		}
		party->next = *at;
		*at = party;
		count += rlk_lists_any_agrees(lists, party->on);
	}
	parties->first = sorted;
	return count;
}

static const char *why_unknown(const struct rlk_parties *parties, const struct rlk_party *party)
{
	if (party->identity.pid != 0) {
		return "";
	}
	if (!is_ours(party)) {
		return "its owner token is of another library, or the program's own";
	}
	return parties->refusal[0] != '\0'
		       ? parties->refusal
		       : "it is not connected any more, or has an older version of libredlock";
}

static void complete(const struct rlk_parties *parties, struct rlk_party *party)
{
	uint64_t now_us = parties->client->cluster.ports->wall_us(parties->client);
	struct redlock_client_info *info = &party->info;

	info->remaining_ms = quorum_th(parties->client, party->left_ms);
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
	party->head[8] = '\0'; /* More of it would say no more. */
	info->token = party->head;
}

bool rlk_parties_list(struct rlk_parties *parties, struct redlock_clients *clients)
{
	const struct redlock_client_info **list;
	size_t i, count = sort(parties);
	struct rlk_party *party;

	list = rlk_calloc(parties->client, (count + 1) * sizeof *list);
	clients->clients = list;
	if (list == NULL) {
		return false;
	}
	for (i = 0, party = parties->first; i < count; i++, party = party->next) {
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

void rlk_parties_free(struct rlk_parties *parties)
{
	struct rlk_party *party;

	while ((party = parties->first) != NULL) {
		parties->first = party->next;
		rlk_free(parties->client, party);
	}
}
