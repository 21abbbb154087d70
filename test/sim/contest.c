/* contest.c - each client asks for the lock, holds it, releases it and pauses. */
#include "contest.h"

#define PERMITS 2

static void on_ask(void *data)
{
	struct contestant *one = data;

	one->asked_us = sim->now_us;
	if (one->lock != NULL) {
		sim_acquire(one->lock, one->contest->wait_ms);
	} else if (!sim->clients->closing) {
		sim_permit_acquire(&one->permit, one->contest->wait_ms);
	}
}

static void on_done(void *data)
{
	struct contestant *one = data;

	if (!sim->clients->closing) {
		sim_release(one->lock != NULL ? one->lock : one->permit.held, true);
	}
}

static void after_about(struct contestant *one, uint64_t us, sim_event_fn *run)
{
	if (us != 0) {
		sim_at(sim->now_us + dice_between(&one->contest->dice, us / 2, us * 3 / 2), run,
		       one);
	}
}

static void on_event(struct contestant *one, enum rlk_event news, int status)
{
	struct contest *contest = one->contest;

	if (news == RLK_RELEASED) {
		after_about(one, contest->pause_us, on_ask);
	} else if (news == RLK_ACQUIRED && status != 0) {
		contest->failures++;
	} else if (news == RLK_ACQUIRED && contest->grants < CONTEST_WAITS_MAX) {
		contest->waits_us[contest->grants++] = sim->now_us - one->asked_us;
		after_about(one, contest->hold_us, on_done);
	}
}

static void on_lock_event(struct sim_lock *lock, enum rlk_event news, int status)
{
	on_event(lock->data, news, status);
}

static void on_permit_event(struct sim_permit *permit, enum rlk_event news, int status)
{
	on_event(RLK_CONTAINER_OF(permit, struct contestant, permit), news, status);
}

void contest_enter(struct contest *contest, struct sim_client *client, uint64_t at_us)
{
	static const char *const names[] = {"bills", "orders"};
	static const char tokens[CONTEST_CLIENTS_MAX + 1] = "01234567";
	struct rlk_lock_config config = {
		.ttl_ms = contest->ttl_ms,
		.at_risk_ms = contest->ttl_ms / 3,
		.fence = contest->kind == CONTEST_FENCED,
		.shared = contest->kind == CONTEST_READERS && contest->count % 2 == 1,
		.token = &tokens[contest->count],
		.token_len = contest->kind == CONTEST_SUPPLIED,
	};
	struct contestant *one = &contest->contestants[contest->count++];

	one->contest = contest;
	sim_at(at_us, on_ask, one);
	if (contest->kind == CONTEST_PERMIT) {
		sim_permit_init(&one->permit, client, PERMITS, &config);
		one->permit.on_tell = on_permit_event;
		return;
	}
	one->lock =
		sim_lock_new_all(client, names, contest->kind == CONTEST_SEVERAL ? 2 : 1, &config);
	one->lock->data = one;
	one->lock->on_tell = on_lock_event;
	if (contest->kind == CONTEST_UNLESS_HELD) {
		sim_unless_held(one->lock);
	}
}

bool contest_run(struct contest *contest, unsigned grants)
{
	uint64_t end_us = sim->now_us + UINT64_C(3600) * 1000000;

	while (contest->grants < grants && contest->failures < contest->count) {
		sim_fail_if(!sim_step() || sim->now_us > end_us, "a contest never ends");
	}
	return contest->grants >= grants;
}
