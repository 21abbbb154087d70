/* test_mismatch_rules.c - which settings fit each other, and what is said of those that do not. */
#include <stdio.h>
#include <string.h>

#include "redis/mismatch_rules.h"
#include "suite.h"

#define NAME "host=web2/pid=4711/user=bob/for=backup.sh/id=ghijklmnop"
#define WHO "web2 (backup.sh, process 4711 of bob)"

static struct rlk_other other;
static char words[2048];

static struct rlk_used used_of(const char *line)
{
	struct rlk_used used;

	ck_assert_msg(rlk_used_read(&used, line, strlen(line)), "%s", line);
	return used;
}

/* Ours, and then a client that has left its line on none of our nodes but by name. */
static enum rlk_match meet(const char *ours, const char *theirs)
{
	struct rlk_used used = used_of(ours);

	other.used = used_of(theirs);
	rlk_other_name(other.who, (struct rlk_word){NAME, strlen(NAME)});
	return rlk_mismatch(&used, &other, words, sizeof words);
}

static const struct {
	const char *ours, *theirs;
	enum rlk_match match;
} lists[] = {
	{"a,b,c", "a,b,c", RLK_MATCHES},
	{"a,b,c", "c,a,b", RLK_MATCHES},
	{"a,b,c", "a,b,c,d", RLK_MATCHES},
	{"a,b,c", "a,b,c,d,e", RLK_MISMATCHES},
	{"a,b,c", "a,b,d", RLK_MISMATCHES},
	{"a,b,c,d,e", "a,b,c,d,f", RLK_MISMATCHES},
	{"a,b,c,d", "a,b,c,e", RLK_MATCHES},
	{"a", "a,b", RLK_MATCHES},
	{"a", "a,b,c", RLK_MISMATCHES},
	/* From one list to another, step by step. */
	{"a,b,c", "a,b,c|d,e,f", RLK_MATCHES},
	{"a,b,c|d,e,f", "d,e,f", RLK_MATCHES},
	{"a,b,c", "d,e,f", RLK_MISMATCHES},
	{"a,b,c|a,d,e", "a,d,e", RLK_MATCHES},
	{"a,b,c|a,d,e", "a,d,f", RLK_MISMATCHES},
	{"a,b,c|d,e,f", "d,e,f|g,h,i", RLK_MATCHES},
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
		ck_assert_int_eq(words[0] == '\0', lists[i].match != RLK_MISMATCHES);
	}
}

#define NODES ": two clients may hold one lock. Next: give all clients the same list of nodes"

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
	 WHO
	 " uses a maximum TTL of 1500 ms, and this client 60 s: a restarted server may vote too "
	 "early. Next: give all clients the same maximum TTL"},
};

TEST(a_mismatch_is_told_with_the_client_the_difference_and_the_next_step)
{
	for (size_t i = 0; i < COUNT(differences); i++) {
		ck_assert_int_eq(meet(differences[i].ours, differences[i].theirs), RLK_MISMATCHES);
		ck_assert_str_eq(words, differences[i].words);
	}
}

TEST(each_difference_has_a_line_that_is_whole_or_left_out)
{
	struct rlk_used ours = used_of("60000 %25s a,b,c");
	size_t first, size;

	ck_assert_int_eq(meet("60000 %25s a,b,c", "1000 x%25s a,d,e"), RLK_MISMATCHES);
	first = strcspn(words, "\n");
	ck_assert_ptr_nonnull(strchr(words + first + 1, '\n'));
	for (size = 1; size <= sizeof words; size++) {
		char cut[sizeof words];
		size_t len;

		rlk_mismatch(&ours, &other, cut, size);
		len = strlen(cut);
		ck_assert_uint_lt(len, size);
		ck_assert(len == 0 || cut[len - 1] != '\n');
		ck_assert(len == 0 || strstr(words, cut) != NULL);
		ck_assert(len == 0 || len >= 100);
	}
}

TEST(a_server_is_the_same_under_another_name_if_their_line_is_there)
{
	memset(other.number, 0, sizeof other.number);
	other.number[0] = 3;
	other.number[1] = 1;
	other.number[2] = 2;
	ck_assert_int_eq(meet("60000 %25s a,b,c", "60000 %25s x,y,z"), RLK_MATCHES);
	/* And another one under the same name. */
	other.number[0] = 2;
	other.number[1] = other.number[2] = 0;
	ck_assert_int_eq(meet("60000 %25s a,b,c", "60000 %25s a,b,c"), RLK_MISMATCHES);
}

