/* test_locale.c - the code of a system error does not depend on the language of its message. */
#include <redlock/blocking.h>
#include <stdio.h>
#include <string.h>

#include "suite.h"

#define TRANSLATED "Systemfehler"

/* Few machines have translations installed, so this replaces the function that hiredis calls with
 * glibc. */
__attribute__((visibility("default"))) int translate(int error, char *text,
						     size_t size) __asm__("__xpg_strerror_r");

int translate(int error, char *text, size_t size)
{
	(void)snprintf(text, size, TRANSLATED " %d", error);
	return 0;
}

static void expect_step(const char *url, const char *step)
{
	struct redlock_blocking *client;
	struct redlock_mutex *mutex;
	struct redlock_error error;

	ck_assert_int_eq(redlock_blocking_open(&client, &url, 1, NULL, NULL), REDLOCK_OK);
	ck_assert_int_eq(redlock_mutex_new(&mutex, client, "job", REDLOCK_TEXT, NULL), REDLOCK_OK);
	ck_assert_int_eq(redlock_mutex_lock(mutex, 0, &error), REDLOCK_ENOQUORUM);
	ck_assert_msg(strstr(error.text, step) != NULL, "%s", error.text);
	redlock_mutex_free(mutex);
	redlock_blocking_close(client);
}

TEST(a_translated_error_has_its_next_step)
{
	expect_step("unix:///nonexistent/redis.sock", "correct the path");
}

SUITE("locale", NULL, NULL)
