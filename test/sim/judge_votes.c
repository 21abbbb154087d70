/* judge_votes.c - every lease follows from grants that its client has read.
 *
 * The judge keeps a ledger of the grants under each token. When a lease begins or is lengthened,
 * a majority of distinct servers of each list must have given grants that:
 *
 *   1. were asked for late enough to last as long as the lease, after the allowance for drift;
 *   2. carry the fencing token of a new lease, above all that the server has ever granted;
 *   3. no release can undo that is under way, or that the client sends while it holds the lease;
 *   4. were read while the witnesses vouched for the server, if it is the master of a group;
 *   5. came after the server's guard, or continue a grant that still stood. Early votes may take
 *      their place if they come from the whole list.
 *
 * A lease that is extended before it is reported must pass twice, as a new lease and as a renewal.
 *
 * The core is asked only what it claims: the tokens of a lease, and its end. */
#include <stdlib.h>
#include <string.h>

#include "core/attempt.h"
#include "core/validity.h"
#include "judge.h"
#include "message.h"

enum step { LASTS, FENCED, UNRELEASED, TRUSTED, UNGUARDED, STEPS };

/* The last grant from an address. */
struct grant {
	const struct sim_server *server;     /* NULL: there is none. */
	uint64_t sent_us, until_us, read_us; /* By the client's clock. */
	uint64_t granted_us;
	uint64_t fence; /* 0: none that was new to the server. */
	uint64_t epoch; /* Of the client's connection to that master by its group, or 0. */
	struct sim_standing own, term; /* Of the grant's connection, and of that one. */
	/* By the client's clock: until when earlier grants from there stand. */
	uint64_t ordinary_until_us, early_until_us;
};

struct sim_ledger {
	struct sim_ledger *next;
	uint64_t name;
	uint64_t won_until_us; /* The end of a lease that is extended before it is reported. */
	size_t token_len;
	char token[RLK_TOKEN_MAX];
	uint64_t until_us, proved_us; /* The latest end of a grant, and of a lease. */
	struct sim_basis basis;
	struct grant grants[SIM_NODES_MAX];
};

/* The release of a supplied token on a connection that has closed. Whether it really survives does
 * not matter, because the client cannot know. */
struct sim_unanswered {
	struct sim_unanswered *next;
	unsigned server, run;
	uint64_t name, until_us;
	char token[RLK_TOKEN_MAX + 1];
};

uint64_t sim_validity_us(const struct sim_client *client, uint32_t ttl_ms)
{
	return rlk_until((uint64_t)ttl_ms * (1000000 - client->core.config.drift_ppm) / 1000, 2000);
}

/* ---- Quorums --------------------------------------------------------------------------------- */

void sim_votes_lists(struct sim_client *client, const struct rlk_lists *lists)
{
	client->lists[0].until_us = sim_client_now(client);
	memmove(client->lists + 1, client->lists, sizeof client->lists - sizeof *client->lists);
	client->lists[0] = (struct sim_past_lists){*lists, RLK_NEVER};
}

uint32_t sim_places_of(const struct sim_server *server)
{
	uint32_t places = 0;

	if (server->group == NULL) {
		return UINT32_C(1) << server->index;
	}
	for (unsigned i = 0; i < SIM_NODES_MAX; i++) {
		const struct sim_place_use *place = &sim->places[i];

		places |= (uint32_t)(place->group == server->group && place->slot == server->slot &&
				     (place->url != NULL || place->host == server->host))
			  << i;
	}
	return places;
}

/* Places with the same keys count once. */
static bool is_majority(uint32_t list, uint32_t places)
{
	uint32_t distinct = 0;

	for (places &= list; places != 0; places &= places - 1) {
		unsigned i = (unsigned)__builtin_ctz(places);
		const struct sim_place_use *place = &sim->places[i];

		distinct |= UINT32_C(1)
			    << (place->group == NULL
					? i
					: sim_group_server(place->group, place->slot, 0)->index);
	}
	return list == 0 || 2 * rlk_count(distinct) > rlk_count(list);
}

bool sim_is_quorum(const struct rlk_lists *lists, uint32_t places)
{
	return is_majority(lists->nodes[0], places) && is_majority(lists->nodes[1], places);
}

/* ---- The ledger ------------------------------------------------------------------------------ */

static bool is_for(const struct sim_ledger *ledger, const struct rlk_name *name, const char *token,
		   size_t len)
{
	return ledger->name == name->hash && ledger->token_len == len &&
	       memcmp(ledger->token, token, len) == 0;
}

static struct sim_ledger *find(const struct sim_client *client, const struct rlk_name *name,
			       const char *token, size_t len)
{
	struct sim_ledger *ledger = client->ledgers;

	while (ledger != NULL && !is_for(ledger, name, token, len)) {
		ledger = ledger->next;
	}
	return ledger;
}

