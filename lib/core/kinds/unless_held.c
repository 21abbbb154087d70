/* unless_held.c - the option unless_held: fail an acquire if another owner has won the lock.
 *
 * Several machines ask for the lock in order to run one job. The job must not run twice, and if it
 * runs nowhere, some machine has to report an error.
 *
 * A refusal does not prove that another machine has won, because simultaneous attempts split the
 * votes. So after its first failed attempt, the lock reads the key on all nodes at increasing
 * intervals. Each such survey is called a *look*, and answers two separate questions.
 *
 * May this machine still run the job? A node becomes *doubtful* if it has refused the lock, or
 * shows a key that may be part of a lease. It is cleared when it is read without such a key, or
 * when a quorum rules out every lease; a failed read clears nothing. While any node is doubtful,
 * the lock is *in doubt*, and is held back: it leaves the queues and starts no attempt. A long
 * doubt may have been a run of the job, so the acquire fails with REDLOCK_ENOQUORUM when that doubt
 * ends. This does not depend on whose keys they are, so one owner cannot hide another.
 *
 * May it skip the job? Only if one owner, the *rival*, is seen on a quorum twice, a node timeout
 * apart, its keys last longer than a reservation for a waiting client can, and watch.c finds that
 * it is done or alive. Nothing else makes the acquire fail with REDLOCK_EHELD. Losing track of a
 * rival only delays that. Keys without a TTL are no rival, and they do not go away either, so the
 * acquire fails with REDLOCK_EOTHERDATA if they leave no quorum.
 *
 * Keys on a quorum prove an attempt, not a win, because the replies may have arrived too late. A
 * failed attempt is normally released within a node timeout, but a release can be delayed
 * indefinitely. Therefore a lock gives up only if its own keys could no longer form a quorum when
 * the deciding look began. At that moment the rival's keys were a quorum, so the rival can give up
 * only later than this lock does, and the last machine never gives up. A lock whose connections
 * broke during an attempt, or that could not leave the queues, cannot be sure about its own keys.
 * It gives up only for a rival that has outlasted the longest TTL.
 *
 * docs/model/once_run.pml and once_skip.pml check the two answers. */
#include "unless_held.h"

#include "../survey/holder.h"
#include "../validity.h"
#include "../votes.h"
#include "parts.h"

/* The interval between two looks doubles from the minimum to the maximum. */
#define LOOK_MIN_US 2000
#define LOOK_MAX_US 500000
/* The longest reservation that node_queue.c asks for, in any version. */
#define RESERVED_MAX_MS 1000

static struct rlk_unless_held_look *look_of(struct rlk_survey *survey)
{
	return RLK_CONTAINER_OF(survey, struct rlk_unless_held_look, survey);
}

/* ---- Which owner has the key? ---------------------------------------------------------------- */

static bool has_owner(const struct rlk_finding *finding, const char *text, size_t len)
{
	return finding->owner_len == len && memcmp(finding->owner, text, len) == 0;
}

/* Returns true if the key belongs to the lock's attempt, or this client is releasing it. */
static bool is_ours(const struct rlk_unless_held_look *look, unsigned node)
{
	const struct rlk_finding *finding = &look->survey.findings[node];
	const struct rlk_lock *lock = look->check->lock;

	return (lock->config.token_len > 0 &&
		has_owner(finding, lock->config.token, lock->config.token_len)) ||
	       (lock->attempt != NULL &&
		has_owner(finding, lock->attempt->token, lock->attempt->token_len)) ||
	       rlk_attempt_owed_part(&lock->core->nodes[node], look->check->key, finding->owner,
				     finding->owner_len);
}

/* Returns true if another owner has the key on this node. A key without a TTL is not a lock, and
 * the readers' shared value does not prove that any one reader has a quorum. */
static bool has_other_owner(const struct rlk_unless_held_look *look, unsigned node)
{
	const struct rlk_finding *finding = &look->survey.findings[node];

	return finding->held && finding->remaining_ms >= 0 &&
	       !has_owner(finding, REDLOCK_OWNER_READERS, sizeof REDLOCK_OWNER_READERS - 1) &&
	       !is_ours(look, node);
}

