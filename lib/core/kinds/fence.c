/* fence.c - which fencing token to propose.
 *
 * A node grants only a token above its *floor*, the greatest token that it can have granted; and
 * none too far ahead of its clock. So whatever a client proposes is safe, and this file is only
 * about being granted: by our wall clock first, and by what the nodes say if that is refused.
 *
 * Each node accepts a window of tokens around its clock, and a proposal has to hit the part that
 * the windows of a quorum share:
 *
 *   node 1          floor |-------------------| its clock + 60 s: the *ceiling*
 *   node 2, fast                    floor |---:---+---------------|
 *                                                 its clock, which is all that its refusal names
 *
 * A token above the ceiling does harm, since node 2 grants it and so raises its floor out of the
 * window of node 1. That is why the ceiling comes from the clocks that the nodes showed at log-in,
 * and is not found out by trying. */
#include "../lock_parts.h"
#include "../validity.h"
#include "../votes.h"

#define HURRIES_MAX 3
#define FENCE_MAX (UINT64_C(1) << 53) /* Lua counts in doubles. */
/* A floor so far ahead of our clock is that of a faulty node, or our clock is far behind. */
#define FAR_US (UINT64_C(24) * 3600 * 1000000)
/* We follow a single node's floor at most this far ahead of the slowest node's clock, so that all
 * nodes still grant the token. */
#define REACH_US (RLK_FENCE_DELTA_US - 10000000)
/* Stay this far below a ceiling, since a node's clock drifts from our last reading of it. */
#define MARGIN_US UINT64_C(1000000)
/* After a token has narrowly missed a ceiling, take all ceilings for this much lower, for so long.
 * A new reading alone does not help: if a fast node's clock is just above the ceiling, the reading
 * drifts past that clock again before the token that the fast node has granted is outlived. */
#define DOUBT_US (MARGIN_US / 2)
#define WARY_US RLK_FENCE_DELTA_US

static uint64_t clock_of(const struct rlk_core *core)
{
	return core->ports->wall_us(core->world) + (uint64_t)core->fence_skew_us;
}

/* What a node's clock shows, judging by its last reading. */
static uint64_t node_clock(const struct rlk_node *node, uint64_t now_us)
{
	return now_us + node->clock_ahead_us;
}

/* The greatest token that the node is taken to accept. */
static uint64_t ceiling_of(const struct rlk_node *node, uint64_t now_us)
{
	uint64_t doubt_us = now_us < node->core->fence_wary_us ? DOUBT_US : 0;

	return node_clock(node, now_us) + RLK_FENCE_DELTA_US - doubt_us;
}

static bool is_within_reach(const struct rlk_core *core, uint64_t fence)
{
	uint64_t now_us = rlk_now(core);
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		const struct rlk_node *node = &core->nodes[i];
		if (node->state == RLK_UP && node->tells_time &&
		    fence > node_clock(node, now_us) + REACH_US) {
			return false;
		}
	}
	return true;
}

/* Always above the last one: nodes that granted it in an attempt that was lost remember it. */
uint64_t rlk_fence_propose(struct rlk_core *core)
{
	uint64_t clock_us = clock_of(core);

	if (core->fence_floor >= clock_us && is_within_reach(core, core->fence_floor)) {
		clock_us = core->fence_floor + 1;
	}
	if (core->last_fence > core->proposed_fence) {
		core->proposed_fence = core->last_fence;
	}
	core->proposed_fence =
		clock_us > core->proposed_fence ? clock_us : core->proposed_fence + 1;
	return core->proposed_fence;
}

void rlk_fence_won(struct rlk_lock *lock)
{
	RLK_INVARIANT(lock->config.fence == (lock->attempt->fence != 0));
	if (lock->attempt->fence > lock->core->last_fence) {
		lock->core->last_fence = lock->attempt->fence;
	}
}

void rlk_fence_note_floor(struct rlk_core *core, uint64_t floor)
{
	if (floor > core->fence_floor && is_within_reach(core, floor)) {
		core->fence_floor = floor;
	}
}

