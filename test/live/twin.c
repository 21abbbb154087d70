/* twin.c - a real server, the commands that it gets, and its subscribers. */
#include "twin.h"

#include "core/keys/token_mark.h"

#include "client/client.h"
#include "client/memory.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define INCARNATION "redlock:incarnation"

struct twin twin;
const char *const twin_names[TWIN_NAMES] = {NAME, OTHER};

static struct rlk_name *names[TWIN_NAMES + 1]; /* The last one is of all. */
static struct rlk_wire wire;
static redisContext *listeners[TWIN_LISTENERS], *watcher;

#define VOTES RLK_OP_ACQUIRE, RLK_OP_REPAIR, RLK_OP_EXTEND, RLK_OP_RELEASE
const struct twin_kind twin_kinds[TWIN_KINDS] = {
	{"plain", .is_plain = true, .op_count = 5, .ops = {VOTES, RLK_OP_REMAINING}},
	{"any", .op_count = 3, .ops = {RLK_OP_INSPECT, RLK_OP_REMAINING, RLK_OP_TRY}},
	{"several", .several = true, .op_count = 4, .ops = {VOTES}},
	{"shared", .shared = true, .op_count = 4, .ops = {VOTES}},
	{"fenced", .fenced = true, .op_count = 5, .ops = {VOTES, RLK_OP_ADVANCE}},
	{"queued", .queued = true, .op_count = 5, .ops = {VOTES, RLK_OP_JOIN}},
	{"queued, shared", .queued = true, .shared = true, .op_count = 5,
	 .ops = {VOTES, RLK_OP_JOIN}},
	{"queued, fenced", .queued = true, .fenced = true, .op_count = 5,
	 .ops = {VOTES, RLK_OP_JOIN}},
	{"several, fenced", .several = true, .fenced = true, .op_count = 5,
	 .ops = {VOTES, RLK_OP_ADVANCE}},
	{"queued, several", .queued = true, .several = true, .op_count = 5,
	 .ops = {VOTES, RLK_OP_JOIN}},
	{"job", .is_job = true, .op_count = 4,
	 .ops = {RLK_OP_ACQUIRE, RLK_OP_EXTEND, RLK_OP_RELEASE, RLK_OP_REVOKE}},
	{"job, several", .is_job = true, .several = true, .op_count = 4,
	 .ops = {RLK_OP_ACQUIRE, RLK_OP_EXTEND, RLK_OP_RELEASE, RLK_OP_REVOKE}},
	{"revocation", .op_count = 1, .ops = {RLK_OP_REVOKE}},
	{"revocation, several", .several = true, .op_count = 1, .ops = {RLK_OP_REVOKE}},
};

static const char *const tokens[TWIN_OWNERS] = {"ghghghghghghghghghghghghghghghgh",
						"klklklklklklklklklklklklklklklkl",
						"mnmnmnmnmnmnmnmnmnmnmnmnmnmnmnmn", TWIN_READERS};
static const char *const waiting_readers[TWIN_WAITERS] = {TWIN_WAITING_READERS};
static const char *const waiting_for_all[TWIN_WAITERS] = {"gigigigigigigigigigigigigigigigi",
							  "kmkmkmkmkmkmkmkmkmkmkmkmkmkmkmkm",
							  "momomomomomomomomomomomomomomomo"};
/* As which they are notified. */
static const char *const callers[TWIN_OWNERS] = {"0123456789a0", "0123456789a1", "0123456789a2"};

/* ---- Beginning and end ----------------------------------------------------------------------- */

static struct rlk_name *name_of(const char *first, const char *second)
{
	struct rlk_name *name = calloc(1, sizeof *name + 64);
	char *at = name->bytes;

	if (second != NULL) {
		name->several = 2;
		at = stpcpy(rlk_part_begin(at, strlen(first)), first);
		at = rlk_part_begin(at, strlen(second));
	}
	at = stpcpy(at, second != NULL ? second : first);
	name->len = (size_t)(at - name->bytes);
	name->hash = (unsigned char)at[-1];
	return name;
}

/* What the server says of itself: an ID of hexadecimal digits. */
static void read_id(const char *section, const char *name, char id[RLK_RUN_ID_MAX])
{
	redisReply *info = server_command(twin.server, "INFO %s", section);
	const char *at = strstr(info->str, name);

	ck_assert_ptr_nonnull(at);
	ck_assert_int_eq(sscanf(at + strlen(name), ":%63[0-9a-f]", id), 1);
	freeReplyObject(info);
}

void twin_open(void)
{
	twin.server = &rig.servers.at[0];
	wire.allocator = &rlk_libc_allocator;
	names[0] = name_of(NAME, NULL);
	names[1] = name_of(OTHER, NULL);
	names[2] = name_of(NAME, OTHER);
	read_id("server", "run_id", twin.run_id);
}

