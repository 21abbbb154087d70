/* judge_guard.c - a client's restart guard is neither too short nor too long.
 *
 *   1. No ordinary vote counts until the longest lease is over that the server may have forgotten,
 *      or that a former master may have granted.
 *   2. No early vote counts while the server shows a loss of data within that time, or after the
 *      client has seen it take over the address.
 *   3. Only an admission of the same process and data ends a guard sooner.
 *   4. The client waits no longer than what it has seen requires. In particular, a review starts no
 *      guard unless the server has changed its data.
 *
 * The other judges may read a node's guard from the core, because it is checked here. */
#include "core/validity.h"
#include "judge.h"
#include "message.h"

#define TRUST_US UINT64_C(3000000)
/* Servers report their uptime in whole seconds. */
#define UPTIME_GRAIN_US 2000000

static uint64_t later(uint64_t a_us, uint64_t b_us)
{
	return a_us > b_us ? a_us : b_us;
}

static uint64_t with_drift_us(const struct sim_conn *conn, uint64_t us)
{
	return us + (us * conn->client->core.config.drift_ppm + 999999) / 1000000 + 2000;
}

static uint64_t max_ttl_us(const struct sim_conn *conn)
{
	return rlk_us(conn->client->core.config.max_ttl_ms);
}

static bool has_guard(const struct sim_conn *conn)
{
	const struct rlk_config *config = &conn->client->core.config;

	return conn->epoch != 0 ? config->guard || config->durable
				: config->guard && !config->durable;
}

/* By the server's clock and records: the end of a guard for data from @born_us. */
static uint64_t recorded_end_us(const struct sim_conn *conn, const struct rlk_enrolment *enrolment,
				uint64_t born_us)
{
	uint64_t guard_us = with_drift_us(conn, max_ttl_us(conn));

	if (conn->epoch == 0) {
		return born_us + guard_us;
	}
	return enrolment->term_us + TRUST_US + (enrolment->term_admitted ? 0 : guard_us);
}

/* ---- Long enough ----------------------------------------------------------------------------- */

/* The records are made by scripts, which may be wrong too. */
static void add_reign(struct sim_conn *conn, const struct rlk_enrolment *enrolment)
{
	const struct sim_server *server = &sim->servers[conn->server];
	struct sim_standing *standing = &conn->standing;
	uint64_t reign_us = sim_groups_reign_us(server->group, conn->epoch);

	standing->alone_us = sim_clock_when(&server->clock, enrolment->term_us + TRUST_US);
	if (!enrolment->term_admitted) {
		standing->fence_floor = enrolment->term_us + TRUST_US + RLK_FENCE_DELTA_US;
	}
	if (!conn->detached && sim_conn_link(conn)->rebuilt_us != 0) {
		standing->ordinary_us = later(standing->ordinary_us,
					      sim_conn_link(conn)->rebuilt_us + max_ttl_us(conn));
	}
	sim_fail_if(reign_us != 0 && enrolment->term_us < sim_clock_at(&server->clock, reign_us),
		    "node %u continues a term from before it replaced another master",
		    server->index);
}

static void add_loss(struct sim_conn *conn)
{
	const struct sim_acquaintance *met = &conn->client->links[conn->node].met;
	const struct sim_server *server = &sim->servers[conn->server];
	struct sim_standing *standing = &conn->standing;
	bool was_replaced = server->replaced_us == server->lost_us;
	bool is_old = met->login_us > server->statistics.since_us + UPTIME_GRAIN_US ||
		      (server->vouched_us == 0 && server->switches > 0 &&
		       server->data.born_us < sim_clock_at(&server->clock, SIM_START_US));
	bool sees_switch = was_replaced && met->login_us != 0 && met->server == conn->server &&
			   met->login_us < server->lost_us && is_old && server->run_id[0] != '\0';

	/* SIM_STABLE_ADDRESSES: other clients cannot tell that it has taken over. */
	if (server->lost_us <= server->vouched_us || (was_replaced && !sees_switch) || sim->loose) {
		return;
	}
	standing->ordinary_us = later(standing->ordinary_us, server->lost_us + max_ttl_us(conn));
	if (sees_switch) {
		standing->switch_us = server->lost_us + max_ttl_us(conn);
		standing->early_us = later(standing->early_us, standing->switch_us);
	}
}

