/* check.h - the commands that check a server behind its votes. */
#ifndef RLK_REDIS_CHECK_H
#define RLK_REDIS_CHECK_H

#include "../core/node/node.h"
#include "restart_guard.h"
#include "wire.h"

struct rlk_link;

struct rlk_link_check {
	/* What the replies to the current check have shown so far, or the first of their errors. */
	struct rlk_reading reading;
	struct rlk_node_error error;
	/* What saves work in the next one. */
	uint64_t expected_id;
	size_t role_at, id_at, commands_at, evictions_at;
	char text[RLK_INCARNATION_MAX];
	struct rlk_incarnation incarnation; /* As that text has it. */
};

/* The core's port that sends a check. */
void rlk_link_check(struct rlk_link *link);
/* Returns what the next check should read, after a login that has found these times. */
struct rlk_reading rlk_link_expect(struct rlk_link *link, uint64_t born_us, uint64_t node_now_us);

#endif
