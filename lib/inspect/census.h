/* census.h - find the names of the locks on the nodes, and read who holds each of them. */
#ifndef RLK_INSPECT_CENSUS_H
#define RLK_INSPECT_CENSUS_H

#include "../client/client.h"
#include "../core/keys/token_mark.h"
#include "../core/survey/survey.h"

/* The locks that one script reads, and so sees at the same moment. */
#define RLK_CENSUS_BATCH 250

/* A lease on a key, one of its readers, or data that is neither. */
struct rlk_tenant {
	struct rlk_tenant *next;
	char id[RLK_LEASE_ID_LEN];
	bool is_reader, is_other_data;
	bool has_quorum;
	uint32_t nodes, marked, recorded; /* Sets of nodes. */
	uint32_t waiting;
	uint32_t left_ms[RLK_NODES_MAX];
	uint64_t until_us; /* When its keys no longer form a quorum. */
	enum redlock_lease_state state;
};

struct rlk_census_entry {
	struct rlk_tenant *tenants;
	bool is_in_doubt; /* No tenant has a quorum, but one may have with the other nodes. */
	/* For the user of the census. Of two entries with one name, the target is kept. */
	bool is_target, is_chosen;
	char target_id[RLK_LEASE_ID_LEN];
	size_t len;
	char name[]; /* Without the key format; NUL-terminated. */
};

struct rlk_census;
typedef void rlk_census_cb(struct rlk_census *census, int status);

/* The user sets the first four members, and zeroes the others. */
struct rlk_census {
	struct redlock_client *client;
	bool (*wants)(const struct rlk_census *census, const char *lease_id); /* NULL: any. */
	redlock_scan_cb on_scan;					      /* May be NULL. */
	void *data;
	struct rlk_census_entry **entries;
	size_t count, room;
	uint32_t dropped; /* Nodes that have failed to answer, and are not asked again. */
	struct rlk_node_error error; /* Of the first of them, with its address. */

	rlk_census_cb *done;
	bool is_out_of_memory, is_incomplete;
	uint32_t scanned;
	uint64_t scan_us, batches, cursors[RLK_NODES_MAX];
	size_t next; /* The first entry of the batch that is being read. */
};

/* Add an entry for @name with @suffix behind it. Returns NULL if out of memory. */
struct rlk_census_entry *rlk_census_add(struct rlk_census *census, const char *name, size_t len,
					const char *suffix);

/* These two return false, without calling @done, if out of memory. Its status is 0,
 * REDLOCK_ENOQUORUM if the result may be incomplete, or the reason why there is none. */

/* Add every lock whose lease is wanted, and sort the entries by name. */
bool rlk_census_scan(struct rlk_census *census, rlk_census_cb *done);
/* Replace the tenants of all entries by what the nodes say now. */
bool rlk_census_read(struct rlk_census *census, rlk_census_cb *done);

/* Drop the nodes that were asked in @survey, and have not answered. */
void rlk_census_drop_silent(struct rlk_census *census, const struct rlk_survey *survey,
			    uint32_t asked);
void rlk_census_free(struct rlk_census *census);

#endif
