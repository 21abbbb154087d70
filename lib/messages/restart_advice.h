/* restart_advice.h - what the library and the command advise if a change of nodes is stuck. */
#ifndef RLK_RESTART_ADVICE_H
#define RLK_RESTART_ADVICE_H

/* The advice is conditional because a client cannot tell dead nodes from nodes that still grant
 * locks to other clients. */
#define RLK_RESTART_ADVICE                                                                         \
	"if the old nodes are gone for good, restart this process with only the new ones"

#endif
