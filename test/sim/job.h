/* job.h - a job that several machines start, and one of them is to run. */
#ifndef REDLOCK_TEST_JOB_H
#define REDLOCK_TEST_JOB_H

#include "../../cli/run/min_hold.h"
#include "sim.h"

#define SIM_CONTENDERS_MAX 4

enum sim_fate {
	SIM_NOT_STARTED,
	SIM_CONTENDS,
	SIM_SKIPS, /* It was told that another owner has the lock, and exits without a word. */
	SIM_FAILS, /* It has reported an error. */
	SIM_RUNS
};

/* What one machine does. */
struct sim_contender {
	struct sim_job *job;
	struct sim_lock *lock;
	enum sim_fate fate;
	int reason; /* Why it has failed, as in struct redlock_report. */
	struct min_hold hold;
	bool finished; /* The command has ended. */
	bool interrupted;
	bool recorded; /* A quorum has stored its record. */
	bool lost;     /* Its lease or its record has ended before its time. */

	/* The judge's notes, by the world's time. */
	uint64_t started_us, acted_us; /* The latter: when a server last ran a write of its lock. */
	uint64_t started_wall_us, ran_wall_us;	 /* By the machine's own calendar. */
	uint32_t stored_on;			 /* The servers that have confirmed its record. */
	uint64_t protects_until_us;		 /* The job must not run again before then. */
	uint64_t shown_since_us, shown_until_us; /* Nodes have shown it the key of a run. */
	const struct sim_contender *shown;	 /* Of this one. */
	uint64_t shown_expiry_us;		 /* When the last of those keys was to expire. */
	uint64_t read_us[SIM_CONTENDERS_MAX]; /* When it first read a lasting key of each runner. */
};

struct sim_job {
	struct sim_job *next;
	const char *name;
	uint32_t ttl_ms;
	/* As in "redlock run --once". 0: as in the recipes of the packages, which leave the lease
	 * in place when the work is done. */
	uint64_t once_ms;
	uint64_t work_us;
	bool fails; /* Its command does not exit with 0. */
	unsigned runs;
	struct sim_contender contenders[SIM_CONTENDERS_MAX];
};

/* job.c */
/* It is freed with the world. */
struct sim_job *sim_job_new(const char *name, uint32_t ttl_ms, uint64_t once_ms, uint64_t work_us);
/* Start contender @index of the job in this client. */
struct sim_contender *sim_job_start(struct sim_job *job, unsigned index, struct sim_client *client,
				    uint64_t wait_ms);
/* It gets a signal, which it acts on when its command has ended. */
void sim_job_interrupt(struct sim_contender *contender);

/* judge_job.c */
void sim_judge_run(struct sim_contender *contender);
void sim_judge_skip(const struct sim_contender *contender);
/* From now on, its protection lasts only as long as its last lease or its stored record. */
void sim_judge_cut_short(struct sim_contender *contender);
/* All contenders have made up their minds, or are dead. */
void sim_judge_job(const struct sim_job *job);

#endif
