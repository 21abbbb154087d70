/* taken.c - the option unless_held: fail an acquire if the lock is taken, which means that another
 * owner has won it.
 *
 * Several machines ask for the lock in order to run one job. The job must not run twice, and if it
 * runs nowhere, some machine has to report an error.
 *
 * A refusal does not prove that another machine has won, because simultaneous attempts split the
 * votes. So after its first failed attempt, the lock reads the key on all nodes at increasing
 * intervals. Each such survey is called a *look*. The lock keeps trying until a look finds a
 * *rival*: another owner whose keys may form a quorum. The lock is then *held back*, which means
 * that it leaves the queues and starts no attempt. Later looks decide the outcome:
 *
 *   the rival is seen on a quorum twice, and outlasts a node timeout     REDLOCK_EHELD
 *   it disappears within a node timeout                                  try again
 *   it disappears later, without having been seen on a quorum            REDLOCK_ENOQUORUM
 *
 * If the rival may have early votes, the last two rows add a connect timeout to that limit. In the
 * third case, the rival may have held the lock and run the job while some nodes were down or had
 * restarted, so acquiring the lock afterward could run the job again.
 *
 * While nodes are down, the keys of several owners may each form a quorum. The lock records the age
 * of all these *candidates* and chooses the oldest as its rival, because a series of short attempts
 * could otherwise hide a lease until it expires. For the same reason, it remembers if another
 * candidate outlasts an attempt while the rival's own nodes cannot be read.
 *
 * Keys on a quorum prove an attempt, not a win, because the replies may have arrived too late. A
 * failed attempt is normally released within a node timeout, but a release can be delayed
 * indefinitely. Therefore a lock gives up only if its own keys could no longer form a quorum when
 * the deciding look began. At that moment the rival's keys were a quorum, so the rival can give up
 * only later than this lock does, and the last machine never gives up. A lock whose connections
 * broke during an attempt cannot be sure about its own keys, so it gives up only for a rival that
 * has outlasted the longest TTL.
 *
 * A failed look does not mean that there is no rival. If too few nodes show which key caused the
 * refusal, or what has happened to the rival, the lock is *blind*, and is held back until a look
 * succeeds. If half a TTL has passed by then and the keys have disappeared, the acquire fails with
 * REDLOCK_ENOQUORUM. It also fails if the nodes reply with errors for a node timeout, because
 * waiting does not fix a missing permission, for example. */
#include "taken.h"

#include "hash.h"
#include "holder.h"
#include "validity.h"
#include "votes.h"

/* The interval between two looks doubles from the minimum to the maximum. */
#define LOOK_MIN_US 2000
#define LOOK_MAX_US 500000

static struct rlk_taken_look *look_of(struct rlk_survey *survey)
{
	return RLK_CONTAINER_OF(survey, struct rlk_taken_look, survey);
}

/* ---- Which owner has the key? ---------------------------------------------------------------- */

static bool has_owner(const struct rlk_finding *finding, const char *text, size_t len)
{
	return finding->owner_len == len && memcmp(finding->owner, text, len) == 0;
}

/* Is this the key of the lock's attempt, or one that this client is releasing? */
static bool is_ours(const struct rlk_taken_look *look, unsigned node)
{
	const struct rlk_finding *finding = &look->survey.findings[node];
	const struct rlk_lock *lock = look->taken->lock;

	return (lock->config.token_len > 0 &&
		has_owner(finding, lock->config.token, lock->config.token_len)) ||
	       (lock->attempt != NULL &&
		has_owner(finding, lock->attempt->token, lock->attempt->token_len)) ||
	       rlk_attempt_owed_part(&lock->cluster->nodes[node], look->taken->key, finding->owner,
				     finding->owner_len);
}

/* Does another owner have the key on this node? A key without a TTL is not a lock, and the readers'
 * shared value does not prove that any one reader has a quorum. */
static bool has_other_owner(const struct rlk_taken_look *look, unsigned node)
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

/* A key that is missing has not necessarily been released. If the node has lost its data since the
 * key was seen, the holder will restore it. */
