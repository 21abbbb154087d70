/* group.c - the servers of a group: replication, failovers, moved slots, and what witnesses know.
 *
 * A failover needs no election, as with SENTINEL FAILOVER or CLUSTER FAILOVER TAKEOVER, and a
 * master that is cut off never stops by itself, as in a Cluster with one shard. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/guard/guard.h"
#include "core/validity.h"
#include "judge.h"

static unsigned index_of(const struct sim_group *group, unsigned slot, unsigned host)
{
	return SIM_NODES_MAX + (group->index * RLK_VOTERS_MAX + slot) * SIM_HOSTS + host;
}

struct sim_server *sim_group_server(const struct sim_group *group, unsigned slot, unsigned host)
{
	return &sim->servers[index_of(group, slot, host)];
}

struct sim_server *sim_group_master(const struct sim_group *group, unsigned slot)
{
	return sim_group_server(group, slot, group->views[slot].host);
}

unsigned sim_group_quorum(const struct sim_group *group)
{
	unsigned members = 0;

	for (unsigned i = 0; i < group->machines; i++) {
		members += !group->witnesses[i].is_retired;
	}
	return rlk_quorum(members);
}

/* ---- Terms: lib/redis/lua/term.lua ----------------------------------------------------------- */

static void begin_term(struct sim_server *server, uint64_t epoch, uint64_t since_us)
{
	server->data.term = (struct sim_term){
		.born_us = server->data.born_us, .epoch = epoch, .since_us = since_us};
	memcpy(server->data.term.run_id, server->run_id, sizeof server->run_id);
}

bool sim_term_script(struct sim_server *server, const struct rlk_term_claim *claim, bool admits,
		     struct rlk_enrolment *enrolment)
{
	struct sim_term *term = &server->data.term;
	bool is_of_process = strcmp(term->run_id, server->run_id) == 0;
	bool is_of_data = is_of_process && term->born_us == server->data.born_us &&
			  term->since_us <= enrolment->node_now_us;
	bool goes_on = is_of_process && term->epoch == claim->epoch &&
		       term->since_us >= claim->not_before_us;
	bool is_first = goes_on || term->since_us == 0;

	if (is_of_data && term->epoch > claim->epoch && term->since_us >= claim->stale_from_us) {
		return false;
	}
	if (!goes_on || !is_of_data) {
		begin_term(server, claim->epoch, enrolment->node_now_us);
		sim_note("node %u begins a term in epoch %" PRIu64, server->index, claim->epoch);
		sim->tally.terms++;
	}
	term->admitted |= admits && is_first;
	if (is_of_data && claim->since_us != 0 && claim->since_us < term->since_us) {
		sim_note("node %u continues an earlier term instead", server->index);
		term->since_us = claim->since_us;
		term->admitted = claim->admitted;
		sim->tally.continued++;
	}
	enrolment->term_us = term->since_us;
	enrolment->term_admitted = term->admitted;
	return true;
}

/* It is assumed that a former master is restarted before Sentinels return to it in an old epoch.
 * That is left out if the first client to log in has seen the other master since the term began. */
static void end_unseen_term(const struct sim_conn *conn, struct sim_server *server)
{
	const struct sim_group *group = server->group;
	const struct sim_group_link *link = sim_conn_link(conn);
	struct sim_term *term = &server->data.term;
	uint64_t since_us = sim_clock_when(&server->clock, term->since_us);
	uint64_t seen_us = link == NULL || conn->detached ? 0 : link->tried_former_us;
	/* The client knows only when it asked, and allows for drift. */
	uint64_t doubt_us = 2 * rlk_us(RLK_TRUST_MS) + (sim->now_us - seen_us) / 4;

	if (sim_assumes(SIM_STEADY_WITNESSES) && group->epochs[conn->epoch].number < conn->epoch &&
	    group->kind == SIM_SENTINEL && term->epoch == conn->claim.epoch &&
	    term->since_us != 0 && since_us <= sim_groups_reign_us(group, conn->epoch) &&
	    seen_us < since_us + doubt_us) {
		term->run_id[0] = '\0';
	}
}

