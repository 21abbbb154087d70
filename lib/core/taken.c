/* taken.c - the option unless_held: end an acquire if another owner has the lock.
 *
 * Several machines ask for the lock in order to run one job. The job must not run twice, and if it
 * runs nowhere, some machine has to report an error.
 *
 * A refusal does not show that another machine has won, since simultaneous attempts split the
 * votes. So after the first failed attempt the lock looks at the nodes, in growing pauses, and goes
 * on trying until it finds a *rival*: another owner whose keys may be a quorum. Then the lock is
 * *held back*. It makes no attempt and leaves the queues, and later looks decide:
 *
 *   the rival is on a quorum twice, and has lasted a node timeout      REDLOCK_EHELD
 *   it is gone before a node timeout has passed                        try again
 *   it is gone later, without having been seen on a quorum             REDLOCK_ENOQUORUM
 *
 * If the rival may have early votes, the last two rows allow a connect timeout more.
 *
 * While nodes are down, the keys of several owners may each be a quorum. The lock records the age
 * of all these *candidates* and takes the oldest as its rival, because a series of short attempts
 * could otherwise hide a lease for as long as it lasts.
 *
 * Keys on a quorum prove an attempt, not a win: the answers may have come too late. A lost attempt
 * is normally released within a node timeout, but a release can be delayed for any time. Therefore
 * a lock gives up only if its own keys could no longer make a quorum when the deciding look began.
 * At that moment the rival's keys were a quorum, so the rival can give up only later than this lock
 * does, and the last machine never gives up. If its connections broke during an attempt, a lock can
 * never be sure of that, and gives up only for a rival that has outlasted the longest TTL.
 *
 * In the third case the rival may have held the lock and run the job while some nodes were down or
 * had restarted. To win the lock afterwards would run the job again.
 *
 * For the same reason, a look that fails does not mean that there is no rival. If too few nodes
 * show what has refused the lock, or what has become of the rival, the lock is *blind*. It is held
 * back until a look succeeds, and fails with REDLOCK_ENOQUORUM if that has taken much of a TTL and
 * the keys are gone. It also fails if the nodes answer with errors for a node timeout, since a
 * missing permission, for example, does not go away by waiting. */
#include "taken.h"

#include "hash.h"
#include "holder.h"
#include "validity.h"
#include "votes.h"

/* Pauses between two looks at the nodes. */
#define LOOK_MIN_US 2000
#define LOOK_MAX_US 500000

static struct rlk_taken_look *look_of(struct rlk_survey *survey)
{
	return RLK_CONTAINER_OF(survey, struct rlk_taken_look, survey);
}

/* ---- Which owner has the key? ---------------------------------------------------------------- */

static bool is_text(const struct rlk_finding *finding, const char *text, size_t len)
{
	return finding->owner_len == len && memcmp(finding->owner, text, len) == 0;
}

/* Is this the key of the lock's attempt, or one that this client is releasing? */
static bool is_ours(const struct rlk_taken_look *look, unsigned node)
{
	const struct rlk_finding *finding = &look->survey.findings[node];
	const struct rlk_lock *lock = look->taken->lock;

	return (lock->config.token_len > 0 &&
		is_text(finding, lock->config.token, lock->config.token_len)) ||
	       (lock->attempt != NULL &&
		is_text(finding, lock->attempt->token, lock->attempt->token_len)) ||
	       rlk_attempt_owed_part(&lock->cluster->nodes[node], look->taken->key, finding->owner,
				     finding->owner_len);
}

/* Does another owner have the key on this node? A key without a TTL is no lock, and the value that
 * stands for readers does not show that one of them has a quorum. */
static bool is_another(const struct rlk_taken_look *look, unsigned node)
{
	const struct rlk_finding *finding = &look->survey.findings[node];

	return finding->held && finding->remaining_ms >= 0 &&
	       !is_text(finding, REDLOCK_OWNER_READERS, sizeof REDLOCK_OWNER_READERS - 1) &&
	       !is_ours(look, node);
}

/* The nodes with the same owner as @node, if their votes count: a restarted node may have the key
 * of a lock that was released since. */
static uint32_t find_voters(const struct rlk_survey *survey, unsigned node)
{
	return rlk_holder_nodes(survey, node) & ~rlk_holder_unknown(survey);
}

/* A key that is missing has not necessarily been released. If the node has lost its data since the
 * key was seen, the holder will restore it. */
static bool may_return(const struct rlk_taken_look *look, unsigned node)
{
	const struct rlk_finding *finding = &look->survey.findings[node];
	uint64_t guard_until_us = look->survey.cluster->nodes[node].guard_until_us;

	return !finding->answered ||
	       (finding->guarded && guard_until_us != look->taken->candidates[node].guard_until_us);
}

