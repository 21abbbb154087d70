/* restart_guard.h - the part of the log-in script's answer that needs no connection to read. */
#ifndef RLK_ENROL_SCRIPT_H
#define RLK_ENROL_SCRIPT_H

#include "../core/history.h"
#include "io.h"
#include "script.h"
#include "wire.h"

/* Returns a history of zeros, which gives no early votes, unless @reply has exactly the numbers
 * that RLK_TEXT_HISTORY gathers. */
struct rlk_history rlk_restart_guard_read_history(const redisReply *reply);

struct rlk_link;

/* Ask a node since when it has kept its data. Ends in rlk_restart_guard_finish(). */
void rlk_restart_guard_by_script(struct rlk_link *link);
/* Run a script with RLK_TEXT_JUDGE; @more: @count more arguments, three at most. */
void rlk_restart_guard_run_script(struct rlk_link *link, redisCallbackFn *cb, const char *text,
				  const char *const *more, int count);
/* Go on with the reply of such a script: {born, node time[, life[, came, lines of other
 * clients][, history]]}. */
void rlk_restart_guard_on_reply(struct rlk_link *link, const redisReply *reply);
/* Find out the incarnation of a node where this user may run no scripts. If that is
 * impossible, login.excluded stays as it is. Ends in rlk_restart_guard_finish(). */
void rlk_restart_guard_native(struct rlk_link *link);
/* Does the error say what the server is doing, and not what it allows? */
bool rlk_server_error_is_temporary(const char *error);
/* Tell the core. @born_us: 0 if no incarnation is known. */
void rlk_restart_guard_finish(struct rlk_link *link, uint64_t born_us, uint64_t node_now_us);

#endif
