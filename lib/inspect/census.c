/* census.c - find the names of the locks on the nodes, and read who holds each of them.
 *
 * Each node returns its keys in another order, so a scan meets the copies of one lock at different
 * times, between which the holder may change. A scan therefore collects only names, until a
 * majority of the nodes has been searched. All nodes are then asked about the same names at once,
 * and a tenant counts if a quorum reports it. */
#include "census.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../client/loop.h"
#include "../client/memory.h"
#include "../core/survey/holder.h"
#include "../core/validity.h"
#include "../parse/resource_name.h"

#define KEYS_PER_SCAN 1000 /* As in scan_locks.lua. */

/* ---- Entries --------------------------------------------------------------------------------- */

static bool make_room(struct rlk_census *census)
{
	size_t room = 2 * census->room + RLK_CENSUS_BATCH;
	struct rlk_census_entry **entries = rlk_calloc(census->client, room * sizeof(void *));

	if (entries == NULL) {
		return false;
	}
	for (size_t i = 0; i < census->count; i++) {
		entries[i] = census->entries[i];
	}
	rlk_free(census->client, (void *)census->entries);
	census->entries = entries;
	census->room = room;
	return true;
}

struct rlk_census_entry *rlk_census_add(struct rlk_census *census, const char *name, size_t len,
					const char *suffix)
{
	size_t suffix_len = strlen(suffix);
	struct rlk_census_entry *entry =
		census->count < census->room || make_room(census)
			? rlk_calloc(census->client, sizeof *entry + len + suffix_len + 1)
			: NULL;

	if (entry == NULL) {
		census->is_out_of_memory = true;
		return NULL;
	}
	memcpy(entry->name, name, len);
	memcpy(entry->name + len, suffix, suffix_len + 1);
	entry->len = len + suffix_len;
	census->entries[census->count++] = entry;
	return entry;
}

static void free_tenants(struct rlk_census *census, struct rlk_census_entry *entry)
{
	struct rlk_tenant *tenant;

	while ((tenant = entry->tenants) != NULL) {
		entry->tenants = tenant->next;
		rlk_free(census->client, tenant);
	}
}

void rlk_census_free(struct rlk_census *census)
{
	for (size_t i = 0; i < census->count; i++) {
		free_tenants(census, census->entries[i]);
		rlk_free(census->client, census->entries[i]);
	}
	rlk_free(census->client, (void *)census->entries);
}

static int compare_names(const struct rlk_census_entry *a, const struct rlk_census_entry *b)
{
	int order = memcmp(a->name, b->name, a->len < b->len ? a->len : b->len);

	return order != 0 ? order : (a->len > b->len) - (a->len < b->len);
}

static int compare_entries(const void *first, const void *second)
{
	const struct rlk_census_entry *a = *(struct rlk_census_entry *const *)first;
	const struct rlk_census_entry *b = *(struct rlk_census_entry *const *)second;
	int order = compare_names(a, b);

	return order != 0 ? order : b->is_target - a->is_target;
}

static void sort_and_merge(struct rlk_census *census)
{
	size_t kept = 0;

	if (census->count > 0) {
		qsort((void *)census->entries, census->count, sizeof(void *), compare_entries);
	}
	for (size_t i = 0; i < census->count; i++) {
		if (kept > 0 && compare_names(census->entries[kept - 1], census->entries[i]) == 0) {
			rlk_free(census->client, census->entries[i]);
		} else {
			census->entries[kept++] = census->entries[i];
		}
	}
	census->count = kept;
}

/* ---- Asking the nodes ------------------------------------------------------------------------ */

/* The scripts find the key format in the key of the incarnation. Returns NULL if out of memory. */
static struct rlk_survey *ask(struct rlk_census *census, struct rlk_survey *model, uint32_t skipped)
{
	struct redlock_client *client = census->client;
	struct rlk_name *key = rlk_key(client, RLK_INCARNATION, sizeof RLK_INCARNATION - 1);
	struct rlk_survey *survey;

