/* switch.h - an address that passes to a server with other data. */
#ifndef RLK_SWITCH_H
#define RLK_SWITCH_H

#include "../node/node.h"

/* Call after a login, once the node's own guard is set. If its server has just taken over from
 * another one, this extends the guard to @until_us, which is 0 for a client without a restart
 * guard. */
void rlk_switch_note(struct rlk_node *node, const struct rlk_enrolment *enrolment, uint64_t now_us,
		     uint64_t until_us);
/* Call when an admission has changed the node's born time to @born_us. The guard after a switch
 * remains, because the admission proves nothing about the previous server. */
void rlk_switch_admitted(struct rlk_node *node, uint64_t born_us, uint64_t now_us);

#endif
