/* group.h - a master with its replicas, under Sentinel or in a Redis Cluster. */
#ifndef RLK_GROUP_H
#define RLK_GROUP_H

#include "../cluster.h"
#include "witnesses.h"

/* A group is idle after this long without a request. Its witnesses are then asked less often. */
#define RLK_GROUP_IDLE_US 30000000
#define RLK_GROUP_IDLE_POLL_US 10000000

/* What a group needs of the world, in addition to ports.h. */
struct rlk_group_ports {
	/* Of the driver's struct for a witness, which begins with a struct rlk_witness. */
	size_t witness_size;
	/* Ask the witness, after connecting if necessary. Ends in rlk_group_answered() or
	 * rlk_group_failed(), unless hang_up() is called first. */
	void (*ask)(struct rlk_group *group, struct rlk_witness *witness);
	/* Drop its connection. If it is still busy, it has timed out, and the driver may replace
	 * witness->error with a more exact one. */
	void (*hang_up)(struct rlk_group *group, struct rlk_witness *witness);
	/* The witness is about to be freed. May be NULL. */
	void (*forget)(struct rlk_witness *witness);
	/* Describe why @voter has no confirmed master. */
	void (*explain)(const struct rlk_group *group, unsigned voter, struct rlk_node_error *why);
	/* @missing witnesses appear to be gone for good. */
	void (*warn)(const struct rlk_group *group, unsigned missing);
	/* The URL leads to @stranger or, if that is NULL, lists too few of the Sentinels. */
	void (*warn_of_url)(const struct rlk_group *group, const struct rlk_witness *stranger);
};

struct rlk_group {
	struct rlk_cluster *cluster;
	const struct rlk_group_ports *ports;
	/* Distinguishes the groups that the same Sentinels monitor. It is 0 for a Cluster. */
	uint64_t name;
	bool tags_keys; /* Each voter has its own keys, which the key format alone does not name. */
	struct rlk_witnesses witnesses;
	struct rlk_node *voters[RLK_VOTERS_MAX];   /* NULL where there is none. */
	struct rlk_master masters[RLK_VOTERS_MAX]; /* The ones that were last confirmed. */
	struct rlk_timer tick;
	uint64_t polled_us; /* The start of the last poll, or RLK_NEVER. */
	uint64_t idle_from_us;
	bool doubts;		   /* A master has answered with an error since that poll. */
	unsigned incomplete_polls; /* In a row, in which some witness has not answered. */
};

/* @group must be zeroed. */
void rlk_group_init(struct rlk_group *group, struct rlk_cluster *cluster,
		    const struct rlk_group_ports *ports, uint64_t name, bool tags_keys);
/* Sets or replaces the addresses from the URL. Returns false without memory. */
bool rlk_group_list(struct rlk_group *group, const struct rlk_address *addresses, unsigned count);
/* Call from the port prepare(). From then on, the port connect() must lead the node to
 * group->masters[@voter]. */
void rlk_group_attach(struct rlk_group *group, unsigned voter, struct rlk_node *node);
/* Does any node still use the group? */
bool rlk_group_has_voters(const struct rlk_group *group);
/* Hangs up, and frees the witnesses. Its voters must have been stopped. */
void rlk_group_close(struct rlk_group *group);

/* Events of a witness, from the driver. They call no port of the group. */
void rlk_group_answered(struct rlk_group *group, struct rlk_witness *witness,
			const struct rlk_testimony *said, const struct rlk_member *others,
			unsigned count);
void rlk_group_failed(struct rlk_group *group, struct rlk_witness *witness,
		      const struct rlk_node_error *why);

#endif
