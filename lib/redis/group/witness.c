/* witness.c - asks one witness for the master, over a connection that is kept for the next time.
 *
 *   Sentinel   SENTINEL MYID, MASTER, GET-MASTER-ADDR-BY-NAME and SENTINELS, in one write
 *   Cluster    CLUSTER NODES
 *
 * core/group/group.c decides when to ask and when to give up. Within one question, this file tries
 * the addresses of a name in turn, and replaces a kept connection that turns out to be closed.
 *
 * As in connect.c, the callbacks of a context that we have closed find NULL in ac->data. */
#include "witness.h"

#include <stdio.h>
#include <string.h>

#include "../../core/list.h"
#include "../../core/validity.h"
#include "../dial.h"
#include "../inbox.h"
#include "../link.h"
#include "../phrases.h"

/* A firewall may have forgotten a connection that was unused for longer than between two polls. */
#define STALE_US (2 * (uint64_t)RLK_GROUP_IDLE_POLL_US)
/* While a name has further addresses, one gets this fraction of the connect timeout. */
#define PATIENCE_PART 4

enum question { AUTH, MYID, MASTER, ADDRESS, SENTINELS, NODES };

static const struct command {
	const char *word, *subcommand; /* In lower case, as in an ACL rule. */
	bool takes_name;
} commands[] = {
	[AUTH] = {"auth", "", false},
	[MYID] = {"sentinel", "myid", false},
	[MASTER] = {"sentinel", "master", true},
	[ADDRESS] = {"sentinel", "get-master-addr-by-name", true},
	[SENTINELS] = {"sentinel", "sentinels", true},
	[NODES] = {"cluster", "nodes", false},
};

static bool is_sentinel(const struct rlk_witness_link *link)
{
	return link->group->url.group == RLK_URL_SENTINEL;
}

static struct rlk_target target_of(const struct rlk_witness_link *link)
{
	const struct rlk_url *url = &link->group->url;

	return (struct rlk_target){
		.all = link->group->all,
		.url = url,
		.host = link->core.member.address.host,
		.ip = link->ips[link->ip],
		.port = link->core.member.address.port,
		.greeted = link->greeted,
		.secrets = {rlk_secret_of(url->password), rlk_secret_of(url->sentinel_password),
			    rlk_secret_of(link->credentials.password)},
	};
}

/* ---- The end of a connection ----------------------------------------------------------------- */

static void retry_at(struct rlk_witness_link *link, uint64_t at_us)
{
	rlk_timer_set(&link->group->all->cluster->timers, &link->retry, at_us);
}

static void close_connection(struct rlk_witness_link *link)
{
	redisAsyncContext *ac = link->ac;

	retry_at(link, RLK_NEVER);
	rlk_credentials_drop(&link->credentials);
	link->ac = NULL;
	link->greeted = false;
	link->answered_us = 0;
	if (ac != NULL) {
		ac->data = NULL;
		redisAsyncFree(ac);
	}
}

static void fail(struct rlk_witness_link *link, const struct rlk_node_error *why)
{
	retry_at(link, RLK_NEVER);
	if (link->core.busy) {
		rlk_group_failed(&link->group->core, &link->core, why);
	}
}

static void fail_with(struct rlk_witness_link *link, enum redlock_node_error code, const char *text)
{
	struct rlk_node_error why;

	rlk_node_error_set(&why, code, "%s", text);
	fail(link, &why);
}

static void fail_address(struct rlk_witness_link *link, const struct rlk_node_error *why)
{
	if (link->untried > 0) {
		retry_at(link, 0);
	} else {
		fail(link, why);
	}
}

/* Repeats the question on a new connection. */
static void start_over(struct rlk_witness_link *link)
{
	close_connection(link);
	link->untried = 0;
	retry_at(link, 0);
}

/* ---- Replies --------------------------------------------------------------------------------- */

/* Returns what an error says about the URL, or NULL. */
static const char *find_mistake(const struct rlk_witness_link *link, const char *error)
{
	if (!is_sentinel(link)) {
		return rlk_reply_says(error, "cluster support disabled") ||
				       rlk_reply_says(error, "unknown command")
			       ? RLK_PHRASE_NOT_WITNESS "Cluster server"
			       : NULL;
	}
	if (rlk_reply_says(error, "No such master")) {
		return RLK_PHRASE_NOT_WITNESS "Sentinel for a master of that name";
	}
	if (rlk_reply_says(error, "Unknown sentinel subcommand")) {
		return RLK_PHRASE_NOT_WITNESS "Sentinel of Redis 6.2 or later";
	}
	return rlk_reply_says(error, "unknown command") ? RLK_PHRASE_NOT_WITNESS "Sentinel" : NULL;
}

