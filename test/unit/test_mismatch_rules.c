/* test_mismatch_rules.c - which settings fit each other, and what is said of those that do not. */
#include <stdio.h>
#include <string.h>

#include "redis/mismatch_rules.h"
#include "suite.h"

#define NAME "host=web2/pid=4711/user=bob/for=backup.sh/id=ghijklmnop"
#define WHO "web2 (backup.sh, process 4711 of bob)"

static struct rlk_other other;
static char words[2048];

static struct rlk_profile profile_of(const char *line)
{
	struct rlk_profile profile;

	ck_assert_msg(rlk_profile_read(&profile, line, strlen(line)), "%s", line);
	return profile;
}

/* Ours, and then a client that has left its line on none of our nodes but by name. */
static unsigned meet(const char *ours, const char *theirs)
{
	struct rlk_profile profile = profile_of(ours);

	other.profile = profile_of(theirs);
	rlk_other_name(other.who, (struct rlk_word){NAME, strlen(NAME)});
	unsigned found = rlk_mismatch(&profile, &other, false);

	words[0] = '\0';
	if (found != 0) {
		rlk_mismatch_describe(&profile, &other, found & -found, words); /* The first one. */
	}
	return found;
}

static const struct {
	const char *ours, *theirs;
	unsigned match;
} lists[] = {
	{"a,b,c", "a,b,c", 0},
	{"a,b,c", "c,a,b", 0},
	{"a,b,c", "a,b,c,d", 0},
	{"a,b,c", "a,b,c,d,e", RLK_DIFFERENT_NODES},
	{"a,b,c", "a,b,d", RLK_DIFFERENT_NODES},
	{"a,b,c,d,e", "a,b,c,d,f", RLK_DIFFERENT_NODES},
	{"a,b,c,d", "a,b,c,e", 0},
	{"a", "a,b", 0},
	{"a", "a,b,c", RLK_DIFFERENT_NODES},
	/* From one list to another, step by step. */
	{"a,b,c", "a,b,c|d,e,f", 0},
	{"a,b,c|d,e,f", "d,e,f", 0},
	{"a,b,c", "d,e,f", RLK_DIFFERENT_NODES},
	{"a,b,c|a,d,e", "a,d,e", 0},
	{"a,b,c|a,d,e", "a,d,f", RLK_DIFFERENT_NODES},
	{"a,b,c|d,e,f", "d,e,f|g,h,i", 0},
};

TEST(lists_fit_if_majorities_of_one_of_each_client_always_meet)
{
	char ours[64], theirs[64];

	for (size_t i = 0; i < COUNT(lists); i++) {
		(void)snprintf(ours, sizeof ours, "60000 %%25s %s", lists[i].ours);
		(void)snprintf(theirs, sizeof theirs, "60000 %%25s %s", lists[i].theirs);
		ck_assert_msg(meet(ours, theirs) == lists[i].match, "%s and %s: %s", ours, theirs,
			      words);
		ck_assert_msg(meet(theirs, ours) == lists[i].match, "%s and %s: %s", theirs, ours,
			      words);
		ck_assert_int_eq(words[0] == '\0', lists[i].match != RLK_DIFFERENT_NODES);
	}
}

#define THREE "a,b,voter3/c"

static const struct {
	const char *ours, *theirs;
	unsigned match;
} voters[] = {
	{"9 k a", "9 k " THREE, RLK_DIFFERENT_NODES},
	{"9 k a,x,y", "9 k " THREE, RLK_DIFFERENT_NODES},
	{"9 k x|a", "9 k " THREE, RLK_DIFFERENT_NODES},
	{"9 k a", "9 k a|" THREE, 0},
	{"9 k " THREE, "9 k a|" THREE, 0},
	{"9 k " THREE, "9 k a,x,voter3/y", 0},
	{"9 k x", "9 k x,y,z|" THREE, RLK_DIFFERENT_NODES},
	{"9 k a", "9 k a,b,s:1/cluster-3", RLK_DIFFERENT_NODES},
	/* A client that ignores mismatches causes no warning. */
	{"08 j a", "9 k " THREE, 0},
	{"08 j a", "9 k a,b,c", 0},
};

