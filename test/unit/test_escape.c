/* test_escape.c - paths in messages forge no line, and show no password. */
#include <string.h>

#include "messages/escape.h"
#include "suite.h"

TEST(a_path_is_shown_without_controls_and_passwords)
{
	static const char *const paths[][2] = {
		{"/etc/caf\xc3\xa9@1", "/etc/caf\xc3\xa9@1"},
		{"/run/12:30/file", "/run/12:30/file"},
		{"C:\\Users\\a@b", "C:\\Users\\a@b"},
		{"/C:/Users/a@b", "/C:/Users/a@b"},
		{"a\n\x7f\xc2\x9b\xe2\x80\xa8", "a\\x0a\\x7f\\xc2\\x9b\\xe2\\x80\\xa8"},
		{"redis://:secret@host", "redis:... (a URL, not a path)"},
		{"redis://host?password=secret", "redis:... (a URL, not a path)"},
		{"user:secret@host", "user:... (a URL, not a path)"},
		{"/app/redis:/:secret@host", "/app/redis:... (a URL, not a path)"},
		{"C:\\app\\redis:\\:secret@host", "C:\\app\\redis:... (a URL, not a path)"},
	};
	char shown[RLK_PATH_SHOWN_MAX];

	for (size_t i = 0; i < COUNT(paths); i++) {
		ck_assert_str_eq(rlk_path_shown(shown, paths[i][0]), paths[i][1]);
	}
}

TEST(a_long_path_is_shortened)
{
	char path[2 * RLK_PATH_SHOWN_MAX] = {0}, shown[RLK_PATH_SHOWN_MAX];

	memset(path, '\n', sizeof path - 1);
	rlk_path_shown(shown, path);
	ck_assert_str_eq(shown + strlen(shown) - 7, "\\x0a...");
}

SUITE("escape", NULL, NULL)