static bool may_be_restored(const struct rlk_taken_look *look, unsigned node)
{
	const struct rlk_finding *finding = &look->survey.findings[node];
	uint64_t guard_until_us = look->survey.cluster->nodes[node].guard_until_us;

	return !finding->answered ||
	       (finding->guarded && guard_until_us != look->taken->candidates[node].guard_until_us);
}

/* A lease may appear on different nodes at different times, so date the candidate on @node from the
 * first time that its owner was seen on any of the @known nodes. */
static void inherit_age(struct rlk_taken *taken, unsigned node, uint32_t known)
{
	struct rlk_candidate *candidate = &taken->candidates[node];
	unsigned i;

	for (i = 0; i < RLK_NODES_MAX; i++) {
		const struct rlk_candidate *other = &taken->candidates[i];

		if ((known >> i & 1) != 0 && other->owner == candidate->owner &&
		    other->seen_us < candidate->seen_us) {
			candidate->asked_us = other->asked_us;
			candidate->seen_us = other->seen_us;
		}
	}
}

/* Record the keys in this look that may be part of a lease. A known candidate keeps its age. */
static void update_candidates(struct rlk_taken *taken, const struct rlk_taken_look *look)
{
	const struct rlk_survey *survey = &look->survey;
	struct rlk_candidate found = {
		.asked_us = taken->lock->acquiring.blind ? taken->blind_since_us : survey->start_us,
		.seen_us = rlk_now(survey->cluster),
	};
	uint32_t before = taken->candidate_nodes | taken->missing_nodes;
	unsigned i;

	taken->candidate_nodes = taken->missing_nodes = 0;
	for (i = 0; i < survey->node_count; i++) {
		const struct rlk_finding *key = &survey->findings[i];
		size_t len = key->owner_len < RLK_OWNER_MAX ? key->owner_len : RLK_OWNER_MAX;

		if (!has_other_owner(look, i) || key->barred ||
		    !rlk_holder_may_hold(survey, rlk_holder_nodes(survey, i))) {
			taken->missing_nodes |= before & (uint32_t)may_be_restored(look, i) << i;
			continue;
		}
		found.owner = rlk_hash(survey->cluster->names_seed, key->owner, len);
		found.guard_until_us = survey->cluster->nodes[i].guard_until_us;
		if ((before >> i & 1) == 0 || taken->candidates[i].owner != found.owner) {
			taken->candidates[i] = found;
			inherit_age(taken, i, before);
		}
		taken->candidate_nodes |= UINT32_C(1) << i;
	}
}

/* Returns the node with the oldest candidate, or RLK_NODES_MAX if there is none. Ties go to the
 * owner with the most keys. Unless @only_owner is NULL, all other owners are ignored. */
static unsigned find_rival(const struct rlk_taken_look *look, const struct rlk_finding *only_owner)
{
	const struct rlk_survey *survey = &look->survey;
	uint64_t seen_us, oldest_us = RLK_NEVER;
	unsigned i, keys, max_keys = 0, rival = RLK_NODES_MAX;

	for (i = 0; i < survey->node_count; i++) {
		if ((look->taken->candidate_nodes >> i & 1) == 0 ||
		    (only_owner != NULL && !rlk_is_same_owner(&survey->findings[i], only_owner))) {
			continue;
		}
		seen_us = look->taken->candidates[i].seen_us;
		keys = rlk_count(rlk_holder_nodes(survey, i));
		if (seen_us < oldest_us || (seen_us == oldest_us && keys > max_keys)) {
			oldest_us = seen_us;
			max_keys = keys;
			rival = i;
		}
	}
	return rival;
}

/* Are @voters a quorum? A holder may use only one of our two lists of nodes. However, two clients
 * that have split the votes may also have one list each, so a majority of one list is enough only
 * if no third owner has a key. */
static bool is_quorum(const struct rlk_taken_look *look, uint32_t voters)
{
	const struct rlk_survey *survey = &look->survey;
	unsigned i;

	if (rlk_lists_agree(&survey->cluster->lists, voters)) {
		return true;
	}
	for (i = 0; i < survey->node_count; i++) {
		if (survey->findings[i].held && !is_ours(look, i) &&
		    !rlk_is_same_owner(&survey->findings[i], &look->taken->rival.key)) {
			return false;
		}
	}
	return rlk_lists_any_agrees(&survey->cluster->lists, voters);
}

