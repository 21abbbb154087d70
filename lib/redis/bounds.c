/* bounds.c - hiredis believes the lengths that a reply announces.
 *
 * It allocates an array as large as its header says, before any element has come: a dozen bytes,
 * "*2000000000", would make it allocate 16 GB, and walk through all of it to free it again. And
 * where size_t has 32 bits, as in WebAssembly, its sums wrap around:
 *
 *   $4294967295  looks complete after one more byte, and 4 GB are copied
 *   =4294967294  the same; and the format of this verbatim string is read before it has come
 *   %2147483648  has twice as many elements, that is 0, and the first one is stored through NULL
 *
 * So a reply that announces more than any command of ours can get is an error of the reader, which
 * ends that connection. A length that does not wrap makes hiredis wait for the bytes, and inbox.c
 * limits those. */
#include "bounds.h"

#include <limits.h>
#include <stdint.h>
#include <string.h>

static void *create_string(const redisReadTask *task, char *text, size_t len)
{
	struct rlk_bounds *bounds = task->privdata;

	if (len > RLK_STRING_MAX) {
		bounds->overrun = RLK_TOO_LONG;
		return NULL;
	}
	return bounds->unbounded.createString(task, text, len);
}

static void *create_array(const redisReadTask *task, rlk_array_len len)
{
	struct rlk_bounds *bounds = task->privdata;

	if (len > RLK_ARRAY_MAX || (size_t)len > RLK_ELEMENTS_MAX - bounds->elements) {
		bounds->overrun = "a reply of too many elements";
		return NULL;
	}
	bounds->elements += (size_t)len;
	return bounds->unbounded.createArray(task, len);
}

void rlk_bounds_set(struct rlk_bounds *bounds, redisReader *reader)
{
	*bounds = (struct rlk_bounds){.functions = *reader->fn, .unbounded = *reader->fn};
	bounds->functions.createString = create_string;
	bounds->functions.createArray = create_array;
	reader->fn = &bounds->functions;
	reader->privdata = bounds;
#if HIREDIS_MAJOR >= 1
	reader->maxelements = INT_MAX; /* As in 0.14. Twice as many still fit into a size_t. */
#endif
}

/* hiredis looks at the format of a verbatim string, "txt:", before any function of ours sees its
 * length. So that many bytes behind the input must be readable. False: out of memory. */
static bool pad(redisReader *reader)
{
#if HIREDIS_MAJOR >= 1 && SIZE_MAX <= UINT32_MAX
	sds padded = sdsMakeRoomFor(reader->buf, sizeof "txt:");

	if (padded == NULL) {
		return false;
	}
	reader->buf = padded;
	memset(padded + reader->len, 0, sizeof "txt:");
#else
	(void)reader;
#endif
	return true;
}

bool rlk_bounds_read(struct rlk_bounds *bounds, redisReader *reader, void **reply)
{
	if (reader->err == 0 && !pad(reader)) {
		bounds->overrun = "out of memory";
		return false;
	}
	return redisReaderGetReply(reader, reply) == REDIS_OK;
}

void rlk_bounds_next(struct rlk_bounds *bounds)
{
	bounds->elements = 0;
}
