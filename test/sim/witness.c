/* witness.c - the driver of lib/core/group/group.c: a client's questions to the witnesses of a
 * group. */
#include <stdlib.h>
#include <string.h>

#include "core/base/list.h"
#include "core/validity.h"
#include "message.h"

#define LISTED_NAME "name"
#define FOREIGN_NAME "foreign"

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
	bool is_foreign;    /* It is answered by a stranger: by the first, unless the address is of
			       their own. */
	bool is_sure;	    /* No partition holds up its answer. */
	uint64_t answer_us; /* When that arrives, or 0. */
	unsigned generation;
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
	cut_us = question->is_sure ? 0
				   : question->client->cut_off_us[question->link->url->group->index]
								 [question->machine];
	if (cut_us > sim->now_us) {
		/* The partition may be healed before its planned end. */
		uint64_t retry_us = sim->now_us + 100000;

		sim_at(cut_us < retry_us ? cut_us : retry_us, again, question);
	}
	return cut_us <= sim->now_us;
}

/* ---- The answer ------------------------------------------------------------------------------ */

static struct rlk_member member_of(const struct sim_question *question, unsigned machine)
{
	const struct sim_group *group = question->link->url->group;
	struct rlk_member member = group->witnesses[machine].member;

	if (question->generation != group->generation) {
		sim_member_name(&member, question->generation);
	}
	return member;
}

static void describe_master(const struct sim_question *question, unsigned slot,
			    struct rlk_master *master)
{
	const struct sim_group *group = question->link->url->group;
	const struct sim_epoch *epoch = &group->epochs[question->said.views[slot].epoch];

	if (group->kind == SIM_CLUSTER) {
		master->server = member_of(question, epoch->host);
	} else {
		master->server.address = (struct rlk_address){"server", 1000 + epoch->address};
	}
	master->epoch = epoch->number;
	master->process = question->said.process;
}

static void add_known(const struct sim_question *question, struct rlk_testimony *said,
		      struct rlk_member *others)
{
	const struct sim_group *group = question->link->url->group;

	for (unsigned i = 0; i < group->machines; i++) {
		if (question->knows[i] && i != question->machine) {
			others[said->total++ - 1] = member_of(question, i);
			said->down += !group->witnesses[i].up;
		}
	}
}

static void testify(struct sim_question *question, struct rlk_testimony *said,
		    struct rlk_member *others)
{
	struct sim_group_link *link = question->link;

	memcpy(said->id, member_of(question, question->machine).id, sizeof said->id);
	for (unsigned slot = 0; slot < link->url->group->slots; slot++) {
		describe_master(question, slot, &said->masters[slot]);
	}
	add_known(question, said, others);
	question->said.total = said->total;
	link->has_met_own |= &question->entry->core == link->core.witnesses.at[0];
	/* The client ignores an answer with another ID than the one that was announced. */
	if (question->entry->core.listed ||
	    strcmp(question->entry->core.member.id, said->id) == 0) {
		sim_groups_testified(question->client, link, question->machine, &question->said);
	}
}

static struct rlk_member stranger_of(const struct sim_question *question, unsigned index)
{
	const struct sim_url *url = question->link->url;
	struct rlk_member member = {.address = {FOREIGN_NAME, SIM_FOREIGN_PORT + index}};

	sim_member_name(&member, 0);
	if (index == 0 && url->strangers.tie != SIM_NO_TIE) {
		memcpy(member.id, member_of(question, question->machine).id, sizeof member.id);
	}
	return member;
}

static void testify_as_stranger(struct sim_question *question, struct rlk_testimony *said,
				struct rlk_member *others)
{
	const struct sim_url *url = question->link->url;
	unsigned self =
		(unsigned)rlk_until(question->entry->core.member.address.port, SIM_FOREIGN_PORT);

	memcpy(said->id, stranger_of(question, self).id, sizeof said->id);
	for (unsigned slot = 0; slot < url->group->slots; slot++) {
		said->masters[slot].server = stranger_of(question, 1);
	}
	for (unsigned i = 0; i < url->strangers.count; i++) {
		if (i != self) {
			others[said->total++ - 1] = stranger_of(question, i);
		}
	}
	if (self == 0 && url->strangers.tie == SIM_KNOWS_BOTH) {
		add_known(question, said, others);
	}
	question->link->has_met_strangers = true;
	sim->tally.strangers++;
}

/* It is assumed that a stranger is not the only one to answer a new client in time. If it has
 * the only address, the other strangers stay silent, so that a client cannot confirm their master.
 */