/* Returns the nodes that have the same owner as @node and whose votes count. A restarted node does
 * not count, because it may have the key of a lock that has since been released. */
static uint32_t find_voters(const struct rlk_survey *survey, unsigned node)
{
	return rlk_holder_nodes(survey, node) & ~rlk_holder_unknown(survey);
}

/* Returns the nodes with a key that may be part of another owner's lease. */
static uint32_t find_keys(const struct rlk_unless_held_look *look)
{
	const struct rlk_survey *survey = &look->survey;
	uint32_t keys = 0;

	for (unsigned i = 0; i < survey->node_count; i++) {
		uint32_t nodes = has_other_owner(look, i) ? rlk_holder_nodes(survey, i) : 0;

		if (nodes != 0 && rlk_holder_may_hold(survey, nodes)) {
			keys |= nodes;
		}
	}
	return keys;
}

/* Returns true if @voters are a quorum for @owner. A holder may use only one of our two lists of
 * nodes. However, two clients that have split the votes may also have one list each, so a majority
 * of one list is enough only if no third owner has a key. */
static bool is_quorum(const struct rlk_unless_held_look *look, const struct rlk_finding *owner,
		      uint32_t voters)
{
	const struct rlk_survey *survey = &look->survey;
	unsigned i;

	if (rlk_lists_agree(&survey->core->lists, voters)) {
		return true;
	}
	for (i = 0; i < survey->node_count; i++) {
		if (survey->findings[i].held && !is_ours(look, i) &&
		    !rlk_is_same_owner(&survey->findings[i], owner)) {
			return false;
		}
	}
	return rlk_lists_any_agrees(&survey->core->lists, voters);
}

/* Returns true if the node's connection has broken during this acquire, so that another server may
 * be answering now. */
static bool may_have_changed(const struct rlk_unless_held *check, const struct rlk_node *node)
{
	return node->lost_us >= check->lock->asked_us;
}

/* A release goes to the node's current server, but another node may lead to the former one: if
 * addresses have changed places, or if the other list has the former master of a group. */
static bool may_have_left_key(const struct rlk_unless_held *check, const struct rlk_node *node)
{
	return node->moved_us >= check->lock->asked_us ||
	       (node->term.group != NULL && node->core->given.nodes[1] != 0 &&
		may_have_changed(check, node));
}

/* Returns true if this lock is held back, and its own keys cannot form a quorum, even
 * counting those whose release is still pending. */
static bool has_withdrawn(const struct rlk_unless_held *check)
{
	const struct rlk_core *core = check->lock->core;
	uint32_t unreleased = check->lock->name->strays;
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		unreleased |= (uint32_t)rlk_attempt_owed_part(&core->nodes[i], check->key, NULL, 0)
			      << i;
		unreleased |= (uint32_t)may_have_left_key(check, &core->nodes[i]) << i;
	}
	return check->doubtful != 0 && check->lock->attempt == NULL &&
	       !rlk_lists_any_agrees(&core->lists, unreleased);
}

/* ---- May this machine still run the job? ----------------------------------------------------- */

/* Returns the nodes that this look clears, unless they have a key. */
static uint32_t find_cleared(const struct rlk_unless_held *check, const struct rlk_survey *survey)
{
	uint32_t cleared = rlk_holder_intact_nodes(survey);

	if (!rlk_holder_may_hold(survey, 0)) {
		return RLK_ALL_NODES;
	}
	for (unsigned i = 0; i < survey->node_count; i++) {
		if (survey->findings[i].guarded &&
		    may_have_changed(check, &survey->core->nodes[i])) {
			cleared &= ~(UINT32_C(1) << i);
		}
	}
	return cleared;
}

/* A doubt is too long if keys are still there after the time that an attempt can take, which
 * includes waiting for a connection. Whatever the looks show, it is too long after half a TTL. */