static bool is_about_login(enum redlock_node_error code)
{
	return code == REDLOCK_NODE_ERROR_NOAUTH || code == REDLOCK_NODE_ERROR_WRONGPASS ||
	       code == REDLOCK_NODE_ERROR_BAD_PASSWORD;
}

static void refused(struct rlk_witness_link *link, enum question question, const redisReply *reply)
{
	const struct rlk_target target = target_of(link);
	const char *mistake = find_mistake(link, reply->str);
	bool is_denied = rlk_reply_denied(reply->str) == RLK_DENIED_COMMAND;
	struct rlk_node_error why, quoted;

	rlk_server_error_quote(&quoted, reply->str, target.secrets);
	rlk_credentials_explain(&link->credentials, &quoted);
	if (is_sentinel(link) && !link->wants_password &&
	    link->group->url.sentinel_password[0] == '\0' &&
	    (is_denied || quoted.code == REDLOCK_NODE_ERROR_NOAUTH)) {
		link->wants_password = true;
		start_over(link);
		return;
	}
	link->wants_password = false;
	if (mistake != NULL) {
		rlk_node_error_set(&why, REDLOCK_NODE_ERROR_NOT_WITNESS, "%s", mistake);
	} else if (strcmp(reply->str, RLK_LIST_SKIPPED) == 0) {
		rlk_node_error_set(&why, REDLOCK_NODE_ERROR_PROTOCOL,
				   RLK_PHRASE_UNEXPECTED ": " RLK_TOO_LONG);
	} else if (is_denied) {
		rlk_node_error_set(&why, REDLOCK_NODE_ERROR_NOPERM, RLK_PHRASE_LACKS "+%s|%s",
				   commands[question].word, commands[question].subcommand);
	} else if (is_sentinel(link) && is_about_login(quoted.code)) {
		rlk_node_error_set(&why, REDLOCK_NODE_ERROR_SENTINEL_AUTH,
				   RLK_PHRASE_SENTINEL_AUTH ": %s", quoted.text);
	} else {
		why = quoted;
	}
	fail(link, &why);
}

/* A loopback address from another machine would lead each client to a server of its own. */
static bool is_misleading(const struct rlk_witness_link *link, const struct rlk_address *address)
{
	return rlk_host_is_local(address->host) && !rlk_host_is_local(link->ips[link->ip]);
}

static void finish(struct rlk_witness_link *link, struct rlk_members *others)
{
	unsigned i;

	for (i = 0; i < RLK_VOTERS_MAX; i++) {
		if (is_misleading(link, &link->said.masters[i].server.address)) {
			fail_with(link, REDLOCK_NODE_ERROR_OTHER,
				  "announces the master at a loopback address, which other "
				  "machines cannot reach");
			return;
		}
	}
	for (i = 0; i < others->count; i++) {
		if (is_misleading(link, &others->at[i].address)) {
			others->at[i].address.port = 0;
		}
	}
	rlk_credentials_drop(&link->credentials);
	link->answered_us = link->core.asked_us;
	rlk_group_answered(&link->group->core, &link->core, &link->said, others->at, others->count);
}

/* Returns false if no server would reply like that. */
static bool read_reply(struct rlk_witness_link *link, enum question question,
		       const redisReply *reply)
{
	struct rlk_group_link *group = link->group;

	group->others.count = 0;
	switch (question) {
	case AUTH:
		return reply->type == REDIS_REPLY_STATUS;
	case MYID:
		return rlk_read_sentinel_id(&link->said, reply);
	case MASTER:
		return rlk_read_sentinel_master(&link->said, reply);
	case ADDRESS:
		return rlk_read_sentinel_address(&link->said, reply);
	case SENTINELS:
		return rlk_read_sentinels(&link->said, &group->others, reply);
	case NODES:
		break;
	}
	group->view.host = link->core.member.address.host;
	return rlk_read_cluster_nodes(&link->said, &group->others, &group->view, reply);
}