bool sim_term_enrol(struct sim_conn *conn, struct rlk_enrolment *enrolment)
{
	struct sim_server *server = &sim->servers[conn->server];
	const struct sim_group *group = server->group;
	const struct sim_view *own = &group->witnesses[server->host].views[server->slot];
	const struct sim_term was = server->data.term;

	enrolment->run_id = server->run_id;
	if (server->replica || (group->kind == SIM_CLUSTER && own->epoch != conn->epoch)) {
		return false;
	}
	/* A real login takes several round trips, so the script may have left before the client let
	 * go, but only if this was the confirmed process. */
	if (conn->detached
		    ? conn->run != server->runs || group->epochs[conn->epoch].host != server->host
		    : !rlk_succession_claim(&conn->client->nodes[conn->node], enrolment,
					    &conn->claim)) {
		return false;
	}
	end_unseen_term(conn, server);
	if (!sim_term_script(server, &conn->claim, false, enrolment)) {
		return false;
	}
	sim_groups_term_written(conn, &was);
	conn->term = server->data.term;
	return true;
}

bool sim_term_is_unchanged(const struct sim_conn *conn)
{
	const struct sim_server *server = &sim->servers[conn->server];

	return !server->replica && server->promotion == conn->promotion &&
	       server->data.term.since_us == conn->term.since_us &&
	       server->data.term.admitted == conn->term.admitted;
}

static bool is_confirmed(const struct sim_group *group, unsigned slot)
{
	unsigned agree = 0;

	for (unsigned i = 0; i < group->machines; i++) {
		agree += !group->witnesses[i].is_retired &&
			 group->witnesses[i].views[slot].epoch == group->views[slot].epoch;
	}
	return agree >= sim_group_quorum(group);
}

bool sim_group_admit(struct sim_group *group, unsigned slot)
{
	struct sim_server *server = sim_group_master(group, slot);
	const struct sim_facts facts = sim_server_facts(server);
	const struct sim_word_given word = {
		rlk_key_life_us(sim->config.max_ttl_ms, sim->config.drift_ppm),
		RLK_ADMITTED_AGE_US};
	struct rlk_enrolment found = {.node_now_us = sim_clock_read(&server->clock)};
	const struct rlk_term_claim claim = {
		.epoch = group->epochs[group->views[slot].epoch].number};
	struct sim_seen seen = {.number = 0};

	if (!server->up || !is_confirmed(group, slot) ||
	    sim_server_admit(server, &facts, &seen, &word) != SIM_ADMITTED ||
	    !sim_term_script(server, &claim, true, &found)) {
		return false;
	}
	sim_note("node %u is admitted", server->index);
	server->erased_us = 0; /* The administrator is right that it had no leases. */
	sim->tally.admitted += found.term_admitted;
	return found.term_admitted;
}

/* ---- Roles ----------------------------------------------------------------------------------- */

void sim_group_replicate(struct sim_group *group, unsigned slot, unsigned host)
{
	struct sim_server *server = sim_group_server(group, slot, host);

	if (server->replica && server->up && sim_group_master(group, slot)->up) {
		server->data = sim_group_master(group, slot)->data;
	}
}

static void demote(struct sim_server *server)
{
	if (server->replica) {
		return;
	}
	sim_demote(server->index);
	server->lost_us = sim->now_us;
	if (server->group->kind == SIM_SENTINEL) {
		sim_end_connections(server->index, false);
	}
}

void sim_group_demote(struct sim_group *group, unsigned host)
{
	for (unsigned slot = 0; slot < group->slots && host < SIM_HOSTS; slot++) {
		if (group->views[slot].host != host) {
			demote(sim_group_server(group, slot, host));
		}
	}
}

