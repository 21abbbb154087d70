/* judge_job.c - what must hold for a job that several machines start with unless_held.
 *
 *   1. It does not run again within the protected period: the time of --once, or less if the
 * machine that ran it has lost its lease or was ended, but never less than that lease.
 *   2. A machine that has been waiting behind the keys of a run does not run it again later.
 *   3. If it runs nowhere, some machine has reported an error or crashed. */
#include <string.h>

#include "core/survey.h"
#include "core/validity.h"
#include "job.h"
#include "judge.h"
#include "message.h"

static uint64_t lease_until_us(const struct sim_lock *lock)
{
	return sim_clock_when(&lock->client->clock, lock->last_until_us);
}

void sim_judge_cut_short(struct sim_contender *contender)
{
	uint64_t until_us = contender->lock->status[RLK_LOST] == REDLOCK_ELOST
				    ? sim->now_us
				    : lease_until_us(contender->lock) - RLK_EARLY_US;

	if (until_us < contender->protects_until_us) {
		contender->protects_until_us = until_us;
	}
}

/* A lease that the machine gave up by choice does not count as expired. */
static bool has_expired(const struct sim_lock *lock)
{
	return !lock->freed && sim->now_us >= lease_until_us(lock);
}

static bool protects(struct sim_contender *contender)
{
	const struct sim_client *client = contender->lock->client;

	/* Law of pauses: a client that has just been resumed may not have been told of the loss
	 * yet. */
	if (client->killed || client->paused || has_expired(contender->lock)) {
		sim_judge_cut_short(contender);
	}
	/* Law of the API: closing a client releases its locks. */
	return sim->now_us < contender->protects_until_us && !client->closing;
}

/* Laws of silence, pauses and one vote. Long enough for two looks that are a node timeout apart,
 * however slow each of them is? */
static bool has_waited_behind_a_run(const struct sim_contender *contender)
{
	const struct sim_client *client = contender->lock->client;
	uint64_t enough_ms = 4 * sim->config.node_timeout_ms + 3 * sim->config.connect_timeout_ms;

	return contender->shown_until_us - contender->shown_since_us > rlk_us(enough_ms) &&
	       client->resumed_us < sim_clock_at(&client->clock, contender->shown_since_us) &&
	       !sim_was_astray(client, contender->shown_since_us);
}

void sim_judge_run(struct sim_contender *contender)
{
	struct sim_job *job = contender->job;
	const struct sim_client *client = contender->lock->client;
	uint64_t began_us = sim_client_now(client) / 1000 * 1000;
	unsigned i;

	sim_note("client %u runs %s", client->index, job->name);
	for (i = 0; i < SIM_CONTENDERS_MAX; i++) {
		sim_fail_if(job->contenders[i].protects_until_us != 0 &&
				    protects(&job->contenders[i]),
			    "client %u runs %s again within the protected period", client->index,
			    job->name);
	}
	sim_fail_if(has_waited_behind_a_run(contender),
		    "client %u runs %s again after it has waited behind the first run",
		    client->index, job->name);
	contender->protects_until_us =
		sim_clock_when(&client->clock, began_us + rlk_us(job->once_ms));
	if (job->once_ms == 0) {
		contender->protects_until_us = RLK_NEVER;
		sim_judge_cut_short(contender);
	}
	job->runs++;
	sim->tally.jobs++;
}

static bool is_key_of(const struct sim_contender *runner, const struct rlk_answer *answer)
{
	const struct rlk_attempt *attempt;

	if (runner->fate != SIM_RUNS || !sim_held(runner->lock)) {
		return false;
	}
	attempt = runner->lock->core->attempt;
	return attempt->token_len == answer->text_len &&
	       memcmp(attempt->token, answer->text, answer->text_len) == 0;
}

/* Law of silence: a look that began before the lease may have read the other nodes before they had
 * its keys, and then shows no more than a failed attempt would. */
static bool predates_lease(const struct sim_client *client, const struct rlk_request *request,
			   const struct sim_contender *runner)
{
	const struct rlk_survey *look = (const struct rlk_survey *)request->asker;

	return look->start_us < sim_clock_at(&client->clock, runner->lock->leases[0].since_us);
}

static void note_shown(struct sim_contender *contender, const struct sim_contender *runner)
{
	/* A later lease has another token. */
	if (contender->shown != runner ||
	    contender->shown_since_us < runner->lock->leases[0].since_us) {
		contender->shown = runner;
		contender->shown_since_us = sim->now_us;
	}
	contender->shown_until_us = sim->now_us;
}

void sim_job_answered(const struct sim_conn *conn, const struct sim_message *message)
{
	struct sim_job *job;
	unsigned i, j;

	if (message->request->op != RLK_OP_INSPECT || message->request->late ||
	    !message->answer.held || conn->client->nodes[conn->node].barred ||
	    !sim_reply_is_confirmed(conn)) {
		return;
	}
	for (job = sim->jobs; job != NULL; job = job->next) {
		for (i = 0; i < SIM_CONTENDERS_MAX; i++) {
			struct sim_contender *contender = &job->contenders[i];

			if (contender->fate != SIM_CONTENDS ||
			    contender->lock->client != conn->client) {
				continue;
			}
			for (j = 0; j < SIM_CONTENDERS_MAX; j++) {
				const struct sim_contender *runner = &job->contenders[j];

				if (is_key_of(runner, &message->answer) &&
				    !predates_lease(conn->client, message->request, runner)) {
					note_shown(contender, runner);
				}
			}
		}
	}
}

void sim_judge_job(const struct sim_job *job)
{
	unsigned i, skipped = 0, failed = 0;

	for (i = 0; i < SIM_CONTENDERS_MAX; i++) {
		enum sim_fate fate = job->contenders[i].fate;

		skipped += fate == SIM_SKIPS;
		failed += fate == SIM_FAILS || fate == SIM_CONTENDS; /* The latter was killed. */
	}
	sim->tally.skips += skipped;
	sim_fail_if(job->runs == 0 && skipped > 0 && failed == 0,
		    "%s has run nowhere, and no machine has reported it", job->name);
}
