/* mismatch_rules.h - the line of settings that a client leaves on the servers, and whether two
 * such lines fit; pure.
 *
 * Two clients can hold one lock at the same time if their lists of nodes share no majority, or if
 * their key formats or longest TTLs differ. So each client leaves its settings on each server, and
 * reads those of other clients. The last three arguments of the script enrol do that; they may be
 * missing:
 *
 *   used    1 60000 lock:%25s lock1:6379,lock2:6379,lock3:6379|lock4:6379,lock5:6379,lock6:6379
 *           The number of this server in the client's list, the longest TTL in ms, the key format,
 *           and the names of the nodes, with a '|' before a second list. '': only read. The
 *           functions below write and read what follows the first number.
 *   client  the end of the name of the client's connections, host=web1/pid=4711/...: identity.h
 *   common  the key for the lines. It is redlock:incarnation:clients for the default user, unless
 *           the server is in cluster mode. Else '': then the key is that of the incarnation with
 *           ":clients" behind it, as it is if the user may not write the common key.
 *
 * Letters, digits and -_.:/ are written as they are; so are {} in a key format, and []@% in a name.
 * All else is written as %XX. A local socket and a loopback address lead to another server on each
 * machine, so '@' and the name of the machine follow them; a loopback address is always called
 * localhost. A name of more than 72 characters, or a key format of more than 160, is cut to that
 * length and ends in '~' and a digest (FNV-1a, 8 hex digits). No password is ever among them.
 *
 * The key is a string that lives for 24 h after the last write. It has one line for all clients
 * with the same used, and at most eight lines, the one seen last at the top:
 *
 *   <came> <seen> <used> <client>
 *
 * came is when the line was added, and seen when a client with it was last seen, both in us of the
 * server's clock. With these arguments enrol answers two more elements:
 *
 *   came    of this client's line; now, if the line was not there
 *   lines   those of other clients; then a line "?" if some may be missing
 *
 * A client that stays connected runs the script clients on the same connection, after a third of
 * its longest TTL, but at least every 20 s. The arguments are the same three, and the answer is
 * {the server's time, came, lines}. No lock waits for it.
 *
 * A line counts for its longest TTL, with drift, after seen. Two clients fit if key format and
 * longest TTL are the same, and each has a list such that any majorities of the two lists meet. A
 * node is the same for both if it has the same name, or if the other client's line is on it with
 * its number.
 *
 * These clients are not noticed:
 *   - clients that share no server, or use different databases of it;
 *   - named users whose key formats differ; a named user and the default user, unless the key
 *     format is %s;
 *   - clients without a right to scripts, and other libraries. */
#ifndef RLK_REDIS_MISMATCH_RULES_H
#define RLK_REDIS_MISMATCH_RULES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "../core/ports.h"

/* ---- The line -------------------------------------------------------------------------------- */

#define RLK_USED_NAME_MAX 72
#define RLK_USED_FORMAT_MAX 160
/* Twice the nodes, since each may be in both lists. */
#define RLK_USED_MAX (16 + RLK_USED_FORMAT_MAX + 2 * RLK_NODES_MAX * (RLK_USED_NAME_MAX + 1))

struct rlk_word {
	const char *at; /* Points into the line. */
	size_t len;
};

struct rlk_used_node {
	struct rlk_word name;
	uint8_t listed; /* Bit 0: in the first list; bit 1: in the second one. */
};

struct rlk_used {
	uint32_t max_ttl_ms;
	struct rlk_word key_format;
	unsigned node_count;
	struct rlk_used_node nodes[RLK_NODES_MAX]; /* Each once, in the order of the line. */
};

bool rlk_word_is(struct rlk_word a, struct rlk_word b);

/* Begin a line. Returns where it ends. */
char *rlk_used_begin(char *line, uint32_t max_ttl_ms, const char *key_format);
/* Add a node to it. @before: ' ' for the first one, '|' for the first of the second list, else ','.
 * @host: the name of this machine, of plain characters. */
char *rlk_used_add(char *end, char before, const char *address, const char *host);

/* False: @line does not have this format. */
bool rlk_used_read(struct rlk_used *used, const char *line, size_t len);

/* ---- Do two clients fit? --------------------------------------------------------------------- */

/* Can a client with other settings hold a lock that this one holds, too?
 *
 * Not if both use the same key format, and each has a list such that the majorities of the two
 * always meet. So a list of three fits the same three and a fourth server, and it fits a client
 * that has this list and a new one.
 *
 * Two clients may know one server by different names. So the line that a client leaves on a server
 * says which number that server has in the client's list. */

/* Of a client, as "web2 (backup.sh, process 4711 of bob)". */
#define RLK_WHO_MAX 256

/* Clients that have left the same line, as found on our nodes. */
struct rlk_other {
	struct rlk_used used;
	char who[RLK_WHO_MAX]; /* The one that was seen last. */
	/* For each of our nodes, by its number in our line less 1: its number in the other client's
	 * list; 0: the other client's line is not on that node. */
	uint8_t number[RLK_NODES_MAX];
	/* A bit for each of our nodes where the other client's line cannot be expected yet: these
	 * nodes may be in its list under another name. */
	uint32_t open;
};

enum rlk_match { RLK_MATCHES, RLK_MAY_MATCH, RLK_MISMATCHES };

/* Turn @name, "host=web2/pid=4711/user=bob/for=backup.sh/id=...", into words for people. */
void rlk_other_name(char who[RLK_WHO_MAX], struct rlk_word name);

/* Do the two clients fit? If not, write a line for each difference to @words, as many whole lines
 * as have room. */
enum rlk_match rlk_mismatch(const struct rlk_used *ours, const struct rlk_other *other, char *words,
			    size_t size);
/* Is there something to report about the other client? If so, write it to @words. A client that
 * acquires locks objects only to a mismatch, so that it works during a change of servers. With
 * @checks, as for "redlock status", it also objects to lists that fit but are not the same: that
 * client is at another step of the change. */
bool rlk_objection(const struct rlk_used *ours, const struct rlk_other *other, bool checks,
		   char *words, size_t size);

#endif