TEST(nothing_is_said_while_one_of_our_nodes_may_be_theirs_under_another_name)
{
	other.number[0] = 1;
	other.open = 6;
	ck_assert_int_eq(meet("60000 %25s a,b,c", "60000 %25s x,y,z"), RLK_MAY_MATCH);
	other.open = 0;
	ck_assert_int_eq(meet("60000 %25s a,b,c", "60000 %25s x,y,z"), RLK_MISMATCHES);
	/* Whatever they turn out to be, these majorities need not meet. */
	other.open = 6;
	ck_assert_int_eq(meet("60000 %25s a,b,c", "60000 %25s x,y,z,v,w"), RLK_MISMATCHES);
}

TEST(the_check_of_a_change_compares_servers_and_not_their_names_or_order)
{
	struct rlk_used ours = used_of("60000 %25s a,b,c|d,e,f");

	memset(&other, 0, sizeof other);
	other.used = used_of("60000 %25s f,e,d|c,b,x");
	ck_assert(rlk_objection(&ours, &other, true, words, sizeof words));
	ck_assert_ptr_nonnull(strstr(words, "lacks the old list"));
	other.number[0] = 6; /* Their x is our a. */
	ck_assert(!rlk_objection(&ours, &other, true, words, sizeof words));
	/* No doubt about names hides a missing list. */
	memset(&other, 0, sizeof other);
	other.used = used_of("60000 %25s x,y,z");
	other.open = ~UINT32_C(0);
	ck_assert(rlk_objection(&ours, &other, true, words, sizeof words));
	ck_assert(!rlk_objection(&ours, &other, false, words, sizeof words));
}

TEST(a_line_is_read_as_it_was_written)
{
	char line[RLK_USED_MAX], *end = rlk_used_begin(line, 60000, "my lock\n%s");
	struct rlk_used used;

	end = rlk_used_add(end, ' ', "127.0.0.1:6379", "web1");
	end = rlk_used_add(end, ',', "/run/redis, one|two.sock", "web1");
	end = rlk_used_add(end, '|', "[fe80::1]:6379", "web1");
	rlk_used_add(end, ',', "127.0.0.1:6379", "web1");
	ck_assert_str_eq(line, "60000 my%20lock%0A%25s localhost:6379@web1,"
			       "/run/redis%2C%20one%7Ctwo.sock@web1|[fe80::1]:6379,"
			       "localhost:6379@web1");
	used = used_of(line);
	ck_assert_uint_eq(used.max_ttl_ms, 60000);
	ck_assert_uint_eq(used.node_count, 3);
	ck_assert_uint_eq(used.nodes[0].listed, 3);
	ck_assert_uint_eq(used.nodes[1].listed, 1);
	ck_assert_uint_eq(used.nodes[2].listed, 2);
}

TEST(the_longest_settings_fit_into_a_line)
{
	char line[RLK_USED_MAX], format[1025], address[300], *end;
	struct rlk_used used;

	memset(format, '\n', sizeof format - 1);
	format[sizeof format - 1] = '\0';
	end = rlk_used_begin(line, UINT32_MAX, format);
	for (unsigned i = 0; i < 2 * RLK_NODES_MAX; i++) {
		memset(address, 'x', sizeof address - 1);
		(void)snprintf(address + 260, sizeof address - 260, "%u", i % RLK_NODES_MAX);
		end = rlk_used_add(end, i == RLK_NODES_MAX ? '|' : i == 0 ? ' ' : ',', address, "");
	}
	ck_assert_int_lt(end - line, (int)sizeof line);
	used = used_of(line);
	ck_assert_uint_eq(used.node_count, RLK_NODES_MAX);
	ck_assert_uint_eq(used.nodes[31].listed, 3);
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
	struct rlk_used used;

	for (size_t i = 0; i < COUNT(wrong); i++) {
		ck_assert_msg(!rlk_used_read(&used, wrong[i], strlen(wrong[i])), "%s", wrong[i]);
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
