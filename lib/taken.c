/* taken.c - the option unless_held: an acquire ends as soon as another owner is certain to have the
 * lock.
 *
 * A refusal alone does not say so: clients that ask in the same instant split the votes, and each
 * is refused though none has won. So the nodes are asked for the owner, after the first refusal and
 * then in growing pauses, until one owner has the key on a quorum. The lock goes on trying
 * meanwhile.
 *
 * A client with two lists of nodes may meet a holder that has one of them, and its keys there
 * alone. Two clients with both lists look alike for a moment, when each has won one list. So one
 * list is enough only if no other owner has a key anywhere, and that stays so for a node timeout.
 */
#include <string.h>

#include "client.h"
#include "core/validity.h"

/* Pauses between two looks at the nodes. */
#define LOOK_MIN_US 2000
#define LOOK_MAX_US 500000

struct rlk_taken {
	struct rlk_timer timer; /* First: the timer is the search. */
	struct redlock_lock *lock;
	struct rlk_name *key; /* Of the first resource that the program has named. */
	struct look *look;    /* Under way; NULL: none is. */
	uint64_t pause_us;
	/* The owner that has one of two lists, since then. */
	char owner[REDLOCK_TOKEN_MAX];
	size_t owner_len; /* 0: none has. */
	uint64_t since_us;
};

/* One look at all nodes. It may outlive the acquire, since late answers refer to it. */
struct look {
	struct redlock_client *client;
	struct rlk_taken *taken;  /* NULL: the acquire is over. */
	bool certain;		  /* Another owner has the lock. */
	struct rlk_survey survey; /* Last: it ends in an array. */
};

static struct look *look_of(struct rlk_survey *survey)
{
	return (struct look *)((char *)survey - offsetof(struct look, survey));
}

/* ---- Which owner has the key? ---------------------------------------------------------------- */

static bool is_text(const struct rlk_finding *finding, const char *text, size_t len)
{
	return finding->owner_len == len && memcmp(finding->owner, text, len) == 0;
}

/* Is this a key of this client that is no lease, because its attempt is under way or its release is
 * pending? Any other key of this client was left on purpose: see redlock_leave(). */
static bool is_left_over(const struct look *look, unsigned node)
{
	const struct rlk_finding *finding = &look->survey.findings[node];
	const struct redlock_client *client = look->client;
	const struct rlk_lock *lock;

	if (finding->owner_len != RLK_TOKEN_LEN ||
	    memcmp(finding->owner, client->token_head, RLK_MARK_LEN) != 0) {
		return false;
	}
	for (lock = client->cluster.locks; lock != NULL; lock = lock->next) {
		if (lock->attempt != NULL &&
		    is_text(finding, lock->attempt->token, lock->attempt->token_len)) {
			return rlk_clock_us() >= atomic_load(&lock->valid_until_us);
		}
	}
	return rlk_attempt_owed_part(&client->cluster.nodes[node], look->taken->key, finding->owner,
				     finding->owner_len);
}

/* Does another owner have the key on this node? A key without a TTL is no lock, and the value that
 * stands for readers does not show that one of them has a quorum. */
static bool is_another(const struct look *look, unsigned node)
{
	const struct rlk_lock_config *config = &look->taken->lock->core.config;
	const struct rlk_finding *finding = &look->survey.findings[node];

	return finding->held && finding->remaining_ms >= 0 &&
	       !is_text(finding, REDLOCK_OWNER_READERS, sizeof REDLOCK_OWNER_READERS - 1) &&
	       !(config->token_len > 0 && is_text(finding, config->token, config->token_len)) &&
	       !is_left_over(look, node);
}

/* The nodes with the same owner as @node, if their votes count: a restarted node may have the key
 * of a lock that was released since. */
static uint32_t find_alike(const struct look *look, unsigned node)
{
	const struct rlk_finding *findings = look->survey.findings;
	const struct rlk_cluster *cluster = &look->client->cluster;
	uint64_t now_us = rlk_clock_us();
	uint32_t alike = 0;
	unsigned i;

	for (i = 0; i < cluster->node_count; i++) {
		bool is_alike = findings[i].held &&
				rlk_is_same_owner(&findings[i], &findings[node]) &&
				rlk_node_may_vote(&cluster->nodes[i], now_us);

		alike |= (uint32_t)is_alike << i;
	}
	return alike;
}

/* If all keys have one owner, which has a majority of one list: a node with that key. Else
 * RLK_NODES_MAX. */
static unsigned find_only_owner(const struct look *look)
{
	const struct rlk_finding *findings = look->survey.findings;
	const struct rlk_cluster *cluster = &look->client->cluster;
	unsigned i, owner = RLK_NODES_MAX;

	for (i = 0; i < cluster->node_count; i++) {
		if (!findings[i].held || is_left_over(look, i)) {
			continue;
		}
		if (!is_another(look, i) || (owner != RLK_NODES_MAX &&
					     !rlk_is_same_owner(&findings[i], &findings[owner]))) {
			return RLK_NODES_MAX;
		}
		owner = i;
	}
	return owner != RLK_NODES_MAX &&
			       rlk_lists_any_agrees(&cluster->lists, find_alike(look, owner))
		       ? owner
		       : RLK_NODES_MAX;
}

