/* revoke.c - redlock_revoke(): find the leases on a resource and all of their keys.
 *
 *   1. Read the *targets*: the resource's lock, and each of its permits. Only the leases that hold
 *      them now are revoked, however long the other steps take.
 *   2. Scan for other keys with those leases. A holder that learns of its loss would release them
 *      while its work may still be running.
 *   3. Read all of these keys at once. A program may have stored a copy of its token, but the keys
 *      of one lease also expire together, on a quorum of the nodes.
 *   4. Let core/survey/revoke.c mark the keys of each lease. */
#include "../core/survey/revoke.h"

#include <stdio.h>
#include <string.h>

#include "../client/lock_handle.h"
#include "../client/loop.h"
#include "../client/memory.h"
#include "../core/kinds/parts.h"
#include "../parse/resource_name.h"
#include "listing.h"

#define TARGETS (1 + REDLOCK_PERMITS_MAX)
/* Some servers read their clock for each command of a script. */
#define SAME_EXPIRY_MS 250

struct lease {
	struct rlk_revocation revocation;
	struct search *search;
	size_t count;
	struct rlk_census_entry *entries[RLK_PARTS_MAX];
};

struct search {
	struct rlk_listing listing;
	struct rlk_census_entry *targets[TARGETS]; /* Those that are held. */
	size_t target_count, lease_count, unfinished;
	struct lease leases[TARGETS];
};

static struct search *search_of(const struct rlk_census *census)
{
	return RLK_CONTAINER_OF((void *)census, struct search, listing.census);
}

/* Returns the lease or the data that has the entry's key on a quorum, or NULL. */
static const struct rlk_tenant *find_owner(const struct rlk_census_entry *entry)
{
	const struct rlk_tenant *tenant = entry->tenants;

	while (tenant != NULL && (tenant->is_reader || !tenant->has_quorum)) {
		tenant = tenant->next;
	}
	return tenant;
}

static bool is_id(const char *a, const char *b)
{
	return memcmp(a, b, RLK_LEASE_ID_LEN) == 0;
}

/* ---- Marking --------------------------------------------------------------------------------- */

static void finish_one(struct search *search, int status)
{
	if (status != 0 && status != REDLOCK_EEXPIRED) {
		search->listing.status = status;
	}
	if (--search->unfinished == 0) {
		rlk_listing_finish(&search->listing, search->listing.status);
	}
}

static void on_revoked(struct rlk_revocation *revocation, int status, const struct rlk_survey *last)
{
	struct lease *lease = RLK_CONTAINER_OF(revocation, struct lease, revocation);
	struct rlk_census *census = &lease->search->listing.census;

	for (size_t i = 0; i < lease->count; i++) {
		lease->entries[i]->is_chosen = status == 0;
		for (struct rlk_tenant *tenant = lease->entries[i]->tenants; tenant != NULL;
		     tenant = tenant->next) {
			tenant->until_us = revocation->free_us;
			if (tenant->state == REDLOCK_LEASE_HELD) {
				tenant->state = REDLOCK_LEASE_REVOKED;
			}
		}
	}
	rlk_census_drop_silent(census, last, UINT32_MAX);
	rlk_name_drop(last->core, revocation->name);
	finish_one(lease->search, status);
}

static void mark(struct search *search, struct lease *lease)
{
	struct redlock_client *client = search->listing.census.client;
	struct rlk_revocation *revocation = &lease->revocation;
	struct redlock_resource resources[RLK_PARTS_MAX];

	for (size_t i = 0; i < lease->count; i++) {
		resources[i] =
			(struct redlock_resource){lease->entries[i]->name, lease->entries[i]->len};
		lease->entries[i]->is_chosen = false;
	}
	lease->search = search;
	revocation->name = rlk_keys(client, resources, lease->count);
	revocation->done = on_revoked;
	if (revocation->name != NULL && rlk_revocation_start(revocation, &client->core) == 0) {
		search->unfinished++;
		rlk_client_wake(client);
	} else {
		rlk_free(client, revocation->name);
		search->listing.status = REDLOCK_ENOMEM;
	}
}

/* ---- The keys of a lease --------------------------------------------------------------------- */

static bool belong_together(const struct rlk_tenant *a, const struct rlk_tenant *b,
			    const struct rlk_lists *lists)
{
	uint32_t nodes = 0;

	if (b == NULL || !is_id(a->id, b->id) || is_id(a->id, RLK_LEASE_OF_READERS)) {
		return a == b;
	}
	for (unsigned i = 0; i < RLK_NODES_MAX; i++) {
		int64_t apart_ms = (int64_t)a->left_ms[i] - b->left_ms[i];

		nodes |= (uint32_t)(apart_ms > -SAME_EXPIRY_MS && apart_ms < SAME_EXPIRY_MS) << i;
	}
	return rlk_lists_any_agrees(lists, nodes & a->nodes & b->nodes);
}

