/* clients.c - the clients that hold a resource, and those that wait for it. */
#include "inspection.h"

#include "../../lib/messages/append.h"
#include "../output/output.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

static const char *const role_names[] = {"holder", "reader", "permit", "waiting"};

struct client_shown client_shown(const struct redlock_client_info *from)
{
	struct client_shown client = {
		.role = from->role,
		.slot = from->slot,
		.nodes = from->nodes,
		.remaining_ms = from->remaining_ms,
		.asked_ms = from->asked_ms,
		.lease = from->lease,
		.pid = from->pid,
	};
	out_escape_string(client.host, sizeof client.host, from->host);
	out_escape_string(client.user, sizeof client.user, from->user);
	out_escape_string(client.purpose, sizeof client.purpose, from->purpose);
	out_escape_string(client.unknown, sizeof client.unknown, from->unknown);
	return client;
}

static void on_found(struct redlock_client *client, int status, const struct redlock_clients *found,
		     void *data)
{
	struct clients *clients = data;
	(void)client;
	clients->done = true;
	if (status != 0) {
		return;
	}
	clients->readers = found->readers;
	clients->permits = found->permits;
	clients->waiting = found->waiting;
	for (size_t i = 0; i < found->count; i++) {
		const struct redlock_client_info *info = found->clients[i];
		if (info->role == REDLOCK_ROLE_PERMIT &&
		    (clients->permit_ms < 0 || info->remaining_ms < clients->permit_ms)) {
			clients->permit_ms = info->remaining_ms;
		}
		if (clients->listed < CLIENTS_MAX) {
			clients->at[clients->listed++] = client_shown(info);
		}
	}
}

void clients_take(struct clients *clients, struct session *session, const char *name)
{
	*clients = (struct clients){.permit_ms = -1};
	if (redlock_find_clients(session->client, name, strlen(name), on_found, clients) == 0) {
		session_run(session, &clients->done);
	}
}

void client_name(const struct client_shown *client, char *text, size_t size)
{
	if (client->unknown[0] != '\0') {
		snprintf(text, size, "client not known: %s", client->unknown);
	} else {
		snprintf(text, size, "%s, process %" PRIu32 " of %s on %s", client->purpose,
			 client->pid, client->user, client->host);
	}
}

void clients_time(int64_t unix_ms, char *text, size_t size)
{
	time_t at = (time_t)(unix_ms / 1000);
	time_t now = time(NULL);
	struct tm parts, today;
	snprintf(text, size, "-");
	if (unix_ms >= 0 && localtime_r(&at, &parts) != NULL && localtime_r(&now, &today) != NULL) {
		bool same_day = parts.tm_yday == today.tm_yday && parts.tm_year == today.tm_year;
		strftime(text, size, same_day ? "%H:%M:%S" : "%Y-%m-%d %H:%M:%S", &parts);
	}
}

static void add_client(struct table *table, const struct client_shown *client, size_t position)
{
	char role[32];
	char asked[32];
	char name[900];
	/* Numbers follow the word, so that the words are aligned. */
	snprintf(role, sizeof role, "%s", role_names[client->role]);
	if (client->role == REDLOCK_ROLE_PERMIT) {
		rlk_append(role, sizeof role, " %u", client->slot);
	} else if (client->role == REDLOCK_ROLE_WAITING) {
		rlk_append(role, sizeof role, " %zu", position);
	}
	clients_time(client->asked_ms, asked, sizeof asked);
	client_name(client, name, sizeof name);
	const char *cells[] = {"", role, asked, name};
	table_add(table, cells);
}

void clients_print(const struct clients *clients)
{
	static const char *const head[] = {"", "ROLE", "ASKED AT", "CLIENT"};
	size_t position = 0;
	size_t all = clients->permits + clients->waiting + clients->readers;
	if (clients->listed == 0) {
		return;
	}
	struct table table = table_begin(head, 4);
	for (size_t i = 0; i < clients->listed; i++) {
		position += clients->at[i].role == REDLOCK_ROLE_WAITING;
		add_client(&table, &clients->at[i], position);
	}
	table_print(&table);
	if (all > CLIENTS_MAX) {
		printf("  and others; in total: %zu readers, %zu permits held, %zu waiting\n",
		       clients->readers, clients->permits, clients->waiting);
	}
}

void client_json(struct json *json, const char *key, const struct client_shown *client)
{
	bool known = client->unknown[0] == '\0';
	json_open(json, key, '{');
	json_string(json, "role", role_names[client->role]);
	if (client->role == REDLOCK_ROLE_PERMIT) {
		json_uint(json, "slot", client->slot);
	}
	json_string(json, "host", known ? client->host : NULL);
	if (known) {
		json_uint(json, "pid", client->pid);
	} else {
		json_null(json, "pid");
	}
	json_string(json, "user", known ? client->user : NULL);
	json_string(json, "purpose", known ? client->purpose : NULL);
	json_string(json, "unknown", known ? NULL : client->unknown);
	json_uint(json, "lease", client->lease);
	json_int(json, "asked_ms", client->asked_ms);
	json_int(json, "remaining_ms", client->remaining_ms);
	json_uint(json, "nodes", client->nodes);
	json_close(json, '{');
}

void clients_json(struct json *json, const struct clients *clients)
{
	json_uint(json, "readers", clients->readers);
	json_uint(json, "permits", clients->permits);
	json_open(json, "clients", '[');
	for (size_t i = 0; i < clients->listed; i++) {
		client_json(json, NULL, &clients->at[i]);
	}
	json_close(json, '[');
}