static void update_doubt(struct rlk_unless_held *check, const struct rlk_unless_held_look *look,
			 uint32_t keys, bool is_handover)
{
	const struct rlk_survey *survey = &look->survey;
	const struct rlk_config *config = &survey->core->config;
	uint64_t attempt_us = rlk_us(config->connect_timeout_ms) + rlk_us(config->node_timeout_ms);
	uint64_t half_ttl_us = rlk_us(check->lock->config.ttl_ms) / 2;

	if (check->doubtful != 0 && rlk_until(look->read_us, check->asked_us) >= half_ttl_us) {
		check->may_have_run = true;
	}
	if (check->doubtful == 0 || is_handover) {
		check->asked_us = survey->start_us;
		check->seen_us = rlk_now(survey->core);
		check->pause_us = keys != 0 ? LOOK_MIN_US : check->pause_us;
	}
	if (keys != 0 && rlk_until(survey->start_us, check->seen_us) >= attempt_us) {
		check->may_have_run = true;
	}
	check->doubtful |= look->refusers;
	check->doubtful &= ~find_cleared(check, survey);
	check->doubtful |= keys;
}

/* ---- May it skip the job? -------------------------------------------------------------------- */

enum sighting {
	SEES_NO_WINNER,
	/* Two consecutive looks have each ruled out every lease but one, of different owners. No
	 * earlier doubt was about the new owner, so its time starts afresh. */
	SEES_HANDOVER,
	SEES_RESERVATION, /* It would be a winner, but its keys may only be reserved for it. */
	SEES_WINNER
};

/* Returns a node whose key is another owner's and on a quorum, or RLK_NODES_MAX. */
static unsigned find_rival(const struct rlk_unless_held_look *look)
{
	const struct rlk_survey *survey = &look->survey;

	for (unsigned i = 0; i < survey->node_count; i++) {
		if (has_other_owner(look, i) &&
		    is_quorum(look, &survey->findings[i], find_voters(survey, i))) {
			return i;
		}
	}
	return RLK_NODES_MAX;
}

/* Returns how much longer the last of the rival's keys lasts. */
static uint64_t longest_left_us(const struct rlk_rival *rival, const struct rlk_survey *survey)
{
	int64_t left_ms = 0;

	for (unsigned i = 0; i < survey->node_count; i++) {
		if ((rival->voters >> i & 1) != 0 && survey->findings[i].remaining_ms > left_ms) {
			left_ms = survey->findings[i].remaining_ms;
		}
	}
	return rlk_us(left_ms < UINT32_MAX ? (uint64_t)left_ms : UINT32_MAX);
}

static bool outlasts_reservation(const struct rlk_rival *rival, const struct rlk_survey *survey)
{
	uint64_t age_us = rlk_until(survey->start_us, rival->seen_us);

	return rlk_later(age_us, longest_left_us(rival, survey)) >
		       rlk_key_life_us(RESERVED_MAX_MS, survey->core->config.drift_ppm) ||
	       rlk_watch_is_done(survey, &rival->key);
}

static enum sighting follow_rival(struct rlk_rival *rival, const struct rlk_unless_held_look *look)
{
	const struct rlk_survey *survey = &look->survey;
	const struct rlk_config *config = &survey->core->config;
	uint64_t age_us = rlk_until(survey->start_us, rival->seen_us);
	/* Only a winner's keys last longer than the longest TTL. */
	bool has_won = age_us > rlk_key_life_us(config->max_ttl_ms, config->drift_ppm);
	uint32_t before = rival->voters;
	bool was_alone = rival->is_alone;
	unsigned node = find_rival(look);

