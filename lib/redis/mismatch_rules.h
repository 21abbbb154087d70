/* mismatch_rules.h - the settings that clients record on the servers, and the rules for comparing
 * them. These functions perform no I/O.
 *
 * Two clients can hold one lock at the same time if their lists of nodes share no majority, or if
 * their key formats or maximum TTLs differ. These three settings are a client's profile:
 *
 *   60000 lock:%25s lock1:6379,lock2:6379,lock3:6379|lock4:6379,lock5:6379,lock6:6379
 *
 * The maximum TTL is in milliseconds, and '|' precedes a second list of nodes. Letters, digits and
 * -_.:/ are written literally, as are {} in a key format and []@% in a node's name. Any other byte
 * is written as %XX. Because a Unix socket or a loopback address refers to a different server on
 * each machine, it is followed by '@' and the host name, and every loopback address is written as
 * localhost. A name longer than 72 characters, or a key format longer than 160, is truncated to
 * that length and ends in '~' and a digest (FNV-1a, 8 hex digits). A profile contains no password.
 *
 * A Sentinel group or a Cluster is named after the host of its URL that sorts first, as in
 * s1:26379/main or c1:6379/cluster. On a Cluster, two more rules apply:
 *
 *   - The key format includes the hash tag that the library inserts for that voter.
 *   - The name of a third voter has the prefix "voter3/", which does not count towards its length.
 *
 * A client that ignores mismatches still records its profile if it uses a Cluster or the restart
 * guard, but with a leading zero. Only its number of voters is compared.
 *
 * Each client records its profile on every server, and reads the records of the other clients. The
 * login script does this if it receives four optional arguments:
 *
 *   1. The position of this server in the client's list, starting at 1, then a space and the
 *      profile. If this argument is empty, the script only reads.
 *   2. The client's identity, such as host=web1/pid=4711/... (see identity.h).
 *   3. The key for the records. This is redlock:incarnation:clients for the default user, unless
 *      the server is in cluster mode. If the argument is empty, or the user may not write that key,
 *      the script appends ":clients" to the incarnation key instead. That key gets a record in any
 *      case, with a leading zero if it is the second one.
 *   4. 1 if the server can evict keys, and otherwise 0.
 *
 * The key is a string that expires 24 hours after the last write, or never if the server can evict
 * keys. It holds up to eight records, one per line, with the most recently seen first. Clients with
 * the same position and profile share a record. Its times are in microseconds on the server's
 * clock:
 *
 *   <first seen> <last seen> <position> <profile> <identity>
 *
 * The script appends two elements to its reply: the time at which this client's record was first
 * seen, which is the current time for a new record, and the other records. A final line "?" means
 * that some records may be missing.
 *
 * A connected client refreshes its record with the script "clients" after a third of its maximum
 * TTL, but at least every 20 seconds. That script has the same four arguments, and returns the
 * server's time followed by the same two elements. A record is ignored once it has not been seen
 * for its own maximum TTL, plus the allowance for clock drift.
 *
 * A mismatch cannot be detected:
 *   - between clients that share no server, or use different databases on it;
 *   - between named users with different key formats, or between a named user and the default user
 *     unless the key format is %s;
 *   - with clients that lack permission to run scripts, or that use another library. */
#ifndef RLK_REDIS_MISMATCH_RULES_H
#define RLK_REDIS_MISMATCH_RULES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "../core/ports.h"

/* ---- Profiles -------------------------------------------------------------------------------- */

#define RLK_PROFILE_NAME_MAX 72
#define RLK_PROFILE_FORMAT_MAX 160
#define RLK_PROFILE_THIRD_VOTER "voter3/"
#define RLK_PROFILE_NODE_MAX (RLK_PROFILE_NAME_MAX + sizeof RLK_PROFILE_THIRD_VOTER)
/* Each node is counted twice, because it may be in both lists. */
#define RLK_PROFILE_MAX (16 + RLK_PROFILE_FORMAT_MAX + 2 * RLK_PROFILE_NODE_MAX * RLK_NODES_MAX)