	if (key == NULL) {
		return NULL;
	}
	model->tail_len = rlk_key_tail_len(client);
	model->data = census;
	survey = rlk_survey_spawn(model, &client->core, key);
	rlk_name_drop(&client->core, key);
	if (survey != NULL) {
		rlk_survey_skip(survey, skipped);
		rlk_client_wake(client);
	}
	return survey;
}

static void drop(struct rlk_census *census, unsigned node, bool has_failed)
{
	const struct rlk_link *link = &census->client->link[node];
	struct rlk_node_error *error = &census->error;

	census->dropped |= UINT32_C(1) << node;
	if (error->text[0] == '\0') {
		const struct rlk_node *state = link->node;
		bool has_reason = state->error.text[0] != '\0' &&
				  (has_failed || state->barred || state->state == RLK_DOWN);

		rlk_node_error_set(error,
				   has_reason ? state->error.code : REDLOCK_NODE_ERROR_NO_ANSWER,
				   "%s: %s", link->url.address,
				   has_reason ? state->error.text : "no answer in time");
	}
}

void rlk_census_drop_silent(struct rlk_census *census, const struct rlk_survey *survey,
			    uint32_t asked)
{
	asked &= rlk_lists_nodes(&survey->core->lists);
	for (unsigned i = 0; i < survey->node_count; i++) {
		const struct rlk_finding *finding = &survey->findings[i];

		if ((asked >> i & 1) != 0 && (!finding->answered || finding->barred)) {
			drop(census, i, finding->failed);
		}
	}
}

/* Returns the reason why the census cannot go on, or 0. */
static int obstacle(const struct rlk_census *census, bool closed)
{
	if (closed) {
		return rlk_client_refusal(census->client);
	}
	return census->is_out_of_memory ? REDLOCK_ENOMEM : 0;
}

/* ---- Scanning -------------------------------------------------------------------------------- */

static bool scan_on(struct rlk_census *census);

/* Parse a reply of scan_locks.lua. Returns false if it is not one. */
static bool note_names(struct rlk_census *census, unsigned node, const char *at, const char *end)
{
	if (!rlk_wire_next_number(&at, &census->cursors[node])) {
		return false;
	}
	while (end - at > RLK_LEASE_ID_LEN) {
		const char *id = at;
		uint64_t len;

		at += RLK_LEASE_ID_LEN;
		if (!rlk_wire_next_number(&at, &len) || len > (uint64_t)(end - at)) {
			return false;
		}
		if (len <= RLK_RESOURCE_MAX &&
		    (census->wants == NULL || census->wants(census, id))) {
			rlk_census_add(census, at, (size_t)len, "");
		}
		at += len;
	}
	return at == end;
}

static void heard_names(struct rlk_survey *survey, unsigned node, const struct rlk_answer *answer)
{
	struct rlk_census *census = survey->data;
	struct rlk_finding *finding = &survey->findings[node];
	/* A cursor means nothing to another process, which a new connection may lead to. */
	bool is_stale =
		finding->cursor != 0 && survey->core->nodes[node].lost_us >= census->scan_us;

	finding->answered = finding->answered && answer->text != NULL && !is_stale &&
			    note_names(census, node, answer->text, answer->text + answer->text_len);
	if (finding->answered && census->cursors[node] == 0) {
		census->scanned |= UINT32_C(1) << node;
	}
}

/* A node that has restarted may lack a lock, so it does not make the search of others needless. */
static bool has_scanned_enough(const struct rlk_census *census)
{
	const struct rlk_core *core = &census->client->core;
	uint32_t scanned = census->scanned & ~census->dropped;

	if ((rlk_lists_nodes(&core->lists) & ~(census->scanned | census->dropped)) == 0) {
		return true;
	}
	for (unsigned i = 0; i < core->node_count; i++) {
		scanned &= ~((uint32_t)rlk_node_is_young(&core->nodes[i], rlk_now(core)) << i);
	}
	return rlk_lists_agree(&core->lists, scanned);
}

