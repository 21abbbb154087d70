/* listing.h - pass the chosen entries of a census to the program, with their holders. */
#ifndef RLK_INSPECT_LISTING_H
#define RLK_INSPECT_LISTING_H

#include "census.h"
#include "identify.h"

/* The beginning of a block from rlk_calloc(). The user sets the first two members. */
struct rlk_listing {
	struct rlk_census census;
	redlock_locks_cb cb;
	int status;
	struct rlk_identification all;
	struct rlk_row *rows;
	const struct redlock_lock_info **locks;
};

/* Call the callback, sooner or later, and free the block. */
void rlk_listing_finish(struct rlk_listing *listing, int status);

#endif
