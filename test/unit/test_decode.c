/* test_decode.c - what a reply says of the key: exact replies are votes, and everything else is
 * none. */
#include <stdio.h>
#include <string.h>

#include "client/client.h"
#include "redis/restart_guard.h"
#include "redis/wire.h"
#include "suite.h"

/* To a command without a script, where the server has one that does for it; and of what kind. */
enum { NATIVE = 1, SHARED = 2, SEVERAL = 4 };

/* As it comes, with | for an end of line and @ for a NUL. */
static redisReply *reply_of(const char *text)
{
	redisReader *reader = redisReaderCreate();
	void *reply = NULL;

	for (; *text != '\0'; text++) {
		const char *bytes = *text == '|' ? "\r\n" : *text == '@' ? "" : text;

		redisReaderFeed(reader, bytes, *text == '|' ? 2 : 1);
	}
	ck_assert_int_eq(redisReaderGetReply(reader, &reply), REDIS_OK);
	ck_assert_ptr_nonnull(reply);
	redisReaderFree(reader);
	return reply;
}

/* The answer in words, such as "no, 700 ms"; "nonsense" is an error that no server would answer. */
static const char *meaning(unsigned how, enum rlk_op op, const char *text)
{
	static const char *const kinds[] = {
		[RLK_YES] = "yes",	    [RLK_NO] = "no",
		[RLK_MISSING] = "missing",  [RLK_FENCE_LOW] = "above",
		[RLK_FENCE_HIGH] = "below", [RLK_VALUE] = "value",
		[RLK_ERROR] = "error",	    [RLK_OTHER_DATA] = "other data"};
	const struct rlk_command command = {.op = op,
					    .token = "tok",
					    .token_len = 3,
					    .shared = how & SHARED,
					    .several = how & SEVERAL};
	redisReply *reply = reply_of(text);
	struct rlk_answer answer;
	bool sense = how & NATIVE ? rlk_decode_native(&command, reply, &answer)
				  : rlk_decode(op, reply, &answer);
	static char words[200];
	FILE *out = fmemopen(words, sizeof words, "w");

	ck_assert(sense || answer.kind == RLK_ERROR);
	fputs(sense ? kinds[answer.kind] : "nonsense", out);
	if (answer.remaining_ms >= 0) {
		fprintf(out, ", %lld ms", (long long)answer.remaining_ms);
	}
	if (answer.fence > 0) {
		fprintf(out, " %llu", (unsigned long long)answer.fence);
	}
	if (answer.held) {
		fprintf(out, ", held by %.*s", (int)answer.text_len, answer.text);
	}
	if (answer.in_line > 0 || answer.rank > 0) {
		fprintf(out, ", %u in the queue", (unsigned)answer.in_line + answer.rank);
	}
	fputs(answer.passed ? ", passed on" : answer.foreign ? ", to a stranger" : "", out);
	fclose(out);
	freeReplyObject(reply);
	return words;
}

