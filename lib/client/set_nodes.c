/* set_nodes.c - redlock_client_set_nodes(): changes the nodes of a running client.
 *
 *   the program passes new lists ---> the client connects to the new nodes
 *     ---> a majority of each new list can vote ---> the new lists apply to all locks at once
 *
 * core/node/node_change.c makes the decisions. This file knows the addresses, and formats the
 * errors. */
#include "set_nodes.h"

#include <string.h>

#include "../config/own_urls.h"
#include "../config/settings.h"
#include "../core/node/node_change.h"
#include "../messages/append.h"
#include "../messages/restart_advice.h"
#include "../messages/status.h"
#include "../redis/connect.h"
#include "../redis/group/groups.h"
#include "client.h"
#include "credentials_files.h"
#include "explain.h"
#include "loop.h"
#include "memory.h"
#include "nodes.h"
#include "report.h"
#include "tls_options.h"

/* A change that has waited this long for the old nodes causes a warning. */
#define WARN_AFTER_US 3000000

struct call {
	struct rlk_node_change change;
	uint64_t warn_us;
	redlock_quorum_cb cb;
	void *data;
};

/* ---- The plan -------------------------------------------------------------------------------- */

static int make_plan(const struct redlock_client *client, const struct rlk_parsed_nodes *given,
		     struct rlk_plan *plan, struct redlock_error *error)
{
	unsigned i, node;

	*plan = (struct rlk_plan){.count = given->count};
	memcpy(plan->lists, given->lists, sizeof plan->lists);
	for (i = 0; i < given->count; i++) {
		for (node = 0; node < client->core.node_count; node++) {
			bool same = rlk_url_same(&client->link[node].url, &given->urls[i]);

			plan->same[i] |= (uint32_t)same << node;
		}
	}
	switch (rlk_node_change_plan(&client->core, plan)) {
	case RLK_PLAN_NO_ROOM:
		return rlk_error(
			error, REDLOCK_EINVAL,
			"%u new {nodes}, and this client has room for %u more: create a new client",
			rlk_count(plan->added), plan->room);
	case RLK_PLAN_UNSAFE:
		return rlk_error(error, REDLOCK_EINVAL,
				 "these {nodes} share no majority with the current ones, so two "
				 "clients could hold one lock: give both lists first, "
				 "'old | new'; " RLK_RESTART_ADVICE);
	default:
		return 0;
	}
}

static void set_addresses(struct redlock_client *client, const struct rlk_parsed_nodes *given,
			  const struct rlk_plan *plan)
{
	unsigned i;

	for (i = 0; i < given->count; i++) {
		unsigned at = plan->places[i];

		if ((plan->added >> i & 1) != 0) {
			rlk_link_move(&client->link[at], &client->links, &client->nodes[at],
				      &given->urls[i]);
		} else {
			rlk_link_update(&client->link[at], &given->urls[i]);
		}
	}
}

/* ---- The change ------------------------------------------------------------------------------ */

static void on_over(struct rlk_core *core, struct rlk_node_change *change, int status)
{
	struct redlock_client *client = RLK_CONTAINER_OF(core, struct redlock_client, core);
	struct call *call = RLK_CONTAINER_OF(change, struct call, change);
	struct redlock_report report;

	if (status == 0) {
		rlk_nodes_show(client);
		rlk_mismatch_compare(&client->links);
	}
	if (call->cb != NULL) {
		rlk_report_nodes(client, &report);
		call->cb(client, status, &report, call->data);
	}
	rlk_free(client, call);
}

/* Returns true if @change needs the votes of current nodes that are unreachable or, like a master
 * that has become a replica, barred from voting. The nodes in @lost count as such in any case. */
static bool needs_lost_nodes(const struct rlk_core *core, const struct rlk_node_change *change,
			     uint32_t lost)
{
	uint64_t now_us = rlk_now(core);
	unsigned i;

	for (i = 0; i < core->node_count; i++) {
		enum rlk_answer_kind kind =
			rlk_node_refusal(&core->nodes[i], RLK_OP_ACQUIRE, now_us);

		lost |= (uint32_t)(kind == RLK_UNREACHABLE || kind == RLK_BARRED) << i;
	}
	return !rlk_lists_agree(&change->lists, ~(lost & rlk_lists_nodes(&core->given)));
}

/* Returns the nodes that have failed, and are not connected again yet. */
static uint32_t find_failed(const struct rlk_core *core)
{
	uint32_t failed = 0;

	for (unsigned i = 0; i < core->node_count; i++) {
		failed |=
			(uint32_t)(core->nodes[i].state != RLK_UP && core->nodes[i].failed_us != 0)
			<< i;
	}
	return failed;
}

/* A call without a timeout would otherwise wait forever in silence. A new connection that is being
 * awaited is no progress, because every acquire in an outage may start one. */
static void warn_if_stuck(struct redlock_client *client, struct call *call)
{
	uint64_t now_us = rlk_now(&client->core);

	if (call->warn_us == 0 ||
	    !needs_lost_nodes(&client->core, &call->change, find_failed(&client->core))) {
		call->warn_us = now_us + WARN_AFTER_US;
	} else if (now_us >= call->warn_us) {
		rlk_warn(&client->links, REDLOCK_WARNING_CHANGE_STUCK, 0, "",
			 "the change of nodes cannot finish, because too few of the old nodes can "
			 "vote: " RLK_RESTART_ADVICE);
	}
}