TEST(one_common_voter_shows_that_two_clients_have_the_same_three)
{
	for (size_t i = 0; i < COUNT(voters); i++) {
		ck_assert_msg(meet(voters[i].ours, voters[i].theirs) == voters[i].match, "row %zu",
			      i);
		ck_assert_msg(meet(voters[i].theirs, voters[i].ours) == voters[i].match, "row %zu",
			      i);
	}
}

/* Clients of 1.0 recognize three voters by this prefix. */
TEST(a_third_voter_keeps_its_prefix_even_if_its_name_is_truncated)
{
	char line[256], address[200] = "";

	memset(address, 'h', sizeof address - 1);
	rlk_profile_add_third_voter(line, ',', address, "web1");
	ck_assert_mem_eq(line, ",voter3/hhh", strlen(",voter3/hhh"));
	ck_assert_uint_eq(strlen(line), strlen(",voter3/") + RLK_PROFILE_NAME_MAX);
}

#define NODES ": their majorities need not overlap. Next: give all clients the same list of nodes"

static const struct {
	const char *ours, *theirs, *words;
} differences[] = {
	{"60000 %25s a,b,c", "60000 %25s a,b,c,d,e",
	 WHO " uses 5 nodes, and this client 3 of them" NODES},
	{"60000 %25s a,b,c,d,e", "60000 %25s a,b,c",
	 WHO " uses 3 of the 5 nodes of this client" NODES},
	{"60000 %25s r1:1,r2:1,r3:1", "60000 %25s r1:1,r2:1,r4:1",
	 WHO " has r4:1 in its list in place of r3:1" NODES},
	{"60000 %25s a,b,localhost:1@x", "60000 %25s a,b,localhost:1@web2",
	 WHO " has localhost:1 of web2 in its list in place of localhost:1 of x" NODES},
	{"60000 %25s a,b,c,d,e", "60000 %25s a,b,c,f,g",
	 WHO " has f and g in its list in place of d and e" NODES},
	{"60000 %25s a,b,c,d,e", "60000 %25s a,f,g,h",
	 WHO " uses 4 nodes, and this client 5, and not enough of them are the same" NODES},
	{"60000 %25s a", "60000 lock:%25s a",
	 WHO
	 " uses the key format 'lock:%s', and this client '%s': their locks do not exclude each "
	 "other. Next: give all clients the same key format"},
	{"60000 %25s a", "1500 %25s a",
	 WHO " uses a maximum TTL of 1500 ms, and this client 60 s: their restart guards "
	     "differ. Next: give all clients the same maximum TTL"},
};

TEST(a_mismatch_is_told_with_the_client_the_difference_and_the_next_step)
{
	for (size_t i = 0; i < COUNT(differences); i++) {
		ck_assert_uint_ne(meet(differences[i].ours, differences[i].theirs), 0);
		ck_assert_str_eq(words, differences[i].words);
	}
}

TEST(each_difference_has_a_bit)
{
	const char *ours = "60000 %25s a,b,c";

	ck_assert_uint_eq(meet(ours, "60000 x%25s a,b,c"), RLK_DIFFERENT_KEY_FORMAT);
	ck_assert_uint_eq(meet(ours, "1000 %25s a,b,c"), RLK_DIFFERENT_MAX_TTL);
	ck_assert_uint_eq(meet(ours, "1000 x%25s a,d,e"),
			  RLK_DIFFERENT_NODES | RLK_DIFFERENT_KEY_FORMAT | RLK_DIFFERENT_MAX_TTL);
}

TEST(a_server_is_the_same_under_another_name_if_their_line_is_there)
{
	memset(other.number, 0, sizeof other.number);
	other.number[0] = 3;
	other.number[1] = 1;
	other.number[2] = 2;
	ck_assert_int_eq(meet("60000 %25s a,b,c", "60000 %25s x,y,z"), 0);
	/* And another one under the same name. */
	other.number[0] = 2;
	other.number[1] = other.number[2] = 0;
	ck_assert_int_eq(meet("60000 %25s a,b,c", "60000 %25s a,b,c"), RLK_DIFFERENT_NODES);
}

TEST(nothing_is_said_while_one_of_our_nodes_may_be_theirs_under_another_name)
{
	other.number[0] = 1;
	other.uncertain = 6;
	ck_assert_int_eq(meet("60000 %25s a,b,c", "60000 %25s x,y,z"), 0);
	other.uncertain = 0;
	ck_assert_int_eq(meet("60000 %25s a,b,c", "60000 %25s x,y,z"), RLK_DIFFERENT_NODES);
	/* Whatever they turn out to be, these majorities need not meet. */
	other.uncertain = 6;
	ck_assert_int_eq(meet("60000 %25s a,b,c", "60000 %25s x,y,z,v,w"), RLK_DIFFERENT_NODES);
}

