/* test_stats_text.c - the metrics are complete, even if they grow while they are being fetched. */
#include <stdio.h>

#define redlock_client_stats_text text_of_an_aging_lease
#include "util/stats_text.h"

#include "suite.h"

size_t text_of_an_aging_lease(const struct redlock_client *client, const char *label, char *text,
			      size_t size)
{
	static const char *const ages[] = {"9.999999", "10.000001", "10.000003"};
	static size_t calls;

	(void)client;
	ck_assert_uint_lt(calls, COUNT(ages));
	return (size_t)snprintf(text, size, "age{client=\"%s\"} %s\n", label, ages[calls++]);
}

TEST(a_number_that_gains_a_digit_does_not_cut_off_the_text)
{
	char *text = rlk_stats_text_new(NULL, "shop");

	ck_assert_str_eq(text, "age{client=\"shop\"} 10.000003\n");
	free(text);
}

SUITE("stats_text", NULL, NULL)
