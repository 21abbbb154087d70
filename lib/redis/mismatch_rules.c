/* mismatch_rules.c - writes, parses and compares the profiles of clients, and describes their
 * differences. It performs no I/O. */
#include "mismatch_rules.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "../messages/append.h"
#include "../parse/percent.h"
#include "../parse/words.h"

#define TEXT_MAX 1024 /* The maximum length of a key format. Addresses are shorter. */
#define DIGEST_LEN 9
#define NOWHERE RLK_NODES_MAX
/* At most this many replaced servers are named. */
#define NAMED_MAX 2

bool rlk_word_is(struct rlk_word a, struct rlk_word b)
{
	return a.len == b.len && memcmp(a.at, b.at, a.len) == 0;
}

/* ---- Writing a profile ----------------------------------------------------------------------- */

static uint32_t digest(const char *text)
{
	uint32_t hash = 2166136261; /* FNV-1a. */

	for (; *text != '\0'; text++) {
		hash = (hash ^ (unsigned char)*text) * 16777619;
	}
	return hash;
}

static char *add_word(char *end, const char *text, size_t max_len, const char *plain)
{
	char word[3 * TEXT_MAX + 1];
	size_t len = (size_t)(rlk_percent_write(word, text, TEXT_MAX, plain) - word);

	if (len <= max_len) {
		memcpy(end, word, len + 1);
		return end + len;
	}
	return end +
	       sprintf(end, "%.*s~%08" PRIx32, (int)(max_len - DIGEST_LEN), word, digest(text));
}

struct rlk_word rlk_profile_format(char buffer[RLK_PROFILE_FORMAT_MAX + 1], const char *key_format)
{
	const char *end = add_word(buffer, key_format, RLK_PROFILE_FORMAT_MAX, "-_.:/{}");

	return (struct rlk_word){buffer, (size_t)(end - buffer)};
}

char *rlk_profile_begin(char *line, uint32_t max_ttl_ms, const char *key_format)
{
	line += sprintf(line, "%" PRIu32 " ", max_ttl_ms);
	return line + rlk_profile_format(line, key_format).len;
}

static bool is_loopback(const char *address)
{
	return rlk_starts_with(address, "127.") || rlk_starts_with(address, "localhost:") ||
	       rlk_starts_with(address, "[::1]:");
}

static char *add_name(char *end, const char *address, const char *host)
{
	char name[TEXT_MAX];
	const char *shown = name;

	if (is_loopback(address)) {
		snprintf(name, sizeof name, "localhost%s@%s", strrchr(address, ':'), host);
	} else if (address[0] == '/') {
		snprintf(name, sizeof name, "%s@%s", address, host);
	} else {
		shown = address;
	}
	return add_word(end, shown, RLK_PROFILE_NAME_MAX, "-_.:/[]@%");
}

char *rlk_profile_add(char *end, char before, const char *address, const char *host)
{
	*end = before;
	return add_name(end + 1, address, host);
}

char *rlk_profile_add_third_voter(char *end, char before, const char *address, const char *host)
{
	return add_name(end + sprintf(end, "%c" RLK_PROFILE_THIRD_VOTER, before), address, host);
}

/* ---- Parsing a profile ----------------------------------------------------------------------- */

/* Returns the word at *@at, and advances *@at past the word and its delimiter. */
static struct rlk_word next_word(const char **at, const char *end, const char *delimiters)
{
	struct rlk_word word = {.at = *at};

	while (*at < end && strchr(delimiters, **at) == NULL) {
		++*at;
	}
	word.len = (size_t)(*at - word.at);
	*at += *at < end;
	return word;
}

static bool read_number(struct rlk_word word, uint32_t *number)
{
	uint64_t n = 0;
	size_t i;

	for (i = 0; i < word.len && word.at[i] >= '0' && word.at[i] <= '9' && n < UINT32_MAX; i++) {
		n = 10 * n + (uint64_t)(word.at[i] - '0');
	}
	*number = (uint32_t)n;
	return n > 0 && n <= UINT32_MAX && i == word.len;
}

static unsigned find_name(const struct rlk_profile *profile, struct rlk_word name)
{
	unsigned i = 0;

	while (i < profile->node_count && !rlk_word_is(profile->nodes[i].name, name)) {
		i++;
	}
	return i < profile->node_count ? i : NOWHERE;
}

