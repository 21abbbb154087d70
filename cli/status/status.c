/* status.c - the verb status: the state of the nodes, and the holder of each resource, as a table
 * or as JSON; once, or with --watch every second until a signal comes. */
#include "status.h"

#include "../args/args.h"
#include "../output/output.h"
#include "../tool.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* The nodes, and one name, or NULL. */
struct view {
	const char *name;
	const char *partner; /* An earlier name that was locked together with this one, or NULL. */
	struct inspection inspection;
	struct holder holder;
	struct clients clients;
};

/* How many clients wait for the lock, or for a permit; -1: too few nodes have a queue. */
static int64_t in_line(const struct view *view)
{
	int64_t count = inspection_in_line(&view->inspection);
	return count >= 0 && view->clients.permits > 0 ? (int64_t)view->clients.waiting : count;
}

/* ---- As text --------------------------------------------------------------------------------- */

#define NODE_COLUMNS "LIST", "NODE", "STATE", "ROLE", "SERVER", "RTT", "VOTES IN"

static const char *or_dash(const char *text)
{
	return text[0] != '\0' ? text : "-";
}

static void show_ms(char *text, size_t size, int64_t ms)
{
	if (ms < 0) {
		snprintf(text, size, "no expiry");
	} else {
		snprintf(text, size, "%.1f s", (double)ms / 1000);
	}
}

/* Why the node cannot vote, and what to do; or else the rights that its user lacks. */
static const char *remark(const struct inspection_node *node, char *text, size_t size)
{
	if (node->error_code == REDLOCK_NODE_ERROR_UNCONFIRMED) {
		return node->status->error; /* Its next step is to run this command. */
	}
	if (node->status->error[0] != '\0' || node->status->lacks[0] == '\0') {
		out_node_error(text, size, node->status->error, node->error_code);
	} else {
		snprintf(text, size, "its user lacks %s", node->status->lacks);
	}
	return text;
}

/* @list: the name of the node's list if there are two lists, else NULL. */
static void add_node(struct table *table, const struct inspection_node *node, bool named,
		     const char *list)
{
	char server[80];
	char trip[32] = "-";
	char guard[32] = "-";
	char left[32] = "";
	char text[600];
	const char *why = remark(node, text, sizeof text);
	const char *owner = node->status->answered ? "free" : "?";
	if (node->status->rtt_us > 0) {
		snprintf(trip, sizeof trip, "%.2f ms", (double)node->status->rtt_us / 1000);
	}
	if (node->status->guard_ms > 0) {
		show_ms(guard, sizeof guard, (int64_t)node->status->guard_ms);
	}
	if (node->status->held) {
		owner = node->owner_shown;
		show_ms(left, sizeof left, node->status->remaining_ms);
	}
	const char *cells[] = {list,
			       node->status->address,
			       inspection_state_text(node),
			       or_dash(node->status->role),
			       inspection_server(node, server, sizeof server),
			       trip,
			       guard,
			       named ? owner : why,
			       named ? or_dash(left) : "",
			       why};
	table_add(table, list != NULL ? cells : cells + 1);
}

/* A master that one list names by its address, and the other by its group, votes in both. */
static void add_twin(struct table *table, const struct inspection_node *node,
		     const struct inspection_node *twin, bool named)
{
	struct inspection_node shown = node->status->same_as > 0 ? *twin : *node;
	struct redlock_node_status status = *shown.status;
	status.address = node->status->address;
	shown.status = &status;
	add_node(table, &shown, named, node < twin ? "old" : "new");
}

/* Whether clients queue or poll, and how many are in the queue. */
static void print_waiting(const struct inspection *inspection, int64_t in_line)
{
	if (inspection->early_ms > 0) {
		printf("waiting: clients poll until the restart guard is over\n");
	} else if (in_line < 0) {
		printf("waiting: clients poll, because too few nodes let them queue\n");
	} else {
		printf("waiting: %" PRId64 " in the queue\n", in_line);
	}
}

