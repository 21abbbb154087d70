/* testimony.h - parses the replies of witnesses. It performs no I/O. */
#ifndef RLK_REDIS_TESTIMONY_H
#define RLK_REDIS_TESTIMONY_H

#include <hiredis/hiredis.h>

#include "../../core/group/witnesses.h"

#define RLK_DOWN_IDS_SIZE sizeof((struct rlk_testimony){0}.down_ids)
#define RLK_DOWN_IDS_MAX (RLK_DOWN_IDS_SIZE / RLK_WITNESS_ID_MAX)

/* The other witnesses that a reply names. Those beyond the limit are only counted in the total. */
struct rlk_members {
	unsigned count;
	struct rlk_member at[RLK_GROUP_MAX];
};

/* The parameters for parsing CLUSTER NODES. */
struct rlk_cluster_view {
	unsigned slots[RLK_VOTERS_MAX];
	bool by_name; /* Prefer an announced host name, which a certificate is likely to list. */
	/* The host of the witness, which does not know its own address until it meets another
	 * server. */
	const char *host;
};

/* Each function adds one reply to @said, which starts out zeroed. It returns false if the reply is
 * malformed. */
bool rlk_read_sentinel_id(struct rlk_testimony *said, const redisReply *reply);
bool rlk_read_sentinel_master(struct rlk_testimony *said, const redisReply *reply);
bool rlk_read_sentinel_address(struct rlk_testimony *said, const redisReply *reply);
bool rlk_read_sentinels(struct rlk_testimony *said, struct rlk_members *others,
			const redisReply *reply);
bool rlk_read_cluster_nodes(struct rlk_testimony *said, struct rlk_members *others,
			    const struct rlk_cluster_view *view, const redisReply *reply);

#endif
