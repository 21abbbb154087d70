/* bounds.h - which lengths a reply may announce. */
#ifndef RLK_BOUNDS_H
#define RLK_BOUNDS_H

#include <hiredis/hiredis.h>
#include <stdbool.h>

/* The longest string is the list of a server's connections, with about 350 bytes for each: room for
 * 24,000 of them, where servers allow 10,000 unless they are told otherwise. */
#define RLK_STRING_MAX (8U << 20)
#define RLK_TOO_LONG "a reply that is too long"
/* Far above what we ask for: the longest is that of HELLO or CONFIG GET. */
#define RLK_ARRAY_MAX 1024
/* Of all arrays of one reply; it also bounds how deep one is nested. */
#define RLK_ELEMENTS_MAX 4096

/* As hiredis has it. */
#if HIREDIS_MAJOR < 1
typedef int rlk_array_len;
#else
typedef size_t rlk_array_len;
#endif

/* hiredis's functions that build replies, and ours that check the bounds first. */
struct rlk_bounds {
	redisReplyObjectFunctions functions;
	redisReplyObjectFunctions unbounded;
	size_t elements;     /* Announced so far. */
	const char *overrun; /* Why the reader has failed, if it was for a bound; else NULL. */
};

/* @bounds must outlive @reader, whose private data it takes. */
void rlk_bounds_set(struct rlk_bounds *bounds, redisReader *reader);
/* As redisReaderGetReply(). False: the bytes are not a valid reply. */
bool rlk_bounds_read(struct rlk_bounds *bounds, redisReader *reader, void **reply);
/* The reply is complete, and the next one begins. */
void rlk_bounds_next(struct rlk_bounds *bounds);

#endif
