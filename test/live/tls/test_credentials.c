/* test_credentials.c - what a password leaves behind in memory when OpenSSL does the writing. */
#include "queue.h"
#include "secret_scan.h"
#include "tls_rig.h"

#include <stdio.h>

#define NAME "orders:17"
#define USER "user default off\nuser app on #" HIDDEN_SHA256 " ~* &* +@all\n"

static const char *const protocols[] = {USER "tls-protocols TLSv1.3\n",
					USER "tls-protocols TLSv1.2\n"};
static unsigned asked;

static int answer(struct redlock_client *client, const char *address,
		  struct redlock_credentials *credentials, void *data)
{
	char password[HIDDEN_LEN + 1];
	int rv;

	(void)client, (void)address, (void)data;
	asked++;
	hidden_reveal(password);
	rv = redlock_credentials_set(credentials, "app", password);
	hidden_cover(password, sizeof password);
	return rv;
}

/* A second client waits, so it logs in to each node twice: nine times in all. */
static bool all_have_asked(void *data)
{
	(void)data;
	return asked >= 9;
}

RIG_TESTS(a_password_is_gone_from_memory_when_it_has_been_answered, tls_certs, 0, 2)
{
	struct redlock_client *other;
	struct redlock_lock *holder, *waiter;
	struct outcome outcome = {0};

	tls_open(3, "server", protocols[_i]);
	rig.options.credentials = answer;
	rig_connect();
	holder = rig_lock(NAME);
	rig_acquire(holder);
	other = rig_connected_client();
	waiter = rig_lock_of(other, NAME);
	ck_assert_int_eq(redlock_acquire(waiter, REDLOCK_WAIT_FOREVER, outcome_take, &outcome),
			 REDLOCK_OK);
	loop_until(&rig.loop, all_have_asked, NULL, "all have asked for a password");
	line_wait_ears(1); /* The servers have answered the last logins. */
	loop_run_ms(&rig.loop, 200);
	ck_assert_uint_eq(hidden_count(), 0);
	rig_release(holder);
	loop_wait_for(&rig.loop, &outcome);
	ck_assert_int_eq(outcome.status, REDLOCK_OK);
	redlock_lock_free(holder);
	redlock_lock_free(waiter);
	close_sync(&rig.loop, other);
	ck_assert_uint_eq(hidden_count(), 0);
}