static bool add_node(struct rlk_profile *profile, struct rlk_word name, uint8_t list)
{
	unsigned i = find_name(profile, name);

	if (name.len == 0 || (i == NOWHERE && profile->node_count == RLK_NODES_MAX)) {
		return false;
	}
	if (i == NOWHERE) {
		i = profile->node_count++;
		profile->nodes[i] = (struct rlk_profile_node){.name = name};
	}
	profile->nodes[i].listed |= list;
	return true;
}

bool rlk_profile_read(struct rlk_profile *profile, const char *line, size_t len)
{
	const char *at = line, *end = line + len;
	uint8_t list = 1;

	memset(profile, 0, sizeof *profile);
	if (!read_number(next_word(&at, end, " "), &profile->max_ttl_ms)) {
		return false;
	}
	profile->is_quiet = line[0] == '0';
	profile->key_format = next_word(&at, end, " ");
	while (at < end) {
		struct rlk_word name = next_word(&at, end, ",|");

		if (!add_node(profile, name, list) || list > 2) {
			return false;
		}
		list = (uint8_t)(list << (at < end && name.at[name.len] == '|'));
	}
	return profile->key_format.len > 0 && profile->node_count > 0;
}

/* ---- Decoding text for messages -------------------------------------------------------------- */

/* Text from other clients is untrusted, so line breaks and terminal escapes are replaced. */
static void read_word(struct rlk_word word, char *text, size_t size)
{
	rlk_percent_read(word.at, word.at + word.len, text, size);
	for (; *text != '\0'; text++) {
		if (*text < ' ' || *text > '~') {
			*text = '?';
		}
	}
}

/* Copies the value that follows @key in the identity @name, up to the next '/'. */
static void read_part(struct rlk_word name, const char *key, char *text, size_t size)
{
	const char *at = name.at, *end = name.at + name.len, *slash;
	size_t len = strlen(key);

	text[0] = '\0';
	while (at < end) {
		slash = memchr(at, '/', (size_t)(end - at));
		slash = slash != NULL ? slash : end;
		if ((size_t)(slash - at) > len && memcmp(at, key, len) == 0) {
			read_word((struct rlk_word){at + len, (size_t)(slash - at) - len}, text,
				  size);
			return;
		}
		at = slash + 1;
	}
}

void rlk_other_name(char who[RLK_WHO_MAX], struct rlk_word name)
{
	char host[65], pid[16], user[33], purpose[65];

	read_part(name, "host=", host, sizeof host);
	read_part(name, "pid=", pid, sizeof pid);
	read_part(name, "user=", user, sizeof user);
	read_part(name, "for=", purpose, sizeof purpose);
	if (host[0] == '\0' || pid[0] == '\0') {
		snprintf(who, RLK_WHO_MAX, "another client");
		return;
	}
	snprintf(who, RLK_WHO_MAX, "%s (%s, process %s of %s)", host, purpose, pid, user);
}

/* ---- Matching the nodes of two clients ------------------------------------------------------- */

/* For each node of one client, its position in the other client's list, or NOWHERE. The position
 * that the other client has recorded on a server takes precedence over equal names. */
struct pairs {
	unsigned theirs[RLK_NODES_MAX], ours[RLK_NODES_MAX];
};

static void add_pair(struct pairs *pairs, unsigned ours, unsigned theirs)
{
	if (theirs != NOWHERE && pairs->theirs[ours] == NOWHERE && pairs->ours[theirs] == NOWHERE) {
		pairs->theirs[ours] = theirs;
		pairs->ours[theirs] = ours;
	}
}

/* Returns true if @list consists of the three voters of a Cluster, and sets @voters to them. */
static bool find_voters(const struct rlk_profile *profile, unsigned list,
			unsigned voters[RLK_NODES_MAX])
{
	const size_t len = strlen(RLK_PROFILE_THIRD_VOTER);
	unsigned i, count = 0;

	for (i = 0; i < profile->node_count; i++) {
		voters[count] = i;
		count += profile->nodes[i].listed >> list & 1;
	}
	return count == 3 && profile->nodes[voters[2]].name.len > len &&
	       memcmp(profile->nodes[voters[2]].name.at, RLK_PROFILE_THIRD_VOTER, len) == 0;
}

/* The three voters of a Cluster are always listed together, so one record is conclusive. */
static void pair_voters(const struct rlk_profile *ours, const struct rlk_profile *theirs,
			struct pairs *pairs)
{
	unsigned a[RLK_NODES_MAX], b[RLK_NODES_MAX], lists, i;