void rlk_set_nodes_advise(const struct redlock_client *client, struct redlock_error *error)
{
	const struct rlk_node_change *change = client->core.changes;

	if (error != NULL && change != NULL && needs_lost_nodes(&client->core, change, 0)) {
		rlk_append(error->text, sizeof error->text, "; " RLK_RESTART_ADVICE);
	}
}

bool rlk_set_nodes_check(struct redlock_client *client)
{
	bool ended = rlk_node_change_poll(&client->core, rlk_client_refusal(client));

	if (client->core.changes != NULL) {
		warn_if_stuck(client, RLK_CONTAINER_OF(client->core.changes, struct call, change));
	}
	return ended;
}

/* Write an error message with each node that cannot vote, and the next step. */
static void explain_too_few(struct redlock_client *client, const struct rlk_node_change *change,
			    struct redlock_error *error)
{
	struct redlock_report report;

	/* Use this status for now, so that rlk_explain_nodes() appends the next step. */
	rlk_error(error, REDLOCK_ENOQUORUM,
		  "too few of these nodes can vote yet, so the client keeps using the previous "
		  "ones%s",
		  needs_lost_nodes(&client->core, change, 0) ? " (" RLK_RESTART_ADVICE ")" : "");
	rlk_report_set(client, rlk_lists_nodes(&change->lists), &report);
	rlk_explain_nodes(error, &report);
	if (error != NULL) {
		error->status = REDLOCK_ETIMEDOUT;
	}
}

bool rlk_set_nodes_leave(struct redlock_client *client, const void *data,
			 struct redlock_error *error)
{
	struct rlk_node_change *change = client->core.changes; /* Only the newest is pending. */
	struct call *call = change != NULL ? RLK_CONTAINER_OF(change, struct call, change) : NULL;

	if (call == NULL || call->data != data || rlk_client_refusal(client) != 0) {
		return false;
	}
	switch (rlk_node_change_obstacle(&client->core, change)) {
	case RLK_TOO_FEW_VOTERS:
		explain_too_few(client, change, error);
		break;
	case RLK_OLD_LEASE:
		rlk_error(error, REDLOCK_ETIMEDOUT,
			  "a held lock has not been renewed since the last change of nodes: the "
			  "new list takes effect when it is renewed or released");
		break;
	default:
		return false;
	}
	call->cb = NULL;
	call->data = NULL;
	return true;
}

/* @settings is the source of the nodes, or NULL if the program has listed them. */
static int begin(struct redlock_client *client, const struct rlk_parsed_nodes *given,
		 const struct redlock_settings *settings, struct call *call,
		 struct redlock_error *error)
{
	const char *files = settings != NULL ? settings->options->credentials_file : NULL;
	struct rlk_plan plan;
	int status = make_plan(client, given, &plan, error);

	if (status != 0 && settings != NULL) {
		rlk_error_subject(error, "%s", settings->nodes_from);
	}
	if (status == 0 && !client->has_key_format) {
		status = rlk_key_format_check(given->urls, given->count, error);
	}
	if (status == 0) {
		status = rlk_tls_check_change(client, given, error);
	}
	if (status == 0) {
		status = rlk_credentials_files_change(client, given, plan.places, files, error);
	}
	if (status == 0 && !rlk_groups_open(&client->links, given->urls, given->count)) {
		status = rlk_error_of_status(error, REDLOCK_ENOMEM);
	}
	if (status == 0) {
		set_addresses(client, given, &plan);
		rlk_node_change_begin(&client->core, &call->change, &plan);
		rlk_client_wake(client);
	}
	return status;
}

static int set_nodes(struct redlock_client *client, const char *const *urls, size_t url_count,
		     const struct redlock_settings *settings, redlock_quorum_cb cb, void *data,
		     struct redlock_error *error)
{
	struct call *call = rlk_calloc(client, sizeof *call);
	struct rlk_parsed_nodes *given;
	int status;

	if (call == NULL) {
		return rlk_error_of_status(error, REDLOCK_ENOMEM);
	}
	*call = (struct call){.change.over = on_over, .cb = cb, .data = data};
	status = rlk_parsed_nodes_read(client, &given, urls, url_count, error);
	if (status == 0) {
		status = begin(client, given, settings, call, error);
	}
	if (status != 0) {
		rlk_free(client, call);
	}
	rlk_parsed_nodes_free(client, given);
	return status;
}

int rlk_set_nodes_of(struct redlock_client *client, const struct redlock_settings *settings,
		     redlock_quorum_cb cb, void *data, struct redlock_error *error)
{
	int status = rlk_client_refusal(client);

	if (status != 0) {
		return rlk_error_of_status(error, status);
	}
	status = set_nodes(client, settings->urls, settings->url_count, settings, cb, data, error);
	if (status != 0) {
		rlk_settings_place(settings, error);
	}
	return status;
}

int redlock_client_set_nodes(struct redlock_client *client, const char *const *urls,
			     size_t url_count, redlock_quorum_cb cb, void *data,
			     struct redlock_error *error)
{
	struct redlock_settings *settings;
	int status = client == NULL ? REDLOCK_EINVAL : rlk_client_refusal(client);

	if (status != 0) {
		return rlk_error_of_status(error, status);
	}
	if (url_count > 0) {
		return urls == NULL ? rlk_error_of_status(error, REDLOCK_EINVAL)
				    : set_nodes(client, urls, url_count, NULL, cb, data, error);
	}
	status = redlock_settings_read(&settings, error);
	if (status == 0) {
		status = rlk_set_nodes_of(client, settings, cb, data, error);
		redlock_settings_free(settings);
	}
	return status;
}
