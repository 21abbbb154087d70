/* contend_accounts.c - the waiters of one process, when each request is for some of several
 * accounts. They share a client, and take either one lock on all names of a request, or a lock on
 * each name in ascending order. */
#include <redlock/redlock.h>
#include <stdio.h>
#include <uv.h>

#include "contend.h"
#include "library_session.h"

struct request {
	struct bank *bank;
	uint32_t who;
	uint32_t accounts[NAMES_MAX];
	uint32_t account_count;
	struct redlock_lock *locks[NAMES_MAX];
	uint32_t held; /* So many of the locks. */
};

struct bank {
	struct waiters waiters;
	struct session session;
	const struct plan *plan;
	struct request requests[WAITERS_MAX];
};

/* ---- The accounts of a request --------------------------------------------------------------- */

/* Selection sampling: every set of accounts is equally likely, and comes in ascending order. */
static void draw_accounts(struct request *request)
{
	struct bank *bank = request->bank;
	uint32_t total = bank->plan->accounts;
	uint32_t chosen = 0;
	uint32_t i;

	for (i = 0; chosen < request->account_count; i++) {
		uint32_t missing = request->account_count - chosen;

		if (missing == total - i || waiters_draw(&bank->waiters, 0, total - i) < missing) {
			request->accounts[chosen++] = i;
		}
	}
}

static void choose_accounts(struct request *request)
{
	const struct plan *plan = request->bank->plan;
	uint32_t waiter = request->bank->waiters.part->first + request->who;
	uint32_t i;

	request->account_count = plan->pattern == PATTERN_BESIDE && waiter > 0 ? 1 : plan->names;
	if (plan->pattern == PATTERN_RANDOM) {
		draw_accounts(request);
		return;
	}
	for (i = 0; i < request->account_count; i++) {
		request->accounts[i] = (waiter + i) % plan->accounts;
	}
}

/* Count a second holder of an account, and a token that does not exceed the account's last one. */
static void enter_accounts(const struct request *request)
{
	const struct plan *plan = request->bank->plan;
	struct contend_shared *shared = request->bank->waiters.shared;
	uint32_t i;

	for (i = 0; i < request->account_count; i++) {
		struct contend_account *account = &shared->accounts[request->accounts[i]];
		uint64_t token = redlock_lock_fence(request->locks[plan->sorted ? i : 0]);

		if (atomic_fetch_add(&account->holders, 1) > 0) {
			atomic_fetch_add(&shared->overlaps, 1);
		}
		if (plan->fence && atomic_exchange(&account->token, token) >= token) {
			atomic_fetch_add(&shared->stale_tokens, 1);
		}
	}
}

static void leave_accounts(const struct request *request)
{
	struct contend_shared *shared = request->bank->waiters.shared;
	uint32_t i;

	for (i = 0; i < request->account_count; i++) {
		atomic_fetch_sub(&shared->accounts[request->accounts[i]].holders, 1);
	}
}

/* ---- Its locks ------------------------------------------------------------------------------- */

static int create_next_lock(struct request *request)
{
	const struct plan *plan = request->bank->plan;
	uint32_t count = plan->sorted ? 1 : request->account_count;
	char text[NAMES_MAX][RESOURCE_NAME_MAX];
	struct redlock_resource names[NAMES_MAX];
	struct redlock_lock_options options;
	uint32_t i;

	for (i = 0; i < count; i++) {
		snprintf(text[i], sizeof(text[i]), RESOURCE_NAME_FORMAT, 'a',
			 request->accounts[request->held + i]);
		names[i] = (struct redlock_resource){text[i], REDLOCK_TEXT};
	}
	redlock_lock_options_init(&options);
	options.fence = plan->fence != 0;
	options.auto_renew = plan->sorted != 0; /* It may wait long for the next one. */
	return redlock_lock_new_all(&request->locks[request->held], request->bank->session.client,
				    names, count, &options);
}

static void free_locks(struct request *request)
{
	uint32_t i;

	for (i = 0; i < NAMES_MAX; i++) {
		redlock_lock_free(request->locks[i]);
		request->locks[i] = NULL;
	}
	request->held = 0;
}

static void give_up(struct request *request, int status)
{
	struct bank *bank = request->bank;

	if (status != REDLOCK_ECANCELED) {
		waiters_failed(&bank->waiters, "acquire", redlock_status_name(status));
	}
	free_locks(request);
	waiters_gave_up(&bank->waiters, request->who);
	contend_stop_if_done(&bank->waiters, &bank->session);
}

static void acquire_next(struct request *request);

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct request *request = data;
	struct bank *bank = request->bank;

	(void)lock, (void)report;
	if (status != REDLOCK_OK || bank->waiters.over) {
		give_up(request, status != REDLOCK_OK ? status : REDLOCK_ECANCELED);
	} else if (++request->held < request->account_count && bank->plan->sorted) {
		acquire_next(request);
	} else {
		enter_accounts(request);
		waiters_granted(&bank->waiters, request->who);
	}
}

static void acquire_next(struct request *request)
{
	int rv = create_next_lock(request);

	if (rv == REDLOCK_OK) {
		rv = redlock_acquire(request->locks[request->held], REDLOCK_WAIT_FOREVER,
				     on_acquired, request);
	}
	if (rv != REDLOCK_OK) {
		give_up(request, rv);
	}
}

static void on_released(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct request *request = data;
	struct bank *bank = request->bank;

	(void)lock, (void)report;
	if (status != REDLOCK_OK) {
		waiters_failed(&bank->waiters, "release", redlock_status_name(status));
	}
	if (--request->held == 0) {
		free_locks(request);
		waiters_left(&bank->waiters, request->who);
		contend_stop_if_done(&bank->waiters, &bank->session);
	}
}

static void want(void *owner, uint32_t who)
{
	struct request *request = &((struct bank *)owner)->requests[who];

	*request = (struct request){.bank = owner, .who = who};
	choose_accounts(request);
	acquire_next(request);
}

static void leave(void *owner, uint32_t who)
{
	struct request *request = &((struct bank *)owner)->requests[who];
	uint32_t i;

	leave_accounts(request);
	for (i = request->held; i > 0; i--) {
		int rv = redlock_release(request->locks[i - 1], on_released, request);

		if (rv != REDLOCK_OK) {
			on_released(NULL, rv, NULL, request);
		}
	}
}

static void stop(void *owner, uint32_t who)
{
	struct request *request = &((struct bank *)owner)->requests[who];

	redlock_cancel(request->locks[request->held]);
}

/* ---- A process ------------------------------------------------------------------------------- */

bool contend_accounts(void *shared, void *data)
{
	static struct bank bank;
	const struct contend_part *part = data;
	struct redlock_options options;

	bank.plan = part->plan;
	waiters_open(&bank.waiters, shared, part);
	bank.waiters.owner = &bank;
	bank.waiters.want = want;
	bank.waiters.leave = leave;
	bank.waiters.stop = stop;
	session_options(&options, bank.plan);
	if (session_open(&bank.session, bank.plan, &options, bank.waiters.own->why, WHY_MAX) != 0) {
		return false;
	}
	contend_run(&bank.waiters, &bank.session);
	session_close(&bank.session);
	waiters_close(&bank.waiters);
	return true;
}
