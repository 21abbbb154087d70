/* test_settings.c - clients that are given no nodes, on those of the settings file. */
#include "blocking.h"
#include "sandbox.h"

#include <stdio.h>
#include <stdlib.h>

#define PASSWORD "hunter2"
#define LOGIN "login"

/* The rights of "lock:%s" alone: with any other key there is no lock. */
static void rig_settings(void)
{
	static const char acl[] =
		"user default off\nuser app on >" PASSWORD " ~lock:* &lock:* +@all";
	FILE *file;

	rig_open(3, &(struct server_options){.acl = acl});
	rig.options.ttl_ms = REDLOCK_TTL_NOT_SET;
	sandbox_enter();
	file = fopen(LOGIN, "w");
	ck_assert_ptr_nonnull(file);
	fputs("app\n" PASSWORD "\n", file);
	ck_assert_int_eq(fclose(file), 0);
	ck_assert_int_eq(setenv("REDLOCK_CONFIG", "redlock.conf", 1), 0);
	unsetenv("REDLOCK_NODES");
}

static void write_settings(size_t nodes)
{
	char *place = realpath(LOGIN, NULL);
	FILE *file = fopen("redlock.conf", "w");

	ck_assert_ptr_nonnull(file);
	ck_assert_ptr_nonnull(place);
	for (size_t i = 0; i < nodes; i++) {
		fprintf(file, "node = redis://%s\n", rig.servers.at[i].address);
	}
	fprintf(file, "key-format = lock:%%s\ncredentials-file = %s\nmax-ttl = 20s\nttl = 15s\n",
		place);
	ck_assert_int_eq(fclose(file), 0);
	free(place);
}

static struct redlock_blocking *open_without_nodes(void)
{
	struct redlock_blocking *client = NULL;
	struct redlock_error error;

	ck_assert_msg(redlock_blocking_open(&client, NULL, 0, &rig.options, &error) == 0, "%s",
		      error.text);
	return client;
}

static void expect_locks(struct redlock_blocking *client, size_t nodes)
{
	struct redlock_mutex *mutex = mutex_of(client);
	struct redlock_error error;

	ck_assert_msg(redlock_mutex_lock(mutex, REDLOCK_WAIT_FOREVER, &error) == 0, "%s",
		      error.text);
	/* More than the default, less than the longest. */
	ck_assert_uint_gt(redlock_mutex_validity_ms(mutex), 10000);
	ck_assert_uint_lt(redlock_mutex_validity_ms(mutex), 15000);
	for (size_t i = 0; i < rig.servers.count; i++) {
		ck_assert(server_has(&rig.servers.at[i], NAME, NULL));
	}
	ck_assert_uint_gt(rig_count("lock:" NAME, redlock_mutex_token(mutex, NULL)), nodes / 2);
	ck_assert_int_eq(redlock_mutex_unlock(mutex, NULL), 0);
	redlock_mutex_free(mutex);
}

RIG_TEST(a_client_without_nodes_has_the_settings_of_the_machine, rig_settings)
{
	struct redlock_blocking *client;

	write_settings(3);
	client = open_without_nodes();
	expect_locks(client, 3);
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

RIG_TEST(a_loop_has_them_too, rig_settings)
{
	struct redlock_lock *lock;

	write_settings(3);
	ck_assert_int_eq(redlock_client_new(&rig.client, &rig.loop, NULL, 0, &rig.options, NULL),
			 0);
	rig_wait_up(rig.client, 3);
	lock = rig_lock(NAME);
	rig_acquire(lock);
	ck_assert_uint_gt(rig_count("lock:" NAME, redlock_lock_token(lock, NULL)), 1);
	rig_release(lock);
	redlock_lock_free(lock);
}

RIG_TEST(the_variable_names_other_nodes_and_changes_nothing_else, rig_settings)
{
	struct redlock_blocking *client;
	char url[64];

	write_settings(3);
	(void)snprintf(url, sizeof url, "redis://%s", rig.servers.at[2].address);
	ck_assert_int_eq(setenv("REDLOCK_NODES", url, 1), 0);
	client = open_without_nodes();
	expect_locks(client, 1);
	ck_assert(server_has(&rig.servers.at[0], "lock:" NAME, NULL));
	ck_assert_int_eq(redlock_blocking_close(client), 0);
}

RIG_TEST(with_nodes_of_its_own_a_program_reads_no_settings, rig_settings)
{
	struct redlock_client *client;

	ck_assert_int_eq(setenv("REDLOCK_CONFIG", "/nowhere/redlock.conf", 1), 0);
	ck_assert_int_eq(setenv("REDLOCK_NODES", "nonsense", 1), 0);
	rig_reach("app:" PASSWORD "@", "");
	client = rig_client();
	rig_wait_connected(client, 3);
	close_sync(&rig.loop, client);
}

RIG_TEST(what_a_file_of_the_settings_lacks_is_told_with_its_place, rig_settings)
{
	struct redlock_blocking *client;
	struct redlock_error error;

	write_settings(3);
	ck_assert_int_eq(remove(LOGIN), 0);
	ck_assert_int_eq(redlock_blocking_open(&client, NULL, 0, NULL, &error), REDLOCK_EINVAL);
	ck_assert_msg(strstr(error.text, "redlock.conf: line 5: credentials-file: /") != NULL, "%s",
		      error.text);
	ck_assert_ptr_nonnull(strstr(error.text, "No such file or directory"));
}