static const struct {
	unsigned how;
	enum rlk_op op;
	const char *reply, *meaning;
} meanings[] = {
	{0, RLK_OP_ACQUIRE, "+OK|", "yes"},
	{0, RLK_OP_ACQUIRE, "$-1|", "no"},
	{0, RLK_OP_ACQUIRE, "-WRONGTYPE x|", "no"},
	{0, RLK_OP_ACQUIRE, "*2|:-5|$0||", "other data"},
	{0, RLK_OP_ACQUIRE, "+OK@ not|", "nonsense"},
	{0, RLK_OP_ACQUIRE, ":1|", "nonsense"},
	{0, RLK_OP_ACQUIRE, "*2|:1|$0||", "yes"},
	{0, RLK_OP_ACQUIRE, "*2|:0|$3|700|", "no, 700 ms"},
	{0, RLK_OP_ACQUIRE, "*2|:0|$2|-7|", "no"},
	{0, RLK_OP_ACQUIRE, "*2|:0|$1|x|", "no"},
	{0, RLK_OP_ACQUIRE, "*2|:-1|$3|900|", "above 900"},
	{0, RLK_OP_ACQUIRE, "*2|:-1|$16|9007199254740991|", "above 9007199254740991"},
	{0, RLK_OP_ACQUIRE, "*2|:-2|$3|900|", "below 900"},
	{0, RLK_OP_ACQUIRE, "*2|:-2|$16|9007199254740992|", "nonsense"},
	{0, RLK_OP_ACQUIRE, "*2|:-2|$20|99999999999999999999|", "nonsense"},
	{0, RLK_OP_ACQUIRE, "*2|:-1|$4|900x|", "nonsense"},
	{0, RLK_OP_ACQUIRE, "*2|:-1|$3|7e3|", "nonsense"},
	{0, RLK_OP_ACQUIRE, "*2|:-1|$2|-7|", "nonsense"},
	{0, RLK_OP_ACQUIRE, "*2|:-1|$1|0|", "nonsense"},
	{0, RLK_OP_ACQUIRE, "*2|:-1|$0||", "nonsense"},
	{0, RLK_OP_ACQUIRE, "*2|:-3|$0||", "error"},
	{0, RLK_OP_ACQUIRE, "*2|:-4|$0||", "nonsense"},
	{0, RLK_OP_ADVANCE, "*2|:1|$0||", "yes"},
	{0, RLK_OP_ADVANCE, "*2|:0|$3|700|", "no, 700 ms"},
	{0, RLK_OP_ADVANCE, "*2|:-1|$3|900|", "above 900"},
	{0, RLK_OP_ADVANCE, "*2|:-4|$0||", "missing"},
	{0, RLK_OP_ADVANCE, "+OK|", "nonsense"},
	{0, RLK_OP_REPAIR, "+OK|", "yes"},
	{0, RLK_OP_REPAIR, "$-1|", "no"},
	{0, RLK_OP_EXTEND, ":1|", "yes"},
	{0, RLK_OP_EXTEND, ":0|", "no"},
	{0, RLK_OP_EXTEND, ":-1|", "missing"},
	{0, RLK_OP_EXTEND, ":2|", "nonsense"},
	{0, RLK_OP_EXTEND, ":-2|", "nonsense"},
	{0, RLK_OP_RELEASE, ":1|", "yes"},
	{0, RLK_OP_RELEASE, ":2|", "yes, passed on"},
	{0, RLK_OP_RELEASE, ":0|", "no"},
	{0, RLK_OP_RELEASE, "-ERR script: WRONGTYPE x|", "no"},
	{0, RLK_OP_RELEASE, ":-1|", "no"},
	{0, RLK_OP_RELEASE, ":-2|", "nonsense"},
	{0, RLK_OP_RELEASE, "+OK|", "nonsense"},
	{0, RLK_OP_JOIN, "*2|:1|$0||", "yes"},
	{0, RLK_OP_JOIN, "*2|:1|$1|x|", "nonsense"},
	{0, RLK_OP_JOIN, "*2|:0|$8|1234 0 1|", "no, 1234 ms, to a stranger"},
	{0, RLK_OP_JOIN, "*2|:0|$6|-1 3 0|", "no, 3 in the queue"},
	{0, RLK_OP_JOIN, "*2|:0|$6|1 -3 0|", "nonsense"},
	{0, RLK_OP_JOIN, "*2|:0|$6|1 3 0 |", "nonsense"},
	{0, RLK_OP_JOIN, "*2|:0|$5|a b c|", "nonsense"},
	{0, RLK_OP_JOIN, "*2|:0|$5|9000 |", "nonsense"},
	{0, RLK_OP_JOIN, "*2|:0|$22|99999999999999999999 0|", "nonsense"},
	{0, RLK_OP_JOIN, "*4|:0|$6|-1 3 0|:65535|:0|", "no, 3 in the queue"},
	{0, RLK_OP_JOIN, "*4|:0|$6|-1 3 0|:65536|:0|", "nonsense"},
	{0, RLK_OP_JOIN, "*4|:0|$6|-1 3 0|:1|:-1|", "nonsense"},
	{0, RLK_OP_JOIN, "*3|:0|$6|-1 3 0|:1|", "nonsense"},
	{0, RLK_OP_JOIN, "*4|:1|$0||:1|:0|", "nonsense"},
	{0, RLK_OP_JOIN, "-WRONGTYPE x|", "error"},
	{0, RLK_OP_REMAINING, ":700|", "value, 700 ms"},
	{0, RLK_OP_REMAINING, ":-1|", "value"},
	{0, RLK_OP_REMAINING, ":-2|", "value, 0 ms"},
	{0, RLK_OP_REMAINING, ":-7|", "value"},
	{0, RLK_OP_TRY, "$-1|", "no"},
	{0, RLK_OP_TRY, "+OK|", "yes"},
	{0, RLK_OP_TRY, "*2|:0|$2|-1|", "no"},
	{0, RLK_OP_TRY, "-OOM x|", "error"},
	{0, RLK_OP_TRY, ":1|", "nonsense"},
	{NATIVE, RLK_OP_TRY, "$-1|", "no"},
	{0, RLK_OP_INSPECT, "+PONG|", "value"},
	{0, RLK_OP_INSPECT, ":0|", "nonsense"},
	{0, RLK_OP_INSPECT, "*3|$1|t|:5|:4|", "value, 5 ms, held by t, 4 in the queue"},
	{0, RLK_OP_INSPECT, "*3|$1|t|:-7|:-1|", "value, held by t"},
	{0, RLK_OP_INSPECT, "*3|$-1|:-2|:-1|", "value"},
	{0, RLK_OP_INSPECT, "*4|$1|t|:5|:-1|$4|hash|", "value, 5 ms, held by t"},
	{0, RLK_OP_INSPECT, "*4|$1|t|:5|:-1|:1|", "nonsense"},
	{0, RLK_OP_INSPECT, "-WRONGTYPE x|", "error"},
	{0, RLK_OP_INSPECT, "*2|$1|t|:5|", "nonsense"},
	{0, RLK_OP_INSPECT, "*3|:1|:1|:0|", "nonsense"},
	{0, RLK_OP_INSPECT, "*3|$1|t|$1|5|:0|", "nonsense"},
	{0, RLK_OP_INSPECT, "$-1|", "nonsense"},
	{0, RLK_OP_INSPECT, ":1|", "nonsense"},
	{NATIVE, RLK_OP_ACQUIRE, "+OK|", "yes"},
	{NATIVE, RLK_OP_ACQUIRE, "$-1|", "no"},
	{NATIVE, RLK_OP_EXTEND, "$3|tok|", "yes"},
	{NATIVE, RLK_OP_EXTEND, "$3|TOK|", "no"},
	{NATIVE, RLK_OP_EXTEND, "$4|toke|", "no"},
	{NATIVE, RLK_OP_EXTEND, "$0||", "no"},
	{NATIVE, RLK_OP_EXTEND, "$-1|", "missing"},
	{NATIVE, RLK_OP_EXTEND, "-WRONGTYPE x|", "no"},
	{NATIVE, RLK_OP_EXTEND, "+tok|", "nonsense"},
	{NATIVE, RLK_OP_EXTEND, ":1|", "nonsense"},
	{NATIVE, RLK_OP_EXTEND, "-NOPERM x|", "error"},
	{NATIVE, RLK_OP_RELEASE, "+OK|", "yes"},
	{NATIVE, RLK_OP_RELEASE, "$-1|", "no"},
	{NATIVE, RLK_OP_RELEASE, "-WRONGTYPE x|", "no"},
	{NATIVE, RLK_OP_RELEASE, ":1|", "nonsense"},
	{NATIVE, RLK_OP_RELEASE, "$2|OK|", "nonsense"},
	{NATIVE, RLK_OP_RELEASE, "*2|:1|$0||", "nonsense"},
	{NATIVE, RLK_OP_RELEASE, "-ERR syntax error|", "error"},
	{NATIVE, RLK_OP_REMAINING, ":7|", "value, 7 ms"},
	/* Only a script can do it, and by now the user may be allowed to run one. */
	{NATIVE | SHARED, RLK_OP_ACQUIRE, "*2|:0|$3|700|", "no, 700 ms"},
	{NATIVE | SHARED, RLK_OP_RELEASE, ":1|", "yes"},
	{NATIVE | SEVERAL, RLK_OP_EXTEND, ":-1|", "missing"},
	{NATIVE | SEVERAL, RLK_OP_RELEASE, ":2|", "yes, passed on"},
	/* A user who may run no script has nothing to delete that only scripts set. */
	{NATIVE | SHARED, RLK_OP_RELEASE, "-NOPERM no right to run the 'eval' command|", "no"},
	{NATIVE | SEVERAL, RLK_OP_RELEASE, "-NOPERM no right to run the 'eval' command|", "no"},
	{NATIVE | SEVERAL, RLK_OP_RELEASE, "-NOPERM no right to run the 'del' command|", "error"},
	{NATIVE | SEVERAL, RLK_OP_RELEASE, "-ERR 'eval'|", "error"},
	{NATIVE | SHARED, RLK_OP_ACQUIRE, "-NOPERM no right to run the 'eval' command|", "error"},
	{NATIVE, RLK_OP_RELEASE, "-NOPERM no right to run the 'eval' command|", "error"},
};

