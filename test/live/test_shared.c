/* test_shared.c - what readers find on a real server and on no simulated node: the traces of a dead
 * one, no memory, and a large crowd. What the rules are worth is shown in ../sim/scene_shared.c. */
#include "queue.h"

#include <string.h>

#define READERS NAME ":readers"
#define DEAD "shelf-7"

static struct redlock_lock *reader(const char *token)
{
	struct redlock_lock_options options;

	redlock_lock_options_init(&options);
	options.shared = true;
	options.token = token;
	options.token_len = token == NULL ? 0 : strlen(token);
	return rig_lock_with(rig.client, NAME, &options);
}

static bool are_everywhere(void *count)
{
	for (size_t i = 0; i < rig.servers.count; i++) {
		if (server_number(&rig.servers.at[i], "ZCARD " READERS) != *(long long *)count) {
			return false;
		}
	}
	return true;
}

static void until_readers(long long count)
{
	loop_until(&rig.loop, are_everywhere, &count, "so many readers are on each node");
	rig_until_heard(rig.client);
}

/* Its time was over long ago, and the key lives on for another one. */
static void leave_a_dead_reader(void)
{
	rig_do("SET " NAME " " REDLOCK_OWNER_READERS " PX 60000");
	rig_do("ZADD " READERS " 1700000000000.875 " DEAD);
	rig_do("PEXPIRE " READERS " 60000");
}

RIG_TEST(a_reader_whose_process_died_is_over_after_its_ttl, rig_5)
{
	struct redlock_lock *lock = reader(NULL), *dead = reader(DEAD);

	leave_a_dead_reader();
	rig_acquire(lock);
	until_readers(1);
	rig_release(lock);
	rig_until_gone(NAME);
	leave_a_dead_reader();
	ck_assert_int_eq(extend_sync(&rig.loop, dead, NULL), REDLOCK_ELOST);
	until_readers(0);
	rig_do("DEL " NAME);
	redlock_lock_free(lock);
	redlock_lock_free(dead);
}

RIG_TEST(a_renewal_needs_no_memory_of_the_server, rig_5)
{
	struct redlock_lock *lock = reader(NULL);

	rig_acquire(lock);
	until_readers(1);
	rig_do("CONFIG SET maxmemory 1");
	ck_assert_int_eq(extend_sync(&rig.loop, lock, NULL), REDLOCK_OK);
	rig_release(lock);
	rig_do("CONFIG SET maxmemory 0");
	redlock_lock_free(lock);
}

#define CROWD 3000

static void count_and_release(struct redlock_lock *lock, int status,
			      const struct redlock_report *report, void *count)
{
	(void)report;
	ck_assert_int_eq(status, REDLOCK_OK);
	++*(size_t *)count;
	redlock_lock_free(lock);
}

static bool all_were_refused(void *data)
{
	struct redlock_stats stats;

	(void)data;
	ck_assert_int_eq(redlock_client_stats(rig.client, &stats), REDLOCK_OK);
	return stats.refused_held >= CROWD;
}

static bool all_have_read(void *count)
{
	return *(size_t *)count == CROWD;
}

RIG_TEST(thousands_of_readers_wait_with_one_ticket_and_get_in_before_the_next_writer, rig_3)
{
	struct redlock_client *other = line_client();
	struct redlock_lock *writer = rig_held();
	struct waiter next;
	size_t count = 0;

	for (size_t i = 0; i < CROWD; i++) {
		ck_assert_int_eq(redlock_acquire(reader(NULL), REDLOCK_WAIT_FOREVER,
						 count_and_release, &count),
				 REDLOCK_OK);
	}
	line_wait(1);
	loop_until(&rig.loop, all_were_refused, NULL, "all readers wait");
	line_join(&next, other);
	line_wait(2);
	rig_release(writer);
	loop_until(&rig.loop, all_have_read, &count, "all readers have had the lock");
	expect_won(&next);
	finish(&next);
	redlock_lock_free(writer);
	rig_until_gone(NAME);
	rig_until_gone(READERS);
	close_sync(&rig.loop, other);
	line_expect_mortal();
}
