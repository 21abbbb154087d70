/* judge_rules.c - what each client has to keep to, whether it does harm this time or not.
 *
 *   1. A wait ends when it was to end, and a lease that is won has enough left.
 *   2. A lease ends when its time is over, its holder lets go of it, or it is known to be lost, and
 *      neither before nor after; it does not come to life again, nor last longer than it may be
 * held.
 *   3. A lock that loses its lease was warned, once.
 *   4. Only the holder of a lease or record sets its key again on a node; nothing is asked for that
 *      has been released already.
 *   5. No client asks a node for its vote that may have forgotten an earlier vote.
 *   6. A lease passes from lock to lock of one client neither often nor long, and a reader's not at
 *      all.
 *   7. An adoption that is not reported as a success deletes no key.
 *   8. A record is no lease, and its key is restored with the time that is left.
 *   9. A client that closes deletes no key under a scope that is still running. */
#include <inttypes.h>
#include <string.h>

#include "core/attempt.h"
#include "core/validity.h"
#include "judge.h"

#define HANDS_MAX 16

/* The first attempt is finished in any case, with its repeats. Law of neighbors: those last until a
 * neighbor has had the time to yield. */
static uint64_t slack_us(const struct sim_lock *lock)
{
	return rlk_us(5 * (uint64_t)lock->core->config.ttl_ms + 20) +
	       (lock->core->core->neighbors.culprit != 0 ? RLK_NOTICE_INTERVAL_US * 3 / 2 : 0);
}

void sim_rules_asked(struct sim_lock *lock, uint64_t wait_ms)
{
	/* Law of the API: unless_held may take this long to confirm a refusal. */
	if (wait_ms == 0 && lock->unless_held != NULL) {
		wait_ms = 4 * (uint64_t)sim->config.node_timeout_ms;
	}
	lock->rules.told_by_us = rlk_later(sim_client_now(lock->client), rlk_us(wait_ms));
}

/* Law of the API: once unless_held has read a key, it may watch a reservation and then a lease
 * until they expire, with a look of up to half a second and two node timeouts after each. */
static uint64_t told_by_us(const struct sim_lock *lock)
{
	uint64_t look_ms = 500 + 2 * (uint64_t)sim->config.node_timeout_ms;
	uint64_t watch_ms = 1000 + (uint64_t)lock->core->config.ttl_ms + 2 * look_ms;

	return rlk_later(lock->rules.told_by_us, lock->replies.key_us != 0 ? rlk_us(watch_ms) : 0);
}

void sim_rules_turn(const struct sim_client *client)
{
	const struct sim_lock *lock;
	uint64_t now_us = sim_client_now(client);

	for (lock = client->locks; lock != NULL; lock = lock->next_live) {
		/* Law of pauses. */
		sim_fail_if(lock->pending[RLK_ACQUIRED] > 0 &&
				    now_us > rlk_later(told_by_us(lock), slack_us(lock)) &&
				    now_us > client->resumed_us + slack_us(lock),
			    "client %u waits for %s for longer than it wanted to", client->index,
			    lock->resource);
		sim_fail_if(sim_held(lock) && lock->rules.record_until_us != 0,
			    "client %u holds %s under a record", client->index, lock->resource);
		sim_fail_if(sim_held(lock) && lock->core->attempt->taken,
			    "client %u holds %s, and knows that it is lost", client->index,
			    lock->resource);
	}
}

/* ---- Adoptions ------------------------------------------------------------------------------- */

static bool has_token(const struct sim_lock *lock, const char *token, size_t len)
{
	return lock->rules.adoption != NULL && memcmp(lock->rules.token, token, len) == 0;
}

void sim_rules_use_token(const struct sim_lock *lock)
{
	const struct rlk_lock_config *config = &lock->core->config;
	struct sim_lock *other;

	/* The memory of an earlier attempt may be used again. */
	for (other = sim->locks; other != NULL && config->token_len > 0; other = other->next) {
		if (other->client == lock->client &&
		    has_token(other, config->token, config->token_len)) {
			other->rules.adoption = NULL;
		}
	}
}

