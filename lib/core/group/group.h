/* group.h - a master with its replicas, under Sentinel or in a Redis Cluster. */
#ifndef RLK_GROUP_H
#define RLK_GROUP_H

#include "../core.h"
#include "witnesses.h"

/* A group is idle after this long without a request. Its witnesses are then asked less often. */
#define RLK_GROUP_IDLE_US 30000000
#define RLK_GROUP_IDLE_POLL_US 10000000

/* What a group needs from the driver, in addition to ports.h. */
struct rlk_group_ports {
	/* The size of the driver's struct for a witness, which begins with a struct rlk_witness. */
	size_t witness_size;
	/* Ask the witness, after connecting if necessary. The driver later calls
	 * rlk_group_answered() or rlk_group_failed(), unless hang_up() is called first. */
	void (*ask)(struct rlk_group *group, struct rlk_witness *witness);
	/* Close the connection. If the witness is still busy, it has timed out, and the driver may
	 * replace witness->error with a more exact one. */
	void (*hang_up)(struct rlk_group *group, struct rlk_witness *witness);
	/* The witness is about to be freed. May be NULL. */
	void (*forget)(struct rlk_witness *witness);
	/* Describe why @voter has no confirmed master. */
	void (*explain)(const struct rlk_group *group, unsigned voter, struct rlk_node_error *why);
	/* Warn that @missing witnesses appear to be permanently gone. */
	void (*warn)(const struct rlk_group *group, unsigned missing);
	/* Warn that the URL leads to @stranger or, if that is NULL, lists too few Sentinels. */
	void (*warn_of_url)(const struct rlk_group *group, const struct rlk_witness *stranger);
};

struct rlk_group {
	struct rlk_core *core;
	const struct rlk_group_ports *ports;
	/* Distinguishes the groups that the same Sentinels monitor. It is 0 for a Cluster. */
	uint64_t name;
	bool tags_keys; /* Each voter has its own keys, because a hash tag is added to them. */
	struct rlk_witnesses witnesses;
	struct rlk_node *voters[RLK_VOTERS_MAX];   /* Unused entries are NULL. */
	struct rlk_master masters[RLK_VOTERS_MAX]; /* Each voter's last confirmed master. */
	struct rlk_timer tick;
	uint64_t ticked_us; /* The last tick, if a timeout has been running since; or RLK_NEVER. */
	uint64_t polled_us; /* The start of the last poll, or RLK_NEVER. */
	uint64_t idle_from_us;
	bool doubts;		   /* A master has answered with an error since that poll. */
	unsigned incomplete_polls; /* Consecutive polls in which a witness has not answered. */
};

/* @group must be zeroed. */
void rlk_group_init(struct rlk_group *group, struct rlk_core *core,
		    const struct rlk_group_ports *ports, uint64_t name, bool tags_keys);
/* Sets or replaces the addresses from the URL. Returns false if out of memory. */
bool rlk_group_list(struct rlk_group *group, const struct rlk_address *addresses, unsigned count);
/* Call from ports->prepare(). From then on, ports->connect() must connect the node to
 * group->masters[@voter]. */
void rlk_group_attach(struct rlk_group *group, unsigned voter, struct rlk_node *node);
/* Returns true if any node still uses the group. */
bool rlk_group_has_voters(const struct rlk_group *group);
/* Disconnects and frees the witnesses. The group's voters must have been stopped. */
void rlk_group_close(struct rlk_group *group);

/* The driver reports the result of ask() through these. They never call the group's ports. */
void rlk_group_answered(struct rlk_group *group, struct rlk_witness *witness,
			const struct rlk_testimony *said, const struct rlk_member *others,
			unsigned count);
void rlk_group_failed(struct rlk_group *group, struct rlk_witness *witness,
		      const struct rlk_node_error *why);

#endif
