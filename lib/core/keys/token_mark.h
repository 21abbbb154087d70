/* token_mark.h - the value that takes the place of a revoked lease's owner token.
 *
 * The first 24 letters of a generated token are the *ID* of its lease, which all forms of the token
 * share. The *mark* is that ID and "mustquit". To every client, of any version, it is the token of
 * another owner, and it still shows whose lease it was. All readers of a lock have one ID. */
#ifndef RLK_TOKEN_MARK_H
#define RLK_TOKEN_MARK_H

#include "token_run.h"

#define RLK_LEASE_ID_LEN 24
#define RLK_LEASE_OF_READERS "gggggggggggggggggggggggg"

static inline void rlk_token_mark_write(char *mark, const char *lease_id)
{
	for (size_t i = 0; i < RLK_TOKEN_LEN; i++) {
		mark[i] = *(i < RLK_LEASE_ID_LEN ? &lease_id[i]
						 : &REDLOCK_REVOKED_ENDING[i - RLK_LEASE_ID_LEN]);
	}
}

static inline bool rlk_token_is_mark(const char *token, size_t len)
{
	return rlk_token_is_generated(token, len) &&
	       memcmp(token + RLK_LEASE_ID_LEN, REDLOCK_REVOKED_ENDING,
		      sizeof REDLOCK_REVOKED_ENDING - 1) == 0;
}

#endif
