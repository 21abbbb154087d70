/* inbox.c - replies as they come in, matched to the callbacks that wait for them.
 *
 * hiredis would do this, but it aborts the program on a reply that no command waits for, and
 * accepts replies of any size. A server may send anything. So all is a fault that is not a reply to
 * the oldest question, of a size that such a reply can have; except on the connection for
 * notifications.
 *
 * A reply that came before its question had left is a fault, too: the server is out of step, and
 * must not be believed. This needs care, since questions are often queued while replies are handed
 * out (the votes that waited for the log-in), and what has been read by then cannot answer them. If
 * a part of the queued bytes has left, all count as sent: only the socket, or OpenSSL, knows which
 * questions the server has. */
#include "inbox.h"

#include <ctype.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The limit for one reply, except for the list of a server's connections. */
#define BYTES_MAX 65536
#define LIST_MAX RLK_STRING_MAX
/* "$", a length and the end of the line. */
#define HEAD_MAX 24
/* A ring with room for more replies than this is freed when it is empty. */
#define CAP_KEPT 4096
/* The callback's data is prefetched this many replies ahead. */
#define AHEAD 6

void rlk_inbox_open(struct rlk_inbox *inbox, const struct redlock_allocator *allocator,
		    redisReader *reader, redisCallbackFn *unasked, redisCallbackFn *lists)
{
	*inbox = (struct rlk_inbox){
		.allocator = allocator, .reader = reader, .unasked = unasked, .lists = lists};
	rlk_slots_set(&inbox->slots, reader);
}

void rlk_inbox_close(struct rlk_inbox *inbox)
{
	if (inbox->due != NULL) {
		inbox->allocator->free(inbox->due, inbox->allocator->data);
	}
	inbox->due = NULL;
	inbox->cap = inbox->first = 0;
}

static bool grow(struct rlk_inbox *inbox)
{
	const struct redlock_allocator *allocator = inbox->allocator;
	size_t cap = inbox->cap == 0 ? 64 : inbox->cap * 2, i;
	struct rlk_due *due;

	due = allocator->calloc(cap, sizeof *due, allocator->data);
	if (due == NULL) {
		return false;
	}
	for (i = 0; i < inbox->count; i++) {
		due[i] = inbox->due[(inbox->first + i) & (inbox->cap - 1)];
	}
	if (inbox->due != NULL) {
		allocator->free(inbox->due, allocator->data);
	}
	inbox->due = due;
	inbox->cap = cap;
	inbox->first = 0;
	return true;
}

bool rlk_inbox_reserve(struct rlk_inbox *inbox)
{
	return inbox->count < inbox->cap || grow(inbox);
}

void rlk_inbox_expect(struct rlk_inbox *inbox, redisCallbackFn *cb, void *data)
{
	inbox->due[(inbox->first + inbox->count++) & (inbox->cap - 1)] = (struct rlk_due){cb, data};
	inbox->unsent++;
}

void rlk_inbox_sent(struct rlk_inbox *inbox)
{
	inbox->unsent = 0;
}

void rlk_inbox_came(struct rlk_inbox *inbox, size_t bytes)
{
	/* A reply that began before its question had left stays a fault, whenever it ends. */
	bool begun_ahead = inbox->bytes > 0 && inbox->answerable == 0;

	inbox->bytes += bytes;
	inbox->answerable = begun_ahead ? 0 : inbox->count - inbox->unsent;
}

static bool is_push(const redisReply *reply)
{
#ifdef REDIS_REPLY_PUSH
	return reply->type == REDIS_REPLY_PUSH;
#else
	(void)reply;
	return false;
#endif
}

/* The reason for a reply that was not asked for. A server that is full sends its error unasked. */
static const char *unasked(struct rlk_inbox *inbox, const redisReply *reply)
{
	const char *why = inbox->count > 0 && !is_push(reply) ? "a reply ahead of its question"
							      : "a reply to nothing";

	snprintf(inbox->why, sizeof inbox->why, "%s",
		 reply->type == REDIS_REPLY_ERROR ? reply->str : why);
	return inbox->why;
}

/* ---- Lists ----------------------------------------------------------------------------------- */

/* Is the next reply a list of connections? Some servers have very many. Locks need the connection
 * more than the list, so a list that is too long is dropped, and the connection stays. */

static bool is_list_due(const struct rlk_inbox *inbox)
{
	return inbox->lists != NULL && inbox->answerable > 0 &&
	       inbox->due[inbox->first].cb == inbox->lists;
}

