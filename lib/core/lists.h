/* lists.h - which nodes have to agree: a majority of each list; pure.
 *
 * Mostly there is one list. While an administrator changes the servers there are two, the old one
 * and the new one:
 *
 *   step    a lease needs a majority of
 *   1       old
 *   2       old and new
 *   3              new
 *
 * Clients go from step to step one by one. Two clients at the same step, or at neighbouring ones,
 * have a list in common, and majorities of one list share a node. That node votes for one of them.
 * A node may be in both lists: it votes once, and its vote counts in both. */
#ifndef RLK_LISTS_H
#define RLK_LISTS_H

#include <stdbool.h>
#include <stdint.h>

#include "sort.h"

#define RLK_LISTS_MAX 2

struct rlk_lists {
	uint32_t nodes[RLK_LISTS_MAX]; /* Sets: bit i stands for node i. Empty: there is no such
					  list. */
	uint8_t quorum[RLK_LISTS_MAX];
};

/* How many nodes are in a set. Each vote asks this several times: so all bits are added at once, in
 * twos, fours and bytes. */
static inline unsigned rlk_count(uint32_t set)
{
	set -= set >> 1 & 0x55555555;
	set = (set & 0x33333333) + (set >> 2 & 0x33333333);
	set = (set + (set >> 4)) & 0x0f0f0f0f;
	return set * 0x01010101 >> 24;
}

/* Quorum: any two of them share a node, which votes for one lease at a time. */
static inline unsigned rlk_quorum(unsigned nodes)
{
	return nodes / 2 + 1;
}

static inline void rlk_lists_set(struct rlk_lists *lists, unsigned list, uint32_t nodes)
{
	lists->nodes[list] = nodes;
	lists->quorum[list] = (uint8_t)(nodes != 0 ? rlk_quorum(rlk_count(nodes)) : 0);
}

/* The nodes of all lists. */
static inline uint32_t rlk_lists_nodes(const struct rlk_lists *lists)
{
	return lists->nodes[0] | lists->nodes[1];
}

/* Two lists: are the nodes in @set a majority of each? */
static inline bool rlk_lists_agree(const struct rlk_lists *lists, uint32_t set)
{
	return rlk_count(set & lists->nodes[0]) >= lists->quorum[0] &&
	       (lists->nodes[1] == 0 || rlk_count(set & lists->nodes[1]) >= lists->quorum[1]);
}

/* The votes that a lease needs if those of the nodes in @early are early (early_votes.c): in each
 * list a majority of ordinary votes, or the votes of all its nodes if there are too few of these.
 * The result is for counting our own votes. Other clients need no more than @lists. */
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

/* Is no list short of more than one vote? */
static inline bool rlk_lists_nearly_agree(const struct rlk_lists *lists, uint32_t set)
{
	return rlk_count(set & lists->nodes[0]) + 1 >= lists->quorum[0] &&
	       rlk_count(set & lists->nodes[1]) + 1 >= lists->quorum[1];
}

/* Are they a majority of any list? */
static inline bool rlk_lists_any_agrees(const struct rlk_lists *lists, uint32_t set)
{
	return rlk_count(set & lists->nodes[0]) >= lists->quorum[0] ||
	       (lists->nodes[1] != 0 && rlk_count(set & lists->nodes[1]) >= lists->quorum[1]);
}

/* Do they keep every other client from a majority, whichever of the lists it has? */
static inline bool rlk_lists_exclude(const struct rlk_lists *lists, uint32_t set)
{
	return !rlk_lists_any_agrees(lists, ~set);
}

/* Of the values of the nodes in @known, the smallest that a majority of each list does not exceed.
 * If less than a majority of a list is known, all its known values count. 0: none is known. */
static inline uint64_t rlk_lists_kth(const struct rlk_lists *lists, const uint64_t *values,
				     uint32_t known)
{
	uint64_t kth, most = 0, some[32];
	unsigned list, i, n;

	for (list = 0; list < RLK_LISTS_MAX; list++) {
		for (i = n = 0; i < 32; i++) {
			if ((known & lists->nodes[list]) >> i & 1) {
				/* NOLINTNEXTLINE(*uninitialized.Assign): set for @known. */
				some[n++] = values[i];
			}
		}
		if (n > 0) {
			kth = rlk_kth(some, n, n < lists->quorum[list] ? n : lists->quorum[list]);
			most = kth > most ? kth : most;
		}
	}
	return most;
}

/* The same from the other end: the largest value that a majority of each list reaches. */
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

/* The largest value that a majority of any one list reaches: a client with one of two lists has its
 * keys there alone. */
static inline uint64_t rlk_lists_most(const struct rlk_lists *lists, const uint64_t *values,
				      uint32_t known)
{
	uint64_t value, most = 0;
	unsigned i;

	for (i = 0; i < RLK_LISTS_MAX; i++) {
		struct rlk_lists one = {{lists->nodes[i]}, {lists->quorum[i]}};

		value = one.nodes[0] != 0 ? rlk_lists_kth_largest(&one, values, known) : 0;
		most = value > most ? value : most;
	}
	return most;
}

/* The smallest number of nodes that can be a majority of each: those in both lists count twice. */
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

/* Do every two majorities, one of each, share a node? */
static inline bool rlk_sets_meet(uint32_t a, uint32_t b)
{
	return rlk_quorum(rlk_count(a)) + rlk_quorum(rlk_count(b)) > rlk_count(a | b);
}

/* May a client with the lists @a and one with the lists @b run at the same time? */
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