static struct sim_ledger *open_ledger(struct sim_client *client, const struct rlk_command *command)
{
	struct sim_ledger *ledger = client->ledgers;

	while (ledger != NULL && ledger->until_us > sim_client_now(client)) {
		ledger = ledger->next;
	}
	if (ledger == NULL) {
		ledger = sim_alloc(sizeof *ledger);
		ledger->next = client->ledgers;
		client->ledgers = ledger;
	}
	*ledger = (struct sim_ledger){
		.next = ledger->next, .name = command->name->hash, .token_len = command->token_len};
	memcpy(ledger->token, command->token, command->token_len);
	return ledger;
}

void sim_votes_free(struct sim_client *client)
{
	struct sim_unanswered *release;
	struct sim_ledger *ledger;

	while ((release = client->unanswered) != NULL) {
		client->unanswered = release->next;
		free(release);
	}
	while ((ledger = client->ledgers) != NULL) {
		client->ledgers = ledger->next;
		free(ledger);
	}
}

/* Does the grant continue one that stood until @until_us? */
static bool continues(const struct sim_client *client, const struct grant *grant,
		      const struct sim_standing *standing, uint64_t until_us)
{
	return until_us > grant->read_us &&
	       (standing->alone_us == 0 ||
		until_us > sim_clock_at(&client->clock, standing->alone_us));
}

static bool is_ordinary(const struct sim_client *client, const struct grant *grant,
			const struct sim_standing *standing, uint64_t at_us)
{
	return at_us >= standing->ordinary_us ||
	       continues(client, grant, standing, grant->ordinary_until_us);
}

static bool is_early(const struct sim_client *client, const struct grant *grant, uint64_t at_us)
{
	return at_us >= grant->own.early_us ||
	       continues(client, grant, &grant->own, grant->early_until_us);
}

static void supersede(const struct sim_client *client, struct grant *grant)
{
	if (grant->until_us > grant->ordinary_until_us &&
	    is_ordinary(client, grant, &grant->own, sim->now_us)) {
		grant->ordinary_until_us = grant->until_us;
	}
	if (grant->until_us > grant->early_until_us && is_early(client, grant, sim->now_us)) {
		grant->early_until_us = grant->until_us;
	}
}

void sim_votes_answered(const struct sim_conn *conn, const struct sim_message *message)
{
	struct sim_client *client = conn->client;
	struct rlk_command command;
	struct sim_ledger *ledger;
	struct grant *grant;

	if (message->answer.kind != RLK_YES || !rlk_is_vote((enum rlk_op)message->request->op)) {
		return;
	}
	command = rlk_request_describe(message->request);
	if (command.undone) {
		return;
	}
	ledger = find(client, command.name, command.token, command.token_len);
	ledger = ledger != NULL ? ledger : open_ledger(client, &command);
	grant = &ledger->grants[conn->node];
	supersede(client, grant);
	grant->server = &sim->servers[conn->server];
	grant->sent_us = sim_clock_at(&client->clock, message->sent_us);
	grant->until_us = grant->sent_us + sim_validity_us(client, message->command.ttl_ms);
	grant->read_us = sim_client_now(client);
	grant->granted_us = message->run_us;
	grant->fence = message->new_fence;
	grant->own = conn->standing;
	grant->term = sim_conn_by_group(conn)->standing;
	grant->epoch = sim_conn_by_group(conn)->epoch;
	ledger->until_us = grant->until_us > ledger->until_us ? grant->until_us : ledger->until_us;
}

void sim_votes_reviewed(const struct sim_conn *conn, const struct sim_standing *standing)
{
	for (struct sim_ledger *ledger = conn->client->ledgers; ledger != NULL;
	     ledger = ledger->next) {
		struct sim_standing *own = &ledger->grants[conn->node].own;

		if (own->login_us == conn->standing.login_us &&
		    standing->ordinary_us < own->ordinary_us) {
			*own = *standing;
		}
	}
}

void sim_votes_release(const struct sim_conn *conn, const struct rlk_command *command)
{
	struct sim_ledger *ledger =
		find(conn->client, command->name, command->token, command->token_len);

	if (ledger == NULL) {
		return;
	}
	for (const struct sim_lock *lock = conn->client->locks; lock != NULL;
	     lock = lock->next_live) {
		const struct rlk_attempt *attempt = lock->core->attempt;

		sim_fail_if(
			sim_held(lock) && lock->seen_until_us != 0 &&
				(lock->basis.servers >> conn->server & 1) != 0 &&
				is_for(ledger, attempt->name, attempt->token, attempt->token_len),
			"client %u releases a key on node %u that its lease on %s rests on",
			conn->client->index, conn->server, lock->resource);
	}
	for (unsigned i = 0; i < SIM_NODES_MAX; i++) {
		if (ledger->grants[i].server == &sim->servers[conn->server]) {
			ledger->grants[i].server = NULL;
		}
	}
	if (!command->supplied) { /* The token is dead. */
		ledger->token_len = 0;
		ledger->until_us = 0;
	}
}