TEST(the_check_of_a_change_compares_servers_and_not_their_names_or_order)
{
	struct rlk_profile ours = profile_of("60000 %25s a,b,c|d,e,f");

	memset(&other, 0, sizeof other);
	other.profile = profile_of("60000 %25s f,e,d|c,b,x");
	ck_assert_uint_eq(rlk_mismatch(&ours, &other, true), RLK_DIFFERENT_STEP);
	rlk_mismatch_describe(&ours, &other, RLK_DIFFERENT_STEP, words);
	ck_assert_ptr_nonnull(strstr(words, "lacks the old list"));
	other.number[0] = 6; /* Their x is our a. */
	ck_assert_uint_eq(rlk_mismatch(&ours, &other, true), 0);
	/* No doubt about names hides a missing list. */
	memset(&other, 0, sizeof other);
	other.profile = profile_of("60000 %25s x,y,z");
	other.uncertain = ~UINT32_C(0);
	ck_assert_uint_eq(rlk_mismatch(&ours, &other, true), RLK_DIFFERENT_STEP);
	ck_assert_uint_eq(rlk_mismatch(&ours, &other, false), 0);
}

/* Our nodes are a, b and c. Each string of digits has one for each of them. */
static const struct {
	const char *theirs;
	const char *number, *recent, *crowded; /* As in struct rlk_other; recent is its listed. */
	const char *listed;
	uint8_t sizes[RLK_LISTS_MAX];
} shared[] = {
	/* Without records, equal names decide. */
	{"c,d,e", "000", "000", "000", "001", {3, 0}},
	{"x", "000", "000", "000", "000", {1, 0}},
	{"a,x,y|a,b,z,v,w", "000", "000", "000", "320", {3, 5}},
	/* A recent record shows a server under another name, and overrides an equal name. */
	{"x,y,z", "310", "110", "000", "110", {3, 0}},
	{"x|y", "021", "021", "000", "021", {1, 1}},
	{"a,b,c", "200", "100", "000", "101", {3, 0}},
	/* A server that has a record for each list is in both. */
	{"x|y", "100", "300", "000", "300", {1, 1}},
	/* An old record proves nothing, and neither does a position beyond the list. */
	{"x,y,z", "123", "100", "000", "100", {3, 0}},
	{"x,b,z", "010", "000", "000", "010", {3, 0}},
	{"x,y,z", "400", "100", "000", "000", {3, 0}},
	/* Each of their nodes counts once. */
	{"x,y,z", "110", "110", "000", "010", {3, 0}},
	/* A crowded server is taken for the one at the same position in a list of the same length,
	 * unless that one has been found elsewhere. */
	{"x,y,z", "100", "100", "010", "110", {3, 0}},
	{"x,y,z", "200", "100", "011", "101", {3, 0}},
	{"x,y,z,v", "100", "100", "011", "100", {4, 0}},
};

TEST(the_lists_of_another_client_are_found_among_our_nodes)
{
	struct rlk_profile ours = profile_of("9 k a,b,c");
	uint8_t listed[RLK_NODES_MAX], sizes[RLK_LISTS_MAX];
	char theirs[64];

	for (size_t i = 0; i < COUNT(shared); i++) {
		(void)snprintf(theirs, sizeof theirs, "9 k %s", shared[i].theirs);
		other = (struct rlk_other){.profile = profile_of(theirs)};
		for (unsigned node = 0; node < ours.node_count; node++) {
			other.number[node] = (uint8_t)(shared[i].number[node] - '0');
			other.listed[node] = (uint8_t)(shared[i].recent[node] - '0');
			other.crowded |= (uint32_t)(shared[i].crowded[node] - '0') << node;
		}
		rlk_other_lists(&ours, &other, listed, sizes);
		for (unsigned node = 0; node < ours.node_count; node++) {
			ck_assert_msg(listed[node] == shared[i].listed[node] - '0',
				      "row %zu: node %u is in %d", i, node, listed[node]);
		}
		ck_assert_msg(memcmp(sizes, shared[i].sizes, sizeof sizes) == 0, "row %zu", i);
	}
}

