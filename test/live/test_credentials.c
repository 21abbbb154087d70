/* test_credentials.c - the program is asked for user and password at each log-in. */
#include "queue.h"
#include "secret_scan.h"

#include <hiredis/hiredis.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FIRST "hunter2"
#define SECOND "correct-horse"
#define RIGHTS " ~* &* +@all"

/* What the program answers, and how often it was asked. */
static struct {
	const char *user, *password; /* NULL: none to give, */
	const char *why;	     /* and perhaps why. */
	bool hidden;
	unsigned asked;
	char addresses[256];
} us = {.user = "app"};

static int answer(struct redlock_client *client, const char *address,
		  struct redlock_credentials *credentials, void *data)
{
	char password[HIDDEN_LEN + 1];
	int rv;

	ck_assert_ptr_nonnull(client);
	ck_assert_ptr_eq(data, &us);
	us.asked++;
	if (strlen(us.addresses) + strlen(address) + 2 < sizeof us.addresses) {
		(void)strcat(strcat(us.addresses, address), " ");
	}
	if (us.hidden) {
		hidden_reveal(password);
		rv = redlock_credentials_set(credentials, us.user, password);
		hidden_cover(password, sizeof password);
		return rv;
	}
	return us.password ? redlock_credentials_set(credentials, us.user, us.password)
	       : us.why	   ? redlock_credentials_fail(credentials, us.why)
			   : -1;
}

static void open_with(const char *acl)
{
	rig_open(3, &(struct server_options){.acl = acl});
	rig.options.credentials = answer;
	rig.options.credentials_data = &us;
	us.password = FIRST;
}

static void rig_user(void)
{
	open_with("user default off\nuser app on >" FIRST RIGHTS);
}

static void rig_hidden(void)
{
	open_with("user default off\nuser app on #" HIDDEN_SHA256 RIGHTS);
	us.hidden = true;
}

/* ---- Asking ---------------------------------------------------------------------------------- */

RIG_TEST(each_log_in_asks_for_credentials, rig_user)
{
	rig_connect();
	ck_assert_uint_eq(us.asked, 3);
	for (size_t i = 0; i < 3; i++) {
		ck_assert_ptr_nonnull(strstr(us.addresses, rig.servers.at[i].address));
	}
	rig_expect_works();
	ck_assert_uint_eq(us.asked, 3);
}

static int say_nothing(struct redlock_client *client, const char *address,
		       struct redlock_credentials *credentials, void *data)
{
	(void)client, (void)address, (void)data;
	ck_assert_int_eq(redlock_credentials_set(NULL, "app", FIRST), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_credentials_set(credentials, "app", NULL), REDLOCK_EINVAL);
	ck_assert_int_eq(redlock_credentials_set(credentials, "app", ""), REDLOCK_EINVAL);
	return 0;
}

static int answer_twice(struct redlock_client *client, const char *address,
			struct redlock_credentials *credentials, void *data)
{
	ck_assert_int_eq(redlock_credentials_set(credentials, "stranger", SECOND), 0);
	return answer(client, address, credentials, data);
}

static char long_password[4001];

static const struct {
	redlock_credentials_cb answer;
	const char *user, *password; /* NULL: it has none. */
} answers[] = {
	{answer, NULL, SECOND}, /* It is the default user's. */
	{say_nothing, NULL, NULL},
	{answer_twice, "app", FIRST},
	{answer, "app", long_password},
};

RIG_TESTS(the_last_answer_counts_and_not_the_url, rig_user, 0, COUNT(answers))
{
	memset(long_password, 'x', sizeof long_password - 1);
	us.user = answers[_i].user;
	us.password = answers[_i].password;
	rig_do("ACL SETUSER %s on %s%s" RIGHTS, us.user ? us.user : "default",
	       us.password ? ">" : "nopass", us.password ? us.password : "");
	rig_reach("app:wrong@", "");
	rig.options.credentials = answers[_i].answer;
	rig_connect();
	rig_expect_works();
}

/* And is asked again, until it has an answer. */
RIG_TEST(a_program_that_has_none_to_give_is_told_why, rig_user)
{
	struct redlock_lock *lock;

	us.password = NULL;
	us.why = "the vault is\nsealed";
	rig.client = rig_client();
	rig_wait_complaints(rig.client, 3, "no credentials: the vault is?sealed");
	us.why = NULL;
	rig_wait_complaints(rig.client, 3, "no credentials: the program supplied none");
	lock = rig_lock(NAME);
	rig_expect_no_quorum(lock, "no credentials");
	redlock_lock_free(lock);
	us.password = FIRST;
	rig_wait_up(rig.client, 3);
	rig_expect_works();
}