/* A part of a longer string. It is not terminated. */
struct rlk_word {
	const char *at;
	size_t len;
};

struct rlk_profile_node {
	struct rlk_word name;
	uint8_t listed; /* Bit 0 is set if the node is in the first list, bit 1 for the second. */
};

/* A parsed profile, which points into its text. */
struct rlk_profile {
	/* Compare only the voters, because other settings may differ intentionally. */
	bool only_voters;
	uint32_t max_ttl_ms;
	struct rlk_word key_format;
	unsigned node_count;
	struct rlk_profile_node nodes[RLK_NODES_MAX]; /* In order, without duplicates. */
};

bool rlk_word_is(struct rlk_word a, struct rlk_word b);

/* Writes the start of a profile to @line, and returns the end of the text. */
char *rlk_profile_begin(char *line, uint32_t max_ttl_ms, const char *key_format);
/* Appends a node, and returns the new end. The separator @before is ' ' for the first node, '|' for
 * the first node of the second list, and ',' otherwise. @host is the name of this machine, already
 * percent-encoded. */
char *rlk_profile_add(char *end, char before, const char *address, const char *host);
/* Like rlk_profile_add(), for the third voter of a Cluster. */
char *rlk_profile_add_third_voter(char *end, char before, const char *address, const char *host);
/* Returns @key_format as it is written in a profile. The result points into @buffer. */
struct rlk_word rlk_profile_format(char buffer[RLK_PROFILE_FORMAT_MAX + 1], const char *key_format);

/* Parses a profile. Returns false if @line is malformed. */
bool rlk_profile_read(struct rlk_profile *profile, const char *line, size_t len);

/* ---- Comparing two clients ------------------------------------------------------------------- */

/* The size of a client's description, such as "web2 (backup.sh, process 4711 of bob)". */
#define RLK_WHO_MAX 256
#define RLK_DIFFERENCE_TEXT_MAX 1536

/* What our nodes have recorded about the clients that share one profile.
 *
 * Two clients may know a server by different names, so nodes are matched by the position in the
 * record that was found on them, and only then by name. */
struct rlk_other {
	struct rlk_profile profile;
	char who[RLK_WHO_MAX]; /* Describes the client that was seen last. */
	/* For each node in our profile, its position in the other profile, starting at 1, or 0 if
	 * the node has no record of that profile. */
	uint8_t number[RLK_NODES_MAX];
	/* A bit for each of our nodes on which a missing record proves nothing yet. The other
	 * client may be using such a node under another name. */
	uint32_t uncertain;
};

enum rlk_difference {
	/* The clients have no pair of lists whose majorities always overlap. For example, three
	 * nodes are compatible with the same three plus a fourth, but not with two more. */
	RLK_DIFFERENT_NODES = 1,
	RLK_DIFFERENT_KEY_FORMAT = 2,
	RLK_DIFFERENT_MAX_TTL = 4,
	/* The profiles are compatible, but the lists are not identical, so the clients are at
	 * different steps of a change of servers. */
	RLK_DIFFERENT_STEP = 8,
	/* Replaces RLK_DIFFERENT_NODES if one client has three voters in a Cluster, and the other
	 * has only one of them. */
	RLK_DIFFERENT_VOTERS = 16
};

/* Formats an identity, such as "host=web2/pid=4711/user=bob/for=backup.sh/id=...", for messages. */
void rlk_other_name(char who[RLK_WHO_MAX], struct rlk_word name);

/* Returns a bit mask of enum rlk_difference, or 0 if no difference is certain. RLK_DIFFERENT_STEP
 * is reported only if @strict is set, as for "redlock status", because clients that acquire locks
 * must keep working during a change of servers. */
unsigned rlk_mismatch(const struct rlk_profile *ours, const struct rlk_other *other, bool strict);
/* Writes a one-line message about one of the differences that rlk_mismatch() has returned. */
void rlk_mismatch_describe(const struct rlk_profile *ours, const struct rlk_other *other,
			   enum rlk_difference difference, char text[RLK_DIFFERENCE_TEXT_MAX]);

#endif
