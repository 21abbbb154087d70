/* check.c - the commands that check a server behind its votes. core/guard/check.c judges the
 * result.
 *
 *   INFO replication    master_replid and role
 *   INFO server, TIME   instead, without a master_replid: the run_id, or the start of the process
 *   INFO stats          evicted_keys and total_commands_processed
 *   CONFIG GET          on a durable server: does it still sync every write?
 *   GET incarnation     born, and whether the server has promised to sync
 *
 * A check asks only for what the login could read. If a permission has been revoked since, the
 * reading differs, and the review finds out whether the node may still vote. */
#include "check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../core/base/hash.h"
#include "link.h"

/* A check follows most votes, so its constant commands are encoded already. */
#define INFO_REPLICATION "*2\r\n$4\r\nINFO\r\n$11\r\nreplication\r\n"
#define INFO_STATS "*2\r\n$4\r\nINFO\r\n$5\r\nstats\r\n"
#define INFO_BOTH "*3\r\n$4\r\nINFO\r\n$11\r\nreplication\r\n$5\r\nstats\r\n"
#define INFO_SERVER "*2\r\n$4\r\nINFO\r\n$6\r\nserver\r\n"
#define TIME "*1\r\n$4\r\nTIME\r\n"
#define CONFIG_GET "*3\r\n$6\r\nCONFIG\r\n$3\r\nGET\r\n$8\r\n*append*\r\n"
#define CONFIG_GET_BY_NAME                                                                         \
	"*5\r\n$6\r\nCONFIG\r\n$3\r\nGET\r\n$10\r\nappendonly\r\n$11\r\nappendfsync\r\n"           \
	"$25\r\nno-appendfsync-on-rewrite\r\n"

/* No server has evicted this many keys, so a count that is missing differs from any other. */
#define NO_COUNT UINT64_MAX

static uint64_t digest_of(const char *id, size_t len)
{
	return len == 0 ? 0 : rlk_digest(id, len);
}

static const char *id_at_login(const struct rlk_server_info *server)
{
	return server->replication_id[0] != '\0' ? server->replication_id : server->run_id;
}

struct rlk_reading rlk_link_expect(struct rlk_link *link, uint64_t born_us, uint64_t node_now_us)
{
	const struct rlk_server_info *server = &link->server;
	const char *id = id_at_login(server);
	bool has_only_uptime = id[0] == '\0' && server->has_uptime;

	link->check.expected_id = digest_of(id, strlen(id));
	return (struct rlk_reading){
		.born_us = born_us,
		.master = link->check.expected_id,
		.start_s = has_only_uptime ? node_now_us / 1000000 - server->uptime_s : 0,
		.evictions = server->evictions,
		.commands = server->commands,
	};
}

/* ---- Replies --------------------------------------------------------------------------------- */

static void note_error(struct rlk_link *link, const redisReply *reply)
{
	if (link->check.error.code == REDLOCK_NODE_ERROR_NONE) {
		rlk_server_error_of_script(link, &link->check.error, reply, RLK_SCRIPTS);
	}
}

/* Returns the value of a field in a reply to INFO, or NULL. The field is usually where it was the
 * last time, at *@offset, and searching for it would be most of the work of a check. */
static inline const char *value_of(const redisReply *reply, const char *name, size_t *offset)
{
	size_t len = strlen(name);
	const char *line;

	if (reply->type != REDIS_REPLY_STRING) {
		return NULL;
	}
	if (*offset + len <= (size_t)reply->len && memcmp(reply->str + *offset, name, len) == 0) {
		return reply->str + *offset + len;
	}
	line = strstr(reply->str, name);
	if (line == NULL) {
		return NULL;
	}
	*offset = (size_t)(line - reply->str);
	return line + len;
}

static uint64_t number_of(const char *value, uint64_t otherwise)
{
	return value != NULL ? strtoull(value, NULL, 10) : otherwise;
}

/* Returns the digest of an ID, which is usually the one that is expected. */
static uint64_t id_of(const struct rlk_link *link, const char *value)
{
	const char *expected = id_at_login(&link->server);
	size_t len = strlen(expected);

	if (value == NULL) {
		return 0;
	}
	if (strncmp(value, expected, len) == 0 && value[len] == '\r') {
		return link->check.expected_id;
	}
	len = strcspn(value, "\r\n");
	return digest_of(value, len < RLK_RUN_ID_MAX ? len : RLK_RUN_ID_MAX - 1);
}

static void note_info_error(struct rlk_link *link, const redisReply *reply)
{
	if (reply->type == REDIS_REPLY_ERROR && !rlk_rights_forbid(reply->str)) {
		note_error(link, reply);
	}
}

static void on_replication(void *owner, const redisReply *reply, void *data)
{
	struct rlk_link *link = owner;
	struct rlk_link_check *check = &link->check;
	const char *role = value_of(reply, "role:", &check->role_at);

	(void)data;
	note_info_error(link, reply);
	check->reading.master = id_of(link, value_of(reply, "\nmaster_replid:", &check->id_at));
	check->reading.is_replica = role != NULL && strncmp(role, "master", 6) != 0;
}