/* rig.client holds the lock; another client waits in the queue, and gets the lock after @look. */
static void wait_in_line(void (*look)(void))
{
	static struct waiter holder, waiter;
	struct redlock_client *other;

	start_waiting(&holder, rig.client, 0);
	expect_won(&holder);
	other = rig_connected_client();
	start_waiting(&waiter, other, REDLOCK_WAIT_FOREVER);
	line_wait(1);
	look();
	rig_release(holder.lock);
	expect_won(&waiter);
	rig_release(waiter.lock);
	line_leave(&waiter);
	line_leave(&holder);
	close_sync(&rig.loop, other);
}

/* ---- A password changes ---------------------------------------------------------------------- */

static void on_lost(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *lost)
{
	(void)lock, (void)status, (void)report;
	++*(unsigned *)lost;
}

static void change_password(struct server *server, const char *password)
{
	server_do(server, "ACL SETUSER app resetpass >%s", password);
	server_do(server, "CLIENT KILL USER app");
}

static bool is_known(void *server)
{
	redisReply *list = server_command(server, "CLIENT LIST");
	bool known = strstr(list->str, "user=app") != NULL;

	freeReplyObject(list);
	return known;
}

/* One node after the other, and then all at once, as it is renewed all the time. */
RIG_TEST(a_new_password_costs_no_client_the_lock, rig_user)
{
	struct redlock_lock_options options;
	struct redlock_lock *lock;
	unsigned lost = 0;
	char token[REDLOCK_TOKEN_MAX + 1];

	redlock_lock_options_init(&options);
	options.ttl_ms = 6000;
	options.auto_renew = true;
	options.on_lost = on_lost;
	options.data = &lost;
	rig_connect();
	lock = rig_lock_with(rig.client, NAME, &options);
	rig_acquire(lock);
	rig_token(lock, token, sizeof token);
	for (size_t i = 0; i < 3; i++) {
		us.password = SECOND;
		change_password(&rig.servers.at[i], SECOND);
		loop_until(&rig.loop, is_known, &rig.servers.at[i], "it is back");
		ck_assert(redlock_lock_held(lock));
	}
	us.password = FIRST;
	for (size_t i = 0; i < 3; i++) {
		change_password(&rig.servers.at[i], FIRST);
	}
	rig_wait_up(rig.client, 3);
	ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_OK);
	ck_assert_uint_eq(lost, 0);
	rig_until_everywhere(NAME, token);
	rig_release(lock);
	redlock_lock_free(lock);
}

RIG_TEST(an_old_password_is_told_until_there_is_a_new_one, rig_user)
{
	struct redlock_lock *lock;

	rig_connect();
	for (size_t i = 0; i < 3; i++) {
		change_password(&rig.servers.at[i], SECOND);
	}
	rig_wait_complaints(rig.client, 3, "WRONGPASS");
	lock = rig_lock(NAME);
	rig_expect_no_quorum(lock, "WRONGPASS");
	us.password = SECOND;
	rig_wait_up(rig.client, 3);
	redlock_lock_free(lock);
	rig_expect_works();
}

/* ---- What is left in memory ------------------------------------------------------------------ */

static void expect_nothing_left(void)
{
	ck_assert_uint_eq(hidden_count(), 0);
}

RIG_TEST(a_password_is_gone_from_memory_when_it_has_been_answered, rig_hidden)
{
	ck_assert_uint_eq(hidden_count(), 0);
	rig_connect();
	expect_nothing_left();
	wait_in_line(expect_nothing_left);
	ck_assert_uint_eq(us.asked, 9);
}

/* The connection ends before the node has heard it, or with no answer. */
RIG_TEST(a_password_that_was_never_answered_is_gone_from_memory, rig_hidden)
{
	rig_hang(3);
	rig.options.connect_timeout_ms = 200;
	rig.client = rig_client();
	while (us.asked < 6) {
		loop_run_ms(&rig.loop, 50);
	}
	close_sync(&rig.loop, rig.client);
	rig.client = NULL;
	ck_assert_uint_eq(hidden_count(), 0);
	rig_go_on(3);
}

RIG_TEST(a_password_in_a_url_is_gone_from_memory_with_the_client, rig_hidden)
{
	char login[4 + HIDDEN_LEN + 2];

	rig.options.credentials = NULL;
	memcpy(login, "app:", 4);
	hidden_reveal(login + 4);
	(void)strcat(login, "@");
	rig_reach(login, "");
	hidden_cover(login, sizeof login);
	rig_connect();
	hidden_cover(rig.urls[0], sizeof rig.urls);
	rig_expect_works();
	ck_assert_uint_eq(hidden_count(), 3); /* It is needed to log in again. */
	close_sync(&rig.loop, rig.client);
	rig.client = NULL;
	ck_assert_uint_eq(hidden_count(), 0);
}