/* A release goes to a group's current master, but the other list may still lead to the former one.
 */
static bool may_have_left_key(const struct rlk_taken *taken, const struct rlk_node *node)
{
	return node->term.group != NULL && node->cluster->given.nodes[1] != 0 &&
	       node->lost_us >= taken->began_us;
}

/* Returns true if this lock is held back for a rival, and its own keys cannot form a quorum, even
 * counting those whose release is still pending. */
static bool has_withdrawn(const struct rlk_taken *taken)
{
	const struct rlk_cluster *cluster = taken->lock->cluster;
	uint32_t unreleased = taken->lock->name->strays;
	unsigned i;

	for (i = 0; i < cluster->node_count; i++) {
		unreleased |=
			(uint32_t)rlk_attempt_owed_part(&cluster->nodes[i], taken->key, NULL, 0)
			<< i;
		unreleased |= (uint32_t)may_have_left_key(taken, &cluster->nodes[i]) << i;
	}
	return taken->rival.key.held && taken->lock->attempt == NULL &&
	       !rlk_lists_any_agrees(&cluster->lists, unreleased);
}

/* ---- The decision ---------------------------------------------------------------------------- */

/* Returns the time by which the rival's keys should be released if its attempt has failed. */
static uint64_t attempt_timeout_us(const struct rlk_rival *rival, const struct rlk_config *config)
{
	return rlk_later(rival->seen_us, rlk_us(config->node_timeout_ms));
}

/* An attempt with early votes needs every node, and waits for one that is connecting, even if the
 * guard ends meanwhile. A client that has only just started cannot know that there was a guard, but
 * is then waiting for the same node. The master of a group never votes early. */
static bool may_have_early_votes(const struct rlk_rival *rival, const struct rlk_cluster *cluster)
{
	uint64_t began_us = rlk_until(rival->asked_us, rlk_us(cluster->config.connect_timeout_ms));
	unsigned i;

	for (i = 0; i < cluster->node_count; i++) {
		const struct rlk_node *node = &cluster->nodes[i];

		if (((rival->nodes >> i & 1) != 0 && node->term.group == NULL &&
		     rlk_node_guarded(node, began_us)) ||
		    (node->state == RLK_CONNECTING && node->counts.ups == 0)) {
			return true;
		}
	}
	return false;
}

static bool has_outlasted_attempt(const struct rlk_rival *rival, const struct rlk_survey *survey)
{
	const struct rlk_config *config = &survey->cluster->config;
	bool is_early = may_have_early_votes(rival, survey->cluster);
	uint64_t connect_us = is_early ? rlk_us(config->connect_timeout_ms) : 0;

	return survey->start_us >= rlk_later(attempt_timeout_us(rival, config), connect_us);
}

/* Describe the candidate that this look has found on @node as a rival. */
static struct rlk_rival rival_on(const struct rlk_taken_look *look, unsigned node)
{
	const struct rlk_survey *survey = &look->survey;
	struct rlk_rival rival = {
		.key = survey->findings[node],
		.nodes = rlk_holder_nodes(survey, node),
		.voters = find_voters(survey, node),
		.asked_us = look->taken->candidates[node].asked_us,
		.seen_us = look->taken->candidates[node].seen_us,
	};

	rival.outlasted_attempt = has_outlasted_attempt(&rival, survey);
	return rival;
}

static void choose_rival(struct rlk_taken *taken, const struct rlk_taken_look *look)
{
	unsigned node = find_rival(look, NULL);

	taken->rival.key.held = false;
	if (node != RLK_NODES_MAX) {
		taken->rival = rival_on(look, node);
		taken->pause_us = LOOK_MIN_US;
	}
}

/* Has the oldest candidate in this look outlasted an attempt? */
static bool has_lasting_candidate(const struct rlk_taken_look *look)
{
	unsigned node = find_rival(look, NULL);

	return node != RLK_NODES_MAX && rival_on(look, node).outlasted_attempt;
}

