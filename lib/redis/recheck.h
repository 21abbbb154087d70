/* recheck.h - rereads the incarnation of a node while its restart guard is active. */
#ifndef RLK_REDIS_RECHECK_H
#define RLK_REDIS_RECHECK_H

struct rlk_link;

/* Implements recheck() in core/ports.h. */
void rlk_recheck_begin(struct rlk_link *link);

#endif