	rival->voters = node != RLK_NODES_MAX ? find_voters(survey, node) : 0;
	rival->is_alone = !rlk_holder_may_hold(survey, ~rival->voters);
	if (node == RLK_NODES_MAX) {
		return SEES_NO_WINNER;
	}
	if (!rival->key.held || !rlk_is_same_owner(&survey->findings[node], &rival->key)) {
		rival->key = survey->findings[node];
		rival->seen_us = rlk_now(survey->core);
		rival->is_lasting = outlasts_reservation(rival, survey);
		rival->may_be_reserved = false;
		return was_alone && rival->is_alone ? SEES_HANDOVER : SEES_NO_WINNER;
	}
	rival->is_lasting = rival->is_lasting || outlasts_reservation(rival, survey);
	if (age_us >= rlk_us(config->node_timeout_ms) && (look->has_withdrawn || has_won) &&
	    is_quorum(look, &rival->key, before & rival->voters)) {
		rival->may_be_reserved = !rival->is_lasting;
		return rival->is_lasting ? SEES_WINNER : SEES_RESERVATION;
	}
	return SEES_NO_WINNER;
}

/* ---- The decision ---------------------------------------------------------------------------- */

/* Returns true if error replies have prevented every look from reading a quorum for a node timeout.
 * Waiting does not fix a missing permission, for example. Errors from a node that cannot vote, such
 * as one that is loading its data, do not count: that is an outage, which may be temporary. */
static bool errors_persist(struct rlk_unless_held *check, const struct rlk_survey *survey)
{
	const struct rlk_core *core = survey->core;
	uint32_t failed = 0, intact = rlk_holder_intact_nodes(survey);
	unsigned i;

	for (i = 0; i < survey->node_count; i++) {
		failed |= (uint32_t)(survey->findings[i].failed && survey->findings[i].may_vote)
			  << i;
	}
	if (rlk_lists_agree(&core->lists, intact) ||
	    !rlk_lists_agree(&core->lists, intact | failed)) {
		check->errors_since_us = RLK_NEVER;
	} else if (check->errors_since_us == RLK_NEVER) {
		check->errors_since_us = survey->start_us;
	}
	return rlk_until(survey->start_us, check->errors_since_us) >=
	       rlk_us(core->config.node_timeout_ms);
}

/* Replace the votes of the last attempt by what the look has found, so that the report names the
 * nodes that could not be read, and why. */
static void report_look(struct rlk_lock *lock, const struct rlk_survey *survey)
{
	unsigned i;

	rlk_votes_clear(lock);
	for (i = 0; i < survey->node_count; i++) {
		const struct rlk_finding *finding = &survey->findings[i];

		lock->votes[i].rtt_us = finding->rtt_us;
		if (finding->held) {
			lock->votes[i].vote = REDLOCK_VOTE_HELD;
			rlk_votes_note_remaining(lock, i, finding->remaining_ms);
		}
		rlk_votes_explain_node(lock, i, finding->failed ? RLK_ERROR : RLK_YES);
	}
}

/* A lock that is held back makes no attempts, so only a look can show that the outage of its last
 * attempt is over. */
static bool shows_end_of_outage(const struct rlk_unless_held *check)
{
	const struct rlk_lock *lock = check->lock;

	return lock->state == RLK_PAUSING && lock->acquiring.last_status == REDLOCK_ENOQUORUM &&
	       rlk_lists_agree(&lock->core->lists, check->rival.voters);
}

/* Returns true if keys without a TTL leave no quorum. A look reads only the first of several keys,
 * so it cannot contradict what the attempts have found about the others. */
static bool is_never_free(struct rlk_lock *lock, const struct rlk_survey *survey)
{
	for (unsigned i = 0; i < survey->node_count; i++) {
		const struct rlk_finding *finding = &survey->findings[i];
		bool no_expiry =
			finding->other_type || (finding->held && finding->remaining_ms < 0);

		if (no_expiry || (finding->answered && !rlk_is_several(lock->name))) {
			rlk_votes_note_no_expiry(lock, i, no_expiry);
		}
	}
	return rlk_votes_never_free(lock);
}