static void scanned(struct rlk_survey *survey, bool closed)
{
	struct rlk_census *census = survey->data;
	int status = obstacle(census, closed);

	rlk_census_drop_silent(census, survey, ~(census->scanned | census->dropped));
	if (status == 0 && !has_scanned_enough(census)) {
		if (!scan_on(census)) {
			census->done(census, REDLOCK_ENOMEM);
		} else if (census->on_scan != NULL) {
			census->on_scan(census->client, ++census->batches * KEYS_PER_SCAN,
					census->data);
		}
		return;
	}
	sort_and_merge(census);
	if (status == 0 && !rlk_lists_agree(&survey->core->lists, census->scanned)) {
		status = REDLOCK_ENOQUORUM;
	}
	census->done(census, status);
}

static bool scan_on(struct rlk_census *census)
{
	struct rlk_survey model = {.look = RLK_LOOK_SCAN, .heard = heard_names, .done = scanned};
	struct rlk_survey *survey = ask(census, &model, census->scanned | census->dropped);

	for (unsigned i = 0; survey != NULL && i < survey->node_count; i++) {
		survey->findings[i].cursor = census->cursors[i];
	}
	return survey != NULL;
}

bool rlk_census_scan(struct rlk_census *census, rlk_census_cb *done)
{
	census->done = done;
	census->scan_us = rlk_now(&census->client->core);
	return scan_on(census);
}

/* ---- Reading --------------------------------------------------------------------------------- */

static bool read_on(struct rlk_census *census);

static size_t batch_end(const struct rlk_census *census)
{
	return (size_t)rlk_min_us(census->next + RLK_CENSUS_BATCH, census->count);
}

/* Find a tenant that another node has already reported, or add it. */
static struct rlk_tenant *find_tenant(struct rlk_census *census, struct rlk_census_entry *entry,
				      bool is_reader, const char *id)
{
	struct rlk_tenant **at = &entry->tenants;

	while (*at != NULL &&
	       ((*at)->is_reader != is_reader || memcmp((*at)->id, id, RLK_LEASE_ID_LEN) != 0)) {
		at = &(*at)->next;
	}
	if (*at == NULL && (*at = rlk_calloc(census->client, sizeof **at)) != NULL) {
		(*at)->is_reader = is_reader;
		memcpy((*at)->id, id, RLK_LEASE_ID_LEN);
	}
	census->is_out_of_memory = census->is_out_of_memory || *at == NULL;
	return *at;
}

/* Parse the line of read_locks.lua at *@at, which moves on behind it. */
static bool note_tenant(struct rlk_census *census, unsigned node, const char **at, const char *end)
{
	uint32_t bit = UINT32_C(1) << node;
	uint64_t number, left_ms, waiting;
	struct rlk_tenant *tenant;
	char kind;

	if (!rlk_wire_next_number(at, &number) || number >= batch_end(census) - census->next ||
	    end - *at < 2) {
		return false;
	}
	kind = **at;
	*at += 2;
	if (!rlk_wire_next_number(at, &left_ms) || !rlk_wire_next_number(at, &waiting) ||
	    end - *at <= RLK_LEASE_ID_LEN) {
		return false;
	}
	tenant = find_tenant(census, census->entries[census->next + number], kind == 'r', *at);
	if (tenant == NULL) {
		return false;
	}
	*at += RLK_LEASE_ID_LEN + 1;
	tenant->nodes |= bit;
	tenant->marked |= kind == 'x' ? bit : 0;
	tenant->recorded |= kind == 'v' ? bit : 0;
	tenant->is_other_data = kind == 'o';
	tenant->left_ms[node] = (uint32_t)rlk_min_us(left_ms, UINT32_MAX);
	tenant->waiting = (uint32_t)rlk_max_us(tenant->waiting, rlk_min_us(waiting, UINT32_MAX));
	return true;
}