static void on_stats(void *owner, const redisReply *reply, void *data)
{
	struct rlk_link *link = owner;
	struct rlk_link_check *check = &link->check;

	(void)data;
	note_info_error(link, reply);
	check->reading.commands =
		number_of(value_of(reply, "\ntotal_commands_processed:", &check->commands_at), 0);
	check->reading.evictions =
		number_of(value_of(reply, "\nevicted_keys:", &check->evictions_at), NO_COUNT);
}

static void on_both(void *owner, const redisReply *reply, void *data)
{
	on_replication(owner, reply, data);
	on_stats(owner, reply, data);
}

static void on_run_id(void *owner, const redisReply *reply, void *data)
{
	struct rlk_link *link = owner;

	(void)data;
	note_info_error(link, reply);
	link->check.reading.master = id_of(link, value_of(reply, "\nrun_id:", &link->check.id_at));
}

static void on_uptime(void *owner, const redisReply *reply, void *data)
{
	struct rlk_link *link = owner;

	(void)data;
	note_info_error(link, reply);
	link->check.reading.start_s -=
		number_of(value_of(reply, "\nuptime_in_seconds:", &link->check.id_at), 0);
}

static void on_time(void *owner, const redisReply *reply, void *data)
{
	struct rlk_link *link = owner;

	(void)data;
	link->check.reading.start_s += rlk_wire_time(reply) / 1000000;
}

static void on_config(void *owner, const redisReply *reply, void *data)
{
	struct rlk_link *link = owner;

	(void)data;
	link->check.reading.is_unsynced = !rlk_server_info_syncs(reply);
}

/* Returns zeros if there is no valid incarnation. A text is parsed only when it has changed. */
static const struct rlk_incarnation *incarnation_of(struct rlk_link_check *check,
						    const redisReply *reply)
{
	const char *text = reply->type == REDIS_REPLY_STRING ? reply->str : "";

	if (strcmp(text, check->text) != 0) {
		snprintf(check->text, sizeof check->text, "%s", text);
		if (!rlk_wire_incarnation(text, &check->incarnation)) {
			check->incarnation = (struct rlk_incarnation){0};
		}
	}
	return &check->incarnation;
}

/* This is the last reply of a check. */
static void on_incarnation(void *owner, const redisReply *reply, void *data)
{
	struct rlk_link *link = owner;
	struct rlk_reading reading = link->check.reading;
	const struct rlk_incarnation *is = incarnation_of(&link->check, reply);
	struct rlk_node_error error;

	(void)data;
	if (reply->type == REDIS_REPLY_ERROR) {
		note_error(link, reply);
	}
	reading.born_us = is->born_us;
	/* Another client has recorded a promise that we cannot verify. A review revokes it. */
	reading.is_unsynced |= is->synced && !link->node->durable && link->server.run_id[0] != '\0';
	link->check.reading = (struct rlk_reading){0};
	if (link->check.error.code == REDLOCK_NODE_ERROR_NONE) {
		rlk_check_read(link->node, &reading, rlk_links_came_us(link->all));
		return;
	}
	error = link->check.error;
	link->check.error.code = REDLOCK_NODE_ERROR_NONE;
	rlk_check_refused(link->node, &error, rlk_links_came_us(link->all));
}

/* ---- Commands -------------------------------------------------------------------------------- */

#define ASK(link, cb, command)                                                                     \
	rlk_link_write_bytes(link, cb, &rlk_in_place, command, sizeof(command) - 1)

static void ask_for_process(struct rlk_link *link)
{
	const struct rlk_server_info *server = &link->server;

	if (server->replication_id[0] != '\0') {
		ASK(link, on_replication, INFO_REPLICATION);
	} else if (server->run_id[0] != '\0') {
		ASK(link, on_run_id, INFO_SERVER);
	} else if (server->has_uptime) {
		ASK(link, on_uptime, INFO_SERVER);
		ASK(link, on_time, TIME);
	}
}

void rlk_link_check(struct rlk_link *link)
{
	const struct rlk_server_info *server = &link->server;

	if (server->joins_sections) {
		ASK(link, on_both, INFO_BOTH);
	} else {
		ask_for_process(link);
	}
	if (server->counts_evictions && !server->joins_sections) {
		ASK(link, on_stats, INFO_STATS);
	}
	if (link->node->check.covers_extensions && server->major >= 7) {
		ASK(link, on_config, CONFIG_GET_BY_NAME);
	} else if (link->node->check.covers_extensions) {
		ASK(link, on_config, CONFIG_GET);
	}
	rlk_encode_get(&link->all->wire, rlk_link_incarnation_key(link), "");
	rlk_link_write(link, on_incarnation, &rlk_in_place);
}