/* Returns RLK_WATCH_ON as long as there is no verdict. */
static enum rlk_verdict_on_run judge_rival(struct rlk_unless_held *check,
					   const struct rlk_survey *survey, enum sighting sighting)
{
	if (check->watch.is_on) {
		return rlk_watch_go_on(&check->watch, survey);
	}
	if (sighting != SEES_WINNER) {
		return RLK_WATCH_ON;
	}
	check->may_have_run = true;
	return rlk_watch_begin(&check->watch, survey, &check->rival.key);
}

static void end_with(struct rlk_lock *lock, enum rlk_verdict_on_run verdict)
{
	static const struct {
		int8_t status, reason;
	} outcomes[] = {
		[RLK_WATCH_SKIP] = {REDLOCK_EHELD, 0},
		[RLK_WATCH_DIED] = {REDLOCK_ENOQUORUM, REDLOCK_EEXPIRED},
		[RLK_WATCH_GAVE_UP] = {REDLOCK_ENOQUORUM, REDLOCK_ECANCELED},
		[RLK_WATCH_EARLIER] = {REDLOCK_ETIMEDOUT, REDLOCK_EBUSY},
		[RLK_WATCH_OTHER_DATA] = {REDLOCK_ETIMEDOUT, REDLOCK_EOTHERDATA},
	};

	lock->reason = outcomes[verdict].reason;
	rlk_lock_end(lock, outcomes[verdict].status);
}

/* A holder was found in time, so the end of the wait must not turn it into an error. Whether it is
 * alive, or more than a reservation, is known when its keys would have expired. */
static void await_expiry(struct rlk_unless_held *check, const struct rlk_survey *survey)
{
	const struct rlk_config *config = &survey->core->config;
	uint64_t left_us = check->watch.is_on ? longest_left_us(&check->rival, survey)
					      : rlk_us(RESERVED_MAX_MS);
	uint64_t looks_us = LOOK_MAX_US + 2 * rlk_us(config->node_timeout_ms);

	check->has_prolonged = true;
	rlk_lock_prolong_wait(
		check->lock,
		rlk_later(rlk_now(survey->core),
			  rlk_on_fast_clock_us(left_us, config->drift_ppm) + looks_us));
}

static void decide(struct rlk_unless_held *check, const struct rlk_unless_held_look *look)
{
	struct rlk_lock *lock = check->lock;
	enum sighting sighting = follow_rival(&check->rival, look);
	uint32_t keys = find_keys(look);
	bool was_watching = check->watch.is_on;
	enum rlk_verdict_on_run verdict = judge_rival(check, &look->survey, sighting);
	bool in_doubt, is_blind, is_unreadable, is_too_late, reports;

	update_doubt(check, look, keys, sighting == SEES_HANDOVER);
	in_doubt = check->doubtful != 0;
	is_blind = in_doubt && keys == 0;
	is_unreadable = errors_persist(check, &look->survey) && in_doubt;
	is_too_late = check->may_have_run && !in_doubt;
	reports = is_unreadable || is_blind || (lock->acquiring.blind && !is_too_late);
	if (shows_end_of_outage(check)) {
		rlk_votes_note_why(lock, REDLOCK_EHELD);
		reports = true;
	}
	if (verdict != RLK_WATCH_ON) {
		end_with(lock, verdict);
	} else if (is_never_free(lock, &look->survey)) {
		lock->reason = REDLOCK_EOTHERDATA;
		rlk_lock_end(lock, REDLOCK_EOTHERDATA);
		reports = true;
	} else if (is_too_late || is_unreadable) {
		lock->reason = is_too_late && check->rival.may_be_reserved ? REDLOCK_ETIMEDOUT
									   : REDLOCK_EHELD;
		rlk_lock_end(lock, REDLOCK_ENOQUORUM);
	} else if (lock->acquiring.only_confirms && !in_doubt) {
		lock->reason = check->rival.may_be_reserved ? REDLOCK_ETIMEDOUT : 0;
		rlk_lock_end(lock, REDLOCK_ETIMEDOUT);
	} else {
		check->rival.key.held &= in_doubt;
		lock->acquiring.blind = is_blind;
		rlk_lock_hold_back(lock, in_doubt);
		if (in_doubt && (check->watch.is_on != was_watching ||
				 (sighting == SEES_RESERVATION && !check->has_prolonged))) {
			await_expiry(check, &look->survey);
		}
	}
	if (reports && lock->state != RLK_ACQUIRING) {
		report_look(lock, &look->survey);
	}
}