/* How many bytes may be buffered before a reply is complete? The next replies may be among them. */
static size_t most(const struct rlk_inbox *inbox)
{
	return inbox->skip > 0 ? SIZE_MAX : is_list_due(inbox) ? LIST_MAX + BYTES_MAX : BYTES_MAX;
}

/* Read the length of a list before hiredis reads the list. False: the length has not come yet. */
static bool measure(struct rlk_inbox *inbox)
{
	const redisReader *reader = inbox->reader;
	const char *head = reader->buf + reader->pos, *end;
	size_t len = reader->len - reader->pos;
	unsigned long long bytes;

	if (reader->ridx != -1 || len == 0 || head[0] != '$') {
		return true; /* It is no list, or it has been looked at. */
	}
	end = memchr(head, '\n', len);
	if (end == NULL) {
		return len >= HEAD_MAX; /* What else it may be is hiredis's business. */
	}
	bytes = isdigit((unsigned char)head[1]) ? strtoull(head + 1, NULL, 10) : 0;
	if (bytes > LIST_MAX && bytes < SIZE_MAX / 2) {
		inbox->skip = (size_t)(end + 1 - head) + (size_t)bytes + 2;
	}
	return true;
}

/* Drop what has come of a list that is too long. At its end, return an error reply in its place. */
static void *skip(struct rlk_inbox *inbox)
{
	static const char text[] = "too many connections to list";
	redisReader *reader = inbox->reader;
	size_t len = reader->len - reader->pos;
	redisReadTask task = {.type = REDIS_REPLY_ERROR, .privdata = reader->privdata};

	len = len < inbox->skip ? len : inbox->skip;
	reader->pos += len;
	inbox->skip -= len;
	if (reader->pos == reader->len) {
		sdsclear(reader->buf);
		reader->pos = reader->len = 0;
	}
	return inbox->skip > 0 ? NULL
			       : reader->fn->createString(&task, (char *)text, sizeof text - 1);
}

/* ---- The next reply -------------------------------------------------------------------------- */

/* False: the bytes are not a valid reply. Most replies are short, and are recognised at once. */
static bool read_reply(struct rlk_inbox *inbox, void **built)
{
	redisReader *reader = inbox->reader;

	if (reader->len > 0 && reader->pos == reader->len) {
		sdsclear(reader->buf); /* Else hiredis begins to read a reply that is not there. */
		reader->pos = reader->len = 0;
	}
	*built = NULL;
	if (inbox->skip == 0 && reader->len > 0) {
		*built = rlk_slots_read(&inbox->slots, reader);
		if (*built != NULL || (is_list_due(inbox) && !measure(inbox))) {
			return true;
		}
	}
	if (inbox->skip > 0) {
		*built = skip(inbox);
		return *built != NULL || inbox->skip > 0;
	}
	return rlk_bounds_read(&inbox->slots.bounds, reader, built);
}

const char *rlk_inbox_next(struct rlk_inbox *inbox, redisReply **reply, struct rlk_due *due)
{
	redisReader *reader = inbox->reader;
	const char *why;
	void *built = NULL;

	*reply = NULL;
	if (!read_reply(inbox, &built)) {
		why = inbox->slots.bounds.overrun;
		return why != NULL ? why : reader->errstr;
	}
	if (built == NULL) {
		return inbox->bytes > BYTES_MAX && inbox->bytes > most(inbox) ? RLK_TOO_LONG : NULL;
	}
	inbox->bytes = reader->len - reader->pos;
	rlk_bounds_next(&inbox->slots.bounds);
	if (inbox->count == 0 && inbox->unasked != NULL && !is_push(built)) {
		*reply = built;
		*due = (struct rlk_due){inbox->unasked, NULL};
		return NULL;
	}
	if (inbox->answerable == 0 || is_push(built)) {
		why = unasked(inbox, built);
		rlk_slots_free(built);
		return why;
	}
	*reply = built;
	*due = inbox->due[inbox->first];
	__builtin_prefetch(inbox->due[(inbox->first + AHEAD) & (inbox->cap - 1)].data);
	inbox->first = (inbox->first + 1) & (inbox->cap - 1);
	inbox->count--;
	inbox->answerable--;
	if (inbox->count == 0 && inbox->cap > CAP_KEPT) {
		rlk_inbox_close(inbox);
	}
	return NULL;
}
