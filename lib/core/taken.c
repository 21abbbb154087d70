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
 * Keys on a quorum prove an attempt, not a win: the answers may have come too late. A lost attempt
 * is normally released within a node timeout, but a release can be delayed for any time. Therefore
 * a lock gives up only if its own keys could no longer make a quorum when the deciding look began.
 * At that moment the rival's keys were a quorum, so the rival can give up only later than this lock
 * does, and the last machine never gives up. If its connections broke during an attempt, a lock can
 * never be sure of that, and gives up only for a rival that has outlasted the longest TTL.
 *
 * In the third case the rival may have held the lock and run the job while some nodes were down or
 * had restarted. To win the lock afterwards would run the job again. */
#include "taken.h"

#include "holder.h"
#include "validity.h"

/* Pauses between two looks at the nodes. */
#define LOOK_MIN_US 2000
#define LOOK_MAX_US 500000

/* One look at all nodes. It may outlive the acquire, since late answers refer to it. */
struct rlk_taken_look {
	struct rlk_taken *taken; /* NULL: the acquire is over. */
	uint64_t start_us;
	bool has_withdrawn;	  /* At the start, our keys could no longer make a quorum. */
	struct rlk_survey survey; /* Last: it ends in an array. */
};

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

/* A node with the key of another owner that may have a quorum, or RLK_NODES_MAX. @like: only this
 * owner, unless it is NULL. */
static unsigned find_rival(const struct rlk_taken_look *look, const struct rlk_finding *like)
{
	const struct rlk_survey *survey = &look->survey;
	uint32_t nodes, most = 0;
	unsigned i, rival = RLK_NODES_MAX;

	for (i = 0; i < survey->node_count; i++) {
		if (!is_another(look, i) ||
		    (like != NULL && !rlk_is_same_owner(&survey->findings[i], like))) {
			continue;
		}
		nodes = rlk_holder_nodes(survey, i);
		if (rlk_count(nodes) > rlk_count(most) && rlk_holder_may_hold(survey, nodes)) {
			most = nodes;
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
			.asked_us = look->start_us,
			.seen_us = rlk_now(survey->cluster),
		};
		taken->pause_us = LOOK_MIN_US;
	}
	rlk_lock_hold_back(taken->lock, taken->rival.key.held);
}

static void see_rival_again(struct rlk_taken *taken, const struct rlk_taken_look *look,
			    unsigned node)
{
	struct rlk_rival *rival = &taken->rival;
	const struct rlk_config *config = &look->survey.cluster->config;
	uint32_t before = rival->voters;
	/* Only a winner renews its keys. */
	bool has_won = rlk_until(look->start_us, rival->seen_us) >
		       rlk_key_life_us(config->max_ttl_ms, config->drift_ppm);

	rival->nodes = rlk_holder_nodes(&look->survey, node);
	rival->voters = find_voters(&look->survey, node);
	rival->lasted = look->start_us >= lasted_us(taken);
	if (rival->lasted && (look->has_withdrawn || has_won) &&
	    is_quorum(look, before & rival->voters)) {
		rlk_lock_end(taken->lock, REDLOCK_EHELD);
	}
}

/* The rival is gone. Was it a lease? It may have been, too, if we have not been able to look for
 * much of a TTL. */
static bool may_have_held(const struct rlk_taken *taken)
{
	const struct rlk_lock *lock = taken->lock;

	return taken->rival.lasted || rlk_until(rlk_now(lock->cluster), taken->rival.asked_us) >=
					      rlk_us(lock->config.ttl_ms) / 2;
}

static void decide(struct rlk_taken *taken, const struct rlk_taken_look *look)
{
	struct rlk_rival *rival = &taken->rival;
	unsigned node;

	if (!rival->key.held) {
		meet_rival(taken, look);
		return;
	}
	node = find_rival(look, &rival->key);
	if (node != RLK_NODES_MAX) {
		see_rival_again(taken, look, node);
	} else if ((rival->nodes & ~rlk_holder_unknown(&look->survey)) == 0 &&
		   rlk_holder_may_hold(&look->survey, 0)) {
		rival->voters = 0; /* The nodes that answered cannot tell. */
	} else if (may_have_held(taken)) {
		taken->lock->reason = REDLOCK_EHELD;
		rlk_lock_end(taken->lock, REDLOCK_ENOQUORUM);
	} else {
		meet_rival(taken, look);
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

/* A node that hangs must not hold up what the others know. */
static void heard(struct rlk_survey *survey, unsigned node, const struct rlk_answer *answer)
{
	struct rlk_taken_look *look = look_of(survey);

	(void)answer;
	if (look->taken != NULL && is_another(look, node) &&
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
	look->start_us = rlk_now(cluster);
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
	if (lock->acquiring.last_status == 0 || !start_look(taken)) {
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