/* Has it been so for a node timeout? */
static bool has_one_list(struct rlk_taken *taken, const struct look *look)
{
	uint64_t now_us = rlk_clock_us();
	unsigned node = find_only_owner(look);
	const struct rlk_finding *finding;
	size_t len;

	if (node == RLK_NODES_MAX) {
		taken->owner_len = 0;
		return false;
	}
	finding = &look->survey.findings[node];
	len = finding->owner_len < sizeof taken->owner ? finding->owner_len : sizeof taken->owner;
	if (len == taken->owner_len && memcmp(taken->owner, finding->owner, len) == 0) {
		return rlk_until(now_us, taken->since_us) >=
		       rlk_us(look->client->cluster.config.node_timeout_ms);
	}
	memcpy(taken->owner, finding->owner, len);
	taken->owner_len = len;
	taken->since_us = now_us;
	return false;
}

/* ---- A look at the nodes --------------------------------------------------------------------- */

/* The program is about to be told how it ended. */
static bool is_over(const struct rlk_lock *core)
{
	return (core->events & 1U << RLK_ACQUIRED) != 0;
}

/* A node that hangs must not hold up what the others know. */
static void heard(struct rlk_survey *survey, unsigned node, const struct rlk_answer *answer)
{
	struct look *look = look_of(survey);

	(void)answer;
	if (look->taken != NULL && is_another(look, node) &&
	    rlk_lists_agree(&look->client->cluster.lists, find_alike(look, node))) {
		look->certain = true;
		rlk_survey_settle(survey);
	}
}

static void done(struct rlk_survey *survey, bool closed)
{
	struct look *look = look_of(survey);
	struct rlk_taken *taken = look->taken;

	if (taken == NULL) {
		return;
	}
	if (!closed && !is_over(&taken->lock->core) &&
	    (look->certain || has_one_list(taken, look))) {
		rlk_lock_end(&taken->lock->core, REDLOCK_EHELD);
	}
	taken->look = NULL;
	look->taken = NULL;
}

static void gone(struct rlk_survey *survey)
{
	struct look *look = look_of(survey);
	rlk_free(look->client, look);
}

static void look_at_nodes(struct rlk_taken *taken)
{
	struct redlock_client *client = taken->lock->client;
	struct look *look = rlk_calloc(client, offsetof(struct look, survey) +
						       rlk_survey_size(&client->cluster));

	if (look == NULL) {
		return; /* There is another look after the pause. */
	}
	look->client = client;
	look->taken = taken;
	look->survey.heard = heard;
	look->survey.done = done;
	look->survey.gone = gone;
	taken->look = look;
	rlk_survey_start(&look->survey, &client->cluster, rlk_name_hold(taken->key));
}

/* ---- The acquire ----------------------------------------------------------------------------- */

static void on_timer(struct rlk_timer *timer, uint64_t now_us)
{
	struct rlk_taken *taken = (struct rlk_taken *)timer;
	struct rlk_lock *core = &taken->lock->core;

	if (is_over(core)) {
		return;
	}
	if (taken->look == NULL && core->acquiring.last_status == REDLOCK_EHELD) {
		look_at_nodes(taken);
		taken->pause_us =
			2 * taken->pause_us < LOOK_MAX_US ? 2 * taken->pause_us : LOOK_MAX_US;
	}
	rlk_timer_set(&taken->lock->client->cluster.timers, timer,
		      rlk_later(now_us, taken->pause_us));
}

int rlk_taken_open(struct redlock_lock *lock, const struct redlock_resource *first,
		   const struct redlock_lock_options *options)
{
	if (!options->unless_held) {
		return 0;
	}
	lock->taken = rlk_calloc(lock->client, sizeof *lock->taken);
	if (lock->taken == NULL) {
		return REDLOCK_ENOMEM;
	}
	lock->taken->timer.fire = on_timer;
	lock->taken->lock = lock;
	lock->taken->key = rlk_key(lock->client, first->bytes, first->len);
	return lock->taken->key != NULL ? 0 : REDLOCK_ENOMEM;
}

void rlk_taken_begin(struct redlock_lock *lock)
{
	struct rlk_taken *taken = lock->taken;

	if (taken != NULL) {
		taken->pause_us = LOOK_MIN_US;
		taken->owner_len = 0;
		rlk_timer_set(&lock->client->cluster.timers, &taken->timer,
			      rlk_later(rlk_clock_us(), LOOK_MIN_US));
	}
}

void rlk_taken_end(struct redlock_lock *lock)
{
	struct rlk_taken *taken = lock->taken;

	if (taken != NULL) {
		rlk_timer_stop(&lock->client->cluster.timers, &taken->timer);
		if (taken->look != NULL) {
			taken->look->taken = NULL;
			taken->look = NULL;
		}
	}
}

void rlk_taken_free(struct redlock_lock *lock)
{
	if (lock->taken == NULL) {
		return;
	}
	rlk_taken_end(lock);
	if (lock->taken->key != NULL) {
		rlk_name_drop(&lock->client->cluster, lock->taken->key);
	}
	rlk_free(lock->client, lock->taken);
}