	for (lists = 0; lists < 4; lists++) {
		if (find_voters(ours, lists & 1, a) && find_voters(theirs, lists >> 1, b) &&
		    (pairs->theirs[a[0]] == b[0] || pairs->theirs[a[1]] == b[1] ||
		     pairs->theirs[a[2]] == b[2])) {
			for (i = 0; i < 3; i++) {
				add_pair(pairs, a[i], b[i]);
			}
		}
	}
}

static void pair_up(const struct rlk_profile *ours, const struct rlk_other *other,
		    struct pairs *pairs)
{
	unsigned i;

	for (i = 0; i < RLK_NODES_MAX; i++) {
		pairs->theirs[i] = pairs->ours[i] = NOWHERE;
	}
	for (i = 0; i < ours->node_count; i++) {
		if (other->number[i] != 0 && other->number[i] <= other->profile.node_count) {
			pairs->theirs[i] = other->number[i] - 1U;
			pairs->ours[other->number[i] - 1] = i;
		}
	}
	for (i = 0; i < ours->node_count; i++) {
		add_pair(pairs, i, find_name(&other->profile, ours->nodes[i].name));
	}
	pair_voters(ours, &other->profile, pairs);
}

/* An old record may be from a time when the same name led to another server. A crowded server may
 * have dropped the record of a client that has the same servers under names of its own. */
void rlk_other_lists(const struct rlk_profile *ours, const struct rlk_other *other,
		     uint8_t listed[RLK_NODES_MAX], uint8_t sizes[RLK_LISTS_MAX])
{
	const struct rlk_profile *theirs = &other->profile;
	struct rlk_other recent = *other;
	struct pairs pairs;
	unsigned i, at;

	for (i = 0; i < ours->node_count; i++) {
		recent.number[i] = other->listed[i] != 0 ? other->number[i] : 0;
	}
	pair_up(ours, &recent, &pairs);
	for (i = 0; i < ours->node_count; i++) {
		at = pairs.theirs[i];
		if (at != NOWHERE) {
			listed[i] = pairs.ours[at] == i
					    ? theirs->nodes[at].listed | other->listed[i]
					    : 0;
		} else {
			listed[i] = (other->crowded >> i & 1) != 0 && pairs.ours[i] == NOWHERE &&
						    theirs->node_count == ours->node_count
					    ? theirs->nodes[i].listed
					    : 0;
		}
	}
	for (i = sizes[0] = sizes[1] = 0; i < theirs->node_count; i++) {
		sizes[0] += theirs->nodes[i].listed & 1;
		sizes[1] += theirs->nodes[i].listed >> 1;
	}
}

/* ---- The overlap of two lists ---------------------------------------------------------------- */

struct count {
	unsigned ours, theirs; /* Nodes in the list. */
	unsigned common;       /* Nodes that are surely in both lists. */
	unsigned max_common;   /* Nodes that may be in both lists. */
};

static bool is_in(const struct rlk_profile *profile, unsigned i, unsigned list)
{
	return i != NOWHERE && (profile->nodes[i].listed >> list & 1) != 0;
}

static struct count count(const struct rlk_profile *ours, unsigned list,
			  const struct rlk_other *other, unsigned their_list,
			  const struct pairs *pairs)
{
	struct count count = {0};
	unsigned i, open = 0, unknown = 0;

	for (i = 0; i < ours->node_count; i++) {
		if (is_in(ours, i, list)) {
			count.ours++;
			count.common += is_in(&other->profile, pairs->theirs[i], their_list);
			open += pairs->theirs[i] == NOWHERE && (other->uncertain >> i & 1) != 0;
		}
	}
	for (i = 0; i < other->profile.node_count; i++) {
		if (is_in(&other->profile, i, their_list)) {
			count.theirs++;
			unknown += pairs->ours[i] == NOWHERE;
		}
	}
	count.max_common = count.common + (open < unknown ? open : unknown);
	return count;
}

/* Returns the smallest possible overlap of two majorities, if @common nodes are in both lists. */
static int overlap(const struct count *count, unsigned common)
{
	unsigned majorities = rlk_quorum(count->ours) + rlk_quorum(count->theirs);

	return (int)majorities - (int)(count->ours + count->theirs - common);
}

/* ---- Finding and describing conflicts -------------------------------------------------------- */

#define NODES_STEP                                                                                 \
	"their majorities need not overlap. Next: give all clients the same list of nodes"

/* Writes the names of the nodes in @list that the other client lacks, as "a" or "a and b". A local
 * address is followed by its machine, as in "localhost:6379 of web2". */
