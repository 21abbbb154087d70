/* test_hiredis.c - a program that brings a hiredis of its own, in another version.
 *
 * Its functions stand in front of those that the library was built with. */
#include "rig.h"

#include <hiredis/async.h>
#include <string.h>

static uint64_t foreign[256]; /* All fields are somewhere else. */
static unsigned made, freed;

redisAsyncContext *redisAsyncConnect(const char *ip, int port)
{
	(void)ip, (void)port;
	made++;
	return (void *)foreign;
}

void redisAsyncFree(redisAsyncContext *ac)
{
	ck_assert_ptr_eq(ac, foreign);
	freed++;
}

static void rig_unconnected(void)
{
	rig_open(1, NULL);
	rig.client = rig_client();
}

RIG_TEST(another_hiredis_in_the_program_is_named_and_not_used, rig_unconnected)
{
	struct inspected now;

	rig_wait_complaints(rig.client, 1,
			    "needs hiredis " /* Which one, see hiredis_version.c. */);
	inspect_sync(&rig.loop, rig.client, NULL, &now);
	ck_assert_ptr_nonnull(strstr(now.nodes[0].error, "another one, in test_live_hiredis: "));
	ck_assert_ptr_nonnull(strstr(now.nodes[0].error, "-Dprivate_hiredis=true"));
	ck_assert_uint_gt(made, 0);
	ck_assert_uint_eq(made, freed);
}