/* ---- A look at the nodes --------------------------------------------------------------------- */

static void schedule_look(struct rlk_unless_held *check)
{
	struct rlk_core *core = check->lock->core;
	uint64_t now_us = rlk_now(core), at_us = rlk_later(now_us, check->pause_us);
	uint64_t timeout_us = rlk_later(check->rival.seen_us, rlk_us(core->config.node_timeout_ms));

	if (check->rival.key.held && now_us < timeout_us && timeout_us < at_us) {
		at_us = timeout_us;
	}
	check->pause_us = 2 * check->pause_us < LOOK_MAX_US ? 2 * check->pause_us : LOOK_MAX_US;
	rlk_timer_set(&core->timers, &check->timer, at_us);
}

/* Once a quorum has replied, limit the wait for the other nodes. Otherwise a hung node could delay
 * the look until a split vote is mistaken for a missed lease. There is no limit if the job may
 * have run already, because a slow node may be needed to confirm the rival.
 *
 * A lock in doubt makes no attempt until the look ends. It therefore waits for a slow node only as
 * long as the doubt has lasted: a short doubt stays short, and in a long one, every node has time
 * to reply. */
static void set_look_deadline(struct rlk_unless_held *check, const struct rlk_survey *survey)
{
	struct rlk_core *core = survey->core;
	uint64_t now_us, doubt_us, wait_us = rlk_us(check->lock->config.ttl_ms) / 8;

	if (check->timer.armed || check->may_have_run ||
	    !rlk_lists_agree(&core->lists, rlk_holder_intact_nodes(survey))) {
		return;
	}
	now_us = rlk_now(core);
	doubt_us = rlk_until(now_us, check->asked_us) + rlk_nodes_patience_us(core);
	if (check->doubtful != 0 && doubt_us < wait_us) {
		wait_us = doubt_us;
	}
	rlk_timer_set(&core->timers, &check->timer, rlk_later(now_us, wait_us));
}

/* Returns true if a quorum rules out every lease, or shows the same other owner as @node. The look
 * then need not wait for slow nodes. */
static bool is_conclusive(const struct rlk_unless_held_look *look, unsigned node)
{
	const struct rlk_survey *survey = &look->survey;
	uint32_t before = look->check->rival.voters != 0 ? look->check->rival.voters : UINT32_MAX;

	return (!rlk_holder_may_hold(survey, 0) && find_keys(look) == 0) ||
	       (has_other_owner(look, node) &&
		rlk_lists_agree(&survey->core->lists, find_voters(survey, node) & before));
}

static void on_survey_answer(struct rlk_survey *survey, unsigned node,
			     const struct rlk_answer *answer)
{
	struct rlk_unless_held_look *look = look_of(survey);

	if (look->check == NULL) {
		return;
	}
	if (answer->kind == RLK_VALUE || answer->kind == RLK_ERROR) {
		look->read_us = rlk_now(survey->core);
	}
	set_look_deadline(look->check, survey);
	if (is_conclusive(look, node)) {
		rlk_survey_settle(survey);
	}
}

static void on_survey_done(struct rlk_survey *survey, bool closed)
{
	struct rlk_unless_held_look *look = look_of(survey);
	struct rlk_unless_held *check = look->check;

	if (check == NULL) {
		return;
	}
	if (!closed && rlk_lock_wants(check->lock)) {
		decide(check, look);
		schedule_look(check);
	}
	check->look = NULL;
	look->check = NULL;
}

static void free_look(struct rlk_survey *survey)
{
	survey->core->ports->free(survey->core->world, look_of(survey));
}

/* Record the nodes that have refused the lock, because only a look that starts after a refusal can
 * explain it. A lock in the local queue asks no node itself. It counts as refused by all of them if
 * the lock ahead of it was refused, or has the lease. */
