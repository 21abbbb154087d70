/* witness.h - the connection to one Sentinel, or to one server of a Cluster. */
#ifndef RLK_REDIS_WITNESS_H
#define RLK_REDIS_WITNESS_H

#include "../../core/group/group.h"
#include "../credentials.h"
#include "../platform.h"
#include "../tls.h"
#include "testimony.h"

/* What the witnesses of one group share. */
struct rlk_group_link {
	struct rlk_group core;
	struct rlk_group_link *next;
	struct rlk_links *all;
	struct rlk_url url;
	struct rlk_cluster_view view;
	struct rlk_members others; /* Of the reply that is being read. */
};

/* What the timer of a question does. */
enum rlk_witness_step {
	RLK_WITNESS_START_OVER,
	RLK_WITNESS_SAME_ADDRESS,
	RLK_WITNESS_NEXT_ADDRESS,
	RLK_WITNESS_TIME_OUT /* And go on to the next address. */
};

struct rlk_witness_link {
	struct rlk_witness core;
	struct rlk_group_link *group;
	char host[RLK_HOST_MAX]; /* The one in use. */
	bool is_other_host;
	unsigned turn, turns; /* In one question, the member's two hosts take turns. */
	struct rlk_lookup *lookup;
	char looked_up[RLK_HOST_MAX];
	bool resolving; /* The question waits for that look-up. */
	char ips[RLK_ADDRESSES_MAX][RLK_ADDRESS_MAX];
	unsigned ip_count, ip; /* The one in use. */
	unsigned untried;      /* How many of the others this question may still try. */
	bool moves_on;	       /* The next connection is to begin with another address. */
	unsigned redials;      /* See pass_over(). */
	struct rlk_timer retry;
	enum rlk_witness_step step;
	/* The outcome of the question if no other address does better. */
	struct rlk_held_answer *held;
	struct rlk_node_error error;
	int error_rank;
	redisAsyncContext *ac;
	struct rlk_tls_peer tls;
	struct redlock_credentials credentials; /* Until its first answer. */
	bool wants_password;			/* A Sentinel has refused to answer without one. */
	bool greeted;				/* It has replied on this connection. */
	uint64_t answered_us; /* The question that it last answered on this connection, or 0. */
	struct rlk_testimony said; /* So far. */
};

static inline struct rlk_witness_link *rlk_witness_link_of(struct rlk_witness *witness)
{
	return (struct rlk_witness_link *)witness;
}

/* The core's ports. */
void rlk_witness_ask(struct rlk_group *group, struct rlk_witness *witness);
void rlk_witness_hang_up(struct rlk_group *group, struct rlk_witness *witness);
void rlk_witness_forget(struct rlk_witness *witness);
/* Some look-ups of host names have ended. */
void rlk_witness_resolved(struct rlk_witness_link *link);

#endif
