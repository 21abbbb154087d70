/* restart_guard.h - the part of the log-in script's answer that needs no connection to read. */
#ifndef RLK_ENROL_SCRIPT_H
#define RLK_ENROL_SCRIPT_H

#include "../core/history.h"
#include "wire.h"

/* Returns a history of zeros, which gives no early votes, unless @reply has exactly the numbers
 * that RLK_TEXT_HISTORY gathers. */
struct rlk_history rlk_enrol_read_history(const redisReply *reply);

#endif
