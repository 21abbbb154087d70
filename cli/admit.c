/* admit.c - `redlock admit`: lets nodes that were never used for locks vote immediately.
 *
 * An empty server may have lost its leases, so each client waits until those would have expired. An
 * administrator can declare once, for all clients, that the servers are really new. The library
 * records that on the nodes if all nodes of the list have answered and look new (session.c asks it
 * to).
 *
 * The list must be complete, because a single empty node always looks new. With an old and a new
 * list, only the new list is admitted, since the old nodes are in use. */
#include "args/args.h"
#include "common/inspection.h"
#include "output/output.h"
#include "tool.h"

#include <stdlib.h>
#include <string.h>

/* Even an admitted group waits 3 s, plus the allowance for clock drift. */
#define GROUP_WAIT_MS 3100

static bool shows_error(const struct inspection_node *node)
{
	return !node->can_vote && node->status->state != REDLOCK_NODE_CONNECTING &&
	       node->status->error[0] != '\0';
}

static const char *describe_node(const struct inspection_node *node)
{
	if (shows_error(node)) {
		return node->status->error;
	}
	if (node->can_vote) {
		return "votes";
	}
	if (node->status->state == REDLOCK_NODE_CONNECTING) {
		return "some nodes have not answered, and may already be in use";
	}
	if (node->group != NULL) {
		return "is not new, because its master was already in use or has changed: the "
		       "group "
		       "will vote after the startup delay, which 'redlock status' shows";
	}
	return "may have forgotten locks: it will vote when its restart guard expires";
}

static void print_json(const struct inspection *inspection, int code)
{
	struct json json = json_event(stdout, "admit");
	json_int(&json, "exit", code);
	json_open(&json, "nodes", '[');
	for (size_t i = 0; i < inspection->node_count; i++) {
		json_open(&json, NULL, '{');
		json_string(&json, "address", inspection->nodes[i].status->address);
		json_bool(&json, "can_vote", inspection->nodes[i].can_vote);
		json_string(&json, "message", describe_node(&inspection->nodes[i]));
		json_close(&json, '{');
	}
	json_close(&json, '[');
	json_end(&json);
}

static int report(const struct args *args, const struct inspection *inspection)
{
	int code = count_nodes(inspection->voters) == inspection->node_count ? CODE_OK
									     : CODE_NO_QUORUM;
	if (args->manner.json) {
		print_json(inspection, code);
	} else {
		for (size_t i = 0; i < inspection->node_count && !args->manner.quiet; i++) {
			const struct inspection_node *node = &inspection->nodes[i];
			char text[500];
			out_node_error(text, sizeof text, describe_node(node),
				       shows_error(node) ? node->error_code
							 : REDLOCK_NODE_ERROR_NONE);
			printf("%s: %s%s\n", node->status->address,
			       node->can_vote ? "" : "unchanged: ", text);
		}
	}
	return out_flush() || code != CODE_OK ? code : CODE_OUTPUT;
}

/* Returns the time until the admitted groups vote. */
static uint64_t group_wait_ms(const struct inspection *inspection)
{
	uint64_t longest = 0;
	for (size_t i = 0; i < inspection->node_count; i++) {
		const struct inspection_node *node = &inspection->nodes[i];
		if (node->group != NULL && node->status->state == REDLOCK_NODE_UP &&
		    node->status->guard_ms <= GROUP_WAIT_MS && node->status->guard_ms > longest) {
			longest = node->status->guard_ms;
		}
	}
	return longest;
}

static int inspect_nodes(const struct args *args, struct inspection *inspection)
{
	struct session session;
	int code = session_open(&session, args);
	if (code != 0) {
		return code;
	}
	inspection_take(inspection, &session, NULL);
	for (uint64_t ms; (ms = group_wait_ms(inspection)) > 0;) {
		out_detail(NULL, "waiting until no client can trust a former master");
		session_run_for(&session, NULL, ms);
		inspection_take(inspection, &session, NULL);
	}
	session_close(&session);
	if (inspection->status != 0) {
		out_note(NULL, "%s", redlock_strerror(inspection->status));
		return CODE_SYSTEM;
	}
	return 0;
}

/* An admission does not help clients that have another key format, for example. Only an ordinary
 * login reads their settings. It would start the restart guard on a new server, so this is only for
 * servers that already vote. */