void sim_rules_adopts(struct sim_lock *lock)
{
	sim_rules_use_token(lock);
	lock->rules.adoption = lock->core->attempt;
	memcpy(lock->rules.token, lock->core->config.token, lock->core->config.token_len);
}

static void check_release(const struct sim_client *client, const struct rlk_attempt *attempt)
{
	const struct sim_lock *lock;

	for (lock = sim->locks; lock != NULL && attempt->own_token; lock = lock->next) {
		sim_fail_if(lock->rules.adoption == attempt && lock->client == client &&
				    has_token(lock, attempt->token, attempt->token_len),
			    "client %u deletes the keys of %s, which it was never told that it has",
			    client->index, lock->resource);
	}
}

/* ---- Scopes ---------------------------------------------------------------------------------- */

/* Every such token is remembered, because its acquire may reach a node after any number of later
 * leases of the same lock. */
void sim_rules_leaves(struct sim_lock *lock)
{
	const struct rlk_attempt *attempt = lock->core->attempt;
	struct sim_left *left = sim_alloc(sizeof *left);

	memcpy(lock->rules.token, attempt->token, attempt->token_len);
	memcpy(left->token, attempt->token, attempt->token_len);
	left->next = sim->left;
	sim->left = left;
}

void sim_rules_closes(const struct sim_client *client)
{
	for (struct sim_lock *lock = client->locks; lock != NULL; lock = lock->next_live) {
		if (sim_held(lock) && lock->core->config.scope != REDLOCK_SCOPE_NONE &&
		    lock->pending[RLK_ACQUIRED] == 0 && lock->rules.adoption == NULL) {
			lock->rules.scope = lock->core->attempt;
		}
		if (lock->core->config.scope == REDLOCK_SCOPE_KEEPS &&
		    lock->core->attempt != NULL &&
		    (lock->rules.scope != NULL || lock->core->state == RLK_IDLE)) {
			sim_rules_leaves(lock);
		}
	}
}

static void check_scopes(const struct sim_client *client, const struct rlk_attempt *attempt)
{
	const struct sim_lock *lock = client->closing ? client->locks : NULL;

	for (; lock != NULL; lock = lock->next_live) {
		sim_fail_if(lock->rules.scope == attempt &&
				    sim_client_now(client) < lock->last_until_us,
			    "client %u releases %s under a running scope", client->index,
			    lock->resource);
	}
}

/* ---- Leases ---------------------------------------------------------------------------------- */

/* The minimum validity applies to an acquire, and not to an adoption. */
static void check_enough(const struct sim_lock *lock, uint64_t until_us)
{
	const struct sim_client *client = lock->client;
	const struct rlk_lock_config *config = &lock->core->config;
	uint64_t least_us = rlk_us(config->ttl_ms) / 100 * client->core.config.min_validity_percent;

	sim_fail_if(rlk_term_ms(config->ttl_ms, config->max_hold_ms) == config->ttl_ms &&
			    lock->pending[RLK_ACQUIRED] > 0 && lock->rules.adoption == NULL &&
			    sim_client_now(client) + least_us > until_us,
		    "client %u won %s with too little left of it", client->index, lock->resource);
}

/* The same token as the last holder's: the lease was handed over. */
static void check_hand(const struct sim_lock *lock, struct sim_chain *chain)
{
	const struct sim_client *client = lock->client;
	const struct rlk_attempt *attempt = lock->core->attempt;
	/* One TTL by the client's clock, until the last holder let go. A vote may follow. */
	uint64_t most_us = rlk_us(lock->core->config.ttl_ms) / 4 * 5;

	if (chain->token_len != attempt->token_len ||
	    memcmp(chain->token, attempt->token, attempt->token_len) != 0) {
		memcpy(chain->token, attempt->token, attempt->token_len);
		chain->token_len = attempt->token_len;
		chain->hands = 0;
		chain->since_us = sim->now_us;
		return;
	}
	if (attempt->token_len != RLK_TOKEN_LEN) {
		return;
	}
	sim_fail_if(lock->leases[0].shared, "client %u hands a reader's lease on %s on",
		    client->index, lock->resource);
	sim_fail_if(sim->now_us >= chain->until_us,
		    "client %u goes on with a lease on %s that is over", client->index,
		    lock->resource);
	sim_fail_if(++chain->hands > HANDS_MAX || chain->passed_us > chain->since_us + most_us,
		    "client %u keeps %s to itself: %u hands", client->index, lock->resource,
		    chain->hands);
}