/* Updates the rival, which this look has found again on @node. Returns true if it has won. */
static bool confirm_rival(struct rlk_taken *taken, const struct rlk_taken_look *look, unsigned node)
{
	struct rlk_rival *rival = &taken->rival;
	const struct rlk_config *config = &look->survey.cluster->config;
	uint32_t before = rival->voters;
	/* Only a winner renews its keys. */
	bool has_won = rlk_until(look->survey.start_us, rival->seen_us) >
		       rlk_key_life_us(config->max_ttl_ms, config->drift_ppm);

	rival->nodes = rlk_holder_nodes(&look->survey, node);
	rival->voters = find_voters(&look->survey, node);
	rival->outlasted_attempt |= has_outlasted_attempt(rival, &look->survey);
	return look->survey.start_us >= attempt_timeout_us(rival, config) &&
	       (look->has_withdrawn || has_won) && is_quorum(look, before & rival->voters);
}

/* Could a lease have been acquired and released between @since_us and the replies to this look? */
static bool may_have_missed_lease(const struct rlk_taken_look *look, uint64_t since_us)
{
	return rlk_until(look->read_us, since_us) >= rlk_us(look->taken->lock->config.ttl_ms) / 2;
}

enum verdict {
	VERDICT_UNDECIDED,    /* Keep going; taken->rival is up to date. */
	VERDICT_BLIND,	      /* Too few nodes could be read. */
	VERDICT_HELD,	      /* The rival has won. */
	VERDICT_MAY_HAVE_HELD /* Keys that have disappeared may have been a lease. */
};

/* Evaluate a look when there is no current rival. */
static enum verdict seek_rival(struct rlk_taken *taken, const struct rlk_taken_look *look)
{
	const struct rlk_lock *lock = taken->lock;
	uint32_t witnesses = rlk_holder_witnesses(&look->survey);

	choose_rival(taken, look);
	if (taken->rival.key.held) {
		return VERDICT_UNDECIDED;
	}
	if ((taken->unread_nodes & ~witnesses) != 0 &&
	    !rlk_lists_agree(&lock->cluster->lists, witnesses)) {
		return VERDICT_BLIND;
	}
	return lock->acquiring.blind && may_have_missed_lease(look, taken->blind_since_us)
		       ? VERDICT_MAY_HAVE_HELD
		       : VERDICT_UNDECIDED;
}

/* Evaluate a look when an earlier one has found a rival. */
static enum verdict follow_rival(struct rlk_taken *taken, const struct rlk_taken_look *look)
{
	struct rlk_rival *rival = &taken->rival;
	unsigned node = find_rival(look, &rival->key);

	if (node != RLK_NODES_MAX) {
		return confirm_rival(taken, look, node) ? VERDICT_HELD : VERDICT_UNDECIDED;
	}
	if ((rival->nodes & rlk_holder_witnesses(&look->survey)) == 0 &&
	    rlk_holder_may_hold(&look->survey, 0)) {
		rival->hides_lease |= has_lasting_candidate(look);
		rival->voters = 0;
		return VERDICT_BLIND;
	}
	if (rival->outlasted_attempt || may_have_missed_lease(look, rival->asked_us)) {
		return VERDICT_MAY_HAVE_HELD;
	}
	if (rival->hides_lease && !has_lasting_candidate(look)) {
		return VERDICT_MAY_HAVE_HELD;
	}
	return seek_rival(taken, look);
}

/* Have error replies prevented every look from reading a quorum for a node timeout? Errors from a
 * node that cannot vote, for example because it is loading its data, do not count: that is an
 * outage, which may be temporary. */
