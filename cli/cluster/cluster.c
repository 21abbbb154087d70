/* cluster.c - the verb cluster: local servers for trying things out and for tests. */
#include "../common/inspection.h"
#include "../output/output.h"
#include "../tool.h"
#include "servers.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* From the start of the servers until all have to answer. */
#define READY_MS 15000
/* A server that was killed has its port for a moment longer. */
#define PORT_MS 3000
#define LOOK_MS 20

static bool is_missing(const struct server *server)
{
	return server->launched == 0 && server_pid(server) == 0;
}

/* The first port that a missing server needs and another program has, or 0. */
static unsigned find_taken_port(const struct servers *servers)
{
	for (size_t i = 0; i < servers->count; i++) {
		const struct server *server = &servers->at[i];
		if (is_missing(server) && !server_port_free(server)) {
			return server->port;
		}
	}
	return 0;
}

/* Before anything is started: nothing has to be undone if this fails. */
static int await_ports(const struct servers *servers)
{
	uint64_t until_ms = clock_ms() + PORT_MS;
	unsigned port;
	unsigned told = 0;
	while ((port = find_taken_port(servers)) != 0) {
		if (clock_ms() >= until_ms) {
			out_error("cluster",
				  "port %u is taken by another program; choose others with --port",
				  port);
			return CODE_NO_QUORUM;
		}
		if (port != told) {
			out_detail("cluster", "port %u is taken: waiting up to %d s for it", port,
				   PORT_MS / 1000);
			told = port;
		}
		clock_sleep_ms(LOOK_MS);
	}
	return 0;
}

static void say_not_started(const char *chosen, int error)
{
	if (chosen == NULL && error == ENOENT) {
		out_error("cluster",
			  "cannot find redis-server or valkey-server: install one of them, or "
			  "name the program with --server");
	} else {
		out_error("cluster", "cannot start %s: %s",
			  chosen != NULL ? chosen : "redis-server or valkey-server",
			  strerror(error));
	}
}

/* Start a server with @chosen, or else with the first program that is installed. Returns 0 or an
 * errno. Debian's redis-tools and valkey-tools contain the server only as the RDB checker: it is
 * the same executable, and its argv[0] decides what it does. */
static int launch_one(struct server *server, const char *chosen)
{
	static const struct {
		const char *program;
		const char *name;
	} known[] = {
		{"redis-server", "redis-server"},
		{"valkey-server", "valkey-server"},
		{"redis-check-rdb", "redis-server"},
		{"valkey-check-rdb", "valkey-server"},
	};
	int error = ENOENT;
	if (chosen != NULL) {
		return server_launch(server, chosen, chosen);
	}
	for (size_t i = 0; i < sizeof known / sizeof *known && error == ENOENT; i++) {
		error = server_launch(server, known[i].program, known[i].name);
	}
	return error;
}

/* Start what is not running yet. Says what is wrong; 0 or an exit code. */
static int launch(struct servers *servers, const char *chosen)
{
	int code = await_ports(servers);
	if (code != 0) {
		return code;
	}
	for (size_t i = 0; i < servers->count; i++) {
		struct server *server = &servers->at[i];
		int error = is_missing(server) ? launch_one(server, chosen) : 0;
		if (error != 0) {
			say_not_started(chosen, error);
			return CODE_NO_QUORUM;
		}
	}
	return 0;
}

static bool all_up(const struct inspection *inspection)
{
	for (size_t i = 0; i < inspection->node_count; i++) {
		if (inspection->nodes[i].status->state != REDLOCK_NODE_UP) {
			return false;
		}
	}
	return inspection->status == 0;
}

static const struct server *find_failed(struct servers *servers)
{
	for (size_t i = 0; i < servers->count; i++) {
		if (server_failed(&servers->at[i])) {
			return &servers->at[i];
		}
	}
	return NULL;
}

/* Servers that have lost their data do not vote yet: tell the user why locks will have to wait. */
static void say_guarded(const struct inspection *inspection)
{
	uint64_t longest_ms = 0;
	for (size_t i = 0; i < inspection->node_count; i++) {
		uint64_t guard_ms = inspection->nodes[i].status->guard_ms;
		longest_ms = guard_ms > longest_ms ? guard_ms : longest_ms;
	}
	if (longest_ms > 0) {
		out_note("cluster",
			 "%zu of %zu servers can vote now, and all in %.0f s: the others have lost "
			 "their data, which may have included locks",
			 count_nodes(inspection->voters), inspection->node_count,
			 (double)longest_ms / 1000);
	}
}

static int await_ready(struct servers *servers, struct session *session, const char *chosen)
{
	static struct inspection inspection;
	uint64_t until_ms = clock_ms() + READY_MS;
	for (;;) {
		inspection_take(&inspection, session, NULL);
		const struct server *failed = find_failed(servers);
		if (failed != NULL) {
			out_error("cluster", "the server on port %u exited: see %s/redis.log",
				  failed->port, failed->dir);
			return CODE_NO_QUORUM;
		}
		if (all_up(&inspection)) {
			say_guarded(&inspection);
			return 0;
		}
		if (clock_ms() >= until_ms) {
			out_error("cluster", "the servers do not answer: see the logs in %s",
				  servers->dir);
			return CODE_NO_QUORUM;
		}
		/* A server that seemed to run may have been ending: a kill takes a moment. */
		int code = launch(servers, chosen);
		if (code != 0) {
			return code;
		}
		clock_sleep_ms(LOOK_MS);
	}
}

/* Undo what this call has started, and only that. */
static void stop_launched(struct servers *servers)
{
	for (size_t i = 0; i < servers->count; i++) {
		struct server *server = &servers->at[i];
		if (server->launched > 0) {
			server_await_end(server, server_ask_to_end(server));
		}
	}
}