static bool may_hear_stranger(const struct sim_question *question)
{
	const struct entry *first = (const struct entry *)question->link->core.witnesses.at[0];
	struct sim_question *own = first->question;

	if (question->link->url->count == 1 && sim_assumes(SIM_STABLE_ADDRESSES)) {
		return question->entry == first;
	}
	if (question->link->has_met_own || !sim_assumes(SIM_STABLE_ADDRESSES)) {
		return true;
	}
	if (own == NULL || own->refused || own->answer_us < sim->now_us ||
	    first->core.failures > 0) {
		return false;
	}
	own->is_sure = sim_clock_at(&own->client->clock, own->answer_us) <
		       own->said.asked_us + rlk_us(sim->config.connect_timeout_ms) / 4;
	return own->is_sure;
}

/* A question to the URL's last address is over. */
static void note_last_address(struct sim_group_link *link, const struct rlk_witness *witness,
			      bool is_stranger)
{
	if (witness != link->core.witnesses.at[link->url->count - 1]) {
		return;
	}
	if (!is_stranger || link->url->count > 2) {
		link->outnumbered_us = 0;
	} else if (link->outnumbered_us == 0) {
		link->outnumbered_us = rlk_now(link->core.core);
	}
}

static void read_answer(struct sim_question *question)
{
	static const struct rlk_node_error lost = {REDLOCK_NODE_ERROR_OTHER, "connection lost"},
					   refused = {REDLOCK_NODE_ERROR_REFUSED,
						      "connection refused"};
	static struct rlk_member others[SIM_MACHINES_MAX];
	const struct sim_url *url = question->link->url;
	struct rlk_testimony said = {.total = 1};

	if (question->refused ||
	    (question->is_foreign && (url->strangers.count == 0 || !may_hear_stranger(question)))) {
		rlk_group_failed(&question->link->core, &question->entry->core,
				 url->group->witnesses[question->machine].is_retired ? &refused
										     : &lost);
		return;
	}
	note_last_address(question->link, &question->entry->core,
			  question->is_foreign && url->strangers.tie == SIM_NO_TIE);
	if (question->is_foreign) {
		testify_as_stranger(question, &said, others);
	} else {
		testify(question, &said, others);
	}
	rlk_group_answered(&question->link->core, &question->entry->core, &said, others,
			   said.total - 1);
}

static void on_answer(void *data)
{
	struct sim_question *question = data;

	if (!arrives(question, on_answer)) {
		return;
	}
	question->parked = question->client->paused;
	if (question->parked) {
		return;
	}
	question->entry->question = NULL;
	read_answer(question);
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
	struct sim_group *group;

	if (!arrives(question, on_question)) {
		return;
	}
	group = question->link->url->group;
	witness = &group->witnesses[question->machine];
	witness->asked++;
	question->refused = !witness->up || (entry->connected && entry->resets != witness->resets);
	entry->connected = true;
	entry->resets = witness->resets;
	memcpy(question->said.views, witness->views, sizeof witness->views);
	memcpy(question->knows, witness->knows, sizeof witness->knows);
	question->generation = group->generation;
	if (group->kind == SIM_SENTINEL && sim->now_us >= witness->blind_until_us) {
		const char *run_id = sim_group_server(group, 0, witness->views[0].host)->run_id;

		question->said.process = rlk_id_digest(run_id, strlen(run_id));
	}
	question->answer_us = arrival_us(question->client);
	sim_at(question->answer_us, on_answer, question);
}

/* SIM_MACHINES_MAX: nothing answers there. */
static unsigned find_machine(const struct sim_url *url, const struct rlk_address *address)
{
	if (address->port >= SIM_FOREIGN_PORT) {
		return url->machines[url->count - 1];
	}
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
	question->client = group->core->world;
	question->link = link;
	question->entry = entry;
	question->machine = machine;
	question->is_foreign = witness->member.address.port >= SIM_FOREIGN_PORT ||
			       (link->url->strangers.count > 0 &&
				witness == group->witnesses.at[link->url->count - 1]);
	question->said.asked_us = sim_client_now(question->client);
	RLK_LIST_ADD(sim->questions, question);
	sim_at(arrival_us(question->client), on_question, question);
}

static void hang_up(struct rlk_group *group, struct rlk_witness *witness)
{
	struct entry *entry = (struct entry *)witness;

	note_last_address((struct sim_group_link *)group, witness, false);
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

static struct sim_group_link *link_of(const struct rlk_group *group)
{
	const struct sim_client *client = group->core->world;

	return client->groups[((const struct sim_group_link *)group)->url - sim->urls];
}

static void warn(const struct rlk_group *group, unsigned missing)
{
	link_of(group)->missing = missing;
}

static void warn_of_url(const struct rlk_group *group, const struct rlk_witness *stranger)
{
	link_of(group)->was_told_of_stranger |= stranger != NULL && stranger->listed;
	link_of(group)->was_told_to_list_all |= stranger == NULL;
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
		.warn_of_url = warn_of_url,
	};
	struct rlk_address addresses[SIM_HOSTS];

	*link = (struct sim_group_link){.url = url};
	rlk_group_init(&link->core, &client->core, &ports, url->group->kind == SIM_SENTINEL,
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