static void name_unpaired(const struct rlk_profile *profile, unsigned list, const unsigned *pairs,
			  char *text, size_t size)
{
	char name[RLK_PROFILE_NAME_MAX + 1], *at;
	unsigned i;

	text[0] = '\0';
	for (i = 0; i < profile->node_count; i++) {
		if (is_in(profile, i, list) && pairs[i] == NOWHERE) {
			read_word(profile->nodes[i].name, name, sizeof name);
			at = strchr(name, '@');
			if (at != NULL) {
				*at = '\0';
			}
			rlk_append(text, size, "%s%s%s%s", text[0] != '\0' ? " and " : "", name,
				   at != NULL ? " of " : "", at != NULL ? at + 1 : "");
		}
	}
}

/* Returns true if no list of ours can share a majority with a list of the other client. In that
 * case, *@closest identifies the two lists that overlap most: ours in bit 0, and theirs in bit 1.
 */
static bool lists_conflict(const struct rlk_profile *ours, const struct rlk_other *other,
			   const struct pairs *pairs, unsigned *closest)
{
	int best = -2 * RLK_NODES_MAX;
	unsigned pair;

	*closest = 0;
	for (pair = 0; pair < 4; pair++) {
		struct count n = count(ours, pair & 1, other, pair >> 1, pairs);

		if (n.ours == 0 || n.theirs == 0) {
			continue;
		}
		if (overlap(&n, n.max_common) > 0) {
			return false;
		}
		if (overlap(&n, n.common) > best) {
			best = overlap(&n, n.common);
			*closest = pair;
		}
	}
	return true;
}

static void describe_nodes(const struct rlk_profile *ours, unsigned list,
			   const struct rlk_other *other, unsigned their_list,
			   const struct pairs *pairs, char *text, size_t size)
{
	struct count n = count(ours, list, other, their_list, pairs);
	char mine[512], theirs[512];

	name_unpaired(ours, list, pairs->theirs, mine, sizeof mine);
	name_unpaired(&other->profile, their_list, pairs->ours, theirs, sizeof theirs);
	if (n.ours == n.theirs && n.ours - n.common <= NAMED_MAX && mine[0] != '\0' &&
	    theirs[0] != '\0') {
		snprintf(text, size, "%s has %s in its list in place of %s: " NODES_STEP,
			 other->who, theirs, mine);
	} else if (n.common == n.ours) {
		snprintf(text, size, "%s uses %u nodes, and this client %u of them: " NODES_STEP,
			 other->who, n.theirs, n.ours);
	} else if (n.common == n.theirs) {
		snprintf(text, size, "%s uses %u of the %u nodes of this client: " NODES_STEP,
			 other->who, n.theirs, n.ours);
	} else {
		snprintf(text, size,
			 "%s uses %u nodes, and this client %u, and not enough of them are the "
			 "same: " NODES_STEP,
			 other->who, n.theirs, n.ours);
	}
}

static void describe_format(const struct rlk_profile *ours, const struct rlk_other *other,
			    char *text, size_t size)
{
	char mine[RLK_PROFILE_FORMAT_MAX + 1], theirs[RLK_PROFILE_FORMAT_MAX + 1];

	read_word(ours->key_format, mine, sizeof mine);
	read_word(other->profile.key_format, theirs, sizeof theirs);
	snprintf(text, size,
		 "%s uses the key format '%s', and this client '%s': their locks do not exclude "
		 "each other. Next: give all clients the same key format",
		 other->who, theirs, mine);
}

/* Formats a duration, such as "60 s" or "1500 ms". */
static const char *duration(uint32_t ms, char text[24])
{
	bool whole = ms % 1000 == 0;

	snprintf(text, 24, "%" PRIu32 " %s", whole ? ms / 1000 : ms, whole ? "s" : "ms");
	return text;
}

static void describe_ttl(const struct rlk_profile *ours, const struct rlk_other *other, char *text,
			 size_t size)
{
	char mine[24], theirs[24];

	snprintf(text, size,
		 "%s uses a maximum TTL of %s, and this client %s: their restart guards "
		 "differ. Next: give all clients the same maximum TTL",
		 other->who, duration(other->profile.max_ttl_ms, theirs),
		 duration(ours->max_ttl_ms, mine));
}

/* ---- Steps of a change of servers ------------------------------------------------------------ */

#define BOTH_STEP "Next: give all clients both lists before any gets the new list alone"
#define SAME_STEP "Next: give all clients the same list before the next step of the change"