static void heard_tenants(struct rlk_survey *survey, unsigned node, const struct rlk_answer *answer)
{
	struct rlk_finding *finding = &survey->findings[node];
	const char *at = answer->text;

	finding->answered = finding->answered && at != NULL && !finding->barred;
	while (finding->answered && at != answer->text + answer->text_len) {
		finding->answered =
			note_tenant(survey->data, node, &at, answer->text + answer->text_len);
	}
}

static void judge_tenant(struct rlk_tenant *tenant, const struct rlk_survey *survey)
{
	const struct rlk_lists *lists = &survey->core->lists;
	uint64_t left_ms[RLK_NODES_MAX];

	for (unsigned i = 0; i < RLK_NODES_MAX; i++) {
		left_ms[i] = tenant->left_ms[i];
	}
	tenant->has_quorum = rlk_lists_any_agrees(lists, tenant->nodes);
	tenant->until_us =
		rlk_later(survey->start_us, rlk_us(rlk_lists_most(lists, left_ms, UINT32_MAX)));
	if (rlk_lists_any_agrees(lists, tenant->marked)) {
		tenant->state = REDLOCK_LEASE_REVOKED;
	} else if (tenant->recorded != 0) {
		tenant->state = REDLOCK_LEASE_RECORD;
	}
}

static void judge(struct rlk_census_entry *entry, const struct rlk_survey *survey)
{
	bool is_held = false, may_be_held = rlk_holder_may_hold(survey, 0);

	for (struct rlk_tenant *tenant = entry->tenants; tenant != NULL; tenant = tenant->next) {
		judge_tenant(tenant, survey);
		is_held = is_held || tenant->has_quorum;
		may_be_held = may_be_held || rlk_holder_may_hold(survey, tenant->nodes);
	}
	entry->is_in_doubt = may_be_held && !is_held;
}

static void has_read(struct rlk_survey *survey, bool closed)
{
	struct rlk_census *census = survey->data;
	int status = obstacle(census, closed);

	rlk_census_drop_silent(census, survey, ~census->dropped);
	census->is_incomplete = census->is_incomplete || rlk_holder_may_hold(survey, 0);
	for (size_t end = batch_end(census); census->next < end; census->next++) {
		judge(census->entries[census->next], survey);
	}
	if (status != 0 || census->next == census->count) {
		census->done(census,
			     status == 0 && census->is_incomplete ? REDLOCK_ENOQUORUM : status);
	} else if (!read_on(census)) {
		census->done(census, REDLOCK_ENOMEM);
	}
}

static bool read_on(struct rlk_census *census)
{
	struct rlk_survey model = {
		.look = RLK_LOOK_LOCKS, .text = "", .heard = heard_tenants, .done = has_read};
	size_t size = 1, end = batch_end(census);
	bool is_asked;
	char *text;

	for (size_t i = census->next; i < end; i++) {
		size += sizeof "65539 " + census->entries[i]->len;
	}
	text = rlk_calloc(census->client, size);
	if (text == NULL) {
		return false;
	}
	for (size_t i = census->next; i < end; i++) {
		struct rlk_census_entry *entry = census->entries[i];

		free_tenants(census, entry);
		model.text_len += (size_t)snprintf(text + model.text_len, size - model.text_len,
						   "%zu ", entry->len);
		memcpy(text + model.text_len, entry->name, entry->len);
		model.text_len += entry->len;
		model.text = text;
	}
	is_asked = ask(census, &model, census->dropped) != NULL;
	rlk_free(census->client, text);
	return is_asked;
}

bool rlk_census_read(struct rlk_census *census, rlk_census_cb *done)
{
	census->done = done;
	census->next = 0;
	return read_on(census);
}