static void on_reply(redisAsyncContext *ac, void *r, void *data)
{
	enum question question = (enum question)((const struct command *)data - commands);
	struct rlk_witness_link *link = ac->data;
	const redisReply *reply = r;

	if (link == NULL || reply == NULL || !link->core.busy) {
		return;
	}
	link->greeted = true;
	if (reply->type == REDIS_REPLY_ERROR) {
		refused(link, question, reply);
	} else if (!read_reply(link, question, reply)) {
		fail_with(link, REDLOCK_NODE_ERROR_PROTOCOL, RLK_PHRASE_UNEXPECTED);
	} else if (question == SENTINELS || question == NODES) {
		finish(link, &link->group->others);
	} else if (link->said.total > RLK_GROUP_MAX) {
		/* The list of so many Sentinels may be too long to read. */
		finish(link, &link->group->others);
		close_connection(link);
	}
}

/* The inbox allows a long reply for this callback. A Cluster with scattered slots needs that. */
static void on_long_reply(redisAsyncContext *ac, void *reply, void *data)
{
	on_reply(ac, reply, data);
}

/* ---- Questions ------------------------------------------------------------------------------- */

static void send_command(struct rlk_witness_link *link, enum question question, int argc,
			 const char *const *argv)
{
	redisCallbackFn *cb = question == NODES ? on_long_reply : on_reply;
	struct rlk_wire *wire = &link->group->all->wire;
	void *data = (void *)&commands[question];
	bool sent;

	rlk_encode_args(wire, argc, argv, NULL);
	if (question == AUTH) {
		sent = !wire->failed && rlk_io_secret(link->ac, cb, data, wire->bytes, wire->len);
		rlk_wire_wipe(wire);
	} else {
		sent = !wire->failed && rlk_io_command(link->ac, cb, data, wire->bytes, wire->len);
	}
	if (!sent) {
		fail_with(link, REDLOCK_NODE_ERROR_OTHER, "cannot send: out of memory, or closing");
	}
}

static void send_questions(struct rlk_witness_link *link)
{
	enum question question = is_sentinel(link) ? MYID : NODES;
	enum question last = is_sentinel(link) ? SENTINELS : NODES;

	link->said = (struct rlk_testimony){0};
	for (; question <= last; question++) {
		const struct command *command = &commands[question];

		send_command(link, question, command->takes_name ? 3 : 2,
			     (const char *[]){command->word, command->subcommand,
					      link->group->url.name});
	}
}

/* Sentinels often have no password, and otherwise mostly that of the master. So unless the URL has
 * one for them, they get the node's credentials only if they ask. */
static bool get_credentials(struct rlk_witness_link *link, struct rlk_node_error *why)
{
	const struct rlk_group_link *group = link->group;
	const char *file = NULL;
	unsigned i;

	if (is_sentinel(link) &&
	    (!link->wants_password || group->url.sentinel_password[0] != '\0')) {
		link->credentials.user = group->url.sentinel_user;
		link->credentials.password = group->url.sentinel_password;
		return true;
	}
	for (i = 0; i < RLK_VOTERS_MAX && file == NULL; i++) {
		if (group->core.voters[i] != NULL) {
			file = group->all->links[group->core.voters[i]->index].credentials_file;
		}
	}
	return rlk_credentials_get(&link->credentials, &group->all->credentials, &group->url, file,
				   why);
}

static void on_ready(redisAsyncContext *ac)
{
	struct rlk_witness_link *link = ac->data;
	struct rlk_node_error why;
	const char *user;

	if (link == NULL || !link->core.busy) {
		return;
	}
	if (!get_credentials(link, &why)) {
		fail(link, &why);
		return;
	}
	if (link->credentials.password[0] != '\0') {
		user = link->credentials.user[0] != '\0' ? link->credentials.user : "default";
		send_command(
			link, AUTH, 3,
			(const char *[]){commands[AUTH].word, user, link->credentials.password});
	}
	send_questions(link);
}

/* ---- Connecting ------------------------------------------------------------------------------ */

static void on_connect(const redisAsyncContext *ac, int status)
{
	struct rlk_witness_link *link = ac->data;
	struct rlk_node_error why;

	if (link == NULL) {
		return;
	}
	if (rlk_dial_done(target_of(link), ac, status, &link->tls, &why)) {
		retry_at(link, RLK_NEVER);
	} else if (status == REDIS_OK) {
		fail(link, &why);
	} else {
		link->ac = NULL; /* hiredis frees it. */
		fail_address(link, &why);
	}
}

static void on_disconnect(const redisAsyncContext *ac, int status)
{
	struct rlk_witness_link *link = ac->data;
	struct rlk_node_error why;

	(void)status;
	if (link == NULL) {
		return;
	}
	link->ac = NULL; /* hiredis frees it. */
	if (!link->core.busy) {
		close_connection(link);
	} else if (link->answered_us != 0) {
		start_over(link);
	} else {
		rlk_dial_lost(target_of(link), ac, &link->tls, false, &why);
		fail_address(link, &why);
	}
}

