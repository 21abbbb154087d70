/* test_mutex_random.c - any operation on mutexes at any moment, by many threads, until their client
 * is closed: what was begun is over once, a lock has one holder, and a mutex that was freed calls
 * back no more. */
#include <poll.h>
#include <pthread.h>
#include <redlock/completions.h>
#include <stdlib.h>

#include "blocking.h"

#define THREADS 6
#define MUTEXES 4
#define TURNS 300
#define ROUNDS 9

struct place {
	struct redlock_mutex *mutex;
	_Atomic bool in_use;
};

struct user {
	pthread_t thread;
	unsigned seed;
	struct place places[MUTEXES];
};

static struct redlock_blocking *client;
static struct redlock_completions *completions;
static _Atomic long begun, holders, overlaps, late_callbacks;

static unsigned roll(struct user *user, unsigned sides)
{
	return (unsigned)rand_r(&user->seed) % sides;
}

static void on_event(struct redlock_lock *lock, int status, const struct redlock_report *report,
		     void *place)
{
	(void)lock, (void)status, (void)report;
	late_callbacks += !((struct place *)place)->in_use;
}

/* Does nothing if the client is closed. */
static void make(struct user *user, struct place *place)
{
	const char name = (char)('a' + roll(user, 3));
	struct redlock_lock_options options;

	redlock_lock_options_init(&options);
	options.ttl_ms = 200;
	options.at_risk_ms = 195; /* A callback for almost each lease. */
	options.auto_renew = roll(user, 2) == 0;
	if (roll(user, 2) == 0) {
		options.on_at_risk = options.on_lost = options.on_waiting = on_event;
		options.data = place;
	}
	place->in_use = redlock_mutex_new(&place->mutex, client, &name, 1, &options) == 0;
}

/* A mutex that is held when it is detached would be renewed for ever. */
static void end(struct user *user, struct place *place)
{
	redlock_mutex_cancel(place->mutex); /* It might be locked before the next line. */
	if (!redlock_mutex_held(place->mutex) && roll(user, 2) == 0) {
		redlock_mutex_detach(place->mutex);
	} else {
		redlock_mutex_free(place->mutex);
	}
	place->in_use = false;
}

static void begin(struct user *user, struct place *place, enum redlock_operation operation)
{
	begun++;
	if (redlock_mutex_start(place->mutex, operation, roll(user, 20), completions, NULL) != 0) {
		begun--;
	}
}

static void hold_alone(struct user *user)
{
	struct redlock_mutex *mutex = NULL;

	if (redlock_mutex_new(&mutex, client, NAME, strlen(NAME), NULL) == 0 &&
	    redlock_mutex_lock(mutex, roll(user, 20), NULL) == 0) {
		overlaps += holders++ != 0;
		nap_ms(roll(user, 2));
		holders--;
	}
	redlock_mutex_free(mutex);
}

static void *use(void *data)
{
	struct user *user = data;
	struct place *place;
	unsigned i, action;

	for (i = 0; i < TURNS; i++) {
		place = &user->places[roll(user, MUTEXES)];
		action = roll(user, 10);
		if (!place->in_use) {
			make(user, place);
		} else if (action <= REDLOCK_UNTIL_LOST) {
			begin(user, place, (enum redlock_operation)action);
		} else if (action == REDLOCK_UNTIL_LOST + 1) {
			redlock_mutex_cancel(place->mutex);
		} else if (action == REDLOCK_UNTIL_LOST + 2) {
			hold_alone(user);
		} else {
			end(user, place);
		}
	}
	for (i = 0; i < MUTEXES; i++) {
		if (user->places[i].in_use) {
			end(user, &user->places[i]);
		}
	}
	return NULL;
}

static void take_all(void)
{
	struct pollfd file = {.fd = redlock_completions_fd(completions), .events = POLLIN};
	struct redlock_completion over;

	for (; begun > 0; begun--) {
		ck_assert_int_eq(poll(&file, 1, LOOP_DEADLINE_MS), 1);
		ck_assert(redlock_completions_take(completions, &over));
	}
	ck_assert(!redlock_completions_take(completions, &over));
}

/* The client is closed while the threads use it, or after that; or it closes itself. */
RIG_TESTS(threads_do_anything_with_mutexes_at_any_moment, rig_3, 0, ROUNDS)
{
	struct user users[THREADS] = {0};
	struct redlock_mutex *last;
	unsigned i;

	ck_assert_int_eq(redlock_completions_new(&completions), 0);
	client = opened();
	last = mutex_of(client); /* Keeps the memory of the client. */
	for (i = 0; i < THREADS; i++) {
		users[i].seed = (unsigned)_i * THREADS + i;
		ck_assert_int_eq(pthread_create(&users[i].thread, NULL, use, &users[i]), 0);
	}
	if (_i % 3 == 0) {
		nap_ms(20L * _i);
		ck_assert_int_eq(redlock_blocking_close(client), 0);
	}
	for (i = 0; i < THREADS; i++) {
		pthread_join(users[i].thread, NULL);
	}
	redlock_mutex_free(last);
	if (_i % 3 == 1) {
		ck_assert_int_eq(redlock_blocking_close(client), 0);
	} else if (_i % 3 == 2) {
		ck_assert_int_eq(redlock_blocking_close_unused(client), 0);
	}
	take_all();
	redlock_completions_free(completions);
	ck_assert_int_eq(overlaps, 0);
	ck_assert_int_eq(late_callbacks, 0);
}