void sim_rules_begun(struct sim_lock *lock, uint64_t until_us)
{
	unsigned i;

	lock->rules.let_go = false;
	lock->rules.begun_us = sim_client_now(lock->client);
	check_enough(lock, until_us);
	for (i = 0; i < lock->about_count; i++) {
		check_hand(lock, &lock->about[i]->chain);
	}
}

void sim_rules_changed(struct sim_lock *lock, uint64_t until_us)
{
	const struct sim_client *client = lock->client;
	uint64_t most_ms = lock->core->config.max_hold_ms;
	unsigned i;

	sim_fail_if(lock->seen_until_us != 0 && sim_client_now(client) >= lock->seen_until_us,
		    "client %u renews a lease on %s that is over", client->index, lock->resource);
	sim_fail_if(most_ms != 0 && until_us > lock->rules.begun_us + rlk_us(most_ms),
		    "client %u holds %s for longer than it may", client->index, lock->resource);
	for (i = 0; i < lock->about_count; i++) {
		lock->about[i]->chain.until_us = sim_clock_when(&client->clock, until_us);
	}
}

/* A lease that was handed over in time may be topped up before it is reported. */
static void note_extension(struct sim_lock *lock)
{
	const struct rlk_attempt *attempt = lock->core->attempt;

	for (unsigned i = 0; i < lock->about_count && lock->core->state == RLK_ACQUIRING; i++) {
		struct sim_chain *chain = &lock->about[i]->chain;

		if (sim->now_us < chain->until_us &&
		    memcmp(chain->token, attempt->token, attempt->token_len) == 0) {
			chain->until_us = sim_clock_when(&lock->client->clock,
							 lock->core->acquiring.inherited_until_us);
		}
	}
	sim_votes_extends(lock);
}

void sim_rules_let_go(struct sim_lock *lock)
{
	lock->rules.let_go = true;
	lock->rules.scope = NULL;
}

/* Law of loss: a server that has lost data without a restart looks as if its keys were deleted. */
static bool has_erasures(void)
{
	for (uint32_t left = sim->all_servers; left != 0; left &= left - 1) {
		if (sim->servers[__builtin_ctz(left)].was_erased) {
			return true;
		}
	}
	return false;
}

void sim_rules_ended(const struct sim_lock *lock)
{
	const struct sim_client *client = lock->client;
	/* Law of loss: an address that leads to another server looks like a node whose keys were
	 * deleted, and so does a revocation. */
	bool is_lost =
		(sim->forgot || sim->revokes || has_erasures() ||
		 sim_was_astray(client, lock->leases[0].since_us - lock->leases[0].ttl_us)) &&
		lock->core->reason == REDLOCK_ELOST;

	for (unsigned i = 0; i < lock->about_count; i++) {
		lock->about[i]->chain.passed_us = sim->now_us;
	}
	sim_fail_if(!lock->rules.let_go && !client->closing && !is_lost &&
			    lock->rules.adoption == NULL &&
			    sim_client_now(client) + RLK_EARLY_US < lock->seen_until_us,
		    "client %u throws a lease on %s away that is still valid", client->index,
		    lock->resource);
}

/* ---- What the user is
 * told------------------------------------------------------------------------ */

/* A renewal may be won in the same turn of the loop in which a warning becomes due. That warning is
 * about the old end. */
static bool was_renewed_since_warning(const struct sim_lock *lock)
{
	uint64_t warned_of_us = sim_held(lock) ? lock->core->holding.warned_of_us : 0;

	return warned_of_us > lock->rules.warned_of_us && warned_of_us < lock->last_until_us;
}