static void print_nodes(const struct inspection *inspection, bool named)
{
	static const char *const head[] = {NODE_COLUMNS, "NOTE"};
	static const char *const named_head[] = {NODE_COLUMNS, "OWNER", "LEFT", "NOTE"};
	bool listed = inspection->majority.list_count > 1;
	struct table table = table_begin((named ? named_head : head) + !listed,
					 (named ? 9 : 7) + (size_t)listed);
	for (size_t i = 0; i < inspection->node_count; i++) {
		const struct inspection_node *node = &inspection->nodes[i];
		const struct inspection_node *twin = inspection_twin(inspection, node);
		if (twin != NULL) {
			add_twin(&table, node, twin, named);
		} else {
			add_node(&table, node, named,
				 listed ? majority_list_name(&inspection->majority, i) : NULL);
		}
	}
	table_print(&table);
}

static void print_name(const struct view *view)
{
	char shown[256];
	out_escape_string(shown, sizeof shown, out_name(view->name));
	printf("%s: %s", shown, view->holder.text);
	if (view->partner != NULL) {
		out_escape_string(shown, sizeof shown, view->partner);
		printf(", together with %s", shown);
	}
	printf("\n");
	if (view->holder.state == HOLDER_FREE && strpbrk(view->name, "*?[") != NULL) {
		printf("this name is not a pattern: to search for locks, use 'redlock list "
		       "PATTERN'\n");
	}
	clients_print(&view->clients);
	if (view->holder.state != HOLDER_UNKNOWN &&
	    !majority_blocked(&view->inspection.majority, view->inspection.refused)) {
		print_waiting(&view->inspection, in_line(view));
	}
}

static void print_votes(const struct inspection *inspection)
{
	struct majority later = majority_after_guard(&inspection->majority);
	struct majority_text needed = majority_format_quorum(&inspection->majority);
	struct majority_text majority = majority_format_quorum(&later);
	printf("%s nodes can vote, %s needed",
	       majority_format_count(&inspection->majority, inspection->voters).text, needed.text);
	if (majority_needs_all(&inspection->majority)) {
		printf(" until the restart guard is over in %" PRIu64 " s, then %s",
		       inspection->early_ms / 1000 + 1, majority.text);
	}
	printf("\n");
}

/* ---- As JSON --------------------------------------------------------------------------------- */

static void holder_json(struct json *json, const struct holder *holder, const char *name)
{
	json_string(json, "name", out_name(name));
	json_string(json, "holding", holder_state_name(holder->state));
	json_string(json, "message", holder->text);
	json_string(json, "owner", holder->owner);
	json_uint(json, "owner_nodes", holder->nodes);
	json_int(json, "remaining_ms", holder->remaining_ms);
}

static void node_json(struct json *json, const struct inspection_node *node, bool named)
{
	json_open(json, NULL, '{');
	json_string(json, "address", node->status->address);
	json_string(json, "state", inspection_state(node));
	json_bool(json, "can_vote", node->can_vote);
	json_string(json, "role", node->status->role);
	json_string(json, "product", node->status->product);
	json_string(json, "version", node->status->version);
	json_uint(json, "rtt_us", node->status->rtt_us);
	json_uint(json, "guard_ms", node->status->guard_ms);
	json_uint(json, "early_ms", node->early_ms);
	json_bool(json, "durable", node->status->durable);
	json_string(json, "mode", node->status->mode);
	json_string(json, "eviction", node->status->eviction);
	json_int(json, "clock_ahead_ms", node->status->clock_ahead_ms);
	json_string(json, "error", node->status->error);
	json_string(json, "lacks", node->status->lacks);
	if (named) {
		json_bool(json, "answered", node->status->answered);
		json_bool(json, "held", node->status->held);
		json_string(json, "owner", node->status->held ? node->owner_shown : NULL);
		json_int(json, "remaining_ms",
			 node->status->held ? node->status->remaining_ms : -1);
		json_int(json, "in_line", node->status->in_line);
	}
	group_json(json, node->group);
	json_close(json, '{');
}

