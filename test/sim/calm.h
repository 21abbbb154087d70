/* calm.h - a calm schedule: ordinary programs take turns, and a majority of the nodes is always
 * healthy. Where chaos.h asks whether anything unsafe happens, this asks what a program gets. */
#ifndef REDLOCK_TEST_CALM_H
#define REDLOCK_TEST_CALM_H

#include "chaos.h"
#include "permit.h"

#define CALM_WORKERS_MAX 10
#define CALM_JOBS_MAX 4
#define CALM_GREETINGS_MAX 6
/* How much the rate of a client's clock differs from the world's. */
#define CALM_CLOCK_PPM UINT64_C(100)
/* On a fast network, a client needs this long to see that a node is slow. */
#define CALM_PATIENCE_US 20000

enum calm_outage {
	CALM_NONE,
	CALM_STOPPED, /* A minority refuses connections, from some moment on. */
	CALM_FROZEN,  /* A minority does not answer, from some moment on. */
	CALM_SLOW,    /* A minority answers just in time, from some moment on. */
	CALM_ROLLING  /* Durable nodes are restarted, each as soon as the last one is back. */
};

enum calm_activity { CALM_RESTS, CALM_WAITS, CALM_WORKS, CALM_RELEASES };

/* A thread of a program, which runs one job after another under a lock or a permit. Times are the
 * world's. */
struct calm_worker {
	unsigned index;
	struct sim_client *client;
	struct rlk_lock_config config;
	bool has_default_warning;
	unsigned resources;    /* A set of the schedule's two; 0: it uses the semaphore. */
	struct sim_lock *lock; /* With the semaphore: the lock of its last permit. */
	struct sim_permit permit;
	struct sim_dice dice; /* Of its current job. */
	unsigned jobs_left;
	enum calm_activity activity;
	uint64_t asked_us, begun_us, done_us;
	uint64_t wait_until_us; /* By its client's clock. */

	/* The judge's notes. */
	uint64_t asking_us;	/* How long the round took that won its lease. */
	uint64_t free_since_us; /* What it waits for is unused; 0: it is in use. */
	uint64_t rests_since_us;
};

/* The event loop of a busy program. */
struct calm_loop {
	struct sim_client *client; /* NULL: the program is not busy. */
	uint64_t stop_us;	   /* It does not run for this long, once. */
	uint64_t turn_us;	   /* Or it works for this long in each turn. */
};

struct calm {
	enum calm_outage outage;
	uint32_t unhealthy; /* The nodes that the outage has affected. */
	unsigned restarts;  /* So far. */
	uint64_t outage_us; /* When a node last went away. */
	uint64_t restart_pause_ms;
	uint32_t ttl_ms;
	uint64_t trip_us; /* The longest round trip to a healthy node. */
	unsigned permits; /* 0: the workers use locks. */
	bool short_jobs;
	unsigned worker_count, unfinished;
	struct calm_worker workers[CALM_WORKERS_MAX];
	struct calm_loop loops[CHAOS_CLIENTS_MAX];

	/* The judge's notes: the generated tokens that programs have read. */
	unsigned read_count;
	char read[CALM_WORKERS_MAX * CALM_JOBS_MAX][RLK_TOKEN_LEN];
};

extern struct calm calm;

/* calm.c: play the calm schedule of @seed to its end. */
void calm_play(uint64_t seed);
/* A new client, which begins to connect. */
struct sim_client *calm_draw_client(struct sim_dice *dice);

/* calm_burst.c */
void calm_play_race(struct sim_dice *dice);
void calm_play_stream(struct sim_dice *dice);

/* calm_busy.c: call this before the clients have connected. It may make some of them busy. */
void calm_busy_start(void);
/* Returns 0 unless its loop is always late. */
uint64_t calm_turn_us(const struct sim_client *client);

/* calm_turns.c: readers and writers take turns. Returns false if the options rule that out. */
bool calm_play_turns(struct sim_dice *dice);

/* calm_crowd.c. Few seeds have a crowd, because it takes long. */
#define CALM_CROWD_EVERY 50
void calm_play_crowd(struct sim_dice *dice);

/* calm_dead.c: a client waits among crowds of dead ones. */
#define CALM_DEAD_EVERY 25
void calm_play_dead(struct sim_dice *dice);

/* calm_several.c: locks on several names wait in the queues, beside other locks. */
#define CALM_SEVERAL_EVERY 25
void calm_play_several(struct sim_dice *dice);

/* calm_worker.c */
void calm_worker_start(struct calm_worker *worker);

/* calm_judge.c */
/* Call before the worker acts on the event. */
void calm_judge_told(struct calm_worker *worker, enum rlk_event news, int status);
void calm_judge_token_read(const struct calm_worker *worker);
/* Call whenever the activity of a worker has changed. */
void calm_judge_use(void);
/* The job that all clients have started is over. */
void calm_judge_job(const struct sim_job *job);

#endif
