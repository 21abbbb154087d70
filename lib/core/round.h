/* round.h - count the votes, decide once; pure.
 *
 *            a majority: yes
 *   VOTING ----------------------------------> WON
 *      |---- none possible, others hold -----> REFUSED
 *      `---- none possible, faults ----------> NO_QUORUM
 *
 * With two lists of nodes, "a majority" is one of each: see lists.h. Early votes are no part
 * of a majority, and count only if the whole list says yes: see early_votes.c.
 *
 * The verdict falls at the vote that settles it and never changes afterwards: a
 * later yes adds redundancy, a later no is ignored. "Possible" is judged by what
 * has said yes or is outstanding, which is right for even numbers of nodes too,
 * where waiting for a majority of refusals would wait for ever.
 *
 * A node votes once. A second vote of one node in one round is ignored, as
 * counting it would let a minority win. */
#ifndef RLK_ROUND_H
#define RLK_ROUND_H

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>

#include "lists.h"

enum rlk_verdict {
	RLK_VOTING,
	RLK_WON,      /* A majority said yes. */
	RLK_REFUSED,  /* None can any more, and others' refusals made it so. */
	RLK_NO_QUORUM /* None could, whatever the refusing nodes had said. */
};

enum rlk_vote { RLK_VOTE_YES, RLK_VOTE_NO, RLK_VOTE_FAULT };

struct rlk_round {
	uint64_t start_us;	 /* Read before the first byte left. */
	uint64_t until_us;	 /* No answer is waited for after that. */
	uint32_t serial;	 /* Answers to any other round do not count. */
	uint32_t yes, no, fault; /* Sets: bit i stands for node i. */
	uint32_t early;		 /* Nodes whose vote is early. */
	struct rlk_lists lists;	 /* As they were when it began. */
	enum rlk_verdict verdict : 8;
	bool closed;  /* The time is up. */
	bool ran_out; /* It was up before failures had ruled out a quorum. */
	bool tops_up; /* It extends a lease that was just won: see rlk_votes_came_late(). */
};

static inline void rlk_round_open(struct rlk_round *round, const struct rlk_lists *lists,
				  uint64_t start_us)
{
	assert(lists->nodes[0] != 0);
	*round = (struct rlk_round){
		.serial = round->serial + 1,
		.lists = *lists,
		.verdict = RLK_VOTING,
		.start_us = start_us,
		.until_us = UINT64_MAX,
	};
}

/* The votes that win it, as far as the answers show by now. */
static inline struct rlk_lists rlk_round_needed(const struct rlk_round *round)
{
	return rlk_lists_needed(&round->lists, round->early);
}

/* Kept apart, since early votes are rare, and each vote is judged. */
__attribute__((cold)) static inline bool rlk_round_is_enough_early(const struct rlk_round *round,
								   uint32_t set)
{
	struct rlk_lists needed = rlk_round_needed(round);

	return rlk_lists_agree(&needed, set);
}

/* Would the nodes in @set win it? */
static inline bool rlk_round_is_enough(const struct rlk_round *round, uint32_t set)
{
	return round->early == 0 ? rlk_lists_agree(&round->lists, set)
				 : rlk_round_is_enough_early(round, set);
}

/* Lost: tell contention from an outage, since callers act differently. */
static inline enum rlk_verdict rlk_round_reason(const struct rlk_round *round)
{
	return rlk_round_is_enough(round, ~round->fault) ? RLK_REFUSED : RLK_NO_QUORUM;
}

static inline enum rlk_verdict rlk_round_judge(const struct rlk_round *round)
{
	if (rlk_round_is_enough(round, round->yes)) {
		return RLK_WON;
	}
	/* Yes, or outstanding. */
	if (rlk_round_is_enough(round, ~(round->no | round->fault))) {
		return RLK_VOTING;
	}
	return rlk_round_reason(round);
}

static inline enum rlk_verdict rlk_round_vote(struct rlk_round *round, unsigned node,
					      enum rlk_vote vote)
{
	uint32_t bit = UINT32_C(1) << node;

	if (((round->yes | round->no | round->fault) & bit) != 0) {
		return round->verdict;
	}
	switch (vote) {
	case RLK_VOTE_YES:
		round->yes |= bit;
		break;
	case RLK_VOTE_NO:
		round->no |= bit;
		break;
	case RLK_VOTE_FAULT:
		round->fault |= bit;
		break;
	}
	/* Decide once: what was done for a verdict is done for good. */
	if (round->verdict == RLK_VOTING) {
		round->verdict = rlk_round_judge(round);
	}
	return round->verdict;
}

/* Let a node that has refused vote again, unless the round is decided. Returns whether it may. */
static inline bool rlk_round_retract_no(struct rlk_round *round, unsigned node)
{
	uint32_t bit = round->verdict == RLK_VOTING ? round->no & UINT32_C(1) << node : 0;

	round->no &= ~bit;
	return bit != 0;
}

/* Nodes that have not voted yet. */
static inline uint32_t rlk_round_open_votes(const struct rlk_round *round)
{
	return rlk_lists_nodes(&round->lists) & ~(round->yes | round->no | round->fault);
}

/* The round is lost, with some nodes silent and others refusing. Is it still open whether
 * contention or an outage is the reason? */
static inline bool rlk_round_is_open(const struct rlk_round *round)
{
	return round->verdict == RLK_REFUSED && round->fault != 0 &&
	       !rlk_round_is_enough(round, round->yes | round->no) &&
	       rlk_round_is_enough(round, ~round->fault);
}

#endif