static int bring_up(struct servers *servers, struct args *args)
{
	struct session session;
	int code = launch(servers, args->cluster.server);
	if (code == 0) {
		code = session_open(&session, args);
		if (code == 0) {
			code = await_ready(servers, &session, args->cluster.server);
			session_close(&session);
		}
	}
	if (code != 0) {
		stop_launched(servers);
	}
	return code;
}

static bool print_urls(const struct args *args)
{
	if (!args->manner.json) {
		fputs("REDLOCK_NODES=", stdout);
		for (size_t i = 0; i < args->nodes.count; i++) {
			printf("%s%s", i > 0 ? "," : "", args->nodes.urls[i]);
		}
		putchar('\n');
		return out_flush();
	}
	struct json json = json_event(stdout, "cluster start");
	json_int(&json, "exit", CODE_OK);
	json_open(&json, "nodes", '[');
	for (size_t i = 0; i < args->nodes.count; i++) {
		json_string(&json, NULL, args->nodes.urls[i]);
	}
	json_close(&json, '[');
	return json_end(&json);
}

static int start(struct args *args)
{
	static struct servers servers;
	int code = servers_choose(&servers, args, false);
	if (code == 0) {
		code = servers_claim(&servers);
	}
	if (code != 0) {
		return code;
	}
	servers_urls(&servers, &args->nodes);
	code = bring_up(&servers, args);
	servers_unclaim(&servers);
	if (code != 0) {
		return code;
	}
	out_detail("cluster", "%zu servers are running in %s", servers.count, servers.dir);
	return print_urls(args) ? CODE_OK : CODE_OUTPUT;
}

static int stop(struct args *args)
{
	static struct servers servers;
	int code = servers_choose(&servers, args, true);
	if (code == 0 && servers.count > 0) {
		code = servers_claim(&servers);
	}
	if (code != 0) {
		return code;
	}
	size_t stopped = servers_stop(&servers);
	servers_unclaim(&servers);
	out_note("cluster", "stopped %zu servers in %s", stopped, servers.dir);
	if (args->manner.json) {
		struct json json = json_event(stdout, "cluster stop");
		json_int(&json, "exit", CODE_OK);
		json_uint(&json, "stopped", stopped);
		json_end(&json);
	}
	return out_flush() ? CODE_OK : CODE_OUTPUT;
}

static int look_at(const struct servers *servers, struct args *args, struct inspection *inspection)
{
	struct session session;
	servers_urls(servers, &args->nodes);
	int code = session_open(&session, args);
	if (code == 0) {
		inspection_take(inspection, &session, NULL);
		session_close(&session);
	}
	if (inspection->status != 0) {
		out_error("cluster", "%s", redlock_strerror(inspection->status));
		return CODE_SYSTEM;
	}
	return code;
}

static void print_table(const struct servers *servers, const struct inspection *inspection)
{
	static const char *const head[] = {"NODE", "PID", "STATE", "SERVER", "DIR"};
	struct table table = table_begin(head, 5);
	for (size_t i = 0; i < servers->count; i++) {
		const struct inspection_node *node = &inspection->nodes[i];
		char pid[16] = "-";
		char program[80];
		pid_t running = server_pid(&servers->at[i]);
		if (running > 0) {
			snprintf(pid, sizeof pid, "%d", (int)running);
		}
		const char *cells[] = {node->status->address, pid, inspection_state_text(node),
				       inspection_server(node, program, sizeof program),
				       servers->at[i].dir};
		table_add(&table, cells);
	}
	table_print(&table);
}

static void print_json(const struct servers *servers, const struct inspection *inspection, int code)
{
	struct json json = json_event(stdout, "cluster status");
	json_int(&json, "exit", code);
	json_string(&json, "dir", servers->dir);
	json_open(&json, "nodes", '[');
	for (size_t i = 0; i < servers->count; i++) {
		const struct inspection_node *node = &inspection->nodes[i];
		json_open(&json, NULL, '{');
		json_string(&json, "address", node->status->address);
		json_int(&json, "pid", server_pid(&servers->at[i]));
		json_string(&json, "state", inspection_state(node));
		json_string(&json, "product", node->status->product);
		json_string(&json, "version", node->status->version);
		json_string(&json, "dir", servers->at[i].dir);
		json_close(&json, '{');
	}
	json_close(&json, '[');
	json_end(&json);
}

static int status(struct args *args)
{
	static struct servers servers;
	static struct inspection inspection;
	int code = servers_choose(&servers, args, true);
	if (code == 0 && servers.count == 0) {
		out_note("cluster", "no servers in %s: start them with 'redlock cluster start'",
			 servers.dir);
		code = CODE_NO_QUORUM;
	} else if (code == 0) {
		code = look_at(&servers, args, &inspection);
		if (code == 0 && !inspection_has_quorum(&inspection)) {
			code = CODE_NO_QUORUM;
		}
	}
	if (code == CODE_USAGE || code == CODE_SYSTEM) {
		return code;
	}
	if (args->manner.json) {
		print_json(&servers, &inspection, code);
	} else if (!args->manner.quiet && servers.count > 0) {
		print_table(&servers, &inspection);
	}
	return out_flush() || code != 0 ? code : CODE_OUTPUT;
}

int verb_cluster(struct args *args)
{
	static const struct {
		const char *name;
		int (*run)(struct args *args);
	} actions[] = {{"start", start}, {"stop", stop}, {"status", status}};
	for (size_t i = 0; i < sizeof actions / sizeof *actions; i++) {
		if (strcmp(actions[i].name, args->operands[0]) == 0) {
			return actions[i].run(args);
		}
	}
	return out_usage("cluster", "'%s': expected start, stop or status", args->operands[0]);
}