static void warn_of_mismatch(struct args *args, struct inspection *inspection)
{
	args->vouches = false;
	if (inspect_nodes(args, inspection) != 0) {
		return;
	}
	for (const char *line = inspection->mismatch; *line != '\0';) {
		size_t length = strcspn(line, "\n");
		out_error(NULL, "warning: %.*s", (int)length, line);
		line += length + (line[length] != '\0');
	}
}

/* ---- The list -------------------------------------------------------------------------------- */

static bool has_node(const struct rlk_node_list *nodes, const char *url)
{
	for (size_t i = 0; i < nodes->count; i++) {
		if (nodes_same(nodes->urls[i], url)) {
			return true;
		}
	}
	return false;
}

/* The checks below would overlook a server whose URL is invalid, and the library never sees the old
 * list. */
static int refuse_invalid_urls(const struct args *args)
{
	struct redlock_error error;
	int status = rlk_node_list_check(&args->nodes, &error);
	return status != 0 ? session_refused(args, status, &error) : 0;
}

/* Refuse options that name only some of the nodes in this machine's settings. */
static int refuse_part_of_list(const struct args *args)
{
	struct redlock_settings *settings;
	size_t common = 0, missing = 0;
	int code = 0;
	if (args->settings != NULL || redlock_settings_read(&settings, NULL) != 0) {
		return 0;
	}
	for (size_t i = 0; i < settings->url_count; i++) {
		if (rlk_node_list_is_bar(settings->urls[i])) {
			missing = 0; /* The new list is complete by itself. */
		} else if (has_node(&args->nodes, settings->urls[i])) {
			common++;
		} else {
			missing++;
		}
	}
	if (common > 0 && missing > 0) {
		code = out_usage(args->verb->name,
				 "%s lists other nodes as well: give the complete list, because a "
				 "node that looks new may have lost its locks",
				 settings->nodes_from);
	}
	redlock_settings_free(settings);
	return code;
}

/* If each node has its own credentials file, keep only the files of the new list, which begins at
 * @first. The files are in the same order as the nodes in reports. */
static void choose_credentials(struct args *args, size_t first)
{
	const struct rlk_node_list *nodes = &args->nodes;
	const struct credentials_files files = args->credentials;
	struct entries entries = entries_of(nodes);
	if (files.count < 2 || files.count != entries.count) {
		return; /* One file for all nodes, or a wrong count, which the library reports. */
	}
	for (size_t i = first; i < nodes->count; i++) {
		args->credentials.paths[i - first] =
			files.paths[entries_find(&entries, nodes->urls[i])];
		args->credentials.count = i - first + 1;
	}
}

/* Remove the old list from @args, if there is one. Returns 0 or CODE_USAGE. */
static int drop_old_list(struct args *args)
{
	struct rlk_node_list *nodes = &args->nodes;
	struct rlk_node_list old = {0}, new = {.source = nodes->source};
	size_t first = rlk_node_list_find_bar(nodes) + 1;
	if (first > nodes->count) {
		return 0;
	}
	for (size_t i = 0; i < nodes->count; i++) {
		struct rlk_node_list *to = i < first ? &old : &new;
		to->lines[to->count] = nodes->lines[i];
		to->urls[to->count++] = nodes->urls[i];
	}
	for (size_t i = 0; i < new.count; i++) {
		if (has_node(&old, new.urls[i])) {
			return out_usage(
				args->verb->name,
				"the new list shares servers with the old one, which is in use, so "
				"its other servers cannot vote until --max-ttl has passed");
		}
	}
	choose_credentials(args, first);
	rlk_node_list_clear(&old);
	*nodes = new;
	return 0;
}

int verb_admit(struct args *args)
{
	struct inspection inspection = {0};
	int code = args_find_nodes(args);
	if (code == 0) {
		code = refuse_invalid_urls(args);
	}
	if (code == 0) {
		code = refuse_part_of_list(args);
	}
	if (code == 0) {
		code = drop_old_list(args);
	}
	if (code == 0) {
		args->vouches = true;
		code = inspect_nodes(args, &inspection);
	}
	if (code == 0) {
		code = report(args, &inspection);
	}
	if (code == CODE_OK) {
		warn_of_mismatch(args, &inspection);
	}
	inspection_clear(&inspection);
	return code;
}