/* A lease may show on one node first, and on another one later. */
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

static void update_candidates(struct rlk_taken *taken, const struct rlk_taken_look *look)
{
	const struct rlk_survey *survey = &look->survey;
	struct rlk_candidate found = {
		.asked_us = taken->lock->acquiring.blind ? taken->blind_us : survey->start_us,
		.seen_us = rlk_now(survey->cluster),
	};
	uint32_t before = taken->candidate_nodes | taken->missing_nodes;
	unsigned i;

	taken->candidate_nodes = taken->missing_nodes = 0;
	for (i = 0; i < survey->node_count; i++) {
		const struct rlk_finding *key = &survey->findings[i];
		size_t len = key->owner_len < RLK_OWNER_MAX ? key->owner_len : RLK_OWNER_MAX;

		if (!is_another(look, i) || key->barred ||
		    !rlk_holder_may_hold(survey, rlk_holder_nodes(survey, i))) {
			taken->missing_nodes |= before & (uint32_t)may_return(look, i) << i;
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

/* Returns the node with the oldest candidate, or RLK_NODES_MAX. Among equals, the owner with the
 * most keys comes first. @like: only this owner, unless it is NULL. */
static unsigned find_rival(const struct rlk_taken_look *look, const struct rlk_finding *like)
{
	const struct rlk_survey *survey = &look->survey;
	uint64_t seen_us, oldest_us = RLK_NEVER;
	unsigned i, keys, most = 0, rival = RLK_NODES_MAX;

	for (i = 0; i < survey->node_count; i++) {
		if ((look->taken->candidate_nodes >> i & 1) == 0 ||
		    (like != NULL && !rlk_is_same_owner(&survey->findings[i], like))) {
			continue;
		}
		seen_us = look->taken->candidates[i].seen_us;
		keys = rlk_count(rlk_holder_nodes(survey, i));
		if (seen_us < oldest_us || (seen_us == oldest_us && keys > most)) {
			oldest_us = seen_us;
			most = keys;
			rival = i;
		}
	}
	return rival;
}

/* Are @voters a quorum? A holder may have only one of our two lists. But so may each of two clients
 * that have split the votes, so one list is enough only if no other owner has a key. */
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

/* Can the keys of this lock no longer make a quorum, now or later? */
static bool has_withdrawn(const struct rlk_taken *taken)
{
	const struct rlk_cluster *cluster = taken->lock->cluster;
	uint32_t owed = taken->lock->name->strays;
	unsigned i;

	for (i = 0; i < cluster->node_count; i++) {
		owed |= (uint32_t)rlk_attempt_owed_part(&cluster->nodes[i], taken->key, NULL, 0)
			<< i;
	}
	return taken->rival.key.held && taken->lock->attempt == NULL &&
	       !rlk_lists_any_agrees(&cluster->lists, owed);
}

/* ---- The decision ---------------------------------------------------------------------------- */

static uint64_t lasted_us(const struct rlk_taken *taken)
{
	return rlk_later(taken->rival.seen_us,
			 rlk_us(taken->lock->cluster->config.node_timeout_ms));
}

/* An attempt with early votes needs every node, and waits for one that is connecting, even if the
 * guard ends meanwhile. A client that has only just started cannot know that there was a guard, but
 * is then waiting for the same node. */
static bool may_be_early(const struct rlk_taken *taken)
{
	const struct rlk_cluster *cluster = taken->lock->cluster;
	uint64_t began_us =
		rlk_until(taken->rival.asked_us, rlk_us(cluster->config.connect_timeout_ms));
	unsigned i;

	for (i = 0; i < cluster->node_count; i++) {
		const struct rlk_node *node = &cluster->nodes[i];

		if (((taken->rival.nodes >> i & 1) != 0 && rlk_node_guarded(node, began_us)) ||
		    (node->state == RLK_CONNECTING && node->counts.ups == 0)) {
			return true;
		}
	}
	return false;
}

static bool has_lasted(const struct rlk_taken *taken, const struct rlk_taken_look *look)
{
	const struct rlk_config *config = &look->survey.cluster->config;
	uint64_t connect_us = may_be_early(taken) ? rlk_us(config->connect_timeout_ms) : 0;

	return look->survey.start_us >= rlk_later(lasted_us(taken), connect_us);
}

static void meet_rival(struct rlk_taken *taken, const struct rlk_taken_look *look)
{
	const struct rlk_survey *survey = &look->survey;
	unsigned node = find_rival(look, NULL);

	taken->rival.key.held = false;
	if (node != RLK_NODES_MAX) {
		taken->rival = (struct rlk_rival){
			.key = survey->findings[node],
			.nodes = rlk_holder_nodes(survey, node),
			.voters = find_voters(survey, node),
			.asked_us = taken->candidates[node].asked_us,
			.seen_us = taken->candidates[node].seen_us,
		};
		taken->rival.lasted = has_lasted(taken, look);
		taken->pause_us = LOOK_MIN_US;
	}
}

/* Returns whether the rival has won. */
static bool see_rival_again(struct rlk_taken *taken, const struct rlk_taken_look *look,
			    unsigned node)
{
	struct rlk_rival *rival = &taken->rival;
	const struct rlk_config *config = &look->survey.cluster->config;
	uint32_t before = rival->voters;
	/* Only a winner renews its keys. */
	bool has_won = rlk_until(look->survey.start_us, rival->seen_us) >
		       rlk_key_life_us(config->max_ttl_ms, config->drift_ppm);

	rival->nodes = rlk_holder_nodes(&look->survey, node);
	rival->voters = find_voters(&look->survey, node);
	rival->lasted |= has_lasted(taken, look);
	return look->survey.start_us >= lasted_us(taken) && (look->has_withdrawn || has_won) &&
	       is_quorum(look, before & rival->voters);
}

/* May a lease have come and gone between then and the answers of this look? */
static bool is_long_ago(const struct rlk_taken_look *look, uint64_t then_us)
{
	return rlk_until(look->read_us, then_us) >= rlk_us(look->taken->lock->config.ttl_ms) / 2;
}

enum sight {
	SIGHT_CLEAR,	    /* taken->rival is up to date. */
	SIGHT_BLIND,	    /* The nodes that answered cannot tell. */
	SIGHT_HELD,	    /* The rival has won. */
	SIGHT_MAY_HAVE_HELD /* What is gone now may have been a lease. */
};

static enum sight seek_rival(struct rlk_taken *taken, const struct rlk_taken_look *look)
{
	const struct rlk_lock *lock = taken->lock;
	uint32_t witnesses = rlk_holder_witnesses(&look->survey);

	meet_rival(taken, look);
	if (taken->rival.key.held) {
		return SIGHT_CLEAR;
	}
	if ((taken->unread & ~witnesses) != 0 &&
	    !rlk_lists_agree(&lock->cluster->lists, witnesses)) {
		return SIGHT_BLIND;
	}
	return lock->acquiring.blind && is_long_ago(look, taken->blind_us) ? SIGHT_MAY_HAVE_HELD
									   : SIGHT_CLEAR;
}

static enum sight follow_rival(struct rlk_taken *taken, const struct rlk_taken_look *look)
{
	struct rlk_rival *rival = &taken->rival;
	unsigned node = find_rival(look, &rival->key);

	if (node != RLK_NODES_MAX) {
		return see_rival_again(taken, look, node) ? SIGHT_HELD : SIGHT_CLEAR;
	}
	if ((rival->nodes & rlk_holder_witnesses(&look->survey)) == 0 &&
	    rlk_holder_may_hold(&look->survey, 0)) {
		rival->voters = 0;
		return SIGHT_BLIND;
	}
	if (rival->lasted || is_long_ago(look, rival->asked_us)) {
		return SIGHT_MAY_HAVE_HELD;
	}
	return seek_rival(taken, look);
}

/* Have errors kept all looks from a quorum for a node timeout? A node that cannot vote either, for
 * example because it is loading its data, is part of an outage, which may pass. */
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
		taken->errors_us = RLK_NEVER;
	} else if (taken->errors_us == RLK_NEVER) {
		taken->errors_us = survey->start_us;
	}
	return rlk_until(survey->start_us, taken->errors_us) >=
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

static void decide(struct rlk_taken *taken, const struct rlk_taken_look *look)
{
	struct rlk_lock *lock = taken->lock;
	enum sight sight =
		taken->rival.key.held ? follow_rival(taken, look) : seek_rival(taken, look);
	bool was_blind = lock->acquiring.blind, is_blind = sight == SIGHT_BLIND;
	bool holds_back = is_blind || taken->rival.key.held;
	bool is_unreadable = errors_persist(taken, &look->survey) && holds_back;
	bool reports = is_unreadable || is_blind || (was_blind && sight != SIGHT_MAY_HAVE_HELD);

	if (sight == SIGHT_HELD) {
		rlk_lock_end(lock, REDLOCK_EHELD);
	} else if (sight == SIGHT_MAY_HAVE_HELD || is_unreadable) {
		lock->reason = REDLOCK_EHELD;
		rlk_lock_end(lock, REDLOCK_ENOQUORUM);
	} else {
		taken->blind_us = was_blind ? taken->blind_us : look->survey.start_us;
		taken->unread = is_blind ? taken->unread : 0;
		lock->acquiring.blind = is_blind;
		rlk_lock_hold_back(lock, holds_back);
	}
	if (reports && lock->state != RLK_ACQUIRING) {
		report_look(lock, &look->survey);
	}
}

/* ---- A look at the nodes --------------------------------------------------------------------- */

static void plan_look(struct rlk_taken *taken)
{
	struct rlk_cluster *cluster = taken->lock->cluster;
	uint64_t now_us = rlk_now(cluster), at_us = rlk_later(now_us, taken->pause_us);

	if (taken->rival.key.held && now_us < lasted_us(taken) && lasted_us(taken) < at_us) {
		at_us = lasted_us(taken);
	}
	taken->pause_us = 2 * taken->pause_us < LOOK_MAX_US ? 2 * taken->pause_us : LOOK_MAX_US;
	rlk_timer_set(&cluster->timers, &taken->timer, at_us);
}

/* A node that hangs must not take so long that a split vote looks like a lease that has come and
 * gone. Once a rival has lasted, however, a slow node may be needed to confirm it. */
static void limit_look(struct rlk_taken *taken, const struct rlk_survey *survey)
{
	struct rlk_cluster *cluster = survey->cluster;

	if (!taken->timer.armed && !(taken->rival.key.held && taken->rival.lasted) &&
	    rlk_lists_agree(&cluster->lists, rlk_holder_witnesses(survey))) {
		rlk_timer_set(&cluster->timers, &taken->timer,
			      rlk_later(rlk_now(cluster), rlk_us(taken->lock->config.ttl_ms) / 8));
	}
}

/* A node that hangs must not hold up what the others know. */
static void heard(struct rlk_survey *survey, unsigned node, const struct rlk_answer *answer)
{
	struct rlk_taken_look *look = look_of(survey);

	if (look->taken == NULL) {
		return;
	}
	if (answer->kind == RLK_VALUE || answer->kind == RLK_ERROR) {
		look->read_us = rlk_now(survey->cluster);
	}
	limit_look(look->taken, survey);
	if (is_another(look, node) &&
	    rlk_lists_agree(&survey->cluster->lists,
			    find_voters(survey, node) &
				    (look->taken->rival.key.held ? look->taken->rival.voters
								 : UINT32_MAX))) {
		rlk_survey_settle(survey);
	}
}

static void done(struct rlk_survey *survey, bool closed)
{
	struct rlk_taken_look *look = look_of(survey);
	struct rlk_taken *taken = look->taken;

	if (taken == NULL) {
		return;
	}
	if (!closed && rlk_lock_wants(taken->lock)) {
		update_candidates(taken, look);
		decide(taken, look);
		plan_look(taken);
	}
	taken->look = NULL;
	look->taken = NULL;
}

static void gone(struct rlk_survey *survey)
{
	survey->cluster->ports->free(survey->cluster->world, look_of(survey));
}

/* Only a look that begins after a refusal can explain it. A lock in the local queue is refused
 * together with the keeper, or by it. */
static void take_refusals(struct rlk_taken *taken)
{
	struct rlk_lock *lock = taken->lock;

	taken->unread |= lock->acquiring.refusers;
	lock->acquiring.refusers = 0;
	if (lock->state == RLK_QUEUED && lock->name->why == REDLOCK_EHELD) {
		taken->unread |= rlk_lists_nodes(&lock->cluster->lists);
	}
}

/* Returns false without memory. */
static bool start_look(struct rlk_taken *taken)
{
	struct rlk_cluster *cluster = taken->lock->cluster;
	struct rlk_taken_look *look = cluster->ports->alloc(
		cluster->world, offsetof(struct rlk_taken_look, survey) + rlk_survey_size(cluster));

	if (look == NULL) {
		return false;
	}
	look->taken = taken;
	take_refusals(taken);
	look->has_withdrawn = has_withdrawn(taken);
	look->survey.tries = cluster->config.may_change;
	look->survey.heard = heard;
	look->survey.done = done;
	look->survey.gone = gone;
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
	taken->unread = 0;
	taken->errors_us = RLK_NEVER;
	if (taken->lock->state != RLK_QUEUED) {
		taken->lock->name->strays = 0; /* They were of earlier acquires. */
	}
	plan_look(taken);
}

void rlk_taken_end(struct rlk_taken *taken)
{
	rlk_timer_stop(&taken->lock->cluster->timers, &taken->timer);
	if (taken->look != NULL) {
		taken->look->taken = NULL;
		taken->look = NULL;
	}
}