/* ---- From files ------------------------------------------------------------------------------ */

static char file_names[3 * 64];

/* Write the file of a node, and have its name in the list. */
static void write_login(size_t node, const char *user, const char *password)
{
	char name[64], text[128];
	FILE *file;

	snprintf(name, sizeof name, "login-%d-%zu", (int)getpid(), node);
	if (strstr(file_names, name) == NULL) {
		(void)strcat(strcat(file_names, node > 0 ? "\n" : ""), name);
	}
	file = fopen(name, "w");
	ck_assert_ptr_nonnull(file);
	setvbuf(file, NULL, _IONBF, 0);
	snprintf(text, sizeof text, "%s\n%s\n", user, password);
	ck_assert_int_gt(fputs(text, file), 0);
	hidden_cover(text, sizeof text);
	fclose(file);
	rig.options.credentials = NULL;
	rig.options.credentials_file = file_names;
}

static void remove_logins(void)
{
	char *name;

	for (name = strtok(file_names, "\n"); name != NULL; name = strtok(NULL, "\n")) {
		remove(name);
	}
}

RIG_TEST(a_file_is_read_again_at_each_log_in, rig_user)
{
	write_login(0, "app", FIRST);
	rig_connect();
	rig_expect_works();
	write_login(0, "app", SECOND);
	for (size_t i = 0; i < 3; i++) {
		change_password(&rig.servers.at[i], SECOND);
	}
	for (size_t i = 0; i < 3; i++) {
		loop_until(&rig.loop, is_known, &rig.servers.at[i], "it is back");
	}
	rig_wait_up(rig.client, 3);
	rig_expect_works();
	remove_logins();
}

RIG_TEST(each_node_may_have_a_file_of_its_own, rig_user)
{
	static const char *const passwords[] = {FIRST, SECOND, "third"};

	for (size_t i = 0; i < 3; i++) {
		server_do(&rig.servers.at[i], "ACL SETUSER app resetpass >%s", passwords[i]);
		write_login(i, "app", passwords[i]);
	}
	rig_connect();
	rig_expect_works();
	remove_logins();
}

RIG_TEST(relative_paths_still_work_after_the_program_changes_its_directory, rig_user)
{
	char before[4096];

	for (size_t i = 0; i < 3; i++) {
		write_login(i, "app", FIRST);
	}
	ck_assert_ptr_nonnull(getcwd(before, sizeof before));
	rig.client = rig_client();
	ck_assert_int_eq(chdir("/"), 0); /* The loop has not run, so no login has begun. */
	rig_wait_up(rig.client, 3);
	rig_expect_works();
	ck_assert_int_eq(chdir(before), 0);
	remove_logins();
}

static void expect_refused(const char *said)
{
	const char *urls[] = {rig.urls[0], rig.urls[1], rig.urls[2]};
	struct redlock_client *client;
	struct redlock_error error;

	ck_assert_int_eq(redlock_client_new(&client, &rig.loop, urls, 3, &rig.options, &error),
			 REDLOCK_EINVAL);
	ck_assert_msg(strstr(error.text, said) != NULL, "%s", error.text);
	ck_assert_ptr_null(strstr(error.text, FIRST));
}

RIG_TEST(files_that_cannot_be_used_are_told_when_the_client_is_made, rig_user)
{
	write_login(0, "app", FIRST);
	write_login(1, "app", FIRST);
	expect_refused("credentials_file: 2 files for 3 nodes");
	remove_logins();
	expect_refused("No such file or directory");
	rig.options.credentials_file = "/dev/null";
	expect_refused("credentials_file: /dev/null: not a regular file");
	rig_reach("app:" FIRST "@", "");
	expect_refused("the URL of node 1 names a user or a password, too");
	rig.options.credentials = answer; /* It comes before the file. */
	rig_connect();
	rig_expect_works();
}

RIG_TEST(a_password_in_a_file_is_gone_from_memory_when_it_has_been_answered, rig_hidden)
{
	char password[HIDDEN_LEN + 1];

	hidden_reveal(password);
	write_login(0, "app", password);
	hidden_cover(password, sizeof password);
	rig_connect();
	ck_assert_uint_eq(hidden_count(), 0);
	rig_expect_works();
	remove_logins();
}
