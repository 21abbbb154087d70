/* late_turn.h - run timers when the loop is late and the driver has not read the answers yet. */
#ifndef RLK_LATE_TURN_H
#define RLK_LATE_TURN_H

#include "cluster.h"

/* Call this instead of rlk_timers_run(). The driver has read everything that arrived up to
 * @read_us. @overdue means that the program is always busy, and timeouts cannot be postponed any
 * longer. */
void rlk_late_turn_run(struct rlk_cluster *cluster, uint64_t read_us, uint64_t now_us,
		       bool overdue);

#endif
