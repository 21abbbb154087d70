/* test_node_list.c - lists of nodes as people, editors and programs write them. */
#include "parse/node_list.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "messages/status.h"
#include "parse/file.h"
#include "suite.h"

#define A "redis://a:1"
#define B "redis://:p,w;d@b:2/3"
#define C "rediss://[::1]:3"

static struct rlk_node_list nodes;
static char path[] = "/tmp/redlock-list-XXXXXX";

static void start(void)
{
	int fd = mkstemp(path);
	ck_assert_int_ge(fd, 0);
	close(fd);
}

static void finish(void)
{
	rlk_node_list_clear(&nodes);
	unlink(path);
}

static const char *read_file(const char *text, size_t length)
{
	FILE *file = fopen(path, "we");
	ck_assert_ptr_nonnull(file);
	ck_assert_uint_eq(fwrite(text, 1, length, file), length);
	ck_assert_int_eq(fclose(file), 0);
	rlk_node_list_clear(&nodes);
	return rlk_node_list_read(&nodes, path);
}

/* Is the list A, B and C? */
static void expect_three(const char *text, const char *wrong)
{
	static const char *const urls[] = {A, B, C};
	ck_assert_msg(wrong == NULL, "%s\n%s", text, wrong);
	ck_assert_msg(nodes.count == 3, "%zu nodes in\n%s", nodes.count, text);
	for (size_t i = 0; i < 3; i++) {
		ck_assert_msg(strcmp(nodes.urls[i], urls[i]) == 0, "'%s' in\n%s", nodes.urls[i],
			      text);
	}
}

/* ---- Spellings ------------------------------------------------------------------------------- */

static const char *const lists[] = {
	A "\n" B "\n" C "\n",
	A "," B "," C,
	A " " B "\t" C "  \n\n  \n",
	" " A "," B ", \n," C " ,",
	"# M\xfcnchen\n" A "\n  # Z\xc3\xbcrich\n" B "\n\n" C " # rack 4, redis://old:1",
	A "  # redis://x:1\r\n" B "\r\n" C "\r\n",
	A "\r" B "\r" C "\r",
	A "\xe2\x80\xa8" B "\xc2\xa0\n\xe2\x80\x8b" C "\x1a",
	"\xef\xbb\xbf" A "\r\n" B "\r\n" C "\r\n",
	"\"" A "\"\n'" B "'\n" C "\n",
	"\"" A "," B "," C "\"",
	/* What `redlock cluster start` prints, and what becomes of it in files for programs. */
	"REDLOCK_NODES=" A "," B "," C "\n",
	"export REDLOCK_NODES=\"" A "," B "," C "\"\n",
	"REDLOCK_NODES='" A "\n" B "\n" C "'\n",
	"# .env\n REDLOCK_NODES = " A "," B "," C " # three\n",
	"[\"" A "\",\"" B "\",\"" C "\"]\n",
	"[\n  \"" A "\",\n  \"" B "\",\n  \"" C "\"\n]\n",
	"[\"redis:\\/\\/a:1\", \"" B "\", \"rediss:\\/\\/[::1]:3\"]",
	"[" A ", " B ", " C "]",
	"REDLOCK_NODES='[\"" A "\",\"" B "\",\"" C "\"]'",
};

TEST(a_list_may_be_written_in_many_ways)
{
	for (size_t i = 0; i < COUNT(lists); i++) {
		expect_three(lists[i], read_file(lists[i], strlen(lists[i])));
		rlk_node_list_clear(&nodes);
		expect_three(lists[i], rlk_node_list_add(&nodes, lists[i]));
	}
}

TEST(an_array_may_hold_both_lists_or_one_of_them)
{
	static const char *const both[] = {
		"[\"redis://[::1]\", \"|\", \"redis://[::2]\"]",
		"[redis://[::1]]|[redis://[::2]]",
		"[\"redis://[::1]\"]\n|\nredis://[::2]",
	};
	for (size_t i = 0; i < COUNT(both); i++) {
		ck_assert_pstr_eq(read_file(both[i], strlen(both[i])), NULL);
		ck_assert_uint_eq(nodes.count, 3);
		ck_assert_str_eq(nodes.urls[0], "redis://[::1]");
		ck_assert_str_eq(nodes.urls[1], "|");
		ck_assert_str_eq(nodes.urls[2], "redis://[::2]");
	}
}