static const char *address_of(const void *data, size_t node)
{
	const struct inspection *inspection = data;
	return inspection->nodes[node].status->address;
}

static void print_json(const struct view *view, const struct clock_rates *clocks, int code)
{
	const struct inspection *inspection = &view->inspection;
	const char *name = view->name;
	struct json json = json_event(stdout, "status");
	json_string(&json, "status",
		    redlock_status_name(code == CODE_OK	    ? REDLOCK_OK
					: code == CODE_HELD ? REDLOCK_EHELD
							    : REDLOCK_ENOQUORUM));
	json_int(&json, "exit", code);
	json_uint(&json, "quorum", inspection->quorum);
	majority_json(&json, &inspection->majority, address_of, inspection);
	json_uint(&json, "voters", count_nodes(inspection->voters));
	if (name != NULL) {
		holder_json(&json, &view->holder, name);
		clients_json(&json, &view->clients);
		json_string(&json, "waiting", in_line(view) < 0 ? "pauses" : "line");
		json_int(&json, "in_line", in_line(view));
	}
	json_open(&json, "nodes", '[');
	for (size_t i = 0; i < inspection->node_count; i++) {
		node_json(&json, &inspection->nodes[i], name != NULL);
	}
	json_close(&json, '[');
	json_open(&json, "warnings", '[');
	warnings_print(&json, inspection, clocks);
	json_close(&json, '[');
	json_end(&json);
}

/* ---- --watch --------------------------------------------------------------------------------- */

#define INTERVAL_MS 1000

static const int ending[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, 0};

static void on_signal(int signum, void *over)
{
	(void)signum;
	*(bool *)over = true;
}

/* Where the next picture goes: over the last one, on a terminal. */
static void watch_turn_page(void)
{
	char now[32] = "";
	time_t seconds = time(NULL);
	struct tm local;
	if (!isatty(STDOUT_FILENO)) {
		return;
	}
	if (localtime_r(&seconds, &local) != NULL) {
		strftime(now, sizeof now, "%H:%M:%S", &local);
	}
	printf("\033[H\033[J%s, every second; press Ctrl-C to quit\n\n", now);
}

/* ---- The verb -------------------------------------------------------------------------------- */

/* Ask the nodes. Returns the exit code. */
static int look_at(struct view *view, const struct args *args, struct session *session,
		   const char *name)
{
	view->name = name;
	view->clients = (struct clients){0};
	if (args->manner.quiet && !args->manner.json) {
		inspection_take(&view->inspection, session, name);
	} else {
		inspection_take_with_witnesses(&view->inspection, session, name);
	}
	if (view->inspection.status == REDLOCK_EINVAL) {
		return out_usage("status", "NAME: longer than 64 KiB");
	}
	if (name != NULL && view->inspection.status == 0 &&
	    (!args->manner.quiet || args->status.free || args->permits > 0)) {
		clients_take(&view->clients, session, name);
	}
	if (view->inspection.status != 0) {
		out_note(name, "%s", redlock_strerror(view->inspection.status));
		return CODE_SYSTEM;
	}
	for (size_t i = 0; i < view->inspection.node_count; i++) {
		if (view->inspection.nodes[i].status->answered) {
			out_logged_in(i);
		}
	}
	holder_find(&view->holder, &view->inspection);
	holder_count(&view->holder, &view->clients, args->permits);
	if (view->holder.state == HOLDER_FREE && args->permits > 0 &&
	    !inspection_has_free_permit(session, name, args->permits)) {
		holder_doubt_permits(&view->holder, &view->inspection);
	}
	if (!inspection_has_quorum(&view->inspection)) {
		return CODE_NO_QUORUM;
	}
	return args->status.free && name != NULL ? holder_code(&view->holder) : CODE_OK;
}

