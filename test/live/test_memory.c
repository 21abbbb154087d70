/* test_memory.c - memory and open files, where test_out_of_memory.c does not look: credentials that
 * are asked for, many leases one after the other, and a program that can open no more files. */
#include "faulty_allocator.h"
#include "rig.h"

#include <fcntl.h>
#include <redlock/blocking.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define PASSWORD "hunter2"
#define FILES 64

static struct faulty faulty;
static struct redlock_allocator allocator;

static int answer(struct redlock_client *client, const char *address,
		  struct redlock_credentials *credentials, void *data)
{
	(void)client, (void)address, (void)data;
	return redlock_credentials_set(credentials, NULL, PASSWORD);
}

static void rig_3_faulty(void)
{
	rig_open(3, &(struct server_options){.password = PASSWORD});
	rig.options.credentials = answer;
	faulty.fail_at = FAULTY_NEVER;
	allocator = faulty_allocator(&faulty);
	rig.options.allocator = &allocator;
	rig.options.reconnect_min_ms = rig.options.reconnect_max_ms = 10;
}

static void close_client(void)
{
	close_sync(&rig.loop, rig.client);
	rig.client = NULL;
	ck_assert_uint_eq(faulty.in_use, 0);
}

RIG_TESTS(a_client_that_was_short_of_memory_at_its_log_in_works_later, rig_3_faulty, 0, 2)
{
	const char *urls[] = {rig.urls[0], rig.urls[1], rig.urls[2]};
	uint64_t skip = 0;
	bool failed;

	do {
		faulty_break(&faulty, skip++, _i);
		(void)redlock_client_new(&rig.client, &rig.loop, urls, 3, &rig.options, NULL);
		for (int i = 0; rig.client && i < 50 && !faulty.failed; i++) {
			loop_run_ms(&rig.loop, 2);
		}
		failed = faulty_mend(&faulty);
		if (rig.client) {
			rig_wait_up(rig.client, 3);
			rig_expect_works();
			close_client();
		}
		ck_assert_uint_eq(faulty.in_use, 0);
	} while (failed);
	ck_assert_uint_gt(skip, 10);
}

RIG_TEST(taking_the_same_lock_again_and_again_takes_no_more_memory, rig_3_faulty)
{
	struct redlock_lock *lock;
	uint64_t asked = 0;

	rig_connect();
	lock = rig_lock(NAME);
	for (int i = 0; i < 70; i++) {
		asked = i == 20 ? faulty.asked : asked;
		rig_acquire(lock);
		ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_OK);
		rig_release(lock);
		rig_until_gone(NAME);
	}
	/* Answers that are late on a busy machine have a few more requests open at a time. */
	ck_assert_uint_lt(faulty.asked, asked + 50);
	redlock_lock_free(lock);
	close_client();
}

/* ---- Files ----------------------------------------------------------------------------------- */

static void no_servers(void)
{
	rig_open(0, NULL);
}

/* Returns the last one. */
static int open_all(void)
{
	struct rlimit few = {FILES, FILES};
	int fd, last = -1;

	ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &few), 0);
	while ((fd = open("/dev/null", O_RDONLY | O_CLOEXEC)) >= 0) {
		last = fd;
	}
	return last;
}

RIG_TEST(a_program_that_is_out_of_files_is_told_so, no_servers)
{
	static const char *const url[] = {"redis://127.0.0.1:1"};
	int last = open_all();
	unsigned opened = 0;

	for (int left = 0; left < 20; left++) {
		struct redlock_blocking *client = NULL;
		struct redlock_error error;
		int status = redlock_blocking_open(&client, url, 1, NULL, &error);

		if (status == 0) {
			opened++;
			ck_assert_int_eq(redlock_blocking_close(client), 0);
		} else {
			ck_assert_int_eq(status, REDLOCK_ENOMEM);
			ck_assert_int_eq(error.status, REDLOCK_ENOMEM);
			ck_assert_msg(strstr(error.text, "too many open files") != NULL, "%s",
				      error.text);
			ck_assert_uint_eq(opened, 0);
		}
		ck_assert_int_eq(close(last--), 0);
	}
	ck_assert_uint_gt(opened, 0);
}
