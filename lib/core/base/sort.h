/* sort.h - a few numbers in order, and one of them by its place; pure. */
#ifndef RLK_SORT_H
#define RLK_SORT_H

#include <stdint.h>

static inline void rlk_sort(uint64_t *values, unsigned count)
{
	unsigned i, j;
	uint64_t swap;

	for (i = 1; i < count; i++) {
		for (j = i; j > 0 && values[j] < values[j - 1]; j--) {
			swap = values[j];
			values[j] = values[j - 1];
			values[j - 1] = swap;
		}
	}
}

/* The @k-th smallest, counted from 1: of the others, k - 1 are not above it. Puts all in order. */
static inline uint64_t rlk_kth(uint64_t *values, unsigned count, unsigned k)
{
	rlk_sort(values, count);
	return values[k - 1];
}

#endif
