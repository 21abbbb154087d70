/* test_features.c - the settings file, the queue and a change of servers, over TLS. */
#include "blocking.h"
#include "queue.h"
#include "tls_rig.h"

#include <stdio.h>
#include <stdlib.h>

/* ---- The settings file ----------------------------------------------------------------------- */

RIG_TEST(the_settings_file_names_the_authority_the_certificate_and_the_key, tls_certs)
{
	FILE *file = fopen(tls_file("redlock.conf"), "w");
	struct redlock_blocking *client;
	struct redlock_mutex *mutex;
	struct redlock_error error;

	tls_open(1, "server", "tls-auth-clients yes\n");
	rig.options.tls_ca_file = NULL;
	ck_assert_ptr_nonnull(file);
	fprintf(file, "node = %s\ntls-ca = %s\ntls-cert = %s\ntls-key = %s\n", rig.urls[0],
		tls_file("ca.crt"), tls_file("client.crt"), tls_file("client.key"));
	ck_assert_int_eq(fclose(file), 0);
	ck_assert_int_eq(setenv("REDLOCK_CONFIG", tls_file("redlock.conf"), 1), 0);
	ck_assert_int_eq(unsetenv("REDLOCK_NODES"), 0);
	ck_assert_msg(redlock_blocking_open(&client, NULL, 0, &rig.options, &error) == 0, "%s",
		      error.text);
	ck_assert_str_eq(error.text, "ok");
	mutex = mutex_of(client);
	ck_assert_msg(redlock_mutex_lock(mutex, LOOP_DEADLINE_MS, &error) == 0, "%s", error.text);
	ck_assert_int_gt(server_pttl(&rig.servers.at[0], NAME), 0);
	redlock_mutex_free(mutex);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

/* ---- The queue ------------------------------------------------------------------------------- */

RIG_TEST(a_release_wakes_the_next_in_the_queue_over_tls, tls_certs)
{
	struct redlock_client *other;
	struct redlock_lock *held;
	struct waiter waiter;

	tls_open(3, "server", NULL);
	rig.options.retry_max_ms = 60000;
	rig_connect();
	held = rig_held();
	other = rig_connected_client();
	line_join(&waiter, other);
	line_wait_ears(1);
	rig_release(held);
	expect_won(&waiter);
	ck_assert_int_eq(waiter.outcome.report.way, REDLOCK_WAY_LINE);
	finish(&waiter);
	line_wait(0);
	redlock_lock_free(held);
	close_sync(&rig.loop, other);
}

/* ---- A change of servers --------------------------------------------------------------------- */

static void on_changed(struct redlock_client *client, int status,
		       const struct redlock_report *report, void *done)
{
	(void)client, (void)report;
	ck_assert_int_eq(status, REDLOCK_OK);
	*(bool *)done = true;
}

static void change(const char *const *urls, size_t count)
{
	struct redlock_error error;
	bool done = false;
	int status = redlock_client_set_nodes(rig.client, urls, count, on_changed, &done, &error);

	ck_assert_msg(status == 0, "%s", error.text);
	loop_wait(&rig.loop, &done);
}

static void open_with(const char *url)
{
	ck_assert_int_eq(redlock_client_new(&rig.client, &rig.loop, &url, 1, &rig.options, NULL),
			 0);
	rig_wait_up(rig.client, 1);
}

RIG_TEST(a_held_lock_moves_to_another_server_over_tls, tls_certs)
{
	const char *both[] = {rig.urls[0], "|", rig.urls[1]};
	struct redlock_lock *lock;

	tls_open(2, "server", NULL);
	open_with(both[0]);
	lock = rig_lock(NAME);
	rig_acquire(lock);
	change(both, 3);
	ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_OK);
	change(both + 2, 1);
	server_kill(&rig.servers.at[0]);
	ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_OK);
	ck_assert(server_has(&rig.servers.at[1], NAME, redlock_lock_token(lock, NULL)));
	rig_give_back(lock);
}

RIG_TEST(a_client_without_tls_refuses_to_change_to_a_server_with_it, tls_certs)
{
	const char *both[] = {rig.urls[0], "|", rig.urls[1]};
	struct redlock_error error;

	tls_open(2, "server", NULL);
	(void)snprintf(rig.urls[0], sizeof rig.urls[0], "redis://%s", rig.servers.at[0].address);
	open_with(both[0]);
	ck_assert_int_eq(redlock_client_set_nodes(rig.client, both, 3, NULL, NULL, &error),
			 REDLOCK_EINVAL);
	ck_assert_msg(strstr(error.text, "URL of node 2: ") && strstr(error.text, "without TLS"),
		      "%s", error.text);
	rig_expect_works();
}
