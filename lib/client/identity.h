/* identity.h - how to find out which client holds a lock, from what the client leaves on the nodes.
 *
 * The commands of a lock do not identify their client. Instead, each client generates a random
 * *mark* when it starts, and includes it in its owner tokens and in the name of its connections.
 *
 * An owner token is 32 letters from g to v, of four bits each, with the most significant first:
 *
 *   10  the mark
 *    6  when the client asked for the lock: the seconds of Unix time, modulo 2^24
 *   16  random; the last eight may encode the TTL instead (see core/keys/token_ttl.h)
 *
 * The name of a connection is the option client_name, followed by
 *
 *   /host=web1/pid=4711/user=bob/for=report.sh/id=<mark>
 *
 * In each value, all characters except letters, digits and -_.:@+, are percent-encoded. holders.lua
 * returns the first 16 letters of a token, and CLIENT LIST TYPE normal shows the connection whose
 * name ends in the same mark. The tokens of other libraries can have any format, so their holders
 * are shown without a name. */
#ifndef RLK_CLIENT_IDENTITY_H
#define RLK_CLIENT_IDENTITY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct redlock_client;

#define RLK_MARK_LEN 10 /* Letters of the mark: 40 random bits, generated once per client. */
#define RLK_ASKED_LEN 6 /* Letters of the time in seconds, which wraps every 194 days. */
#define RLK_TOKEN_HEAD_LEN (RLK_MARK_LEN + RLK_ASKED_LEN)

#define RLK_TOLD_HOST_MAX 64
#define RLK_TOLD_USER_MAX 32
#define RLK_TOLD_PURPOSE_MAX 64

/* The fields of a connection name. Unknown strings are empty. */
struct rlk_identity {
	char host[RLK_TOLD_HOST_MAX + 1];
	char user[RLK_TOLD_USER_MAX + 1];
	char purpose[RLK_TOLD_PURPOSE_MAX + 1];
	uint32_t pid;
};

/* Encode a random number as a mark. */
void rlk_mark_write(char mark[RLK_MARK_LEN], uint64_t random);
/* Allocate the name for the connections of @client, which begins with its option client_name.
 * Returns NULL if out of memory. */
char *rlk_identity_write(struct redlock_client *client);

/* Encode and decode the time in a token. Because the time wraps around, decoding returns the latest
 * matching time that is not after @now_s. */
void rlk_asked_write(char letters[RLK_ASKED_LEN], uint64_t seconds);
uint64_t rlk_asked_read(const char letters[RLK_ASKED_LEN], uint64_t now_s);

/* Returns the next connection name of this library in a reply to CLIENT LIST, or NULL if there is
 * none. Advances *@text past the name, and points *@mark at its mark. */
const char *rlk_identity_next(const char **text, const char **mark);
/* Parse a @name that rlk_identity_next() has returned together with @mark. */
void rlk_identity_read(const char *name, const char *mark, struct rlk_identity *identity);

#endif