void rlk_fence_refused(struct rlk_lock *lock, unsigned node, const struct rlk_request *request,
		       const struct rlk_answer *answer)
{
	struct rlk_vote_note *note = &lock->votes[node];

	/* Treat it as an error if we sent no fencing token, or if the number is out of range. */
	if (lock->attempt->fence == 0 || answer->fence == 0 || answer->fence >= FENCE_MAX) {
		rlk_votes_note_failure(lock, node, RLK_ERROR, request);
		return;
	}
	note->fence = answer->kind == RLK_FENCE_LOW ? RLK_FENCE_TOO_LOW : RLK_FENCE_TOO_HIGH;
	note->limit = answer->fence;
	if (answer->kind == RLK_FENCE_LOW) {
		rlk_fence_note_floor(lock->core, answer->fence);
	} else { /* Its clock may have been set back since the log-in. */
		uint64_t now_us = rlk_now(lock->core);
		struct rlk_node *at = &lock->core->nodes[node];

		at->clock_ahead_us = at->queue_ahead_us = answer->fence - now_us;
		if (lock->attempt->fence <= answer->fence + RLK_FENCE_DELTA_US + MARGIN_US) {
			lock->core->fence_wary_us = rlk_later(now_us, WARY_US);
		}
	}
	rlk_votes_note_refusal(lock, node, REDLOCK_VOTE_ERROR, request);
}

uint32_t rlk_fence_out_of_reach(const struct rlk_lock *lock)
{
	uint32_t nodes = 0;
	unsigned i;

	for (i = 0; i < lock->core->node_count; i++) {
		const struct rlk_vote_note *note = &lock->votes[i];

		nodes |= (uint32_t)(note->fence == RLK_FENCE_TOO_HIGH ||
				    (note->fence == RLK_FENCE_TOO_LOW &&
				     !is_within_reach(lock->core, note->limit)))
			 << i;
	}
	return nodes;
}

/* How the nodes took the fencing token. */
struct fence_count {
	struct rlk_lists needed;	/* A quorum, below. */
	uint32_t yes, open;		/* Sets. Open: not heard of yet. */
	uint32_t low, high;		/* Refused it alone: too low, too far ahead. */
	uint64_t limits[RLK_NODES_MAX]; /* The floor above which each would grant; or its clock. */
};

static void count_fence(const struct rlk_lock *lock, struct fence_count *count)
{
	unsigned i;

	*count = (struct fence_count){.needed = rlk_round_needed(&lock->round),
				      .yes = lock->round.yes};
	for (i = 0; i < lock->core->node_count; i++) {
		const struct rlk_vote_note *note = &lock->votes[i];
		count->open |= (uint32_t)(note->vote == REDLOCK_VOTE_NONE) << i;
		count->low |= (uint32_t)(note->fence == RLK_FENCE_TOO_LOW) << i;
		count->high |= (uint32_t)(note->fence == RLK_FENCE_TOO_HIGH) << i;
		count->limits[i] = note->fence != RLK_FENCE_FINE ? note->limit : 0;
	}
	count->open &= rlk_lists_nodes(&lock->round.lists);
	count->high &= rlk_lists_nodes(&count->needed); /* The others' clocks do not matter. */
}

/* The lowest floor above which a quorum would grant; 0: no quorum would, for its floor alone. */
static uint64_t floor_of_quorum(const struct fence_count *count)
{
	const struct rlk_lists *lists = &count->needed;

	if (count->low == 0 || rlk_lists_agree(lists, count->yes) ||
	    !rlk_lists_agree(lists, count->yes | count->low)) {
		return 0;
	}
	return rlk_lists_kth(lists, count->limits, count->yes | count->low);
}

/* Must the lost round wait for more answers? It may be lost only for its fencing token, and the
 * other nodes' answers tell how to choose the next one. A floor that is far out of reach may be
 * that of one faulty node, so it is followed only if no node is left that may name a lower one. */
bool rlk_fence_is_open(const struct rlk_lock *lock)
{
	struct fence_count count;
	uint64_t floor;
	uint32_t mine;

	count_fence(lock, &count);
	floor = floor_of_quorum(&count);
	if (floor > rlk_later(clock_of(lock->core), FAR_US)) {
		return count.open != 0;
	}
	mine = count.yes | count.low | count.high;
	return mine != count.yes && !rlk_lists_agree(&count.needed, mine) &&
	       rlk_lists_agree(&count.needed, mine | count.open);
}

