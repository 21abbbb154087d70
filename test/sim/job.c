/* job.c - a machine that starts a job: it acquires the lock with unless_held, runs the job, and
 * keeps the others from running it again, as cli/run/min_hold.c decides. */
#include "job.h"

static bool is_there(const struct sim_contender *contender)
{
	const struct sim_lock *lock = contender->lock;

	return !lock->freed && !lock->client->killed && !lock->client->closing;
}

static uint64_t now_ms(const struct sim_contender *contender)
{
	return sim_client_now(contender->lock->client) / 1000;
}

static void on_time(void *data);

/* The command has ended, and something may have changed since. */
static void go_on(struct sim_contender *contender)
{
	struct sim_lock *lock = contender->lock;
	const struct min_hold *hold = &contender->hold;

	if (contender->job->once_ms == 0) {
		sim_leave(lock);
		sim_lock_free(lock);
		return;
	}
	if (lock->rules.record_until_us != 0) {
		if (lock->pending[RLK_RELEASED] == 0 &&
		    (contender->interrupted || lock->core->state == RLK_IDLE)) {
			sim_lock_free(lock);
		}
		return;
	}
	switch (min_hold_next(hold, now_ms(contender), sim_held(lock), contender->interrupted)) {
	case MIN_HOLD_KEEP:
		sim_at(sim_clock_when(&lock->client->clock, 1000 * hold->until_ms), on_time,
		       contender);
		break;
	case MIN_HOLD_ACQUIRE:
		sim_acquire(lock, hold->until_ms - now_ms(contender));
		break;
	case MIN_HOLD_RELEASE:
		sim_lock_free(lock);
		break;
	case MIN_HOLD_REMEMBER:
		sim_remember(lock,
			     min_hold_record_ms(hold, now_ms(contender), sim->config.max_ttl_ms));
		break;
	}
}

static void on_time(void *data)
{
	struct sim_contender *contender = data;

	if (!is_there(contender)) {
		return;
	}
	if (contender->lock->client->paused) {
		sim_at(sim->now_us + 5000, on_time, contender);
		return;
	}
	contender->finished = true;
	go_on(contender);
}

static void run(struct sim_contender *contender)
{
	struct sim_job *job = contender->job;

	contender->fate = SIM_RUNS;
	contender->hold = min_hold_begin(now_ms(contender), 0, job->once_ms);
	contender->hold.succeeded = !job->fails;
	sim_judge_run(contender);
	sim_at(sim->now_us + job->work_us, on_time, contender);
}

static void on_tell(struct sim_lock *lock, enum rlk_event news, int status)
{
	struct sim_contender *contender = lock->data;
	bool has_lease = news == RLK_ACQUIRED && status == 0 && sim_held(lock);

	if (contender->fate == SIM_CONTENDS && news == RLK_ACQUIRED) {
		if (has_lease) {
			run(contender);
			return;
		}
		contender->fate = status == REDLOCK_EHELD ? SIM_SKIPS : SIM_FAILS;
		contender->reason = (int)lock->core->reason;
		if (contender->fate == SIM_SKIPS) {
			sim_judge_skip(contender);
		}
	}
	if (!is_there(contender)) {
		return;
	}
	if (news == RLK_RELEASED && status == 0) {
		contender->recorded = true;
		sim->tally.records++;
	} else if (news == RLK_LOST) {
		/* A record is meant to expire, even before a quorum has confirmed a short one. */
		contender->lost |= lock->rules.record_until_us == 0 || status != REDLOCK_EEXPIRED;
		sim_judge_cut_short(contender);
	}
	if (news == RLK_ACQUIRED && !has_lease) {
		sim_lock_free(lock);
	} else if (contender->finished && (news == RLK_LOST || news == RLK_RELEASED || has_lease)) {
		go_on(contender);
	}
}

struct sim_job *sim_job_new(const char *name, uint32_t ttl_ms, uint64_t once_ms, uint64_t work_us)
{
	struct sim_job *job = sim_alloc(sizeof *job);

	*job = (struct sim_job){.next = sim->jobs,
				.name = name,
				.ttl_ms = ttl_ms,
				.once_ms = once_ms,
				.work_us = work_us};
	sim->jobs = job;
	return job;
}

struct sim_contender *sim_job_start(struct sim_job *job, unsigned index, struct sim_client *client,
				    uint64_t wait_ms)
{
	struct sim_contender *contender = &job->contenders[index];
	const struct rlk_lock_config config = {.ttl_ms = job->ttl_ms, .auto_renew = true};

	contender->job = job;
	contender->fate = SIM_FAILS;
	contender->started_us = sim->now_us;
	contender->started_wall_us = sim_clock_read(&client->wall);
	contender->lock = sim_lock_new(client, job->name, &config);
	if (contender->lock == NULL) {
		return contender;
	}
	contender->lock->data = contender;
	contender->lock->on_tell = on_tell;
	sim_unless_held(contender->lock);
	contender->lock->unless_held->once_ms = job->once_ms;
	if (sim_acquire(contender->lock, wait_ms) == 0) {
		contender->fate = SIM_CONTENDS;
	}
	return contender;
}

void sim_job_interrupt(struct sim_contender *contender)
{
	if (contender->fate == SIM_RUNS && is_there(contender)) {
		sim_note("client %u gets a signal", contender->lock->client->index);
		contender->interrupted = true;
	}
	if (contender->interrupted && contender->finished) {
		on_time(contender);
	}
}
