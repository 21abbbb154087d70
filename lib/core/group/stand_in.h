/* stand_in.h - a master that one list names by its own address, and the other by its group. */
#ifndef RLK_STAND_IN_H
#define RLK_STAND_IN_H

#include "../node/node.h"

/* Call when the lists, a node's connection or its guard have changed. */
void rlk_stand_ins_update(struct rlk_core *core, uint64_t now_us);

#endif