static void begin_epoch(struct sim_group *group, unsigned slot, unsigned host)
{
	struct sim_view last = group->views[slot];

	group->views[slot] = (struct sim_view){host, ++group->epoch};
	sim_fail_if(group->epoch >= SIM_EPOCHS_MAX, "too many epochs");
	group->epochs[group->epoch] = (struct sim_epoch){
		.slot = slot,
		.host = host,
		.address = group->addresses[host],
		.generation = group->generation,
		.number = group->epoch,
		.first = last.host == host ? group->epochs[last.epoch].first : group->epoch};
	sim_note("group %u, slot %u: machine %u (node %u) is the master in epoch %" PRIu64,
		 group->index, slot, host, index_of(group, slot, host), group->epoch);
	if (group->kind == SIM_CLUSTER) {
		group->witnesses[host].views[slot] = group->views[slot];
	}
	sim_groups_changed(group);
}

/* Sentinel may even choose a former master that has never heard of its successor. */
void sim_group_fail_over(struct sim_group *group, unsigned slot, unsigned host)
{
	struct sim_server *server = sim_group_server(group, slot, host);

	if (group->kind == SIM_CLUSTER) {
		demote(server);
		sim_promote(server->index, SIM_KEEPS_ALL);
	} else if (server->replica) {
		sim_promote_anew(server->index, SIM_KEEPS_ALL);
	}
	begin_epoch(group, slot, host);
	sim->tally.failovers++;
}

void sim_group_move_slot(struct sim_group *group, unsigned slot, unsigned host)
{
	struct sim_server *from = sim_group_master(group, slot);
	struct sim_server *to = sim_group_server(group, slot, host);

	demote(to);
	to->data = from->data;
	to->replica = false;
	demote(from);
	memset(&from->data, 0, sizeof from->data);
	begin_epoch(group, slot, host);
	group->witnesses[from->host].views[slot] = group->views[slot];
	sim_groups_changed(group);
	sim->tally.moved_slots++;
}

void sim_group_raise_epoch(struct sim_group *group, unsigned slot)
{
	begin_epoch(group, slot, group->views[slot].host);
}

void sim_group_repoint(struct sim_group *group, unsigned host)
{
	sim_group_fail_over(group, 0, host);
	group->epochs[group->epoch].number = 0;
}

void sim_group_pass_address(struct sim_group *group, unsigned host)
{
	const struct sim_epoch last = group->epochs[group->views[0].epoch];

	group->addresses[last.host] = group->addresses[host];
	group->addresses[host] = last.address;
	sim_group_fail_over(group, 0, host);
	group->epochs[group->epoch].number = last.number;
}

void sim_group_win_back(struct sim_group *group, unsigned slot, unsigned host)
{
	begin_epoch(group, slot, host);
}

void sim_group_stop(struct sim_group *group, unsigned host, enum sim_memory memory, bool quietly)
{
	for (unsigned slot = 0; slot < group->slots; slot++) {
		struct sim_server *server = sim_group_server(group, slot, host);
		bool was_replica = server->replica;

		sim_stop(server->index, memory, quietly);
		server->replica = was_replica;
	}
	if (group->kind == SIM_CLUSTER) {
		group->witnesses[host].up = false;
		group->witnesses[host].resets++;
	}
}

void sim_group_start(struct sim_group *group, unsigned host)
{
	for (unsigned slot = 0; slot < group->slots && host < SIM_HOSTS; slot++) {
		if (!sim_group_server(group, slot, host)->up) {
			sim_start(index_of(group, slot, host));
		}
	}
	group->witnesses[host].up = !group->witnesses[host].is_retired;
}

/* ---- Witnesses ------------------------------------------------------------------------------- */

void sim_group_learn(struct sim_group *group, unsigned machine)
{
	sim_note("group %u: witness %u knows epoch %" PRIu64, group->index, machine, group->epoch);
	if (group->witnesses[machine].views[0].epoch != group->views[0].epoch) {
		group->news_us = sim->now_us;
	}
	memcpy(group->witnesses[machine].views, group->views, sizeof group->views);
	sim_groups_changed(group);
	if (group->kind == SIM_CLUSTER) {
		sim_group_demote(group, machine);
	}
}