/* Returns false if there are more keys than a lease can have. */
static bool collect(struct search *search, const struct rlk_tenant *owner)
{
	const struct rlk_census *census = &search->listing.census;
	struct lease *lease = &search->leases[search->lease_count++];

	memcpy(lease->revocation.lease_id, owner->id, RLK_LEASE_ID_LEN);
	for (size_t i = 0; i < census->count; i++) {
		struct rlk_census_entry *entry = census->entries[i];

		if (!belong_together(owner, find_owner(entry), &census->client->core.lists)) {
			continue;
		}
		if (lease->count == RLK_PARTS_MAX) {
			return false;
		}
		entry->is_chosen = true;
		lease->entries[lease->count++] = entry;
	}
	return true;
}

static void on_keys_read(struct rlk_census *census, int status)
{
	struct search *search = search_of(census);

	status = status == REDLOCK_ENOQUORUM ? 0 : status; /* The entries show what is in doubt. */
	for (size_t i = 0; status == 0 && i < search->target_count; i++) {
		const struct rlk_census_entry *target = search->targets[i];
		const struct rlk_tenant *owner = find_owner(target);

		if (target->is_in_doubt) {
			search->listing.status = REDLOCK_ENOQUORUM;
		} else if (!target->is_chosen && owner != NULL &&
			   is_id(owner->id, target->target_id) && !collect(search, owner)) {
			status = REDLOCK_EOTHERDATA;
		}
	}
	search->unfinished = 1;
	for (size_t i = 0; status == 0 && i < search->lease_count; i++) {
		mark(search, &search->leases[i]);
	}
	finish_one(search, status);
}

static void on_scanned(struct rlk_census *census, int status)
{
	if (status == 0 && census->count > RLK_CENSUS_BATCH) {
		status = REDLOCK_EOTHERDATA;
	}
	if (status != 0 || !rlk_census_read(census, on_keys_read)) {
		rlk_listing_finish(&search_of(census)->listing,
				   status != 0 ? status : REDLOCK_ENOMEM);
	}
}

/* Readers cannot hold several names together. */
static bool wants(const struct rlk_census *census, const char *lease_id)
{
	const struct search *search = search_of(census);
	bool is_wanted = false;

	for (size_t i = 0; i < search->target_count; i++) {
		is_wanted = is_wanted || is_id(search->targets[i]->target_id, lease_id);
	}
	return is_wanted && !is_id(lease_id, RLK_LEASE_OF_READERS);
}

/* ---- The targets ----------------------------------------------------------------------------- */

/* Returns true if there is other data under any of their names. */
static bool find_targets(struct search *search)
{
	const struct rlk_census *census = &search->listing.census;
	bool has_other_data = false;

	for (size_t i = 0; i < census->count; i++) {
		struct rlk_census_entry *entry = census->entries[i];
		const struct rlk_tenant *owner = find_owner(entry);

		if (owner != NULL && !owner->is_other_data) {
			memcpy(entry->target_id, owner->id, RLK_LEASE_ID_LEN);
			search->targets[search->target_count++] = entry;
		}
		has_other_data = has_other_data || (owner != NULL && owner->is_other_data);
	}
	return has_other_data;
}

static void on_targets_read(struct rlk_census *census, int status)
{
	struct search *search = search_of(census);
	bool has_other_data = find_targets(search), needs_scan = false;

	if (status != 0 && status != REDLOCK_ENOQUORUM) {
		rlk_listing_finish(&search->listing, status);
		return;
	}
	for (size_t i = 0; i < census->count; i++) {
		const struct rlk_census_entry *entry = census->entries[i];

		needs_scan = needs_scan || wants(census, entry->target_id);
		status = entry->is_in_doubt ? REDLOCK_ENOQUORUM : status;
	}
	search->listing.status = status;
	if (search->target_count == 0) {
		rlk_listing_finish(&search->listing, has_other_data ? REDLOCK_EOTHERDATA : status);
	} else if (!needs_scan) {
		on_keys_read(census, 0);
	} else if (!rlk_census_scan(census, on_scanned)) {
		rlk_listing_finish(&search->listing, REDLOCK_ENOMEM);
	}
}

int redlock_revoke(struct redlock_client *client, const void *resource, size_t resource_len,
		   redlock_scan_cb on_scan, redlock_locks_cb cb, void *data)
{
	int status =
		cb == NULL ? REDLOCK_EINVAL : rlk_resource_refusal(client, resource, resource_len);
	struct search *search = status == 0 ? rlk_calloc(client, sizeof *search) : NULL;
	struct rlk_census *census;
	char suffix[16] = "";

	if (search == NULL) {
		return status != 0 ? status : REDLOCK_ENOMEM;
	}
	search->listing.cb = cb;
	census = &search->listing.census;
	*census = (struct rlk_census){
		.client = client, .wants = wants, .on_scan = on_scan, .data = data};
	for (unsigned i = 0; i < TARGETS && !census->is_out_of_memory; i++) {
		struct rlk_census_entry *entry = rlk_census_add(
			census, resource, rlk_name_len(resource, resource_len), suffix);

		if (entry != NULL) {
			entry->is_target = true;
		}
		snprintf(suffix, sizeof suffix, "#%u", i);
	}
	if (census->is_out_of_memory || !rlk_census_read(census, on_targets_read)) {
		rlk_census_free(census);
		rlk_free(client, search);
		return REDLOCK_ENOMEM;
	}
	return 0;
}
