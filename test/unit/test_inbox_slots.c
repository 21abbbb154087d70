/* test_inbox_slots.c - a reply in a slot is the reply that hiredis would have made, and an
 * announcement alone costs nothing. */
#include "redis/inbox.h"

#include <string.h>

#include "suite.h"

static struct rlk_slots slots;
static redisReader *ours, *plain;

static void setup(void)
{
	ours = redisReaderCreate();
	plain = redisReaderCreate();
	rlk_slots_set(&slots, ours);
}

static void teardown(void)
{
	redisReaderFree(ours);
	redisReaderFree(plain);
}

static redisReply *read_of(redisReader *reader)
{
	void *reply = reader == ours ? rlk_slots_read(&slots, reader) : NULL;

	if (reply != NULL) {
		return reply;
	}
	ck_assert_int_eq(redisReaderGetReply(reader, &reply), REDIS_OK);
	return reply;
}

static void feed(const char *text)
{
	redisReaderFeed(ours, text, strlen(text));
	redisReaderFeed(plain, text, strlen(text));
}

static void expect_same(const redisReply *a, const redisReply *b)
{
	ck_assert_int_eq(a->type, b->type);
	switch (a->type) {
	case REDIS_REPLY_INTEGER:
		ck_assert_int_eq(a->integer, b->integer);
		break;
	case REDIS_REPLY_NIL:
		break;
	case REDIS_REPLY_ARRAY:
		ck_assert_uint_eq(a->elements, b->elements);
		for (size_t i = 0; i < a->elements; i++) {
			expect_same(a->element[i], b->element[i]);
		}
		break;
	default:
		ck_assert_uint_eq((size_t)a->len, (size_t)b->len);
		ck_assert_mem_eq(a->str, b->str, (size_t)a->len + 1);
		break;
	}
}

#define LONG_TEXT "123456789012345678901234567890123456789012345678"

static const char *const replies[] = {
	"+OK\r\n",
	"+\r\n",
	"-ERR no\r\n",
	":1\r\n",
	":-9223372036854775808\r\n",
	"$-1\r\n",
	"*-1\r\n",
	"$0\r\n\r\n",
	"$47\r\n12345678901234567890123456789012345678901234567\r\n",
	"$48\r\n" LONG_TEXT "\r\n",
	"-ERR " LONG_TEXT "\r\n",
	"*0\r\n",
	"*1\r\n:7\r\n",
	"*2\r\n:1\r\n$0\r\n\r\n",
	"*2\r\n:0\r\n$5\r\n12345\r\n",
	"*2\r\n$-1\r\n:-2\r\n",
	"*2\r\n$48\r\n" LONG_TEXT "\r\n:5\r\n",
	"*2\r\n*2\r\n:1\r\n:2\r\n*1\r\n$1\r\na\r\n",
	"*3\r\n:1\r\n:2\r\n:3\r\n",
	"*4\r\n:1\r\n:2\r\n:3\r\n:4\r\n",
	"*2\r\n*-1\r\n*3\r\n+a\r\n-b\r\n*0\r\n",
};

TEST(each_reply_is_the_same)
{
	for (size_t i = 0; i < COUNT(replies); i++) {
		/* Whole, and byte by byte. */
		feed(replies[i]);
		for (const char *at = replies[i]; *at != '\0'; at++) {
			redisReply *a, *b;

			redisReaderFeed(ours, at, 1);
			redisReaderFeed(plain, at, 1);
			a = read_of(ours);
			b = read_of(plain);
			ck_assert_int_eq(a == NULL, b == NULL);
			if (a != NULL) {
				expect_same(a, b);
				rlk_slots_free(a);
				freeReplyObject(b);
			}
		}
	}
}

TEST(short_ones_take_no_memory)
{
	redisReply *reply;

	feed("+OK\r\n:1\r\n$-1\r\n*2\r\n:1\r\n$2\r\nab\r\n");
	while ((reply = read_of(ours)) != NULL) {
		ck_assert_ptr_eq(reply, &slots.root.reply);
		rlk_slots_free(reply);
	}
	feed("*2\r\n:1\r\n$2\r\nab\r\n");
	reply = read_of(ours);
	ck_assert_ptr_eq(reply->element[0], &slots.child[0].reply);
	ck_assert_ptr_eq(reply->element[1], &slots.child[1].reply);
	rlk_slots_free(reply);
	feed("*3\r\n$7\r\nmessage\r\n$25\r\nredlock:wake:0123456789ab\r\n$2\r\nab\r\n");
	reply = read_of(ours);
	ck_assert_ptr_eq(reply->element[2], &slots.child[2].reply);
	rlk_slots_free(reply);
}

TEST(a_reply_that_is_kept_is_not_overwritten)
{
	redisReply *first, *second;

	feed("+first\r\n+second\r\n");
	first = read_of(ours);
	second = read_of(ours);
	ck_assert_str_eq(first->str, "first");
	ck_assert_str_eq(second->str, "second");
	rlk_slots_free(second);
	rlk_slots_free(first);
}

TEST(half_a_reply_is_freed_with_its_reader)
{
	feed("*2\r\n$48\r\n" LONG_TEXT "\r\n:");
	ck_assert_ptr_null(read_of(ours));
	ck_assert_ptr_null(read_of(plain));
}

static const struct {
	const char *text;
	bool is_fault;
} arrays[] = {
	{"*1024\r\n", false},
	{"*1025\r\n", true},
	{"*2\r\n:1\r\n*2000000000\r\n", true},
	{"*2\r\n$48\r\n" LONG_TEXT "\r\n*2000\r\n", true},
};

TEST(an_array_that_is_too_large_is_an_error_at_once)
{
	for (size_t i = 0; i < COUNT(arrays); i++) {
		void *reply = NULL;
		int status;

		feed(arrays[i].text);
		status = redisReaderGetReply(ours, &reply);
		ck_assert_int_eq(status, arrays[i].is_fault ? REDIS_ERR : REDIS_OK);
		ck_assert_ptr_null(reply);
		ck_assert_int_eq(slots.bounds.overrun != NULL, arrays[i].is_fault);
		ck_assert(!arrays[i].is_fault || slots.root.reply.type == 0);
		teardown();
		setup();
	}
}

SUITE("slots", setup, teardown)
