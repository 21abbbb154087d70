/* witness.c - the driver of lib/core/group/group.c: a client's questions to the witnesses of a
 * group. */
#include <stdlib.h>
#include <string.h>

#include "core/list.h"
#include "message.h"

#define LISTED_NAME "name"

struct entry {
	struct rlk_witness core;
	struct sim_question *question;
	bool connected;
	unsigned resets; /* Of the witness, when the connection was made. */
};

struct sim_question {
	struct sim_question *next, **at;
	struct sim_client *client;
	struct sim_group_link *link;
	struct entry *entry; /* NULL: the client has hung up. */
	unsigned machine;
	bool refused;
	bool parked; /* It has arrived at a client that is paused. */
	struct sim_testimony said;
	bool knows[SIM_MACHINES_MAX];
};

static uint64_t arrival_us(struct sim_client *client)
{
	return sim->now_us + sim_delay_us(&client->dice, sim->latency_us + sim->witness_lag_us);
}

static void forget(struct sim_question *question)
{
	RLK_LIST_REMOVE(question);
	free(question);
}

/* Returns false if the message is dropped, or has been put off until a partition ends. */
static bool arrives(struct sim_question *question, sim_event_fn *again)
{
	uint64_t cut_us;

	if (question->entry == NULL || question->client->killed) {
		if (question->entry != NULL) {
			question->entry->question = NULL;
		}
		forget(question);
		return false;
	}
	cut_us = question->client->cut_off_us[question->link->url->group->index][question->machine];
	if (cut_us > sim->now_us) {
		sim_at(cut_us, again, question);
	}
	return cut_us <= sim->now_us;
}

/* ---- The answer ------------------------------------------------------------------------------ */

static void describe_master(const struct sim_group *group, const struct sim_view *view,
			    struct rlk_master *master)
{
	if (group->kind == SIM_CLUSTER) {
		master->server = group->witnesses[view->host].member;
	} else {
		master->server.address = (struct rlk_address){"server", 1000 + view->host};
	}
	master->epoch = view->epoch;
}

static void testify(struct sim_question *question)
{
	static struct rlk_member others[SIM_MACHINES_MAX];
	const struct sim_group *group = question->link->url->group;
	struct rlk_testimony said = {.total = 1};

	memcpy(said.id, group->witnesses[question->machine].member.id, sizeof said.id);
	for (unsigned slot = 0; slot < group->slots; slot++) {
		describe_master(group, &question->said.views[slot], &said.masters[slot]);
	}
	for (unsigned i = 0; i < group->machines; i++) {
		if (question->knows[i] && i != question->machine) {
			others[said.total++ - 1] = group->witnesses[i].member;
			said.down += !group->witnesses[i].up;
		}
	}
	question->said.total = said.total;
	sim_groups_testified(question->client, question->link, question->machine, &question->said);
	rlk_group_answered(&question->link->core, &question->entry->core, &said, others,
			   said.total - 1);
}

static void on_answer(void *data)
{
	static const struct rlk_node_error refused = {.text = "connection refused"};
	struct sim_question *question = data;

	if (!arrives(question, on_answer)) {
		return;
	}
	question->parked = question->client->paused;
	if (question->parked) {
		return;
	}
	question->entry->question = NULL;
	if (question->refused) {
		rlk_group_failed(&question->link->core, &question->entry->core, &refused);
	} else {
		testify(question);
	}
	sim_client_wake(question->client);
	forget(question);
}

void sim_questions_wake(const struct sim_client *client)
{
	for (struct sim_question *at = sim->questions; at != NULL; at = at->next) {
		if (at->client == client && at->parked) {
			at->parked = false;
			sim_at(sim->now_us, on_answer, at);
		}
	}
}

/* ---- The question ---------------------------------------------------------------------------- */

static void on_question(void *data)
{
	struct sim_question *question = data;
	struct entry *entry = question->entry;
	struct sim_witness *witness;

	if (!arrives(question, on_question)) {
		return;
	}
	witness = &question->link->url->group->witnesses[question->machine];
	witness->asked++;
	question->refused = !witness->up || (entry->connected && entry->resets != witness->resets);
	entry->connected = true;
	entry->resets = witness->resets;
	memcpy(question->said.views, witness->views, sizeof witness->views);
	memcpy(question->knows, witness->knows, sizeof witness->knows);
	sim_at(arrival_us(question->client), on_answer, question);
}

/* SIM_MACHINES_MAX: nothing answers there. */
static unsigned find_machine(const struct sim_url *url, const struct rlk_address *address)
{
	if (strcmp(address->host, LISTED_NAME) == 0) {
		return url->machines[address->port - 1];
	}
	for (unsigned i = 0; i < url->group->machines; i++) {
		if (url->group->witnesses[i].member.address.port == address->port) {
			return i;
		}
	}
	return SIM_MACHINES_MAX;
}