void sim_group_settle(struct sim_group *group)
{
	for (unsigned i = 0; i < group->machines; i++) {
		sim_group_learn(group, i);
		sim_group_demote(group, i);
	}
}

void sim_member_name(struct rlk_member *member, unsigned generation)
{
	snprintf(member->id, sizeof member->id, "%u", generation * 100000 + member->address.port);
}

void sim_group_join(struct sim_group *group, unsigned machine)
{
	struct sim_witness *witness = &group->witnesses[machine];

	*witness = (struct sim_witness){.member.address = {"machine", 0}, .up = true};
	witness->member.address.port = 10000 * (group->index + 1) + group->names++;
	sim_member_name(&witness->member, group->generation);
	memcpy(witness->views, group->views, sizeof group->views);
	group->machines = machine < group->machines ? group->machines : machine + 1;
	for (unsigned i = 0; i < group->machines; i++) {
		witness->knows[i] = group->witnesses[i].knows[machine] = group->witnesses[i].up;
	}
}

void sim_group_forget(struct sim_group *group, unsigned machine)
{
	for (unsigned i = 0; i < group->machines; i++) {
		group->witnesses[machine].knows[i] &= i == machine || group->witnesses[i].up;
	}
}

void sim_group_rebuild(struct sim_group *group)
{
	sim_note("group %u is rebuilt", group->index);
	group->generation++;
	for (unsigned i = 0; i < group->machines; i++) {
		if (i < SIM_HOSTS) {
			sim_group_stop(group, i, SIM_FORGETS_ALL, false);
		}
		group->witnesses[i].resets++;
		sim_member_name(&group->witnesses[i].member, group->generation);
		sim_group_start(group, i);
	}
	for (unsigned slot = 0; slot < group->slots; slot++) {
		sim_group_raise_epoch(group, slot);
	}
	sim_group_settle(group);
}

/* ---- The beginning --------------------------------------------------------------------------- */

static void add_slot(struct sim_group *group, unsigned slot)
{
	struct sim_server *server;

	group->views[slot] = (struct sim_view){slot, ++group->epoch};
	group->epochs[group->epoch] =
		(struct sim_epoch){.slot = slot, .host = slot, .address = slot, .number = slot};
	for (unsigned host = 0; host < SIM_HOSTS; host++) {
		group->addresses[host] = host;
		server = memset(sim_group_server(group, slot, host), 0, sizeof *server);
		sim_server_init(index_of(group, slot, host));
		server->group = group;
		server->slot = slot;
		server->host = host;
		server->replica = host != slot;
	}
	server = sim_group_master(group, slot);
	begin_term(server, group->epochs[group->epoch].number, server->data.born_us);
	for (unsigned host = 0; host < SIM_HOSTS; host++) {
		sim_group_replicate(group, slot, host);
	}
}

struct sim_group *sim_group_new(enum sim_group_kind kind, unsigned machines, unsigned slots)
{
	struct sim_group *group = sim_alloc(sizeof *group);

	assert(sim->group_count < SIM_GROUPS_MAX && machines >= SIM_HOSTS);
	group->index = sim->group_count++;
	group->kind = kind;
	group->slots = slots;
	sim->groups[group->index] = group;
	for (unsigned slot = 0; slot < slots; slot++) {
		add_slot(group, slot);
	}
	for (unsigned i = 0; i < machines; i++) {
		sim_group_join(group, i);
	}
	return group;
}

struct sim_url *sim_url_new(struct sim_group *group, unsigned place, unsigned voters)
{
	struct sim_url *url = &sim->urls[sim->url_count++];

	assert(sim->url_count <= SIM_URLS_MAX);
	*url = (struct sim_url){.group = group,
				.count = SIM_HOSTS,
				.machines = {0, 1, 2},
				.tags_keys = group->kind == SIM_CLUSTER};
	for (unsigned slot = 0; slot < voters; slot++) {
		sim->places[place + slot] = (struct sim_place_use){group, url, slot, 0};
	}
	return url;
}
