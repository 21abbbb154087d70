/* find_clients.c - redlock_find_clients(): the clients that hold a resource or wait for it.
 *
 * First each node is asked which owner tokens it has; what a quorum says counts. Then, unless there
 * are none of ours, each node is asked for its connections: the names of these say more about the
 * client that drew a token. */
#include <stdio.h>
#include <string.h>

#include "find_clients.h"

struct search {
	redlock_clients_cb cb;
	void *data;
	int status;
	struct rlk_parties parties;
};

/* A look at all nodes. It may outlive the search, since late answers refer to it. */
struct look {
	struct search *search;
	struct redlock_client *client;
	struct rlk_survey survey; /* Last: it ends in an array. */
};

static struct look *look_of(struct rlk_survey *survey)
{
	return (struct look *)((char *)survey - offsetof(struct look, survey));
}

static void gone(struct rlk_survey *survey)
{
	struct look *look = look_of(survey);
	rlk_free(look->client, look);
}

/* What differs between the two looks is in @survey. False: out of memory. */
static bool start(struct search *search, struct rlk_name *name, const struct rlk_survey *survey)
{
	struct redlock_client *client = search->parties.client;
	struct look *look = rlk_calloc(client, offsetof(struct look, survey) +
						       rlk_survey_size(&client->cluster));

	if (look == NULL) {
		return false;
	}
	look->search = search;
	look->client = client;
	look->survey = *survey;
	look->survey.gone = gone;
	rlk_survey_start(&look->survey, &client->cluster, name);
	rlk_client_wake(client);
	return true;
}

static void tell(struct search *search)
{
	struct redlock_client *client = search->parties.client;
	struct redlock_clients clients = {
		.node_count = client->shown_count,
		.quorum = rlk_lists_fewest(&client->cluster.lists),
	};

	if (!rlk_parties_list(&search->parties, &clients)) {
		search->status = REDLOCK_ENOMEM;
	}
	search->cb(client, search->status, &clients, search->data);
	rlk_free(client, (void *)clients.clients);
	rlk_parties_free(&search->parties);
	rlk_free(client, search);
}

/* ---- Second look: connections ---------------------------------------------------------------- */

static void note_refusal(struct rlk_parties *parties, unsigned node,
			 const struct rlk_answer *answer)
{
	/* Older servers say "+client". */
	if (strstr(parties->client->link[node].lacks, "+client") != NULL) {
		snprintf(parties->refusal, sizeof parties->refusal,
			 "the user of the nodes lacks the right +client|list");
	} else {
		snprintf(parties->refusal, sizeof parties->refusal, "CLIENT LIST: %.*s",
			 (int)answer->text_len, answer->text);
	}
}

static void heard_connections(struct rlk_survey *survey, unsigned node,
			      const struct rlk_answer *answer)
{
	struct rlk_parties *parties = &look_of(survey)->search->parties;

	if (answer->kind == RLK_ERROR) {
		note_refusal(parties, node, answer);
	} else if (answer->kind == RLK_VALUE && answer->text != NULL) {
		rlk_parties_name(parties, answer->text);
	}
}

static void done_connections(struct rlk_survey *survey, bool closed)
{
	struct search *search = look_of(survey)->search;

	search->status = closed ? rlk_client_refusal(search->parties.client) : search->status;
	tell(search);
}

/* ---- First look: owner tokens ---------------------------------------------------------------- */

static void heard_holders(struct rlk_survey *survey, unsigned node, const struct rlk_answer *answer)
{
	struct search *search = look_of(survey)->search;

	if (answer->kind == RLK_VALUE && answer->text != NULL &&
	    !rlk_parties_note(&search->parties, node, answer->text)) {
		search->status = REDLOCK_ENOMEM;
	}
}

static void done_holders(struct rlk_survey *survey, bool closed)
{
	static const struct rlk_survey connections = {
		.look = RLK_LOOK_CLIENTS, .heard = heard_connections, .done = done_connections};
	struct search *search = look_of(survey)->search;

	search->status = closed ? rlk_client_refusal(search->parties.client) : search->status;
	if (search->status != 0 || !rlk_parties_ours(&search->parties)) {
		tell(search);
	} else if (!start(search, NULL, &connections)) {
		search->status = REDLOCK_ENOMEM;
		tell(search);
	}
}

/* The length of what the key format has behind the name. */
static uint16_t tail_len(const char *format)
{
	while (format[0] != '%' || format[1] != 's') {
		format += format[0] == '%' ? 2 : 1;
	}
	return (uint16_t)rlk_format_key(format + 2, "", 0, NULL);
}

int redlock_find_clients(struct redlock_client *client, const void *resource, size_t resource_len,
			 redlock_clients_cb cb, void *data)
{
	struct rlk_survey holders = {
		.look = RLK_LOOK_HOLDERS, .heard = heard_holders, .done = done_holders};
	struct search *search;
	struct rlk_name *name;
	int refusal;

	refusal =
		cb == NULL ? REDLOCK_EINVAL : rlk_resource_refusal(client, resource, resource_len);
	if (refusal != 0) {
		return refusal;
	}
	holders.tail_len = tail_len(client->key_format);
	search = rlk_calloc(client, sizeof *search);
	name = rlk_key(client, resource, resource_len);
	if (search != NULL) {
		*search = (struct search){.cb = cb, .data = data, .parties.client = client};
	}
	if (search == NULL || name == NULL || !start(search, name, &holders)) {
		rlk_free(client, name);
		rlk_free(client, search);
		return REDLOCK_ENOMEM;
	}
	return 0;
}
