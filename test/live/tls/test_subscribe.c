/* test_subscribe.c - the connection on which a node notifies us, under TLS. */
#include "subscribe_spy.h"
#include "tls_rig.h"

#define MANY 2000
#define SHORT_MS 300
#define STAGES 20

static void hear(unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		ck_assert_int_eq(server_number(&rig.servers.at[0], "PUBLISH %s y0000000100000002",
					       ear_channel(rig.client)),
				 1);
	}
	ear_wait_calls(count);
	ck_assert_uint_eq(ear.calls, count);
	ck_assert_uint_eq(ear.call[0].seq, 2);
}

RIG_TEST(a_node_is_heard_through_tls_and_again_after_the_connection_broke, tls_certs)
{
	tls_open(1, "server", NULL);
	rig_connect();
	ear_expect_listens(rig.client, 0);
	hear(MANY);
	server_do(&rig.servers.at[0], "CLIENT KILL TYPE pubsub");
	ear_wait_deaf();
	ck_assert_int_eq(rig.client->nodes[0].state, RLK_UP);
	ear_expect_listens(rig.client, 0);
	hear(1);
}

RIG_TEST(a_handshake_that_is_not_answered_is_given_up, tls_certs)
{
	tls_open(1, "server", NULL);
	rig.options.connect_timeout_ms = SHORT_MS;
	rig_connect();
	server_stop(&rig.servers.at[0]);
	ear_expect_deaf(rig.client, 0, false, "no answer to the handshake");
	server_continue(&rig.servers.at[0]);
	rig_wait_up(rig.client, 1);
	ear_expect_listens(rig.client, 0);
}

RIG_TEST(a_client_may_close_at_any_stage_of_the_handshake, tls_certs)
{
	tls_open(1, "server", NULL);
	for (int stage = 0; stage < STAGES; stage++) {
		rig_connect();
		ear_reset();
		ear_open(rig.client, 0);
		for (int i = 0; i < stage; i++) {
			loop_turn(&rig.loop);
			loop_run_ms(&rig.loop, i % 4 == 3);
		}
		close_sync(&rig.loop, rig.client);
	}
	rig.client = NULL;
}