static void dial(struct rlk_witness_link *link)
{
	static const struct rlk_io_use use = {.ready = on_ready, .lists = on_long_reply};
	struct rlk_cluster *cluster = link->group->all->cluster;
	struct rlk_node_error why;

	link->ac = rlk_dial(target_of(link), &use, &link->tls, &why);
	if (link->ac == NULL) {
		fail_address(link, &why);
		return;
	}
	link->ac->data = link;
	redisAsyncSetDisconnectCallback(link->ac, on_disconnect);
	redisAsyncSetConnectCallback(link->ac, on_connect);
	if (link->untried > 0) {
		retry_at(link, rlk_now(cluster) +
				       rlk_us(cluster->config.connect_timeout_ms) / PATIENCE_PART);
	}
}

/* Begins with the address that worked last. @dns_error: why there is none. */
static void dial_known(struct rlk_witness_link *link, const char *dns_error)
{
	struct rlk_node_error why;

	if (link->ip_count == 0) {
		rlk_node_error_set(&why, REDLOCK_NODE_ERROR_RESOLVE,
				   RLK_PHRASE_RESOLVE " the name: %s", dns_error);
		fail(link, &why);
		return;
	}
	link->ip %= link->ip_count;
	link->untried = link->ip_count - 1;
	dial(link);
}

void rlk_witness_resolved(struct rlk_witness_link *link)
{
	const struct rlk_found *found =
		link->lookup != NULL ? rlk_lookup_found(link->lookup) : NULL;

	if (found == NULL || !link->core.busy) {
		return;
	}
	memcpy(link->ips, found->addresses, sizeof link->ips);
	link->ip_count = found->count;
	dial_known(link, found->why);
	rlk_witness_forget(&link->core);
}

/* A look-up that outlasts its question serves the next one, so that there is never more than one.
 */
static void open_connection(struct rlk_witness_link *link)
{
	const char *host = link->core.member.address.host;
	int error;

	if (rlk_is_address(host)) {
		snprintf(link->ips[0], RLK_ADDRESS_MAX, "%.*s", RLK_ADDRESS_MAX - 1, host);
		link->ip_count = 1;
		dial_known(link, "");
		return;
	}
	link->ip_count = 0;
	error = link->lookup == NULL ? rlk_links_look_up(link->group->all, &link->lookup, host) : 0;
	if (error != 0) {
		dial_known(link, strerror(error));
	} else {
		rlk_witness_resolved(link);
	}
}

static void on_retry(struct rlk_timer *timer, uint64_t now_us)
{
	struct rlk_witness_link *link = RLK_CONTAINER_OF(timer, struct rlk_witness_link, retry);

	(void)now_us;
	close_connection(link);
	if (link->untried == 0) {
		open_connection(link);
		return;
	}
	link->untried--;
	link->ip = (link->ip + 1) % link->ip_count;
	dial(link);
}

/* ---- The core's ports ------------------------------------------------------------------------ */

void rlk_witness_ask(struct rlk_group *group, struct rlk_witness *witness)
{
	struct rlk_witness_link *link = rlk_witness_link_of(witness);

	link->group = (struct rlk_group_link *)group;
	link->retry.fire = on_retry;
	if (link->ac != NULL && witness->asked_us < link->answered_us + STALE_US) {
		send_questions(link);
	} else {
		close_connection(link);
		open_connection(link);
	}
}

void rlk_witness_hang_up(struct rlk_group *group, struct rlk_witness *witness)
{
	struct rlk_witness_link *link = rlk_witness_link_of(witness);

	(void)group;
	if (witness->busy && link->lookup != NULL) {
		rlk_node_error_set(&witness->error, REDLOCK_NODE_ERROR_RESOLVE,
				   RLK_PHRASE_RESOLVE " the name: no answer from DNS yet");
	} else if (witness->busy && !link->greeted) {
		rlk_dial_silence(link->ac, &link->tls, &witness->error);
		link->ip = (link->ip + 1) % RLK_ADDRESSES_MAX;
	}
	close_connection(link);
}

void rlk_witness_forget(struct rlk_witness *witness)
{
	struct rlk_witness_link *link = rlk_witness_link_of(witness);

	rlk_lookup_drop(link->lookup);
	link->lookup = NULL;
}