static bool goes_on(int code)
{
	return code == CODE_OK || code == CODE_NO_QUORUM || code == CODE_HELD;
}

/* Names of one lock have one lease. @leases: of the names so far. */
static void find_partner(struct view *view, char *const *names, uint32_t *leases, int at)
{
	const struct clients *clients = &view->clients;
	view->partner = NULL;
	if (clients->listed == 0 || clients->at[0].role != REDLOCK_ROLE_HOLDER) {
		return;
	}
	leases[at] = clients->at[0].lease;
	for (int i = 0; i < at && view->partner == NULL; i++) {
		view->partner = leases[i] == leases[at] ? names[i] : NULL;
	}
}

/* The worse of the exit codes for two names. */
static int worse(int code, int other)
{
	return !goes_on(other) || other == CODE_NO_QUORUM || code == CODE_OK ? other : code;
}

/* The nodes once, then each name. With --json, an object for each name. */
static int print_all(const struct args *args, struct session *session, struct view views[2],
		     uint32_t *leases)
{
	int names = args->operand_count;
	bool text = !args->manner.json && !args->manner.quiet;
	const struct inspection *nodes = &views[0].inspection;
	struct view *view = &views[names > 1];
	struct clock_rates clocks = {0};
	int code = look_at(&views[0], args, session, names == 1 ? args->operands[0] : NULL);
	if (text && goes_on(code)) {
		if (args->status.watch) {
			watch_turn_page();
		}
		print_nodes(nodes, names == 1);
		groups_print(nodes);
	} else if (args->manner.json && goes_on(code)) {
		warnings_measure_clocks(&clocks, args, nodes);
	}
	for (int i = 0; i < names && goes_on(code); i++) {
		if (names > 1) {
			code = worse(code, look_at(view, args, session, args->operands[i]));
		}
		find_partner(view, args->operands, leases, i);
		if (text && goes_on(code)) {
			print_name(view);
		} else if (args->manner.json && goes_on(code)) {
			print_json(view, &clocks, code);
		}
	}
	if (names == 0 && args->manner.json && goes_on(code)) {
		print_json(view, &clocks, code);
	}
	if (text && goes_on(code)) {
		print_votes(nodes);
		fflush(stdout); /* Show this much before the clocks are compared. */
		warnings_measure_clocks(&clocks, args, nodes);
		warnings_print(NULL, nodes, &clocks);
	}
	return code;
}

static int look(const struct args *args, struct session *session)
{
	struct view views[2] = {0};
	uint32_t *leases = calloc((size_t)args->operand_count + 1, sizeof *leases);
	if (leases == NULL) {
		out_note(NULL, "out of memory");
		return CODE_SYSTEM;
	}
	int code = print_all(args, session, views, leases);
	inspection_clear(&views[0].inspection);
	inspection_clear(&views[1].inspection);
	free(leases);
	return out_flush() || code != CODE_OK ? code : CODE_OUTPUT;
}

static int keep_looking(const struct args *args, struct session *session, struct signals *signals)
{
	bool over = false;
	int code = CODE_SYSTEM;
	int error = signals_watch(signals, &session->loop, ending, on_signal, &over);
	if (error != 0) {
		out_note(NULL, "%s", uv_strerror(error));
	} else {
		do {
			code = look(args, session);
		} while (goes_on(code) && !session_run_for(session, &over, INTERVAL_MS));
	}
	signals_close(signals);
	return code;
}

int verb_status(struct args *args)
{
	struct session session;
	struct signals signals; /* Its handles are closed with the session. */
	int code = args_find_nodes(args);
	if (code == 0) {
		out_detail(NULL, "the nodes are from %s",
			   args->nodes.source != NULL ? args->nodes.source : "the command line");
		code = session_open(&session, args);
	}
	if (code != 0) {
		return code;
	}
	code = args->status.watch ? keep_looking(args, &session, &signals) : look(args, &session);
	session_close(&session);
	return code;
}
