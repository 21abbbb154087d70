/* token_run.h - an owner token that says whether its job is running or done.
 *
 * A lock with unless_held that renews its lease writes two things into its token (g is 0, v is 15):
 *
 *   letters 11 to 16  when it asked for the lock: the seconds of its Unix time, modulo 2^24
 *   letters 27 to 32  "runisr" while the job is running; once it is over, "runisl" if the lease was
 *                     kept or left, and "runiso" if it has become a record
 *
 * All forms are the same token. The client only ever has the first, and the nodes turn it into the
 * others. Another process may adopt a lease that was left, so only a record is safe to delete. To
 * other clients, each form is as good as random, and one in 5 million of their tokens has such an
 * ending by chance. */
#ifndef RLK_TOKEN_RUN_H
#define RLK_TOKEN_RUN_H

#include <string.h>

#include "../ports.h"

#define RLK_RUN_MARKER "runis"
#define RLK_RECORD_ENDING "runiso"
#define RLK_RUN_STATE_AT (RLK_TOKEN_LEN - 1)
#define RLK_RUN_MARKER_AT (RLK_RUN_STATE_AT - (sizeof RLK_RUN_MARKER - 1))
/* The same place as in every other token: see client/identity.h. */
#define RLK_RUN_SINCE_AT 10
#define RLK_RUN_SINCE_LEN 6

/* The values of the last three are the letters in the token. */
enum rlk_run { RLK_RUN_UNMARKED, RLK_RUN_RUNNING = 'r', RLK_RUN_LEFT = 'l', RLK_RUN_DONE = 'o' };

/* Returns true if this library, in any version, may have generated @token. */
static inline bool rlk_token_is_generated(const char *token, size_t len)
{
	size_t i = 0;

	while (len == RLK_TOKEN_LEN && i < len && token[i] >= RLK_TOKEN_LETTERS[0] &&
	       token[i] <= RLK_TOKEN_LETTERS[15]) {
		i++;
	}
	return i == RLK_TOKEN_LEN;
}

static inline enum rlk_run rlk_token_run(const char *token, size_t len)
{
	if (len != RLK_TOKEN_LEN ||
	    (token[RLK_RUN_STATE_AT] != RLK_RUN_RUNNING &&
	     token[RLK_RUN_STATE_AT] != RLK_RUN_LEFT && token[RLK_RUN_STATE_AT] != RLK_RUN_DONE) ||
	    memcmp(token + RLK_RUN_MARKER_AT, RLK_RUN_MARKER, sizeof RLK_RUN_MARKER - 1) != 0 ||
	    !rlk_token_is_generated(token, len)) {
		return RLK_RUN_UNMARKED;
	}
	return (enum rlk_run)token[RLK_RUN_STATE_AT];
}

/* Returns true if two tokens of @len bytes are equal, or two forms of one token. */
static inline bool rlk_token_is_same(const char *a, const char *b, size_t len)
{
	return memcmp(a, b, len) == 0 ||
	       (rlk_token_run(a, len) != RLK_RUN_UNMARKED &&
		rlk_token_run(b, len) != RLK_RUN_UNMARKED && memcmp(a, b, RLK_RUN_STATE_AT) == 0);
}

/* Mark a generated @token as that of a job which is running since @wall_us. */
static inline void rlk_token_run_write(char *token, uint64_t wall_us)
{
	uint64_t seconds = wall_us / 1000000;

	for (int i = RLK_RUN_SINCE_LEN - 1; i >= 0; i--) {
		token[RLK_RUN_SINCE_AT + i] = RLK_TOKEN_LETTERS[seconds & 15];
		seconds >>= 4;
	}
	for (size_t i = 0; i < sizeof RLK_RUN_MARKER - 1; i++) {
		token[RLK_RUN_MARKER_AT + i] = RLK_RUN_MARKER[i];
	}
	token[RLK_RUN_STATE_AT] = RLK_RUN_RUNNING;
}

/* Returns the age of a marked @token at @wall_us, which is up to a second too high. A token from
 * the next 24 hours has the age 0, because the other machine's clock may be ahead. */
static inline uint64_t rlk_token_run_age_ms(const char *token, uint64_t wall_us)
{
	const uint64_t span_s = UINT64_C(1) << (4 * RLK_RUN_SINCE_LEN), day_s = 86400;
	uint64_t since_s = 0, age_s;

	for (int i = 0; i < RLK_RUN_SINCE_LEN; i++) {
		since_s = since_s << 4 |
			  (uint64_t)(token[RLK_RUN_SINCE_AT + i] - RLK_TOKEN_LETTERS[0]);
	}
	age_s = (wall_us / 1000000 - since_s) % span_s;
	return age_s > span_s - day_s ? 0 : age_s * 1000 + wall_us / 1000 % 1000;
}

#endif
