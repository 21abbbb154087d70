/* switch.h - an address that passes to a server with other data. */
#ifndef RLK_SWITCH_H
#define RLK_SWITCH_H

#include "node.h"

/* The node has logged in, and has its own guard. If its server has just taken over from another
 * one, raise that to @until_us, which is 0 for a client without a restart guard. */
void rlk_switch_note(struct rlk_node *node, const struct rlk_enrolment *enrolment, uint64_t now_us,
		     uint64_t until_us);
/* The node was admitted, and has @born_us now. That says nothing about the previous server. */
void rlk_switch_admitted(struct rlk_node *node, uint64_t born_us, uint64_t now_us);

#endif
