/* mismatch_rules.h - writes, parses and compares the settings that clients record on the servers.
 * These functions perform no I/O.
 *
 * A client's maximum TTL, key format and lists of nodes are its *profile*, whose text
 * docs/protocol.md defines:
 *
 *   60000 lock:%25s lock1:6379,lock2:6379,lock3:6379|lock4:6379,lock5:6379,lock6:6379 */
#ifndef RLK_REDIS_MISMATCH_RULES_H
#define RLK_REDIS_MISMATCH_RULES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "../core/lists.h"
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
	bool is_quiet; /* Its settings may differ intentionally, so they cause no warning. */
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
	/* Likewise, the other profile's lists in which recent records have that node. */
	uint8_t listed[RLK_NODES_MAX];
	/* A bit for each of our nodes that has no room for all records that are in use. */
	uint32_t crowded;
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
	RLK_DIFFERENT_STEP = 8
};

/* Formats an identity, such as "host=web2/pid=4711/user=bob/for=backup.sh/id=...", for messages. */
void rlk_other_name(char who[RLK_WHO_MAX], struct rlk_word name);

/* Sets @listed to the lists of @other that each node of our profile is in, as far as that is known,
 * and @sizes to the lengths of those lists. */
void rlk_other_lists(const struct rlk_profile *ours, const struct rlk_other *other,
		     uint8_t listed[RLK_NODES_MAX], uint8_t sizes[RLK_LISTS_MAX]);

/* Returns a bit mask of enum rlk_difference, or 0 if no difference is certain. RLK_DIFFERENT_STEP
 * is reported only if @strict is set, as for "redlock status", because clients that acquire locks
 * must keep working during a change of servers. */
unsigned rlk_mismatch(const struct rlk_profile *ours, const struct rlk_other *other, bool strict);
/* Returns the difference that explains why @other has hindered a round. */
enum rlk_difference rlk_mismatch_to_blame(const struct rlk_profile *ours,
					  const struct rlk_other *other);
/* Writes a one-line message about one of the differences. */
void rlk_mismatch_describe(const struct rlk_profile *ours, const struct rlk_other *other,
			   enum rlk_difference difference, char text[RLK_DIFFERENCE_TEXT_MAX]);

#endif
