/* calm_worker.c - what a worker does: rest, acquire, work for a millisecond or for several TTLs,
 * and release. Each job is one decision, which the shrinker can leave out. */
#include "calm.h"
#include "core/validity.h"

static void on_job(void *data);

static void set_activity(struct calm_worker *worker, enum calm_activity activity)
{
	worker->activity = activity;
	calm_judge_use();
}

static uint64_t draw_duration_us(struct sim_dice *dice)
{
	uint32_t most_ms = calm.short_jobs ? PICK(dice, 1, 10, calm.ttl_ms / 40)
					   : PICK(dice, 10, calm.ttl_ms / 4, calm.ttl_ms / 4,
						  calm.ttl_ms, 3 * calm.ttl_ms);

	return dice_between(dice, 1000, rlk_us(most_ms));
}

static void rest(struct calm_worker *worker)
{
	struct sim_dice *dice = &worker->dice;
	/* Law of late commands: a program's own token cannot be used on a node until its release
	 * was answered there. */
	uint64_t trip_us = calm.trip_us + 2 * calm_turn_us(worker->client);
	uint64_t from_us = sim->now_us + (worker->config.token_len > 0 ? trip_us : 0);

	set_activity(worker, CALM_RESTS);
	while (worker->jobs_left > 0) {
		if (chaos_decide(CHAOS_USER + worker->index, --worker->jobs_left, dice)) {
			sim_at(from_us + (dice_chance(dice, 70) ? 0 : draw_duration_us(dice)),
			       on_job, worker);
			return;
		}
	}
	calm.unfinished--;
}

static void on_job(void *data)
{
	struct calm_worker *worker = data;
	struct sim_dice *dice = &worker->dice;
	uint64_t wait_ms =
		dice_chance(dice, 80) ? REDLOCK_WAIT_FOREVER : PICK(dice, 0, 30, 300, calm.ttl_ms);

	chaos->acts++;
	worker->asked_us = sim->now_us;
	worker->wait_until_us = rlk_later(sim_client_now(worker->client), rlk_us(wait_ms));
	set_activity(worker, CALM_WAITS);
	if (calm.permits > 0) {
		sim_permit_acquire(&worker->permit, wait_ms);
		return;
	}
	if (dice_chance(dice, 10)) {
		sim_peek(worker->client, worker->lock->about[0]->name);
	}
	sim_acquire(worker->lock, wait_ms);
}

static void on_done(void *data)
{
	struct calm_worker *worker = data;

	/* The lease may have run out first. */
	if (worker->activity != CALM_WORKS || worker->done_us != sim->now_us ||
	    !sim_held(worker->lock)) {
		return;
	}
	if (dice_chance(&worker->dice, 15)) {
		rlk_lock_disclose_token(worker->lock->core);
		calm_judge_token_read(worker);
	}
	sim_release(worker->lock, true);
	set_activity(worker, CALM_RELEASES);
}

static void on_event(struct calm_worker *worker, enum rlk_event news, int status)
{
	calm_judge_told(worker, news, status);
	if (news == RLK_ACQUIRED && status == 0) {
		worker->begun_us = sim->now_us;
		worker->done_us = sim->now_us + draw_duration_us(&worker->dice);
		set_activity(worker, CALM_WORKS);
		sim_at(worker->done_us, on_done, worker);
	} else if (news != RLK_AT_RISK) {
		worker->rests_since_us = sim->now_us;
		rest(worker);
	}
}

static void on_lock_event(struct sim_lock *lock, enum rlk_event news, int status)
{
	on_event(lock->data, news, status);
}

static void on_permit_event(struct sim_permit *permit, enum rlk_event news, int status)
{
	struct calm_worker *worker = RLK_CONTAINER_OF(permit, struct calm_worker, permit);

	worker->lock = permit->held != NULL ? permit->held : worker->lock;
	on_event(worker, news, status);
}

void calm_worker_start(struct calm_worker *worker)
{
	static const char *const names[] = {"bills", "orders"};

	if (calm.permits > 0) {
		sim_permit_init(&worker->permit, worker->client, calm.permits, &worker->config);
		worker->permit.on_tell = on_permit_event;
	} else {
		worker->lock = sim_lock_new_all(worker->client, &names[worker->resources == 2],
						rlk_count(worker->resources), &worker->config);
		worker->lock->data = worker;
		worker->lock->on_tell = on_lock_event;
	}
	calm.unfinished++;
	rest(worker);
}
