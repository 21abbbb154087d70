/* test_encode.c - every command, word for word: with a script, and without. */
#include "redis/wire.h"

#include <stdio.h>
#include <string.h>

#include "client/client.h"
#include "client/memory.h"
#include "suite.h"

#define OWNER "0123456789abcdef0123456789abcdef"
/* Owner, client, ms to keep the key for, name, number. */
#define TICKET                                                                                     \
	OWNER "a1b2c3d4e5f6"                                                                       \
	      "0105"                                                                               \
	      "89abcdef"                                                                           \
	      "0000002a"

/* What a command has besides a key, an owner and a TTL of 500 ms. */
enum { FENCED = 1, SHARED = 2, SEVERAL = 4, QUEUED = 8, LONGER = 16, HOLDERS = 32 };

static struct rlk_wire wire;
static struct rlk_wire_node node;
static struct rlk_command command;

/* "a\0b"; or "a" and "bc". */
static struct rlk_name *name_of(bool several)
{
	struct rlk_name *name = calloc(1, sizeof *name + 20);
	char *at;

	name->hash = UINT64_C(0x123456789abcdef);
	if (several) {
		name->several = 2;
		at = (char *)memcpy(rlk_part_begin(name->bytes, 1), "a", 1) + 1;
		at = (char *)memcpy(rlk_part_begin(at, 2), "bc", 2) + 2;
		name->len = (size_t)(at - name->bytes);
	} else {
		memcpy(name->bytes, "a\0b", 3);
		name->len = 3;
	}
	return name;
}

static void prepare(enum rlk_op op, unsigned how)
{
	free((void *)command.name);
	node = (struct rlk_wire_node){.born_us = 77, .loaded = ~0U, .incarnation_key = "inc"};
	command = (struct rlk_command){.op = op,
				       .name = name_of(how & SEVERAL),
				       .several = how & SEVERAL,
				       .shared = how & SHARED,
				       .fence = how & FENCED ? 123 : 0,
				       .look = how & HOLDERS ? RLK_LOOK_HOLDERS : RLK_LOOK_OWNER,
				       .token = "t\0k",
				       .token_len = 3,
				       .ttl_ms = 500,
				       .longest_ms = how & LONGER ? 86400000 : 500};
	if (how & QUEUED) {
		command.token = OWNER;
		command.token_len = 32;
		command.caller = "a1b2c3d4e5f6";
		command.ticket = (struct rlk_ticket){
			.since_us = 1700000000000000, .seq = 42, .keep_ms = 105};
	}
}

static void setup(void)
{
	wire = (struct rlk_wire){.allocator = &rlk_libc_allocator};
}

static void teardown(void)
{
	rlk_wire_free(&wire);
	free((void *)command.name);
}

/* What a server reads: the words, parted by blanks, with ? for a NUL. */
static void expect_words(const char *wanted)
{
	redisReader *reader = redisReaderCreate();
	static char text[8192];
	redisReply *words;
	void *got = NULL;
	char *at = text;

	ck_assert(!wire.failed);
	redisReaderFeed(reader, wire.bytes, wire.len);
	ck_assert_int_eq(redisReaderGetReply(reader, &got), REDIS_OK);
	ck_assert_ptr_nonnull(got);
	ck_assert_uint_eq(reader->pos, reader->len);
	words = got;
	for (size_t i = 0; i < words->elements; i++) {
		for (size_t j = 0; j < (size_t)words->element[i]->len; j++) {
			*at++ = words->element[i]->str[j] ? words->element[i]->str[j] : '?';
		}
		*at++ = ' ';
	}
	at[-1] = '\0';
	ck_assert_str_eq(text, wanted);
	freeReplyObject(words);
	redisReaderFree(reader);
}

/* ---- With scripts ---------------------------------------------------------------------------- */

#define ALONE RLK_SCRIPTS
#define FENCES "4 a a:fence bc bc:fence"
#define FENCE "500 123 77 60000000 86400000"