static void add_erasure(struct sim_conn *conn)
{
	const struct sim_server *server = &sim->servers[conn->server];
	struct sim_standing *standing = &conn->standing;

	/* SIM_STABLE_ADDRESSES: a server that has taken over knows nothing of it. */
	if (server->erased_us > later(server->vouched_us, server->replaced_us) && !sim->loose) {
		standing->early_us =
			later(standing->early_us, server->erased_us + max_ttl_us(conn));
		standing->ordinary_us =
			later(standing->ordinary_us, server->erased_us + max_ttl_us(conn));
	}
}

void sim_guard_enrolled(struct sim_conn *conn, const struct rlk_enrolment *enrolment)
{
	const struct sim_server *server = &sim->servers[conn->server];
	struct sim_standing *standing = &conn->standing;
	uint64_t born_us = enrolment->born_us;
	bool has_taken_over = enrolment->history.other_us > server->started_us + UPTIME_GRAIN_US;
	bool may_be_early = !conn->client->core.config.may_change && server->intact_us < born_us &&
			    !has_taken_over;

	standing->login_us = sim->now_us;
	if (!enrolment->enrolled || !has_guard(conn)) {
		return;
	}
	standing->ordinary_us =
		sim_clock_when(&server->clock, recorded_end_us(conn, enrolment, born_us));
	standing->early_us = sim_clock_when(
		&server->clock,
		recorded_end_us(conn, enrolment, may_be_early ? server->intact_us : born_us));
	if (conn->epoch != 0) {
		add_reign(conn, enrolment);
	} else if (server->group == NULL) {
		add_loss(conn);
	}
	add_erasure(conn);
}

struct sim_standing sim_guard_reviewing(struct sim_conn *conn,
					const struct rlk_enrolment *enrolment)
{
	struct sim_standing was = conn->standing, is;

	if (conn->epoch == 0 && enrolment->born_us != conn->incarnation_us) {
		sim_guard_enrolled(conn, enrolment);
	} else { /* The guard or the term of the login goes on. */
		conn->standing.login_us = sim->now_us;
		add_erasure(conn);
	}
	is = conn->standing;
	if (conn->run == sim->servers[conn->server].runs) {
		is.login_us = was.login_us; /* It also applies to the grants so far. */
	}
	conn->standing = was;
	return is;
}

static bool waits_until(const struct sim_client *client, uint64_t believed_us, uint64_t due_us)
{
	return due_us <= sim->now_us || believed_us >= sim_clock_at(&client->clock, due_us);
}

static void check_long_enough(const struct sim_conn *conn)
{
	const struct sim_client *client = conn->client;
	const struct rlk_node *node = &client->nodes[conn->node];

	sim_fail_if(!waits_until(client, node->guard_until_us, conn->standing.ordinary_us),
		    "client %u ends the guard of node %u too soon", client->index, conn->node);
	sim_fail_if(!waits_until(client, node->young_until_us, conn->standing.early_us),
		    "client %u lets node %u vote early too soon", client->index, conn->node);
}

void sim_guard_rechecked(struct sim_conn *conn)
{
	if (conn->was_admitted) {
		conn->standing.early_us = conn->standing.ordinary_us = conn->standing.switch_us;
	}
	check_long_enough(conn);
}

/* ---- No longer ------------------------------------------------------------------------------- */

bool sim_was_astray(const struct sim_client *client, uint64_t since_us)
{
	for (unsigned i = 0; i < client->core.node_count; i++) {
		if (client->links[i].met.is_detour) {
			return true;
		}
	}
	return client->astray_us != 0 && client->astray_us >= since_us;
}

/* Returns when the client last found that the server had taken over an address. The guard for that
 * stays with the server, even if the address has left the lists. */
static uint64_t taken_over_us(const struct sim_conn *conn)
{
	const struct sim_client *client = conn->client;
	uint64_t at_us = 0;

	for (unsigned i = 0; i < client->core.node_count; i++) {
		if (client->links[i].met.server == conn->server) {
			at_us = later(at_us, client->links[i].met.changed_us);
		}
	}
	return at_us;
}

