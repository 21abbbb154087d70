/* test_guardian_control.c - what the tool makes of a guardian that ends.
 *
 * The test has the guardian's socket. */
#include "guardian/guardian.h"

#include "suite.h"

#include <sys/socket.h>
#include <unistd.h>

#define KILLED (-1)

static void on_news(struct control *control, const struct news *news, void *data)
{
	*(int *)data = news == NULL ? KILLED : (int)news->kind;
	control_unwatch(control);
}

/* The guardian sends @last, if any, and ends before it has read a renewal. What is reported? */
static int end_with_a_renewal_unread(const struct news *last)
{
	struct control control = {0};
	uv_loop_t loop;
	int ends[2];
	int reported = NEWS_STARTED;
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends), 0);
	control.socket = ends[0];
	control_order(&control, &(struct order){.kind = ORDER_LEASE});
	if (last != NULL) {
		ck_assert_int_eq(send(ends[1], last, sizeof *last, 0), sizeof *last);
	}
	close(ends[1]);
	ck_assert_int_eq(uv_loop_init(&loop), 0);
	ck_assert_int_eq(control_watch(&control, &loop, on_news, &reported), 0);
	uv_run(&loop, UV_RUN_DEFAULT);
	ck_assert_int_eq(uv_loop_close(&loop), 0);
	close(ends[0]);
	return reported;
}

TEST(a_command_that_ends_during_a_renewal_has_ended_well)
{
	ck_assert_int_eq(end_with_a_renewal_unread(&(struct news){.kind = NEWS_GONE}), NEWS_GONE);
}

TEST(a_guardian_that_is_killed_during_a_renewal_is_noticed)
{
	ck_assert_int_eq(end_with_a_renewal_unread(NULL), KILLED);
}

SUITE("guardian control", NULL, NULL)
