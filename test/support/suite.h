/* suite.h - a program of tests that need not be listed a second time.
 *
 * CK_RUN_CASE=NAME_OF_A_TEST runs that one alone. */
#ifndef REDLOCK_TEST_SUITE_H
#define REDLOCK_TEST_SUITE_H

#include <check.h>
#include <stdlib.h>

#define COUNT(rows) (sizeof(rows) / sizeof((rows)[0]))
#define SUITE_TESTS_MAX 64
/* Only a hang takes so long. */
#define SUITE_SECONDS 120

static TCase *suite_cases[SUITE_TESTS_MAX];
static size_t suite_count;

static inline void suite_add(const char *name, const TTest *test)
{
	TCase *tcase = tcase_create(name);

	tcase_set_timeout(tcase, SUITE_SECONDS);
	tcase_add_test(tcase, test);
	if (suite_count == SUITE_TESTS_MAX) {
		abort();
	}
	suite_cases[suite_count++] = tcase;
}

/* TEST(what_holds) { ... }: it is in the program's suite before main() begins. */
#define TEST(name)                                                                                 \
	static const TTest *name;                                                                  \
	__attribute__((constructor)) static void add_##name(void)                                  \
	{                                                                                          \
		suite_add(#name, name);                                                            \
	}                                                                                          \
	START_TEST(name)

/* All tests of this file, each between @setup and @teardown, which may be NULL. */
static inline Suite *suite_of(const char *name, SFun setup, SFun teardown)
{
	Suite *suite = suite_create(name);

	for (size_t i = 0; i < suite_count; i++) {
		tcase_add_checked_fixture(suite_cases[i], setup, teardown);
		suite_add_tcase(suite, suite_cases[i]);
	}
	return suite;
}

/* Run them; for main() to return. */
static inline int suite_run(const char *name, SFun setup, SFun teardown)
{
	SRunner *runner = srunner_create(suite_of(name, setup, teardown));
	int failed;

	(void)unsetenv("REDLOCK_NODES"); /* Tests must not use this machine's servers. */
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* main() of a program that only runs the tests of its file. */
#define SUITE(name, setup, teardown)                                                               \
	int main(void)                                                                             \
	{                                                                                          \
		return suite_run(name, setup, teardown);                                           \
	}

#endif
