/* clocks.h - does a node's clock run faster or slower than this machine's? */
#ifndef CLI_CLOCKS_H
#define CLI_CLOCKS_H

#include "../common/inspection.h"

struct clocks {
	/* In percent; below 0: the node's clock is slower. 0: no more than leases allow for, or it
	 * cannot be told. */
	double faster[REDLOCK_NODES_MAX];
};

/* Read the clocks that are being corrected, or should be. The others are not asked again, so that
 * this takes no time if all is well. */
void clocks_compare(struct clocks *clocks, const struct args *args, const struct survey *survey);

#endif