/* Half a character at the end of the text must not hide where that is. */
TEST(nothing_behind_the_end_is_read)
{
	struct rlk_node_scan pick = {.at = "\xe2\x80\0redis://behind:1"};
	ck_assert_uint_eq(rlk_node_scan_next(&pick), 2);
	pick.at += 2;
	ck_assert_uint_eq(rlk_node_scan_next(&pick), 0);
}

/* ---- Encodings ------------------------------------------------------------------------------- */

static const struct {
	const char *mark;
	size_t mark_size, unit;
	bool little;
} encodings[] = {
	{"\xff\xfe", 2, 2, true},
	{"\xfe\xff", 2, 2, false},
	{"\xff\xfe\0\0", 4, 4, true},
	{"\0\0\xfe\xff", 4, 4, false},
	{"", 0, 2, true},
	{"", 0, 2, false},
	{"", 0, 4, true},
	{"", 0, 4, false},
};

TEST(utf16_and_utf32_are_refused_with_the_remedy)
{
	for (size_t i = 0; i < COUNT(encodings); i++) {
		static const char text[] = "REDLOCK_NODES=" A "\r\n" B "\r\n" C "\r\n";
		char bytes[1024] = "";
		size_t unit = encodings[i].unit, used = encodings[i].mark_size;
		memcpy(bytes, encodings[i].mark, used);
		for (const char *at = text; *at != '\0'; at++, used += unit) {
			bytes[used + (encodings[i].little ? 0 : unit - 1)] = *at;
		}
		ck_assert_pstr_eq(read_file(bytes, used), RLK_NOT_UTF8);
	}
}

TEST(characters_beyond_ascii_are_kept)
{
	static const char url[] = "redis://:\xc3\xbc\xe2\x82\xac\xf0\x9f\x94\x92@a";
	ck_assert_pstr_eq(read_file(url, strlen(url)), NULL);
	ck_assert_str_eq(nodes.urls[0], url);
}

/* ---- What is refused, and how ---------------------------------------------------------------- */

static const struct {
	const char *text, *said;
} refused[] = {
	{"", "no node in this file"},
	{"# " A "\n", "no node in this file"},
	{A "\n\n\nlock3.example:6379\n", "line 4: 'lock3.example:6379' is not a URL"},
	{A "\r\n\r\nlock3 # rack\r\n", "line 3: expected a URL"},
	{A "\nuser:hunter2@b:1\n", "line 2: '***@b:1' is not a URL"},
	{A "\nhunter2\n", "line 2: expected a URL"},
	{A ",lock2", "line 1: expected redis:// in front of each node"},
	{"REDLOCK_NODES=" A "\nREDLOCK_NODES=" B "\n", "line 2: a second list of nodes"},
	{A "\nREDLOCK_NODES=" B "\n", "line 2: a second list of nodes"},
	{A "\nredis://:hunter2\xfc@b\n", "line 2: not UTF-8 text: save the file as UTF-8"},
	/* Other members and variables may name servers that are not nodes. */
	{"{\n  \"nodes\": [\n\"" A "\"\n],\n  \"cache\": [\n\"" B "\"\n]\n}\n",
	 "line 1: a JSON object is not a list of nodes"},
	{"{\"nodes\":[\"" A "\"]}", "line 1: a JSON object is not a list of nodes"},
	{"[{\"url\": \"" A "\"}]", "line 1: a JSON object is not a list of nodes"},
	{"DB=redis://:hunter2@db\nREDLOCK_NODES=" A, "line 1: a variable other than REDLOCK_NODES"},
	{"REDLOCK_NODES=" A "\nexport hunter2=x", "line 2: a variable other than REDLOCK_NODES"},
	{"REDLOCK_NODES_OLD=" A, "line 1: a variable other than REDLOCK_NODES"},
	{"nodes:\n  - " A "\ncache:\n  - " B, "line 1: "},
	/* An array that was cut off, or that is not alone. */
	{"[\n\"" A "\",\n\"" B "\",\n", "line 3: missing ']'"},
	{"[\"" A "\"]\n[\"" B "\"]\n", "line 2: unexpected '['"},
	{"[[\"" A "\"], [\"" B "\"]]", "line 1: unexpected '['"},
	{A "\n[\"" B "\"]\n", "line 2: unexpected '['"},
	{"[\"" A "\"]\n" B, "line 2: a URL after the ']'"},
	{A "\n]", "line 2: unexpected ']'"},
	/* Markup, and other separators. */
	{"```\n" A "\n```\n", "line 1: expected a URL"},
	{"- " A, "line 1: expected a URL"},
	{A "\n<redis://:hunter2@b>", "line 2: expected a URL"},
	{"\xe2\x80\x9c" A "\xe2\x80\x9d", "plain quotes"},
	{"redis://:hunter2@a;redis://:hunter2@b", "line 1: unexpected text after a URL"},
	{"unix:///a;\nunix:///b", "line 1: unexpected text after a URL"},
	{"unix:///a,\\\nunix:///b", "line 1: unexpected text after a URL"},
};

