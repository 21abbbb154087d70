/* recheck.h - reads the incarnation of a node again while its restart guard is on. */
#ifndef RLK_REDIS_RECHECK_H
#define RLK_REDIS_RECHECK_H

struct rlk_link;

/* The core's port of that name. */
void rlk_recheck_begin(struct rlk_link *link);

#endif