void sim_rules_told(struct sim_lock *lock, enum rlk_event news, int status)
{
	const struct sim_client *client = lock->client;
	uint64_t until_us = lock->last_until_us, warn_us;

	if (news == RLK_EXTENDED && lock->rules.adoption != NULL) {
		sim->tally.adoptions += status != 0;
		sim_fail_if(status != 0 && sim_held(lock),
			    "client %u holds %s after a failed adoption", client->index,
			    lock->resource);
		lock->rules.adoption = status == 0 ? NULL : lock->rules.adoption;
	}
	sim_fail_if(status == REDLOCK_ELOST && sim_held(lock) && news != RLK_RELEASED,
		    "client %u is told that %s is lost, and holds it", client->index,
		    lock->resource);
	sim_fail_if(news == RLK_LOST && status == REDLOCK_ELOST &&
			    lock->rules.warned_of_us != until_us,
		    "client %u loses %s without a warning", client->index, lock->resource);
	if (news == RLK_AT_RISK && !was_renewed_since_warning(lock)) {
		sim_fail_if(lock->rules.warned_of_us == until_us,
			    "client %u is warned twice of one end", client->index);
		lock->rules.warned_of_us = until_us;
	}
	if (news != RLK_LOST || status != REDLOCK_EEXPIRED ||
	    lock->rules.warned_of_us == until_us) {
		return;
	}
	/* Law of pauses. */
	warn_us = rlk_until(until_us, rlk_us(lock->core->config.at_risk_ms) + RLK_EARLY_US);
	sim_fail_if(lock->core->config.at_risk_ms != 0 &&
			    rlk_later(lock->last_seen_us, 3000) < warn_us &&
			    rlk_later(client->resumed_us, 3000) < warn_us,
		    "client %u loses %s without a warning", client->index, lock->resource);
}

/* ---- Commands -------------------------------------------------------------------------------- */

/* A lease of another process, which a majority of one list has lengthened: the nodes of the other
 * list may never have had its key. */
static bool goes_on_with_other_lists(const struct rlk_lock *lock)
{
	return lock->attempt->adopted && lock->round.lists.nodes[1] != 0 &&
	       rlk_lists_any_agrees(&lock->round.lists, lock->round.yes);
}

static struct sim_lock *lock_of(const struct sim_client *client, const struct rlk_lock *owner)
{
	struct sim_lock *lock = client->locks;

	while (lock->core != owner) {
		lock = lock->next_live;
	}
	return lock;
}

static void check_repair(const struct sim_client *client, unsigned node,
			 const struct rlk_lock *owner, uint32_t ttl_ms)
{
	const struct sim_lock *lock = lock_of(client, owner);
	uint64_t now_us = sim_client_now(client), left_us;

	if (lock->rules.record_until_us == 0) {
		sim_fail_if(!goes_on_with_other_lists(owner) &&
				    now_us >= atomic_load(&owner->valid_until_us),
			    "client %u repairs what it does not hold on node %u", client->index,
			    node);
		return;
	}
	left_us = rlk_until(lock->rules.record_until_us, now_us);
	sim_fail_if(rlk_us(ttl_ms) < left_us || rlk_us(ttl_ms - 1) > left_us,
		    "client %u restores a record on node %u with the wrong TTL", client->index,
		    node);
}

void sim_rules_sent(const struct sim_client *client, unsigned node,
		    const struct rlk_request *request, const struct rlk_command *command)
{
	const struct rlk_attempt *attempt = (const struct rlk_attempt *)request->asker;

	if (command->op == RLK_OP_RELEASE) {
		check_release(client, attempt);
		check_scopes(client, attempt);
		sim_votes_release(client->links[node].conn, command);
	}
	if (command->op == RLK_OP_RELEASE && command->supplied) {
		sim_outage_releasing(client->links[node].conn);
	}
	if (command->op == RLK_OP_EXTEND) {
		sim_nodes_extended(client, node, attempt);
		note_extension(lock_of(client, attempt->owner));
	}
	if (command->op != RLK_OP_ACQUIRE && command->op != RLK_OP_REPAIR) {
		return;
	}
	sim_fail_if(command->undone, "client %u asks node %u for what it has given back",
		    client->index, node);
	sim_fail_if(command->op == RLK_OP_ACQUIRE &&
			    sim->now_us < client->links[node].conn->standing.early_us,
		    "client %u asks node %u for its vote, which is too young", client->index, node);
	if (command->op == RLK_OP_REPAIR) {
		check_repair(client, node, attempt->owner, command->ttl_ms);
	}
}