void sim_votes_closed(const struct sim_conn *conn)
{
	const struct rlk_request *request =
		conn->ear ? NULL : conn->client->nodes[conn->node].first;

	for (; request != NULL; request = request->next) {
		struct rlk_command command;
		struct sim_unanswered *release;

		if (!request->sent || request->op != RLK_OP_RELEASE) {
			continue;
		}
		command = rlk_request_describe(request);
		if (command.supplied) {
			release = sim_alloc(sizeof *release);
			*release = (struct sim_unanswered){conn->client->unanswered,
							   conn->server,
							   conn->run,
							   command.name->hash,
							   sim->now_us + rlk_us(command.ttl_ms),
							   ""};
			memcpy(release->token, command.token, command.token_len);
			conn->client->unanswered = release;
		}
	}
}

static bool may_be_released(const struct sim_lock *lock, const struct grant *grant)
{
	const struct rlk_attempt *attempt = lock->core->attempt;
	const struct sim_server *server = grant->server;

	for (const struct sim_unanswered *at = lock->client->unanswered; at != NULL;
	     at = at->next) {
		if (at->server == server->index && at->run == server->runs &&
		    grant->granted_us <= at->until_us && at->name == attempt->name->hash &&
		    strcmp(at->token, attempt->token) == 0) {
			return true;
		}
	}
	return (sim_conns_releasing(attempt->token, attempt->token_len) >> server->index & 1) != 0;
}

/* ---- The proof ------------------------------------------------------------------------------- */

/* Sets of places, apart from the last. */
struct count {
	uint32_t passed[STEPS], early, local;
	uint32_t servers;
};

static struct sim_ledger *ledger_of(const struct sim_lock *lock)
{
	const struct rlk_attempt *attempt = lock->core->attempt;
	struct sim_ledger *ledger =
		find(lock->client, attempt->name, attempt->token, attempt->token_len);

	sim_fail_if(ledger == NULL, "client %u holds %s without a grant", lock->client->index,
		    lock->resource);
	return ledger;
}

/* A lease that was topped up continues the one that sim_votes_extends() has proved. After a slow
 * top-up, its first renewal may begin in the same turn, before the judge has seen it. */
static bool is_new(const struct sim_lock *lock)
{
	return lock->seen_until_us == 0 &&
	       !((lock->core->round.tops_up || lock->core->holding.has_renewed) &&
		 sim_client_now(lock->client) < ledger_of(lock)->won_until_us);
}

/* A valid lease has no rival that a guard could hide, so its votes are judged as of now. */
static uint64_t judged_us(const struct sim_lock *lock, const struct grant *grant)
{
	return lock->seen_until_us == 0 ? grant->granted_us : sim->now_us;
}

static bool lasts(const struct sim_lock *lock, const struct grant *grant, uint64_t until_us)
{
	uint64_t most_us = rlk_us(lock->core->config.max_hold_ms);

	return grant->server != NULL && grant->until_us >= until_us &&
	       (most_us == 0 || rlk_later(grant->sent_us, most_us) >= until_us);
}

static enum step first_failure(const struct sim_lock *lock, const struct grant *grant,
			       bool for_group)
{
	const struct sim_standing *standing = for_group ? &grant->term : &grant->own;
	const struct rlk_attempt *attempt = lock->core->attempt;
	const struct sim_server *server = grant->server;

	if (is_new(lock) && attempt->fence != 0 &&
	    (grant->fence != attempt->fence || grant->fence <= standing->fence_floor)) {
		return FENCED;
	}
	if (lock->core->config.token_len > 0 && may_be_released(lock, grant)) {
		return UNRELEASED;
	}
	if (for_group &&
	    grant->read_us >= lock->client->trusted_us[server->group->index][grant->epoch]) {
		return TRUSTED;
	}
	return is_ordinary(lock->client, grant, standing, judged_us(lock, grant)) ? STEPS
										  : UNGUARDED;
}

static void add(struct count *count, const struct sim_lock *lock, const struct grant *grant)
{
	for (uint32_t places = sim_places_of(grant->server); places != 0; places &= places - 1) {
		unsigned place = (unsigned)__builtin_ctz(places);
		bool for_group = sim->places[place].url != NULL;
		enum step failure = first_failure(lock, grant, for_group);

		for (unsigned step = 0; step < failure; step++) {
			count->passed[step] |= UINT32_C(1) << place;
		}
		if (failure == UNGUARDED && !for_group &&
		    is_early(lock->client, grant, judged_us(lock, grant))) {
			count->early |= UINT32_C(1) << place;
		}
		count->local |= (uint32_t)grant->server->is_local << place;
		count->servers |= (uint32_t)(failure > UNRELEASED) << grant->server->index;
	}
}