static void ask(struct rlk_group *group, struct rlk_witness *witness)
{
	struct sim_group_link *link = (struct sim_group_link *)group;
	struct entry *entry = (struct entry *)witness;
	unsigned machine = find_machine(link->url, &witness->member.address);
	struct sim_question *question;

	sim_fail_if(entry->question != NULL, "a witness is asked before it has answered");
	if (machine == SIM_MACHINES_MAX) {
		return;
	}
	question = entry->question = sim_alloc(sizeof *question);
	question->client = group->cluster->world;
	question->link = link;
	question->entry = entry;
	question->machine = machine;
	question->said.asked_us = sim_client_now(question->client);
	RLK_LIST_ADD(sim->questions, question);
	sim_at(arrival_us(question->client), on_question, question);
}

static void hang_up(struct rlk_group *group, struct rlk_witness *witness)
{
	struct entry *entry = (struct entry *)witness;

	(void)group;
	if (entry->question != NULL) {
		entry->question->entry = NULL;
	}
	entry->question = NULL;
	entry->connected = false;
}

static void explain(const struct rlk_group *group, unsigned voter, struct rlk_node_error *why)
{
	(void)group, (void)voter;
	*why = (struct rlk_node_error){.text = "no master is confirmed"};
	sim->tally.unconfirmed++;
}

static void warn(const struct rlk_group *group, unsigned missing)
{
	const struct sim_client *client = group->cluster->world;

	client->groups[((const struct sim_group_link *)group)->url - sim->urls]->missing = missing;
}

/* ---- A client's groups ----------------------------------------------------------------------- */

static void open_link(struct sim_client *client, struct sim_group_link *link,
		      const struct sim_url *url)
{
	static const struct rlk_group_ports ports = {
		.witness_size = sizeof(struct entry),
		.ask = ask,
		.hang_up = hang_up,
		.explain = explain,
		.warn = warn,
	};
	struct rlk_address addresses[SIM_HOSTS];

	*link = (struct sim_group_link){.url = url};
	rlk_group_init(&link->core, &client->cluster, &ports, url->group->kind == SIM_SENTINEL,
		       url->tags_keys);
	for (unsigned i = 0; i < url->count; i++) {
		addresses[i] = url->by_name
				       ? (struct rlk_address){LISTED_NAME, i + 1}
				       : url->group->witnesses[url->machines[i]].member.address;
	}
	while (!rlk_group_list(&link->core, addresses, url->count)) {
		/* The program tries again until there is memory. */
	}
}

void sim_group_prepare(void *world, unsigned node)
{
	struct sim_client *client = world;
	const struct sim_place_use *place = &sim->places[client->route[node]];
	struct sim_group_link **link;

	if (place->url == NULL) {
		return;
	}
	link = &client->groups[place->url - sim->urls];
	if (*link == NULL) {
		*link = sim_alloc(sizeof **link);
		open_link(client, *link, place->url);
	} else if (!rlk_group_has_voters(&(*link)->core)) {
		rlk_group_close(&(*link)->core);
		open_link(client, *link, place->url);
	}
	rlk_group_attach(&(*link)->core, place->slot, &client->nodes[node]);
}

void sim_conn_route(struct sim_conn *conn)
{
	const struct sim_place_use *place = &sim->places[conn->client->route[conn->node]];
	const struct rlk_term *term = &conn->client->nodes[conn->node].term;
	unsigned host = place->host;

	if (place->url != NULL) {
		host = term->group->masters[term->voter].server.address.port % 1000;
		conn->epoch = term->group->masters[term->voter].epoch;
	}
	conn->server = place->group == NULL
			       ? conn->client->leads_to[conn->client->route[conn->node]]
			       : sim_group_server(place->group, place->slot, host)->index;
}

void sim_group_cut(struct sim_client *client, const struct sim_group *group, unsigned machine,
		   uint64_t for_us)
{
	sim_note("client %u and machine %u of group %u: cut for %.3f ms", client->index, machine,
		 group->index, (double)for_us / 1000);
	client->cut_off_us[group->index][machine] = sim->now_us + for_us;
}

void sim_group_links_close(struct sim_client *client)
{
	for (unsigned i = 0; i < SIM_URLS_MAX; i++) {
		if (client->groups[i] != NULL) {
			rlk_group_close(&client->groups[i]->core);
			free(client->groups[i]);
			client->groups[i] = NULL;
		}
	}
}

void sim_questions_free(void)
{
	struct sim_question *question;

	while ((question = sim->questions) != NULL) {
		sim->questions = question->next;
		free(question);
	}
}