static void collect_refusals(struct rlk_unless_held_look *look, struct rlk_lock *lock)
{
	look->refusers = lock->acquiring.refusers;
	lock->acquiring.refusers = 0;
	if (lock->state == RLK_QUEUED && lock->name->why == REDLOCK_EHELD) {
		look->refusers |= rlk_lists_nodes(&lock->core->lists);
	}
}

/* Returns false if memory cannot be allocated. */
static bool start_look(struct rlk_unless_held *check)
{
	struct rlk_core *core = check->lock->core;
	struct rlk_unless_held_look *look = core->ports->alloc(
		core->world, offsetof(struct rlk_unless_held_look, survey) + rlk_survey_size(core));

	if (look == NULL) {
		return false;
	}
	look->check = check;
	collect_refusals(look, check->lock);
	look->has_withdrawn = has_withdrawn(check);
	look->survey.heard = on_survey_answer;
	look->survey.done = on_survey_done;
	look->survey.gone = free_look;
	check->look = look;
	rlk_survey_start(&look->survey, core, rlk_name_hold(check->key));
	return true;
}

/* ---- The acquire ----------------------------------------------------------------------------- */

/* The looks begin when the lock has to wait. */
static bool needs_looks(const struct rlk_lock *lock)
{
	return lock->acquiring.deadline_us != 0 &&
	       (lock->state == RLK_QUEUED || lock->acquiring.last_status != 0 ||
		lock->acquiring.held_back);
}

static void on_timer(struct rlk_timer *timer, uint64_t now_us)
{
	struct rlk_unless_held *check = RLK_CONTAINER_OF(timer, struct rlk_unless_held, timer);
	struct rlk_lock *lock = check->lock;

	if (!rlk_lock_wants(lock)) {
		return;
	}
	if (check->look != NULL) {
		rlk_survey_settle(&check->look->survey);
	} else if (!needs_looks(lock) || !start_look(check)) {
		rlk_timer_set(&lock->core->timers, timer, rlk_later(now_us, check->pause_us));
	}
}

void rlk_unless_held_init(struct rlk_unless_held *check, struct rlk_lock *lock,
			  struct rlk_name *key)
{
	check->timer.fire = on_timer;
	check->lock = lock;
	check->key = key;
}

/* Without the option once_ms, only a scope that keeps its lock is known to be a scheduled job. Its
 * machines start within a TTL of each other, or a late one would find the lock expired. */
static void prepare_watch(struct rlk_unless_held *check)
{
	const struct rlk_lock_config *config = &check->lock->config;
	const struct rlk_core *core = check->lock->core;
	uint64_t period_ms = check->once_ms == 0 && config->scope == REDLOCK_SCOPE_KEEPS
				     ? core->config.max_ttl_ms
				     : check->once_ms;

	check->watch = (struct rlk_run_watch){
		.period_ms = period_ms,
		.began_wall_us = core->ports->wall_us(core->world),
		.expects_generated = period_ms != 0 && config->token_len == 0,
		.expects_hold = check->once_ms != 0,
	};
}

void rlk_unless_held_begin(struct rlk_unless_held *check)
{
	struct rlk_lock *lock = check->lock;

	check->pause_us = LOOK_MIN_US;
	check->rival = (struct rlk_rival){0};
	check->doubtful = 0;
	check->may_have_run = check->has_prolonged = false;
	prepare_watch(check);
	check->errors_since_us = RLK_NEVER;
	lock->acquiring.only_confirms = lock->acquiring.deadline_us == 0;
	if (lock->name->keeper == NULL || lock->name->keeper == lock) {
		lock->name->strays = 0; /* They belong to earlier acquires. */
	}
	schedule_look(check);
}

void rlk_unless_held_end(struct rlk_unless_held *check)
{
	rlk_timer_stop(&check->lock->core->timers, &check->timer);
	if (check->look != NULL) {
		check->look->check = NULL;
		check->look = NULL;
	}
}