static const struct {
	enum rlk_op op;
	unsigned how;
	enum rlk_script_id script;
	const char *words; /* Behind the script. */
} commands[] = {
	{RLK_OP_ACQUIRE, 0, ALONE, "SET a?b t?k NX PX 500"},
	{RLK_OP_REPAIR, 0, ALONE, "SET a?b t?k NX PX 500"},
	{RLK_OP_REMAINING, 0, ALONE, "PTTL a?b"},
	{RLK_OP_REMAINING, SHARED, ALONE, "PTTL a?b"},
	{RLK_OP_RELEASE, 0, RLK_SCRIPT_RELEASE, "1 a?b t?k"},
	{RLK_OP_EXTEND, 0, RLK_SCRIPT_EXTEND, "1 a?b t?k 500"},
	{RLK_OP_INSPECT, 0, RLK_SCRIPT_INSPECT, "2 a?b a?b:line"},
	{RLK_OP_INSPECT, HOLDERS, RLK_SCRIPT_HOLDERS, "1 a?b 0"},
	{RLK_OP_ACQUIRE, FENCED, RLK_SCRIPT_FENCED, "2 a?b a?b:fence t?k " FENCE " 0"},
	{RLK_OP_REPAIR, FENCED, RLK_SCRIPT_FENCED, "2 a?b a?b:fence t?k " FENCE " 1"},
	{RLK_OP_ADVANCE, FENCED, RLK_SCRIPT_FENCED, "2 a?b a?b:fence t?k " FENCE " 2"},
	{RLK_OP_EXTEND, FENCED, RLK_SCRIPT_EXTEND, "2 a?b a?b:fence t?k 500 86400000"},
	{RLK_OP_RELEASE, FENCED, RLK_SCRIPT_RELEASE, "1 a?b t?k"},
	{RLK_OP_JOIN, QUEUED, RLK_SCRIPT_JOIN, "2 a?b a?b:line " TICKET " 1700000000000000 30000"},
	{RLK_OP_ACQUIRE, QUEUED, RLK_SCRIPT_CONFIRM, "2 a?b a?b:line " OWNER " 500 " TICKET},
	/* The node may keep the key for this client by now. */
	{RLK_OP_REPAIR, QUEUED, RLK_SCRIPT_CONFIRM, "2 a?b a?b:line " OWNER " 500 " TICKET},
	{RLK_OP_RELEASE, QUEUED, RLK_SCRIPT_RELEASE, "1 a?b " OWNER " " TICKET},
	{RLK_OP_ACQUIRE, SHARED, RLK_SCRIPT_SHARE, "2 a?b a?b:readers t?k 500 0"},
	{RLK_OP_REPAIR, SHARED, RLK_SCRIPT_SHARE, "2 a?b a?b:readers t?k 500 1"},
	{RLK_OP_EXTEND, SHARED, RLK_SCRIPT_SHARED_EXTEND, "2 a?b a?b:readers t?k 500"},
	{RLK_OP_RELEASE, SHARED, RLK_SCRIPT_SHARED_RELEASE, "2 a?b a?b:readers t?k"},
	{RLK_OP_ACQUIRE, SEVERAL, RLK_SCRIPT_TAKE_ALL, "2 a bc t?k 500 0"},
	{RLK_OP_REPAIR, SEVERAL, RLK_SCRIPT_TAKE_ALL, "2 a bc t?k 500 1"},
	{RLK_OP_EXTEND, SEVERAL, RLK_SCRIPT_EXTEND_ALL, "2 a bc t?k 500"},
	{RLK_OP_RELEASE, SEVERAL, RLK_SCRIPT_RELEASE_ALL, "2 a bc t?k"},
	{RLK_OP_ACQUIRE, SEVERAL | FENCED, RLK_SCRIPT_FENCED, FENCES " t?k " FENCE " 0"},
	{RLK_OP_ADVANCE, SEVERAL | FENCED, RLK_SCRIPT_FENCED, FENCES " t?k " FENCE " 2"},
	{RLK_OP_EXTEND, SEVERAL | FENCED, RLK_SCRIPT_EXTEND_ALL, FENCES " t?k 500 86400000"},
	{RLK_OP_RELEASE, SEVERAL | FENCED, RLK_SCRIPT_RELEASE_ALL, "2 a bc t?k"},
	{RLK_OP_JOIN, SEVERAL | QUEUED | FENCED, RLK_SCRIPT_JOIN_ALL,
	 "2 a bc " TICKET " 1700000000000000 30000 0"},
	{RLK_OP_ACQUIRE, SEVERAL | QUEUED, RLK_SCRIPT_TAKE_ALL, "2 a bc " OWNER " 500 1"},
	{RLK_OP_RELEASE, SEVERAL | QUEUED, RLK_SCRIPT_RELEASE_ALL, "2 a bc " OWNER " " TICKET},
};