/* By the client's clock. */
static uint64_t latest_us(const struct sim_conn *conn, const struct rlk_enrolment *enrolment,
			  uint64_t born_us)
{
	const struct sim_client *client = conn->client;
	uint64_t left_us =
		rlk_until(recorded_end_us(conn, enrolment, born_us), enrolment->node_now_us);
	uint64_t until_us =
		sim_client_now(client) + (left_us == 0 ? 0 : with_drift_us(conn, left_us));
	uint64_t changed_us = later(taken_over_us(conn), client->astray_us);
	uint64_t erased_us =
		later(enrolment->evictions.harmful_us, client->links[conn->node].met.erased_us);

	if (erased_us != 0) {
		left_us = rlk_until(erased_us + with_drift_us(conn, max_ttl_us(conn)),
				    enrolment->node_now_us);
		until_us = later(until_us, sim_client_now(client) + with_drift_us(conn, left_us));
	}
	/* Law of silence: the client's former group may only be cut off. */
	if (conn->epoch != 0 && sim_conn_link(conn)->has_left) {
		until_us = later(until_us, sim_client_now(client) + with_drift_us(conn, TRUST_US) +
						   with_drift_us(conn, max_ttl_us(conn)));
	}
	/* Law of silence: a client cannot tell when a server took over, nor which one it replaced
	 * during a detour. */
	if (changed_us != 0 && conn->epoch == 0) {
		until_us =
			later(until_us,
			      sim_clock_at(&client->clock, changed_us) +
				      with_drift_us(conn, with_drift_us(conn, max_ttl_us(conn))));
	}
	return until_us;
}

static void check_short_enough(const struct sim_conn *conn, const struct rlk_enrolment *enrolment)
{
	const struct sim_client *client = conn->client;
	const struct rlk_node *node = &client->nodes[conn->node];
	uint64_t born_us = enrolment->born_us;
	uint64_t age_us = client->core.config.may_change
				  ? 0
				  : rlk_history_age_us(&enrolment->history, born_us);

	sim_fail_if(node->guard_until_us > latest_us(conn, enrolment, born_us) ||
			    node->young_until_us >
				    latest_us(conn, enrolment, rlk_until(born_us, age_us)),
		    "client %u withholds the vote of node %u for too long", client->index,
		    conn->node);
}

void sim_guard_logged_in(const struct sim_conn *conn, const struct rlk_enrolment *enrolment)
{
	struct sim_client *client = conn->client;
	struct sim_acquaintance *met = &client->links[conn->node].met;
	bool is_detour = sim->servers[conn->server].group == NULL &&
			 conn->server != client->route[conn->node];

	if (is_detour || sim_was_astray(client, RLK_NEVER)) {
		client->astray_us = sim->now_us;
	}
	met->is_detour = is_detour;
	if (!enrolment->enrolled) {
		return;
	}
	if ((met->login_us != 0 && (met->born_us != enrolment->born_us ||
				    sim->servers[conn->server].lost_us >= met->login_us)) ||
	    client->astray_us > met->login_us) {
		met->changed_us = sim->now_us;
	}
	met->login_us = conn->standing.login_us;
	met->left_us = 0;
	met->server = conn->server;
	met->born_us = enrolment->born_us;
	check_long_enough(conn);
	if (sim_conn_by_group(conn) == conn) { /* Else it may have the guard of that connection. */
		check_short_enough(conn, enrolment);
	}
}

void sim_guard_reviewed(struct sim_conn *conn, const struct sim_message *message,
			uint64_t guard_was_until_us)
{
	const struct rlk_enrolment *enrolment = &message->enrolment;
	struct sim_client *client = conn->client;
	struct sim_acquaintance *met = &client->links[conn->node].met;
	bool is_harmless = message->run == conn->run && met->born_us == enrolment->born_us &&
			   enrolment->evictions.noticed_us == 0 && !enrolment->evictions.was_full;
	/* Law of loss: each review works out again when the guard for an earlier loss ends. */
	uint64_t allowed_us = met->erased_us == 0 ? 0 : latest_us(conn, enrolment, met->born_us);

	sim_fail_if(is_harmless && client->nodes[conn->node].guard_until_us >
					   later(guard_was_until_us, allowed_us),
		    "client %u starts a guard for node %u, which has lost nothing", client->index,
		    conn->node);
	sim_votes_reviewed(conn, &message->standing);
	conn->standing = message->standing;
	met->login_us = message->sent_us;
	met->born_us = enrolment->born_us;
	check_long_enough(conn);
}

void sim_guard_closed(const struct sim_conn *conn)
{
	struct sim_acquaintance *met = &conn->client->links[conn->node].met;

	if (!conn->ear && met->left_us == 0) {
		met->left_us = sim->now_us;
	}
}
