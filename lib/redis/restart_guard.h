/* restart_guard.h - the last step of a login: since when has the node kept its data? */
#ifndef RLK_REDIS_RESTART_GUARD_H
#define RLK_REDIS_RESTART_GUARD_H

#include <hiredis/async.h>
#include <stdint.h>

#include "../core/history.h"
#include "../core/node.h"

struct rlk_link;

/* A run_id, numbers and a replication id. */
#define RLK_INCARNATION_MAX (2 * RLK_RUN_ID_MAX + 32)
#define RLK_SEEN_MAX 64

/* What a link keeps of the server's data beyond a login. */
struct rlk_restart_guard {
	char incarnation[RLK_INCARNATION_MAX]; /* As wire_node has it. */
	char seen[RLK_SEEN_MAX];    /* The life of the server's data at the last login. */
	struct rlk_recheck recheck; /* What recheck.c has read so far. */
};

/* Ask a node since when it has kept its data. Ends in rlk_restart_guard_finish(). */
void rlk_restart_guard_by_script(struct rlk_link *link);
/* Run the script enrol or admit; @more: @count more arguments, three at most. */
void rlk_restart_guard_run_script(struct rlk_link *link, redisCallbackFn *cb, const char *text,
				  const char *const *more, int count);
/* Go on with the reply of such a script: {born, node time[, life[, came, lines of other
 * clients][, history]]}. */
void rlk_restart_guard_on_reply(struct rlk_link *link, const redisReply *reply);
/* Find out the incarnation of a node where this user may run no scripts. If that is
 * impossible, login.excluded stays as it is. Ends in rlk_restart_guard_finish(). */
void rlk_restart_guard_native(struct rlk_link *link);
/* Tell the core. @born_us: 0 if no incarnation is known. */
void rlk_restart_guard_finish(struct rlk_link *link, uint64_t born_us, uint64_t node_now_us);
/* The node was admitted since the login: its incarnation has @born_us now. */
void rlk_restart_guard_set_born(struct rlk_link *link, uint64_t born_us);

/* Set born_us and same_process of @found, if @reply is the value of the incarnation. */
void rlk_restart_guard_read_again(const struct rlk_link *link, const redisReply *reply,
				  struct rlk_recheck *found);
/* The reply to TIME, in us; 0 if it is anything else. */
uint64_t rlk_restart_guard_read_time(const redisReply *reply);
/* Returns a history of zeros, which gives no early votes, unless @reply has exactly the numbers
 * that lua/parts/history.lua gathers. */
struct rlk_history rlk_restart_guard_read_history(const redisReply *reply);

#endif
