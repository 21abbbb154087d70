/* lists.h - quorum arithmetic: a lease needs a majority of each list of nodes.
 *
 * Usually there is one list. While an administrator changes the servers there are two, the old one
 * and the new one:
 *
 *   step    a lease needs a majority of
 *   1       old
 *   2       old and new
 *   3              new
 *
 * Clients go from step to step one by one. Two clients at the same step, or at neighbouring ones,
 * have a list in common, and majorities of one list share a node. That node votes for only one of
 * the clients. A node may be in both lists: it votes once, and its vote counts in both. */
#ifndef RLK_LISTS_H
#define RLK_LISTS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/sort.h"

#define RLK_LISTS_MAX 2

struct rlk_lists {
	uint32_t nodes[RLK_LISTS_MAX]; /* Bit i stands for node i. An unused list is 0. */
	uint8_t quorum[RLK_LISTS_MAX];
};

/* Returns the number of nodes in @set. This runs several times per vote, so it adds the bits in
 * parallel: in pairs, nibbles and then bytes. */
static inline unsigned rlk_count(uint32_t set)
{
	set -= set >> 1 & 0x55555555;
	set = (set & 0x33333333) + (set >> 2 & 0x33333333);
	set = (set + (set >> 4)) & 0x0f0f0f0f;
	return set * 0x01010101 >> 24;
}

/* Any two quorums share a node, and a node votes for only one lease at a time. */
static inline unsigned rlk_quorum(unsigned nodes)
{
	return nodes / 2 + 1;
}

static inline void rlk_lists_set(struct rlk_lists *lists, unsigned list, uint32_t nodes)
{
	lists->nodes[list] = nodes;
	lists->quorum[list] = (uint8_t)(nodes != 0 ? rlk_quorum(rlk_count(nodes)) : 0);
}

/* Returns the union of the lists. */
static inline uint32_t rlk_lists_nodes(const struct rlk_lists *lists)
{
	return lists->nodes[0] | lists->nodes[1];
}

/* Returns true if the nodes in @set are a majority of each list. */
static inline bool rlk_lists_agree(const struct rlk_lists *lists, uint32_t set)
{
	return rlk_count(set & lists->nodes[0]) >= lists->quorum[0] &&
	       (lists->nodes[1] == 0 || rlk_count(set & lists->nodes[1]) >= lists->quorum[1]);
}

/* Returns the votes that a lease needs if the nodes in @early vote early (early_votes.c). Each list
 * needs a majority of ordinary votes or, if too few nodes can cast one, the votes of all its nodes.
 * Use the result only to count our own votes, because other clients may need no more than
 * @lists. */
static inline struct rlk_lists rlk_lists_needed(const struct rlk_lists *lists, uint32_t early)
{
	struct rlk_lists needed = *lists;
	unsigned i;

	for (i = 0; early != 0 && i < RLK_LISTS_MAX; i++) {
		if (rlk_count(lists->nodes[i] & ~early) >= lists->quorum[i]) {
			needed.nodes[i] &= ~early;
		} else {
			needed.quorum[i] = (uint8_t)rlk_count(lists->nodes[i]);
		}
	}
	return needed;
}

/* Returns true if @set is at most one vote short of a majority in each list. */
static inline bool rlk_lists_nearly_agree(const struct rlk_lists *lists, uint32_t set)
{
	return rlk_count(set & lists->nodes[0]) + 1 >= lists->quorum[0] &&
	       rlk_count(set & lists->nodes[1]) + 1 >= lists->quorum[1];
}

/* Returns true if @set is a majority of at least one list. */
static inline bool rlk_lists_any_agrees(const struct rlk_lists *lists, uint32_t set)
{
	return rlk_count(set & lists->nodes[0]) >= lists->quorum[0] ||
	       (lists->nodes[1] != 0 && rlk_count(set & lists->nodes[1]) >= lists->quorum[1]);
}

/* Returns true if keys on @set deny every other client a majority, whichever list it uses. */
static inline bool rlk_lists_exclude(const struct rlk_lists *lists, uint32_t set)
{
	return !rlk_lists_any_agrees(lists, ~set);
}

/* Returns the smallest value that a majority of each list does not exceed. Only the @values of the
 * nodes in @known are used. If those are less than a majority of a list, all of them count. Returns
 * 0 if no value is known. */
static inline uint64_t rlk_lists_kth(const struct rlk_lists *lists, const uint64_t *values,
				     uint32_t known)
{
	uint64_t kth, max = 0, subset[32];
	unsigned list, i, n;

	for (list = 0; list < RLK_LISTS_MAX; list++) {
		for (i = n = 0; i < 32; i++) {
			if ((known & lists->nodes[list]) >> i & 1) {
				/* NOLINTNEXTLINE(*uninitialized.Assign): set for @known. */
				subset[n++] = values[i];
			}
		}
		if (n > 0) {
			kth = rlk_kth(subset, n, n < lists->quorum[list] ? n : lists->quorum[list]);
			max = kth > max ? kth : max;
		}
	}
	return max;
}

/* Like rlk_lists_kth(), but returns the largest value that a majority of each list reaches. */
static inline uint64_t rlk_lists_kth_largest(const struct rlk_lists *lists, const uint64_t *values,
					     uint32_t known)
{
	uint64_t less[32];
	unsigned i;

	for (i = 0; i < 32; i++) {
		less[i] = (known >> i & 1) != 0 ? UINT64_MAX - values[i] : 0;
	}
	return UINT64_MAX - rlk_lists_kth(lists, less, known);
}

/* Returns the largest value that a majority of any one list reaches. A client that uses only one of
 * the two lists has keys only on that list. */
static inline uint64_t rlk_lists_most(const struct rlk_lists *lists, const uint64_t *values,
				      uint32_t known)
{
	uint64_t value, max = 0;
	unsigned i;

	for (i = 0; i < RLK_LISTS_MAX; i++) {
		struct rlk_lists one = {{lists->nodes[i]}, {lists->quorum[i]}};

		value = one.nodes[0] != 0 ? rlk_lists_kth_largest(&one, values, known) : 0;
		max = value > max ? value : max;
	}
	return max;
}

/* Returns the smallest number of nodes that can be a majority of each list. A node that is in both
 * lists counts toward both. */
static inline unsigned rlk_lists_fewest(const struct rlk_lists *lists)
{
	unsigned first = lists->quorum[0], second = lists->quorum[1];
	unsigned less = first < second ? first : second, both;

	if (second == 0) {
		return first;
	}
	both = rlk_count(lists->nodes[0] & lists->nodes[1]);
	return first + second - (both < less ? both : less);
}

/* Returns true if every majority of @a shares a node with every majority of @b. */
static inline bool rlk_sets_meet(uint32_t a, uint32_t b)
{
	return rlk_quorum(rlk_count(a)) + rlk_quorum(rlk_count(b)) > rlk_count(a | b);
}

/* Returns true if clients with the lists @a and @b can safely run at the same time. */
static inline bool rlk_lists_fit(const struct rlk_lists *a, const struct rlk_lists *b)
{
	unsigned i, j;

	for (i = 0; i < RLK_LISTS_MAX; i++) {
		for (j = 0; j < RLK_LISTS_MAX; j++) {
			if (a->nodes[i] != 0 && b->nodes[j] != 0 &&
			    rlk_sets_meet(a->nodes[i], b->nodes[j])) {
				return true;
			}
		}
	}
	return false;
}

#endif
