/* late_turn.h - a turn of the loop that comes late, before the driver has read the nodes' answers.
 */
#ifndef RLK_LATE_TURN_H
#define RLK_LATE_TURN_H

#include "cluster.h"

/* In place of rlk_timers_run(). The driver has read all that arrived until @read_us. @overdue:
 * timeouts have waited long enough, because the program is always busy. */
void rlk_late_turn_run(struct rlk_cluster *cluster, uint64_t read_us, uint64_t now_us,
		       bool overdue);

#endif
