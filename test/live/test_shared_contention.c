/* test_shared_contention.c - readers, writers, and users of several resources, who want them all
 * the time on nodes that forget their scripts and restart: never a writer with another user. */
#include "rig.h"

#include <string.h>

#define CLIENTS 4
#define RESOURCES 3
#define ROUNDS 10 /* Of each user, at least. */
#define DEADLINE_SECONDS 240

static const struct redlock_resource resources[RESOURCES] = {
	{"shelf:0", 7}, {"shelf:1", 7}, {"shelf:2", 7}};

/* The users of each client, and what they want: the first resources are read, too. */
static const struct {
	size_t first, count;
	bool reads;
} kinds[] = {{0, 1, true}, {0, 1, true},  {0, 1, true},	 {0, 1, false},
	     {1, 1, true}, {1, 1, false}, {0, 2, false}, {1, 2, false}};

#define KINDS (sizeof kinds / sizeof kinds[0])

struct user {
	struct redlock_lock *lock;
	size_t kind;
	unsigned rounds;
	uv_timer_t stay;
};

static struct redlock_client *clients[CLIENTS];
static struct user users[CLIENTS * KINDS];
/* Inside, of each resource. */
static unsigned readers[RESOURCES], writers[RESOURCES];
static unsigned grants, most_readers, writers_left, done;
static bool hurting;

static void count(const struct user *user, int step)
{
	for (size_t i = 0; i < kinds[user->kind].count; i++) {
		size_t at = kinds[user->kind].first + i;

		*(kinds[user->kind].reads ? &readers[at] : &writers[at]) += (unsigned)step;
		ck_assert_msg(writers[at] == 0 || (writers[at] == 1 && readers[at] == 0),
			      "%u writers and %u readers inside", writers[at], readers[at]);
		most_readers = readers[at] > most_readers ? readers[at] : most_readers;
	}
}

static void on_inside(struct redlock_lock *lock, int status, const struct redlock_report *report,
		      void *data);

static void want(struct user *user)
{
	ck_assert_int_eq(redlock_acquire(user->lock, REDLOCK_WAIT_FOREVER, on_inside, user),
			 REDLOCK_OK);
}

/* The stream of readers does not end before each writer has had its rounds. */
static void on_left(struct redlock_lock *lock, int status, const struct redlock_report *report,
		    void *data)
{
	struct user *user = data;
	bool writes = !kinds[user->kind].reads;

	(void)lock, (void)report;
	ck_assert_msg(status == REDLOCK_OK, "%s", redlock_status_name(status));
	writers_left -= ++user->rounds == ROUNDS && writes;
	if (user->rounds < ROUNDS || hurting || (kinds[user->kind].reads && writers_left > 0)) {
		want(user);
	} else {
		done++;
	}
}

static void on_stayed(uv_timer_t *timer)
{
	struct user *user = timer->data;

	ck_assert(redlock_lock_held(user->lock));
	count(user, -1);
	ck_assert_int_eq(redlock_release(user->lock, on_left, user), REDLOCK_OK);
}

static void on_inside(struct redlock_lock *lock, int status, const struct redlock_report *report,
		      void *data)
{
	struct user *user = data;

	(void)lock, (void)report;
	ck_assert_msg(status == REDLOCK_OK, "%s", redlock_status_name(status));
	count(user, 1);
	grants++;
	ck_assert_int_eq(uv_timer_start(&user->stay, on_stayed, 2, 0), 0);
}

static void begin(struct user *user, size_t kind, struct redlock_client *client)
{
	struct redlock_lock_options options;

	redlock_lock_options_init(&options);
	options.shared = kinds[kind].reads;
	user->kind = kind;
	ck_assert_int_eq(redlock_lock_new_all(&user->lock, client, &resources[kinds[kind].first],
					      kinds[kind].count, &options),
			 REDLOCK_OK);
	ck_assert_int_eq(uv_timer_init(&rig.loop, &user->stay), 0);
	user->stay.data = user;
	writers_left += !kinds[kind].reads;
	want(user);
}

static bool has_gone_on(void *wanted)
{
	return grants >= *(unsigned *)wanted;
}

static void until_more_grants(void)
{
	unsigned wanted = grants + 40;

	loop_until(&rig.loop, has_gone_on, &wanted, "the crowd goes on");
}

static void hurt_nodes(void)
{
	hurting = true;
	for (size_t i = 0; i < 5; i++) {
		until_more_grants();
		server_do(&rig.servers.at[(i + 1) % 5], "SCRIPT FLUSH");
		server_kill(&rig.servers.at[i]);
		until_more_grants();
		server_start_again(&rig.servers.at[i], true);
		rig_wait_up(rig.client, 5);
	}
	hurting = false;
}

static bool all_are_done(void *data)
{
	(void)data;
	return done == CLIENTS * KINDS;
}

START_TEST(no_writer_is_inside_with_another_client)
{
	for (size_t i = 0; i < CLIENTS; i++) {
		clients[i] = rig_connected_client();
	}
	for (size_t i = 0; i < CLIENTS * KINDS; i++) {
		begin(&users[i], i % KINDS, clients[i / KINDS]);
	}
	hurt_nodes();
	loop_until(&rig.loop, all_are_done, NULL, "all have had their rounds");
	ck_assert_uint_gt(most_readers, 1);
	for (size_t i = 0; i < CLIENTS * KINDS; i++) {
		redlock_lock_free(users[i].lock);
		uv_close((uv_handle_t *)&users[i].stay, NULL);
	}
	for (size_t i = 0; i < CLIENTS; i++) {
		close_sync(&rig.loop, clients[i]);
	}
}
END_TEST

static void durable_5(void)
{
	rig_open(5, &(struct server_options){.durable = true});
	rig.options.guard = REDLOCK_GUARD_ON;
	rig_connect();
}

int main(void)
{
	Suite *suite = suite_create("shared crowd");
	TCase *durable = rig_case(suite, "five nodes that keep their data", durable_5);

	tcase_set_timeout(durable, DEADLINE_SECONDS);
	tcase_add_test(durable, no_writer_is_inside_with_another_client);
	return rig_run(suite);
}
