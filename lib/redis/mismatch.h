/* mismatch.h - can a client with other settings hold a lock that this one holds, too? pure.
 *
 * Not if both use the same key format, and each has a list such that the majorities of the two
 * always meet. So a list of three fits the same three and a fourth server, and it fits a client
 * that has this list and a new one.
 *
 * Two clients may know one server by different names. So the line that a client leaves on a server
 * says which number that server has in the client's list. */
#ifndef RLK_MISMATCH_H
#define RLK_MISMATCH_H

#include "used.h"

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