static bool errors_persist(struct rlk_taken *taken, const struct rlk_survey *survey)
{
	const struct rlk_cluster *cluster = survey->cluster;
	uint32_t failed = 0, witnesses = rlk_holder_witnesses(survey);
	unsigned i;

	for (i = 0; i < survey->node_count; i++) {
		failed |= (uint32_t)(survey->findings[i].failed && survey->findings[i].may_vote)
			  << i;
	}
	if (rlk_lists_agree(&cluster->lists, witnesses) ||
	    !rlk_lists_agree(&cluster->lists, witnesses | failed)) {
		taken->errors_since_us = RLK_NEVER;
	} else if (taken->errors_since_us == RLK_NEVER) {
		taken->errors_since_us = survey->start_us;
	}
	return rlk_until(survey->start_us, taken->errors_since_us) >=
	       rlk_us(cluster->config.node_timeout_ms);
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
static bool shows_end_of_outage(const struct rlk_taken *taken)
{
	const struct rlk_lock *lock = taken->lock;

	return lock->state == RLK_PAUSING && lock->acquiring.last_status == REDLOCK_ENOQUORUM &&
	       taken->rival.key.held && rlk_lists_agree(&lock->cluster->lists, taken->rival.voters);
}

static void decide(struct rlk_taken *taken, const struct rlk_taken_look *look)
{
	struct rlk_lock *lock = taken->lock;
	enum verdict verdict =
		taken->rival.key.held ? follow_rival(taken, look) : seek_rival(taken, look);
	bool was_blind = lock->acquiring.blind, is_blind = verdict == VERDICT_BLIND;
	bool holds_back = is_blind || taken->rival.key.held;
	bool is_unreadable = errors_persist(taken, &look->survey) && holds_back;
	bool reports = is_unreadable || is_blind || (was_blind && verdict != VERDICT_MAY_HAVE_HELD);

	if (verdict != VERDICT_MAY_HAVE_HELD && shows_end_of_outage(taken)) {
		rlk_votes_note_why(lock, REDLOCK_EHELD);
		reports = true;
	}
	if (verdict == VERDICT_HELD) {
		rlk_lock_end(lock, REDLOCK_EHELD);
	} else if (verdict == VERDICT_MAY_HAVE_HELD || is_unreadable) {
		lock->reason = REDLOCK_EHELD;
		rlk_lock_end(lock, REDLOCK_ENOQUORUM);
	} else {
		taken->blind_since_us = was_blind ? taken->blind_since_us : look->survey.start_us;
		taken->unread_nodes = is_blind ? taken->unread_nodes : 0;
		lock->acquiring.blind = is_blind;
		rlk_lock_hold_back(lock, holds_back);
	}
	if (reports && lock->state != RLK_ACQUIRING) {
		report_look(lock, &look->survey);
	}
}

/* ---- A look at the nodes --------------------------------------------------------------------- */

static void schedule_look(struct rlk_taken *taken)
{
	struct rlk_cluster *cluster = taken->lock->cluster;
	uint64_t now_us = rlk_now(cluster), at_us = rlk_later(now_us, taken->pause_us);
	uint64_t timeout_us = attempt_timeout_us(&taken->rival, &cluster->config);

	if (taken->rival.key.held && now_us < timeout_us && timeout_us < at_us) {
		at_us = timeout_us;
	}
	taken->pause_us = 2 * taken->pause_us < LOOK_MAX_US ? 2 * taken->pause_us : LOOK_MAX_US;
	rlk_timer_set(&cluster->timers, &taken->timer, at_us);
}

/* Once a quorum has replied, limit the wait for the other nodes. Otherwise a hung node could delay
 * the look until a split vote is mistaken for a missed lease. There is no limit if the rival has
 * already outlasted an attempt, because a slow node may be needed to confirm it. */
static void set_look_deadline(struct rlk_taken *taken, const struct rlk_survey *survey)
{
	struct rlk_cluster *cluster = survey->cluster;

	if (!taken->timer.armed && !(taken->rival.key.held && taken->rival.outlasted_attempt) &&
	    rlk_lists_agree(&cluster->lists, rlk_holder_witnesses(survey))) {
		rlk_timer_set(&cluster->timers, &taken->timer,
			      rlk_later(rlk_now(cluster), rlk_us(taken->lock->config.ttl_ms) / 8));
	}
}

/* Finish the look as soon as a quorum shows the same other owner, without waiting for slow
 * nodes. */
static void on_survey_answer(struct rlk_survey *survey, unsigned node,
			     const struct rlk_answer *answer)
{
	struct rlk_taken_look *look = look_of(survey);

	if (look->taken == NULL) {
		return;
	}
	if (answer->kind == RLK_VALUE || answer->kind == RLK_ERROR) {
		look->read_us = rlk_now(survey->cluster);
	}
	set_look_deadline(look->taken, survey);
	if (has_other_owner(look, node) &&
	    rlk_lists_agree(&survey->cluster->lists,
			    find_voters(survey, node) &
				    (look->taken->rival.key.held ? look->taken->rival.voters
								 : UINT32_MAX))) {
		rlk_survey_settle(survey);
	}
}

static void on_survey_done(struct rlk_survey *survey, bool closed)
{
	struct rlk_taken_look *look = look_of(survey);
	struct rlk_taken *taken = look->taken;

	if (taken == NULL) {
		return;
	}
	if (!closed && rlk_lock_wants(taken->lock)) {
		update_candidates(taken, look);
		decide(taken, look);
		schedule_look(taken);
	}
	taken->look = NULL;
	look->taken = NULL;
}

static void free_look(struct rlk_survey *survey)
{
	survey->cluster->ports->free(survey->cluster->world, look_of(survey));
}

/* Record the nodes that have refused the lock, because only a look that starts after a refusal can
 * explain it. A lock in the local queue asks no node itself. It counts as refused by all of them if
 * the lock ahead of it was refused, or has the lease. */
static void collect_refusals(struct rlk_taken *taken)
{
	struct rlk_lock *lock = taken->lock;

	taken->unread_nodes |= lock->acquiring.refusers;
	lock->acquiring.refusers = 0;
	if (lock->state == RLK_QUEUED && lock->name->why == REDLOCK_EHELD) {
		taken->unread_nodes |= rlk_lists_nodes(&lock->cluster->lists);
	}
}

/* Returns false if memory cannot be allocated. */
static bool start_look(struct rlk_taken *taken)
{
	struct rlk_cluster *cluster = taken->lock->cluster;
	struct rlk_taken_look *look = cluster->ports->alloc(
		cluster->world, offsetof(struct rlk_taken_look, survey) + rlk_survey_size(cluster));

	if (look == NULL) {
		return false;
	}
	look->taken = taken;
	collect_refusals(taken);
	look->has_withdrawn = has_withdrawn(taken);
	look->survey.tries = cluster->config.may_change;
	look->survey.heard = on_survey_answer;
	look->survey.done = on_survey_done;
	look->survey.gone = free_look;
	taken->look = look;
	rlk_survey_start(&look->survey, cluster, rlk_name_hold(taken->key));
	return true;
}

/* ---- The acquire ----------------------------------------------------------------------------- */

static void on_timer(struct rlk_timer *timer, uint64_t now_us)
{
	struct rlk_taken *taken = RLK_CONTAINER_OF(timer, struct rlk_taken, timer);
	struct rlk_lock *lock = taken->lock;

	if (!rlk_lock_wants(lock)) {
		return;
	}
	if (taken->look != NULL) {
		rlk_survey_settle(&taken->look->survey);
	} else if ((lock->state != RLK_QUEUED && lock->acquiring.last_status == 0 &&
		    !lock->acquiring.held_back) ||
		   !start_look(taken)) {
		rlk_timer_set(&lock->cluster->timers, timer, rlk_later(now_us, taken->pause_us));
	}
}

void rlk_taken_init(struct rlk_taken *taken, struct rlk_lock *lock, struct rlk_name *key)
{
	taken->timer.fire = on_timer;
	taken->lock = lock;
	taken->key = key;
}

void rlk_taken_begin(struct rlk_taken *taken)
{
	taken->pause_us = LOOK_MIN_US;
	taken->rival.key.held = false;
	taken->candidate_nodes = taken->missing_nodes = 0;
	taken->unread_nodes = 0;
	taken->errors_since_us = RLK_NEVER;
	taken->began_us = rlk_now(taken->lock->cluster);
	if (taken->lock->state != RLK_QUEUED) {
		taken->lock->name->strays = 0; /* They belong to earlier acquires. */
	}
	schedule_look(taken);
}

void rlk_taken_end(struct rlk_taken *taken)
{
	rlk_timer_stop(&taken->lock->cluster->timers, &taken->timer);
	if (taken->look != NULL) {
		taken->look->taken = NULL;
		taken->look = NULL;
	}
}