void twin_close(void)
{
	server_do(twin.server, "FLUSHALL");
	rlk_wire_free(&wire);
	for (size_t i = 0; i < COUNT(names); i++) {
		free(names[i]);
	}
	for (size_t i = 0; i < TWIN_LISTENERS; i++) {
		redisFree(listeners[i]);
	}
	redisFree(watcher);
}

static redisContext *subscribed(const char *command, const char *channel)
{
	redisContext *context = redisConnectUnix(twin.server->socket_path);
	redisReply *reply = redisCommand(context, "%s %s", command, channel);

	ck_assert(reply != NULL && reply->type == REDIS_REPLY_ARRAY);
	freeReplyObject(reply);
	return context;
}

void twin_listen(bool watched)
{
	char channel[64];

	for (size_t i = 0; i < TWIN_LISTENERS; i++) {
		(void)snprintf(channel, sizeof channel, "redlock:wake:%s", callers[i]);
		listeners[i] = subscribed("SUBSCRIBE", channel);
	}
	if (watched) {
		watcher = subscribed("PSUBSCRIBE", "*");
	}
}

redisReply *twin_hear(unsigned listener)
{
	static bool asked[TWIN_LISTENERS];
	redisReply *reply = NULL;

	if (!asked[listener]) {
		ck_assert_int_eq(redisAppendCommand(listeners[listener], "PING"), 0);
	}
	ck_assert_int_eq(redisGetReply(listeners[listener], (void **)&reply), 0);
	asked[listener] = reply->elements == 3;
	if (!asked[listener]) { /* PONG: what was published before has come. */
		freeReplyObject(reply);
		return NULL;
	}
	return reply;
}

void twin_log_in(uint64_t born_us)
{
	server_do(twin.server, "SET " INCARNATION " %s:%" PRIu64 ":0", twin.run_id, born_us);
	twin.login = (struct rlk_wire_node){.born_us = born_us, .incarnation_key = INCARNATION};
}

void twin_begin_anew(uint64_t born_us)
{
	server_do(twin.server, "FLUSHALL");
	twin_log_in(born_us);
}

/* ---- Commands -------------------------------------------------------------------------------- */

/* The first owner has one token, and the others share another: to remember the job, to leave it,
 * and as supplied tokens. */
static struct rlk_command for_job(struct rlk_command command, unsigned owner)
{
	static const char *const jobs[2][2] = {
		{"ghghghghghghghghghghghghghrunisr", "klklklklklklklklklklklklklrunisr"},
		{"mnmnmnmnmnmnmnmnmnmnmnmnmnrunisr", "opopopopopopopopopopopopoprunisr"},
	};

	command.token = jobs[command.several][owner > 0];
	command.token_len = RLK_TOKEN_LEN;
	command.finished = !command.supplied && command.op != RLK_OP_ACQUIRE;
	command.stays = command.op == RLK_OP_RELEASE && owner == 2;
	return command;
}

struct rlk_command twin_command(const struct twin_kind *kind, enum rlk_op op, unsigned owner,
				unsigned name)
{
	static char mark[RLK_TOKEN_LEN + 1];
	struct rlk_command command = {
		.op = op,
		.name = names[kind->several ? TWIN_NAMES : name],
		.token = kind->shared && kind->queued ? waiting_readers[owner] : tokens[owner],
		.token_len = strlen(tokens[owner]),
		.ttl_ms = TWIN_TTL_MS,
		.longest_ms = TWIN_TTL_MS,
		.fence = kind->fenced,
		.several = kind->several,
		.shared = kind->shared,
		.supplied = owner >= TWIN_WAITERS,
		.caller = callers[owner],
		.ticket = {TWIN_WAITERS - owner, kind->queued ? owner + 1 : 0, 9000, 0},
	};

	if (kind->several && kind->queued) {
		command.token = waiting_for_all[owner];
	}
	command = kind->is_job ? for_job(command, owner) : command;
	if (op == RLK_OP_REVOKE) {
		rlk_token_mark_write(mark, command.token_len == RLK_TOKEN_LEN
						   ? command.token
						   : RLK_LEASE_OF_READERS);
		command.token = mark;
		command.token_len = RLK_TOKEN_LEN;
		command.finished = false;
	}
	return command;
}

redisReply *twin_ask(const struct rlk_command *command, bool native, struct rlk_answer *answer)
{
	redisReply *reply = NULL;

	/* A job's token needs scripts, if another client is to use it. */
	native = native && rlk_token_run(command->token, command->token_len) == RLK_RUN_UNMARKED &&
		 rlk_encode_native(&wire, command);
	if (!native) {
		(void)rlk_encode(&wire, command, &twin.login);
	}
	ck_assert_int_eq(redisAppendFormattedCommand(twin.server->control, wire.bytes, wire.len),
			 0);
	ck_assert_int_eq(redisGetReply(twin.server->control, (void **)&reply), 0);
	if (!(native ? rlk_decode_native(command, reply, answer)
		     : rlk_decode(command->op, reply, answer))) {
		answer->kind = RLK_BROKEN; /* A client would hang up. */
	}
	return reply;
}