TEST(the_maximum_ttl_is_blamed_only_if_it_is_longer_and_the_lists_fit)
{
	struct rlk_profile ours = profile_of("9 k a,b,c");

	other = (struct rlk_other){.profile = profile_of("10 k a,b,c,d")};
	ck_assert_int_eq(rlk_mismatch_to_blame(&ours, &other), RLK_DIFFERENT_MAX_TTL);
	other.profile = profile_of("10 k c,d,e");
	ck_assert_int_eq(rlk_mismatch_to_blame(&ours, &other), RLK_DIFFERENT_NODES);
	other.profile = profile_of("8 k a,b,c");
	ck_assert_int_eq(rlk_mismatch_to_blame(&ours, &other), RLK_DIFFERENT_NODES);
}

TEST(a_line_is_read_as_it_was_written)
{
	char line[RLK_PROFILE_MAX], *end = rlk_profile_begin(line, 60000, "my lock\n%s");
	struct rlk_profile profile;

	end = rlk_profile_add(end, ' ', "127.0.0.1:6379", "web1");
	end = rlk_profile_add(end, ',', "/run/redis, one|two.sock", "web1");
	end = rlk_profile_add(end, '|', "[fe80::1]:6379", "web1");
	rlk_profile_add(end, ',', "127.0.0.1:6379", "web1");
	ck_assert_str_eq(line, "60000 my%20lock%0A%25s localhost:6379@web1,"
			       "/run/redis%2C%20one%7Ctwo.sock@web1|[fe80::1]:6379,"
			       "localhost:6379@web1");
	profile = profile_of(line);
	ck_assert_uint_eq(profile.max_ttl_ms, 60000);
	ck_assert_uint_eq(profile.node_count, 3);
	ck_assert_uint_eq(profile.nodes[0].listed, 3);
	ck_assert_uint_eq(profile.nodes[1].listed, 1);
	ck_assert_uint_eq(profile.nodes[2].listed, 2);
}

TEST(the_longest_settings_fit_into_a_line)
{
	char line[RLK_PROFILE_MAX], format[1025], address[300], *end;
	struct rlk_profile profile;

	memset(format, '\n', sizeof format - 1);
	format[sizeof format - 1] = '\0';
	end = rlk_profile_begin(line, UINT32_MAX, format);
	for (unsigned i = 0; i < 2 * RLK_NODES_MAX; i++) {
		memset(address, 'x', sizeof address - 1);
		(void)snprintf(address + 260, sizeof address - 260, "%u", i % RLK_NODES_MAX);
		end = rlk_profile_add(end,
				      i == RLK_NODES_MAX ? '|'
				      : i == 0		 ? ' '
							 : ',',
				      address, "");
	}
	ck_assert_int_lt(end - line, (int)sizeof line);
	profile = profile_of(line);
	ck_assert_uint_eq(profile.node_count, RLK_NODES_MAX);
	ck_assert_uint_eq(profile.nodes[31].listed, 3);
}

static const char *const wrong[] = {
	"",
	"60000",
	"60000 %25s",
	"60000 %25s ",
	"0 %25s a",
	"x %25s a",
	"99999999999 %25s a",
	"60000 %25s a,,b",
	"60000 %25s a|b|c",
	"60000  a",
	"60000 %25s |a",
	/* NOLINTNEXTLINE(*-missing-comma): one long line. */
	"60000 %25s "
	"1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20,21,22,23,24,25,26,27,28,29,30,31,"
	"32,33",
};

TEST(what_is_no_such_line_is_left_alone)
{
	struct rlk_profile profile;

	for (size_t i = 0; i < COUNT(wrong); i++) {
		ck_assert_msg(!rlk_profile_read(&profile, wrong[i], strlen(wrong[i])), "%s",
			      wrong[i]);
	}
}

TEST(what_others_have_written_ends_no_line_and_colours_no_terminal)
{
	static const char name[] = "host=%0Aweb%1B[31m/pid=1/user=%C3%A4/for=a%2Fb";

	rlk_other_name(other.who, (struct rlk_word){name, sizeof name - 1});
	ck_assert_str_eq(other.who, "?web?[31m (a/b, process 1 of ?\?)");
	rlk_other_name(other.who, (struct rlk_word){"", 0});
	ck_assert_str_eq(other.who, "another client");
}

SUITE("mismatch", NULL, NULL)