TEST(each_reply_means_what_it_means)
{
	for (size_t i = 0; i < COUNT(meanings); i++) {
		const char *got = meaning(meanings[i].how, meanings[i].op, meanings[i].reply);

		ck_assert_msg(strcmp(got, meanings[i].meaning) == 0, "op %d, %s: %s",
			      (int)meanings[i].op, meanings[i].reply, got);
	}
}

static const char *const nonsense[] = {
	"+QUEUED|",
	"+OKAY|",
	":7|",
	"$2|OK|",
	"$2|OKOKOK|",
	"*0|",
	"*1|:1|",
	"*2|*-1|$-1|",
	"*2|:9|$0||",
	"*2|$1|1|$0||",
	"*2|:1|:1|",
	"*3|:1|$0||:1|",
	"-ERR x|",
	"-ERR unknown x|",
	"-LOADING x|",
	"-NOPERM x|",
	"-OOM x|",
	"-READONLY x|",
	"-MISCONF x|",
	"-NOAUTH x|",
	"-BUSY x|",
	"-CLUSTERDOWN x|",
	"-MOVED 1 x|",
	"-NOSCRIPT x|",
	"-MASTERDOWN x|",
	"-|",
	"- |",
	"+|",
};

TEST(nonsense_is_an_error_never_a_vote)
{
	for (size_t i = 0; i < COUNT(nonsense); i++) {
		for (int op = RLK_OP_ACQUIRE; op <= RLK_OP_RELEASE; op++) {
			const char *got = meaning(0, (enum rlk_op)op, nonsense[i]);

			ck_assert_msg(strcmp(got, nonsense[i][0] == '-' ? "error" : "nonsense") ==
					      0,
				      "op %d, %s: %s", op, nonsense[i], got);
		}
	}
}

