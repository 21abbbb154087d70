/* identity.h - how to find out which client holds a lock, from what the client leaves on the nodes.
 *
 * No command of a lock says which client sends it. But each client draws a random *mark* when it
 * starts, and puts it into its owner tokens and into the name of its connections.
 *
 * An owner token is 32 letters from g to v, four bits each, the highest first:
 *
 *   10  the mark
 *    6  when the client asked for the lock: the seconds of Unix time, modulo 2^24
 *   16  random; the last eight may tell the TTL instead: core/token_ttl.h
 *
 * The name of a connection is the option client_name, and then
 *
 *   /host=web1/pid=4711/user=bob/for=report.sh/id=<mark>
 *
 * where all but letters, digits and -_.:@+, is written as %XX in each value. The script holders
 * shows the first 16 letters of a token, and CLIENT LIST TYPE normal has the connection whose name
 * ends in the same mark. Other libraries may draw their tokens as they like: their holders are
 * shown without a name. */
#ifndef RLK_CLIENT_IDENTITY_H
#define RLK_CLIENT_IDENTITY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct redlock_client;

#define RLK_MARK_LEN 10 /* Letters of an owner token: 40 random bits, drawn once for a client. */
#define RLK_ASKED_LEN 6 /* Then the time, in seconds: it begins anew every 194 days. */
#define RLK_TOKEN_HEAD_LEN (RLK_MARK_LEN + RLK_ASKED_LEN)

#define RLK_TOLD_HOST_MAX 64
#define RLK_TOLD_USER_MAX 32
#define RLK_TOLD_PURPOSE_MAX 64

/* What the name of a connection says. Unknown texts are "". */
struct rlk_identity {
	char host[RLK_TOLD_HOST_MAX + 1];
	char user[RLK_TOLD_USER_MAX + 1];
	char purpose[RLK_TOLD_PURPOSE_MAX + 1];
	uint32_t pid;
};

/* A mark, from a random number. */
void rlk_mark_write(char mark[RLK_MARK_LEN], uint64_t random);
/* The name for the connections of @client, behind its option client_name. NULL: out of memory. */
char *rlk_identity_write(struct redlock_client *client);

/* The time @seconds, in letters of a token; and the latest such time that is not after @now_s. */
void rlk_asked_write(char letters[RLK_ASKED_LEN], uint64_t seconds);
uint64_t rlk_asked_read(const char letters[RLK_ASKED_LEN], uint64_t now_s);

/* The name of the next client of this library in the answer to CLIENT LIST: *@text moves on behind
 * it, and @mark gets where its mark begins. NULL: there is none. */
const char *rlk_identity_next(const char **text, const char **mark);
/* Read a name that ends at its @mark. */
void rlk_identity_read(const char *name, const char *mark, struct rlk_identity *identity);

#endif