static void expect_command(size_t i, bool loaded)
{
	const struct rlk_script *script = &rlk_scripts[commands[i].script % RLK_SCRIPTS];
	static char wanted[8192];

	prepare(commands[i].op, commands[i].how);
	node.loaded = loaded ? ~0U : 0;
	ck_assert_int_eq(rlk_encode(&wire, &command, &node), commands[i].script);
	(void)snprintf(wanted, sizeof wanted, "%s %s %s", loaded ? "EVALSHA" : "EVAL",
		       loaded ? script->sha1 : script->text, commands[i].words);
	expect_words(commands[i].script == ALONE ? commands[i].words : wanted);
}

/* Each after each: bytes that are there already serve the next node, and no other command. */
TEST(a_script_goes_by_its_digest_to_a_connection_that_has_seen_it)
{
	for (size_t before = 0; before < COUNT(commands); before++) {
		for (size_t i = 0; i < 2 * COUNT(commands); i++) {
			expect_command(before, true);
			expect_command(i / 2, i % 2);
		}
	}
	prepare(RLK_OP_INSPECT, 0);
	free((void *)command.name);
	command.name = NULL;
	rlk_encode(&wire, &command, &node);
	expect_words("PING");
}

/* It is asked what an acquire asks, of the one key that is there. */
TEST(a_trial_is_an_acquire_of_the_incarnation)
{
	prepare(RLK_OP_TRY, 0);
	ck_assert_int_eq(rlk_encode(&wire, &command, &node), RLK_SCRIPTS);
	expect_words("SET inc redlock:trial NX PX 1");
}

TEST(a_trial_in_the_slot_of_all_locks_names_a_key_that_does_not_exist)
{
	prepare(RLK_OP_TRY, 0);
	node.incarnation_key = "{a}redlock:incarnation";
	rlk_encode(&wire, &command, &node);
	expect_words("SET {a}redlock:incarnation:trial redlock:trial NX PX 1");
	node.incarnation_key = "{redlock:incarnation}";
	rlk_encode(&wire, &command, &node);
	expect_words("SET {redlock:incarnation} redlock:trial NX PX 1");
}

TEST(bytes_that_serve_the_next_node_are_made_anew_for_any_other_command)
{
	struct rlk_asker askers[2] = {0};

	for (int change = 0; change <= 7; change++) {
		struct rlk_request request = {.asker = askers, .round = 5, .op = RLK_OP_RELEASE};

		prepare(change == 7 ? RLK_OP_REPAIR : RLK_OP_RELEASE, SHARED);
		request.op = (uint8_t)command.op;
		rlk_encode(&wire, &command, &node);
		ck_assert(!rlk_wire_is_made(&wire, &request, &node)); /* made_for is not set yet. */
		wire.made_for = request;
		request.asker += change == 1;
		request.round += change == 2;
		request.op = change == 3 ? RLK_OP_JOIN : request.op;
		node.loaded = change == 4 ? 0 : node.loaded;
		node.native = change == 5;
		if (change == 6) {
			rlk_encode_args(&wire, 1, (const char *[]){"PING"}, NULL);
		}
		ck_assert_int_eq(rlk_wire_is_made(&wire, &request, &node), change == 0);
	}
}