TEST(what_is_not_understood_is_named_and_never_skipped)
{
	for (size_t i = 0; i < COUNT(refused); i++) {
		const char *wrong = read_file(refused[i].text, strlen(refused[i].text));
		ck_assert_msg(wrong != NULL, "taken: %s", refused[i].text);
		ck_assert_msg(strstr(wrong, refused[i].said) != NULL, "%s", wrong);
		ck_assert_ptr_null(strstr(wrong, "hunter2"));
	}
}

TEST(a_file_that_is_no_text_is_told)
{
	ck_assert_ptr_nonnull(strstr(read_file("PK\3\4\0\0\0\0", 8), "as UTF-8"));
	ck_assert_ptr_nonnull(rlk_node_list_read(&nodes, "/"));
	ck_assert_str_eq(rlk_node_list_read(&nodes, "/dev/zero"),
			 "too long for a list of nodes: the limit is 1 MB");
}

/* As for a cron job whose user is another one. */
TEST(a_file_that_may_not_be_read_comes_with_the_next_step)
{
	ck_assert_int_eq(chmod(path, 0), 0);
	if (geteuid() == 0) {
		ck_assert_int_eq(seteuid(65534), 0);
	}
	const char *wrong = rlk_node_list_read(&nodes, path);
	ck_assert_ptr_nonnull(strstr(wrong, "make it readable by the user that runs this program"));
	if (getuid() == 0) {
		ck_assert_int_eq(seteuid(0), 0);
	}
}

TEST(a_refused_url_is_shown_with_its_place)
{
	struct redlock_error error;
	ck_assert_ptr_null(
		read_file("# Munich\n" A "\n" B "\n", strlen("# Munich\n" A "\n" B "\n")));
	rlk_error_of_url(&error, REDLOCK_EINVAL, 2, "port: wrong");
	rlk_node_list_explain(&nodes, &error);
	ck_assert_ptr_nonnull(strstr(error.text, path));
	ck_assert_ptr_nonnull(
		strstr(error.text, ": line 3: URL of node 2 (redis://***@b:2/3): port: wrong"));
	ck_assert_uint_eq(error.node, 2);
	ck_assert_str_eq(error.text + error.reason_at, "port: wrong");
	rlk_error_about(&error, "ttl_ms", "wrong");
	rlk_node_list_explain(&nodes, &error);
	ck_assert_str_eq(error.text, "ttl_ms: wrong");
	rlk_error_of_url(&error, REDLOCK_EINVAL, 9, "wrong");
	rlk_node_list_explain(&nodes, &error);
	ck_assert_str_eq(error.text, "URL of node 9: wrong");
}

static const char *const urls[][2] = {
	{"redis://lock1.example:6379/0", "redis://lock1.example:6379/0"},
	{"redis://[fe80::1]:6379", "redis://[fe80::1]:6379"},
	{"redis://user:hunter2@lock1", "redis://***@lock1"},
	{"redis://:hun/ter2@lock1:1", "redis://***@lock1:1"},
	{"redis://:hun@ter2@lock1:1", "redis://***@lock1:1"},
	{"redis://:hunter2", "redis://***"},
	{"redis://user:hunter2", "redis://user***"},
	{"redis://user:12hunter2", "redis://user***"},
	{"redis://user:123456", "redis://user***"},
	{"redis://lock1:", "redis://lock1:"},
	{"redis://lock1:1?password=hunter2", "redis://lock1***"},
	{"redis://lock1:1/hunter2", "redis://lock1:1***"},
	{"hunter2", "***"},
	{"\x1b[2Jhunter2", "***"},
};

TEST(no_password_is_shown_however_a_url_is_malformed)
{
	for (size_t i = 0; i < COUNT(urls); i++) {
		char shown[RLK_SHOWN_MAX];
		rlk_hide_password(shown, sizeof shown, urls[i][0]);
		ck_assert_str_eq(shown, urls[i][1]);
	}
}

SUITE("node list", start, finish)