/* If @floor is above the ceiling of the quorum that has it, it may be only the clock of a fast
 * node, which accepts less. Returns a floor just below that ceiling then. If the windows do not
 * meet, returns 0 as long as a node that wants a lower token may make another quorum. */
static uint64_t fit_window(const struct rlk_lock *lock, const struct fence_count *count,
			   uint64_t floor)
{
	uint64_t tops[RLK_NODES_MAX], top, now_us = rlk_now(lock->core);
	uint32_t willing = count->yes | count->low;
	unsigned i;

	for (i = 0; i < lock->core->node_count; i++) {
		top = ceiling_of(&lock->core->nodes[i], now_us) - MARGIN_US;
		tops[i] = top > count->limits[i] ? top : count->limits[i];
		willing &= ~((uint32_t)(count->limits[i] > floor) << i);
	}
	top = rlk_lists_kth_largest(&count->needed, tops, willing);
	if (rlk_until(floor, top) < RLK_FENCE_DELTA_US) {
		return rlk_until(floor, top) > MARGIN_US ? top : floor;
	}
	return count->high != 0 ? 0 : floor;
}

/* A node that had another client's key has not judged the token. Keep below its ceiling, too, if a
 * node whose clock shows @clock_us accepts that. */
static uint64_t fit_busy_nodes(const struct rlk_lock *lock, uint64_t clock_us)
{
	uint64_t fit_us = clock_us, now_us = rlk_now(lock->core);
	unsigned i;

	for (i = 0; i < lock->core->node_count; i++) {
		const struct rlk_node *node = &lock->core->nodes[i];
		uint64_t top = ceiling_of(node, now_us) - MARGIN_US;

		if (lock->votes[i].vote == REDLOCK_VOTE_HELD && node->tells_time && top < fit_us &&
		    clock_us - top < RLK_FENCE_DELTA_US) {
			fit_us = top;
		}
	}
	return fit_us;
}

/* A rival whose clock is ahead of ours raises the floor with each attempt, so a token just above it
 * is too low again when it arrives. The last hurried attempt therefore allows for the time that
 * passes until then. Doing that every time would let the tokens outrun all clocks. */
static uint64_t outbid(const struct rlk_lock *lock, uint64_t floor)
{
	uint64_t took_us = rlk_until(rlk_now(lock->core), lock->round.start_us);
	uint64_t ahead = rlk_later(floor, 2 * took_us);
	bool is_last = lock->acquiring.fence_retries == HURRIES_MAX - 1;

	return is_last && is_within_reach(lock->core, ahead) ? ahead : floor;
}

/* If a quorum would have granted another fencing token, choose that: above the lowest floor that
 * makes a quorum, or by the slowest clock that a quorum needs. The floor of a minority is not
 * followed here, since one faulty node could drive tokens out of reach of all others; if it is
 * within reach, the next lease heeds it. Returns false if the attempt was lost for another reason,
 * or has been repeated often enough. */
bool rlk_fence_mend(struct rlk_lock *lock)
{
	struct rlk_core *core = lock->core;
	struct fence_count count;
	uint64_t floor;

	count_fence(lock, &count);
	if (!rlk_lists_agree(&count.needed, count.yes | count.low | count.high)) {
		return false;
	}
	floor = floor_of_quorum(&count);
	floor = floor != 0 ? fit_window(lock, &count, floor) : 0;
	if (floor != 0) {
		floor = outbid(lock, floor);
		/* A proposal, and no more than that: what no node grants is forgotten again. */
		if (floor > core->proposed_fence) {
			core->proposed_fence = floor;
		}
	} else if (count.high != 0) {
		uint64_t clock_us = rlk_lists_kth_largest(&count.needed, count.limits, count.high);

		clock_us = fit_busy_nodes(lock, clock_us);
		core->proposed_fence = core->fence_floor = 0; /* It was out of reach. */
		core->fence_skew_us = (int64_t)(clock_us - core->ports->wall_us(core->world));
	}
	/* With a program's own token, a node that has granted this attempt has a pending release,
	 * and is not asked until that is settled. So pause first. */
	if (lock->config.token_len > 0 && lock->round.yes != 0 &&
	    lock->acquiring.deadline_us != 0) {
		return false;
	}
	return lock->acquiring.fence_retries++ < HURRIES_MAX;
}
