/* find_locks.c - redlock_find_locks(): a census of all locks. */
#include "../client/memory.h"
#include "listing.h"

static struct rlk_listing *listing_of(struct rlk_census *census)
{
	return RLK_CONTAINER_OF(census, struct rlk_listing, census);
}

static void on_read(struct rlk_census *census, int status)
{
	struct rlk_listing *listing = listing_of(census);

	for (size_t i = 0; i < census->count; i++) {
		census->entries[i]->is_chosen = true;
	}
	rlk_listing_finish(listing, status != 0 ? status : listing->status);
}

static void on_scanned(struct rlk_census *census, int status)
{
	struct rlk_listing *listing = listing_of(census);

	listing->status = status;
	if (status != 0 && status != REDLOCK_ENOQUORUM) {
		rlk_listing_finish(listing, status);
	} else if (!rlk_census_read(census, on_read)) {
		rlk_listing_finish(listing, REDLOCK_ENOMEM);
	}
}

int redlock_find_locks(struct redlock_client *client, redlock_scan_cb on_scan, redlock_locks_cb cb,
		       void *data)
{
	int status = client == NULL || cb == NULL ? REDLOCK_EINVAL : rlk_client_refusal(client);
	struct rlk_listing *listing = status == 0 ? rlk_calloc(client, sizeof *listing) : NULL;

	if (listing == NULL) {
		return status != 0 ? status : REDLOCK_ENOMEM;
	}
	listing->census = (struct rlk_census){.client = client, .on_scan = on_scan, .data = data};
	listing->cb = cb;
	if (!rlk_census_scan(&listing->census, on_scanned)) {
		rlk_free(client, listing);
		return REDLOCK_ENOMEM;
	}
	return 0;
}