/* Returns true if the two lists may be equal. Nodes that are not identified yet count as equal. */
static bool is_same(const struct rlk_profile *ours, unsigned list, const struct rlk_other *other,
		    unsigned their_list, const struct pairs *pairs)
{
	struct count n = count(ours, list, other, their_list, pairs);

	return n.ours == n.theirs && n.max_common == n.ours;
}

static bool has_two_lists(const struct rlk_profile *profile)
{
	unsigned i = 0;

	while (i < profile->node_count && !is_in(profile, i, 1)) {
		i++;
	}
	return i < profile->node_count;
}

static bool is_at_other_step(const struct rlk_profile *ours, const struct rlk_other *other,
			     const struct pairs *pairs)
{
	bool same[RLK_LISTS_MAX][RLK_LISTS_MAX];
	unsigned i;

	for (i = 0; i < 4; i++) {
		same[i & 1][i >> 1] = is_same(ours, i & 1, other, i >> 1, pairs);
	}
	return !((same[0][0] && same[1][1]) || (same[0][1] && same[1][0]));
}

static bool shares_list(const struct rlk_profile *ours, unsigned list,
			const struct rlk_other *other, const struct pairs *pairs)
{
	return is_same(ours, list, other, 0, pairs) || is_same(ours, list, other, 1, pairs);
}

static void describe_step(const struct rlk_profile *ours, const struct rlk_other *other,
			  const struct pairs *pairs, char *text, size_t size)
{
	if (has_two_lists(ours)) {
		snprintf(text, size, "%s lacks %s of nodes, and other clients may too. " BOTH_STEP,
			 other->who,
			 shares_list(ours, 0, other, pairs)   ? "the new list"
			 : shares_list(ours, 1, other, pairs) ? "the old list"
							      : "both lists");
	} else {
		snprintf(text, size, "%s has %s of nodes, and other clients may too. " SAME_STEP,
			 other->who, has_two_lists(&other->profile) ? "two lists" : "another list");
	}
}

/* ---- All differences ------------------------------------------------------------------------- */

unsigned rlk_mismatch(const struct rlk_profile *ours, const struct rlk_other *other, bool strict)
{
	unsigned differences = 0, closest;
	struct pairs pairs;

	if (ours->is_quiet || other->profile.is_quiet) {
		return 0;
	}
	pair_up(ours, other, &pairs);
	if (lists_conflict(ours, other, &pairs, &closest)) {
		differences |= RLK_DIFFERENT_NODES;
	}
	if (!rlk_word_is(ours->key_format, other->profile.key_format)) {
		differences |= RLK_DIFFERENT_KEY_FORMAT;
	}
	if (ours->max_ttl_ms != other->profile.max_ttl_ms) {
		differences |= RLK_DIFFERENT_MAX_TTL;
	}
	if (strict && differences == 0 && is_at_other_step(ours, other, &pairs)) {
		differences = RLK_DIFFERENT_STEP;
	}
	return differences;
}

enum rlk_difference rlk_mismatch_to_blame(const struct rlk_profile *ours,
					  const struct rlk_other *other)
{
	struct pairs pairs;
	unsigned closest;

	pair_up(ours, other, &pairs);
	return other->profile.max_ttl_ms > ours->max_ttl_ms &&
			       !lists_conflict(ours, other, &pairs, &closest)
		       ? RLK_DIFFERENT_MAX_TTL
		       : RLK_DIFFERENT_NODES;
}

void rlk_mismatch_describe(const struct rlk_profile *ours, const struct rlk_other *other,
			   enum rlk_difference difference, char text[RLK_DIFFERENCE_TEXT_MAX])
{
	struct pairs pairs;
	unsigned closest;

	pair_up(ours, other, &pairs);
	switch (difference) {
	case RLK_DIFFERENT_NODES:
		(void)lists_conflict(ours, other, &pairs, &closest);
		describe_nodes(ours, closest & 1, other, closest >> 1, &pairs, text,
			       RLK_DIFFERENCE_TEXT_MAX);
		break;
	case RLK_DIFFERENT_KEY_FORMAT:
		describe_format(ours, other, text, RLK_DIFFERENCE_TEXT_MAX);
		break;
	case RLK_DIFFERENT_MAX_TTL:
		describe_ttl(ours, other, text, RLK_DIFFERENCE_TEXT_MAX);
		break;
	case RLK_DIFFERENT_STEP:
		describe_step(ours, other, &pairs, text, RLK_DIFFERENCE_TEXT_MAX);
		break;
	}
}