/* ---- The history in the answer to a log-in --------------------------------------------------- */

#define TWELVE "1 2 3 4 5 6 7 8 9 10 11 12"

static struct rlk_history history_of(int type, const char *text, size_t len)
{
	char copy[128];

	memcpy(copy, text, len + 1);
	return rlk_restart_guard_read_history(&(redisReply){.type = type, .str = copy, .len = len});
}

TEST(a_history_is_thirteen_numbers_in_the_order_of_the_protocol)
{
	static const char text[] = TWELVE " 9000000000000000";
	const struct rlk_history read = history_of(REDIS_REPLY_STRING, text, strlen(text));
	const struct rlk_history expected = {
		.uptime_s = 1,
		.wakeups = 2,
		.hz = 3,
		.top_hz = 4,
		.cpu_us = 5,
		.main_cpu_us = 6,
		.time_calls = 7,
		.resets = 8,
		.replication = 9,
		.flushes = 10,
		.evictions = 11,
		.rewound = 12,
		.other_us = UINT64_C(9000000000000000),
	};

	ck_assert_mem_eq(&read, &expected, sizeof read);
}

TEST(anything_else_is_no_history)
{
	static const char *const texts[] = {
		"",
		TWELVE,
		TWELVE " ",
		TWELVE " 13 ",
		TWELVE " 13 14",
		TWELVE "  13",
		" " TWELVE " 13",
		TWELVE " -13",
		TWELVE " +13",
		TWELVE " 1.3",
		TWELVE " inf",
		TWELVE " 13\n",
		TWELVE " 10000000000000000",
	};
	static const char cut[] = TWELVE " 13\0 14";
	const struct rlk_history none = {0};
	struct rlk_history read;

	for (size_t i = 0; i < COUNT(texts); i++) {
		read = history_of(REDIS_REPLY_STRING, texts[i], strlen(texts[i]));
		ck_assert_msg(memcmp(&read, &none, sizeof none) == 0, "'%s'", texts[i]);
	}
	read = history_of(REDIS_REPLY_STRING, cut, sizeof cut - 1);
	ck_assert_mem_eq(&read, &none, sizeof none);
	read = history_of(REDIS_REPLY_ERROR, cut, strlen(cut));
	ck_assert_mem_eq(&read, &none, sizeof none);
	read = rlk_restart_guard_read_history(&(redisReply){.type = REDIS_REPLY_NIL});
	ck_assert_mem_eq(&read, &none, sizeof none);
}

SUITE("reply", NULL, NULL)