TEST(large_names_and_many_of_them_fit)
{
	const size_t large = 70000;
	struct rlk_name *name = calloc(1, sizeof *name + large + 200);
	char *at = rlk_part_begin(name->bytes, large);

	prepare(RLK_OP_ACQUIRE, SEVERAL);
	free((void *)command.name);
	command.name = name;
	memset(at, 'x', large);
	at += large;
	for (name->several = 1; name->several < RLK_PARTS_MAX; name->several++) {
		at = rlk_part_begin(at, 1);
		*at++ = 'y';
	}
	name->len = (size_t)(at - name->bytes);
	rlk_encode(&wire, &command, &node);
	ck_assert(!wire.failed);
	ck_assert_mem_eq(wire.bytes, "*22\r\n", 5);
	ck_assert_ptr_nonnull(strstr(wire.bytes, "\r\n$70000\r\nxxx"));
	ck_assert_mem_eq(wire.bytes + wire.len - 7, "$1\r\n0\r\n", 7);
}

/* The same bytes, as one key, are another name. */
TEST(names_meet_that_share_a_resource)
{
	struct rlk_name *one = name_of(false), *several = name_of(true), *same = name_of(true);
	struct rlk_part part = {0};

	ck_assert(rlk_names_meet(several, same));
	ck_assert(!rlk_names_meet(several, one));
	same->bytes[RLK_PART_HEAD] = 'x'; /* "x" and "bc" */
	ck_assert(rlk_names_meet(several, same));
	same->several = 0;
	ck_assert(!rlk_names_meet(several, same));
	ck_assert(rlk_part_next(same, &part));
	ck_assert_ptr_eq(part.bytes, same->bytes);
	ck_assert_uint_eq(part.len, same->len);
	ck_assert(!rlk_part_next(same, &part));
	free(one);
	free(several);
	free(same);
}

TEST(each_digest_is_that_of_its_text)
{
	for (int i = 0; i < RLK_SCRIPTS; i++) {
		char digest[41];
		FILE *sum;

		ck_assert_int_eq(setenv("SCRIPT", rlk_scripts[i].text, 1), 0);
		sum = popen("printf %s \"$SCRIPT\" | sha1sum", "r");
		ck_assert_ptr_nonnull(sum);
		ck_assert_int_eq(fscanf(sum, "%40s", digest), 1);
		(void)pclose(sum);
		ck_assert_str_eq(digest, rlk_scripts[i].sha1);
	}
}

/* ---- Without scripts ------------------------------------------------------------------------- */

static const struct {
	enum rlk_op op;
	unsigned how;
	const char *words;
} natives[] = {
	{RLK_OP_ACQUIRE, 0, "SET a?b t?k NX PX 500"},
	{RLK_OP_REPAIR, 0, "SET a?b t?k NX PX 500"},
	{RLK_OP_EXTEND, 0, "SET a?b t?k IFEQ t?k PX 500 GET"},
	{RLK_OP_RELEASE, 0, "SET a?b t?k IFEQ t?k PXAT 1"},
	{RLK_OP_RELEASE, FENCED, "SET a?b t?k IFEQ t?k PXAT 1"},
	/* By no less than was promised before. */
	{RLK_OP_EXTEND, LONGER, "SET a?b t?k IFEQ t?k PX 86400000 GET"},
	{RLK_OP_ACQUIRE, LONGER, "SET a?b t?k NX PX 500"},
};

TEST(whatever_changes_a_key_names_its_owner)
{
	for (size_t i = 0; i < COUNT(natives); i++) {
		prepare(natives[i].op, natives[i].how);
		ck_assert(rlk_encode_native(&wire, &command));
		expect_words(natives[i].words);
	}
}

TEST(what_takes_a_script_is_left_to_it)
{
	static const unsigned hows[] = {FENCED, SHARED, SEVERAL};

	for (size_t i = 0; i < COUNT(hows); i++) {
		for (int op = RLK_OP_ACQUIRE; op <= RLK_OP_INSPECT; op++) {
			bool is_deleted = op == RLK_OP_RELEASE && hows[i] == FENCED;

			prepare((enum rlk_op)op, hows[i]);
			ck_assert_int_eq(rlk_encode_native(&wire, &command), is_deleted);
		}
	}
}

SUITE("wire", setup, teardown)
