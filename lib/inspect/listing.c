/* listing.c - pass the chosen entries of a census to the program, with their holders. */
#include "listing.h"

#include <stdio.h>
#include <string.h>

#include "../client/memory.h"
#include "../core/base/hash.h"
#include "../core/validity.h"

struct rlk_row {
	struct redlock_lock_info info;
	struct rlk_party holder;
	const struct rlk_tenant *tenant;
};

static bool is_all_readers(const struct rlk_tenant *tenant)
{
	return memcmp(tenant->id, RLK_LEASE_OF_READERS, RLK_LEASE_ID_LEN) == 0;
}

/* The readers are listed as a whole only if none of them is known, as after a revocation. */
static bool is_listed(const struct rlk_census_entry *entry, const struct rlk_tenant *tenant)
{
	const struct rlk_tenant *other = is_all_readers(tenant) ? entry->tenants : NULL;

	while (other != NULL && !(other->is_reader && other->has_quorum)) {
		other = other->next;
	}
	return entry->is_chosen && tenant->has_quorum && !tenant->is_other_data && other == NULL;
}

/* Permit i of a semaphore is the lock with "#i" behind its name. */
static void find_role(struct redlock_client_info *holder, const struct rlk_census_entry *entry)
{
	char suffix[8];

	for (unsigned slot = 0; slot < REDLOCK_PERMITS_MAX; slot++) {
		size_t len = (size_t)snprintf(suffix, sizeof suffix, "#%u", slot);

		if (entry->len > len && memcmp(entry->name + entry->len - len, suffix, len) == 0) {
			holder->role = REDLOCK_ROLE_PERMIT;
			holder->slot = slot;
		}
	}
}

static void fill(struct rlk_row *row, const struct rlk_census_entry *entry,
		 const struct rlk_tenant *tenant)
{
	struct redlock_client_info *holder = &row->holder.info;

	row->tenant = tenant;
	row->info = (struct redlock_lock_info){
		.resource = entry->name,
		.resource_len = entry->len,
		.state = tenant->state,
		.waiting = tenant->waiting,
		.holder = holder,
	};
	holder->nodes = rlk_count(tenant->nodes);
	holder->lease = (uint32_t)(rlk_digest(tenant->id, RLK_LEASE_ID_LEN) >> 32);
	if (tenant->is_reader || is_all_readers(tenant)) {
		holder->role = REDLOCK_ROLE_READER;
	} else if (memchr(entry->name, '#', entry->len) != NULL) {
		find_role(holder, entry);
	}
	/* The ID of a reader with a supplied token is in hexadecimal digits. */
	if (tenant->id[0] >= RLK_TOKEN_LETTERS[0] && !is_all_readers(tenant)) {
		memcpy(row->holder.head, tenant->id, RLK_TOKEN_HEAD_LEN);
	}
}

/* Returns the number of rows, and fills in @rows unless that is NULL. */
static size_t make_rows(const struct rlk_census *census, struct rlk_row *rows)
{
	size_t count = 0;

	for (size_t i = 0; i < census->count; i++) {
		const struct rlk_census_entry *entry = census->entries[i];

		for (struct rlk_tenant *tenant = entry->tenants; tenant != NULL;
		     tenant = tenant->next) {
			if (!is_listed(entry, tenant)) {
				continue;
			}
			if (rows != NULL) {
				fill(&rows[count], entry, tenant);
			}
			count++;
		}
	}
	return count;
}

static void deliver(struct rlk_identification *all, int status)
{
	struct rlk_listing *listing = RLK_CONTAINER_OF(all, struct rlk_listing, all);
	struct redlock_client *client = all->client;
	struct rlk_census *census = &listing->census;
	uint64_t now_us = rlk_now(&client->core);
	const struct redlock_locks locks = {
		.node_count = client->shown_count,
		.answers = rlk_count(rlk_lists_nodes(&client->core.lists) & ~census->dropped),
		.error = census->error.text,
		.error_code = rlk_plain_code(census->error.code),
		.count = all->count,
		.locks = listing->locks,
	};

	for (size_t i = 0; i < all->count; i++) {
		struct rlk_row *row = &listing->rows[i];

		row->holder.info.remaining_ms =
			(int64_t)(rlk_until(row->tenant->until_us, now_us) / 1000);
		if (is_all_readers(row->tenant)) {
			row->holder.info.unknown = "the nodes do not show the readers";
		}
	}
	listing->cb(client, status != 0 ? status : listing->status, &locks, census->data);
	rlk_free(client, (void *)listing->locks);
	rlk_free(client, (void *)all->parties);
	rlk_free(client, listing->rows);
	rlk_census_free(census);
	rlk_free(client, listing);
}

void rlk_listing_finish(struct rlk_listing *listing, int status)
{
	struct redlock_client *client = listing->census.client;
	struct rlk_identification *all = &listing->all;
	size_t count = make_rows(&listing->census, NULL);

	*all = (struct rlk_identification){.client = client, .done = deliver};
	listing->status = status;
	if (status != 0 && status != REDLOCK_ENOQUORUM) {
		deliver(all, status);
		return;
	}
	listing->rows = rlk_calloc(client, (count + 1) * sizeof *listing->rows);
	listing->locks = rlk_calloc(client, (count + 1) * sizeof(void *));
	all->parties = rlk_calloc(client, (count + 1) * sizeof(void *));
	if (listing->rows == NULL || listing->locks == NULL || all->parties == NULL) {
		deliver(all, REDLOCK_ENOMEM);
		return;
	}
	all->count = make_rows(&listing->census, listing->rows);
	for (size_t i = 0; i < all->count; i++) {
		listing->locks[i] = &listing->rows[i].info;
		all->parties[i] = &listing->rows[i].holder;
	}
	rlk_identify(all);
}