static bool passes(const struct count *count, uint32_t list, enum step step)
{
	bool is_whole = (list & ~(count->passed[step] | count->early)) == 0;

	return is_majority(list, count->passed[step]) ||
	       (step == UNGUARDED && is_whole &&
		(rlk_count(list) > 1 || (list & count->local) != 0));
}

/* Returns the step that the lease fails at. Its round goes by the lists that the client had when it
 * began, which was no earlier than @since_us. */
static enum step prove(struct sim_ledger *ledger, const struct sim_client *client,
		       const struct count *count, uint64_t since_us)
{
	enum step best = LASTS;

	for (unsigned i = 0; i < SIM_LISTS_KEPT && best != STEPS; i++) {
		const struct rlk_lists *lists = &client->lists[i].lists;
		enum step step = LASTS;

		if (lists->nodes[0] == 0 || client->lists[i].until_us < since_us) {
			break;
		}
		while (step < STEPS && passes(count, lists->nodes[0], step) &&
		       passes(count, lists->nodes[1], step)) {
			step++;
		}
		best = step > best ? step : best;
		ledger->basis = (struct sim_basis){*lists, count->servers};
	}
	return best;
}

/* An adoption knows nothing of the grants of the lease before. If it is topped up, it knows those
 * of its own first round. */
static void forget_earlier_lease(const struct sim_lock *lock, struct grant *grant)
{
	const struct rlk_lock *core = lock->core;
	uint64_t own_us = core->asked_us + sim_validity_us(lock->client, core->config.ttl_ms);

	if (!core->round.tops_up || grant->ordinary_until_us < own_us) {
		grant->ordinary_until_us = 0;
	}
	grant->early_until_us = 0;
}

void sim_votes_prove(struct sim_lock *lock, uint64_t until_us)
{
	const struct rlk_attempt *attempt = lock->core->attempt;
	const struct sim_client *client = lock->client;
	struct sim_ledger *ledger = ledger_of(lock);
	struct count count = {0};
	enum step failure;

	for (unsigned i = 0; i < SIM_NODES_MAX; i++) {
		lock->voters[i] = ledger->grants[i].server;
	}
	if (until_us <= ledger->proved_us && attempt->fence == 0 &&
	    lock->core->config.token_len == 0) {
		lock->basis = ledger->basis; /* It was handed over as it is. */
		return;
	}
	for (unsigned i = 0; i < SIM_NODES_MAX; i++) {
		const struct sim_conn *conn = client->links[i].conn;
		struct grant *grant = &ledger->grants[i];

		if (conn != NULL && conn->standing.login_us == grant->own.login_us) {
			grant->own = conn->standing; /* It may have been admitted since. */
		}
		if (is_new(lock) && lock->core->config.token_len > 0) {
			forget_earlier_lease(lock, grant);
		}
		if (lasts(lock, grant, until_us)) {
			add(&count, lock, grant);
		}
	}
	failure = prove(ledger, client, &count,
			until_us - sim_validity_us(client, lock->core->config.ttl_ms));
	sim_fail_if(failure == LASTS, "client %u holds %s for longer than a quorum has granted it",
		    client->index, lock->resource);
	sim_fail_if(failure == FENCED,
		    "client %u holds %s with a fencing token that was not new to a quorum",
		    client->index, lock->resource);
	sim_fail_if(failure == UNRELEASED, "client %u holds %s by a key whose release is under way",
		    client->index, lock->resource);
	sim_fail_if(failure == TRUSTED,
		    "client %u holds %s by the vote of a master that was not confirmed",
		    client->index, lock->resource);
	sim_fail_if(failure == UNGUARDED, "client %u holds %s by the vote of a node in its guard",
		    client->index, lock->resource);
	ledger->proved_us = until_us;
	lock->basis = ledger->basis;
}

void sim_votes_extends(struct sim_lock *lock)
{
	const struct rlk_lock *core = lock->core;
	uint64_t until_us = core->acquiring.inherited_until_us;
	uint64_t validity_us = sim_validity_us(lock->client, core->config.ttl_ms);
	uint64_t most_us = rlk_us(core->config.max_hold_ms);
	uint64_t cut_us = most_us != 0 ? rlk_until(validity_us, most_us) : 0;

	if (core->state == RLK_ACQUIRING && until_us != ledger_of(lock)->won_until_us) {
		ledger_of(lock)->won_until_us = 0;
		sim_votes_prove(lock, until_us - cut_us);
		ledger_of(lock)->won_until_us = until_us;
	}
}
