/* cases.c - the tests of a program, each in a case of its own, and run in a sandbox. */
#include "rig.h"
#include "sandbox.h"

TCase *rig_case(Suite *suite, const char *name, SFun setup)
{
	TCase *tcase = tcase_create(name);

	tcase_set_timeout(tcase, RIG_CASE_SECONDS);
	tcase_add_checked_fixture(tcase, setup, rig_close);
	suite_add_tcase(suite, tcase);
	return tcase;
}

static Suite *of_this_program;

void rig_add(const char *name, const TTest *test, SFun setup, int first, int end)
{
	if (of_this_program == NULL) {
		of_this_program = suite_create("live");
	}
	tcase_add_loop_test(rig_case(of_this_program, name, setup), test, first, end);
}

int rig_run(Suite *suite)
{
	(void)servers_version(); /* Once, rather than in the process of each test. */
	return sandbox_run(suite == NULL ? of_this_program : suite);
}
