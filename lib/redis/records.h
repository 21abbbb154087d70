/* records.h - writes this client's record, and keeps and parses those of other clients. */
#ifndef RLK_REDIS_RECORDS_H
#define RLK_REDIS_RECORDS_H

#include <hiredis/hiredis.h>

#include "../core/core.h"
#include "mismatch_rules.h"

/* The number of arguments with which the login script stores our record and reads the others. */
#define RLK_RECORDS_ARGS 4

struct rlk_link;
struct rlk_links;

/* The records that one link has read from its server. */
struct rlk_found_others {
	bool asks;	      /* The login has returned records, so exchanges can, too. */
	bool partial;	      /* The server has lost our record, or cannot store it. */
	char *records;	      /* One per line, or NULL before the first reply. */
	size_t room;	      /* The size of that block. */
	uint64_t received_us; /* The time of the reply on our clock. */
	uint64_t server_us;   /* The time of the reply on the server's clock. */
};

/* One line. Its times are on the server's clock. */
struct rlk_record {
	uint64_t first_seen_us, last_seen_us;
	unsigned number; /* The server's position in the profile, starting at 1, or 0. */
	struct rlk_word profile, name;
	bool is_deaf; /* It is from 1.0, which has no notices. */
	/* The notices of other clients: their kinds, their longest TTL and their latest end. */
	bool loose, bound;
	uint32_t ttl_ms;
	uint64_t until_us;
};

/* Returns the position of @node in our profile, starting at 1, or 0 if it is in neither list. */
unsigned rlk_records_position(const struct rlk_core *core, unsigned node);
/* Returns our profile, which is valid until the next call of a function in this file. */
const char *rlk_records_profile(struct rlk_links *all);
bool rlk_records_list_a_cluster(const struct rlk_links *all);
/* Returns true if this client posts notices, and heeds those of others. */
bool rlk_records_have_notices(const struct rlk_links *all);
/* Parses the next well-formed record at *@at. Returns false if there is none. */
bool rlk_records_next(const struct rlk_links *all, const char **at, struct rlk_record *record);

/* Fills @argv for the login script. Returns the number of arguments, which is 0 if this client
 * neither stores nor reads records. */
int rlk_records_args(struct rlk_link *link, const char *argv[RLK_RECORDS_ARGS]);
/* Keeps the records in a script's reply, which begin at @reply. Returns false if there are none. */
bool rlk_records_keep(struct rlk_link *link, uint64_t server_us, redisReply *const *reply);
void rlk_records_forget(struct rlk_link *link);

#endif
