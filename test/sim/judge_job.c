/* judge_job.c - what must hold for a job that several machines start with unless_held.
 *
 *   1. It does not run again within the protected period. That is the time of --once, unless the
 *      machine loses its lease or is ended before a quorum has stored its record, or the
 *      servers lose that record. It is never less than the lease.
 *   2. A machine does not run it again if it has been waiting behind the keys of a run, or has read
 *      even one of them long enough before the end of that period.
 *   3. If it runs nowhere, some machine has reported an error or crashed.
 *   4. A machine skips it only if it is done, or if another machine has been alive since this one
 *      started. With --once, a run that began more than that time earlier does not count as alive.
 *
 * No rule looks at the state of unless_held.c or watch.c. */
#include <string.h>

#include "core/survey/survey.h"
#include "core/validity.h"
#include "job.h"
#include "judge.h"
#include "message.h"

static uint64_t lease_until_us(const struct sim_lock *lock)
{
	return sim_clock_when(&lock->client->clock, lock->last_until_us);
}

static bool share_a_list(const struct rlk_lists *a, const struct rlk_lists *b)
{
	for (unsigned i = 0; i < RLK_LISTS_MAX; i++) {
		if (a->nodes[i] != 0 &&
		    (a->nodes[i] == b->nodes[0] || a->nodes[i] == b->nodes[1])) {
			return true;
		}
	}
	return false;
}

static bool is_deposed(const struct sim_server *server)
{
	return server->group != NULL && !server->replica &&
	       server->group->views[server->slot].host != server->host;
}

/* Law of records: may a client be using servers that have lost the record, or never had it? */
static bool may_lack_record(const struct sim_contender *contender)
{
	const struct sim_lock *lock = contender->lock;
	uint64_t since_us = lock->asked_us[RLK_ACQUIRED];
	bool may = sim->forgot || lock->client->moved_us >= since_us, any_lost = false;
	uint32_t kept = 0, lacking = 0; /* Places. A group's place has several servers. */

	for (uint32_t servers = sim->all_servers; servers != 0; servers &= servers - 1) {
		const struct sim_server *server = &sim->servers[__builtin_ctz(servers)];

		if (server->lost_us >= since_us || is_deposed(server)) {
			any_lost = true;
			lacking |= sim_places_of(server);
		} else if ((contender->stored_on >> server->index & 1) != 0) {
			kept |= sim_places_of(server);
		}
	}
	may |= any_lost && !sim_is_quorum(&lock->basis.lists, kept & ~lacking);
	for (const struct sim_client *client = sim->clients; client != NULL;
	     client = client->next) {
		may |= sim_was_astray(client, since_us) ||
		       !share_a_list(&client->lists[0].lists, &lock->basis.lists);
	}
	return may;
}

/* The servers' clocks may run faster than the client's, by the drift. */
static uint64_t record_until_us(const struct sim_contender *contender)
{
	const struct sim_lock *lock = contender->lock;
	uint64_t end_us = contender->job->fails ? lock->rules.record_until_us
						: rlk_us(contender->hold.until_ms);
	uint64_t from_us = sim_clock_at(&lock->client->clock, lock->asked_us[RLK_RELEASED]);
	uint32_t duration_ms = (uint32_t)((end_us - from_us) / 1000);

	return sim_clock_when(&lock->client->clock,
			      from_us + sim_validity_us(lock->client, duration_ms));
}

void sim_judge_cut_short(struct sim_contender *contender)
{
	const struct sim_lock *lock = contender->lock;
	uint64_t until_us = lease_until_us(lock) - RLK_EARLY_US;

	if (lock->status[RLK_LOST] == REDLOCK_ELOST && sim->now_us < until_us) {
		until_us = sim->now_us;
	}
	if (contender->recorded && !may_lack_record(contender)) {
		until_us = record_until_us(contender);
	}
	if (until_us < contender->protects_until_us) {
		contender->protects_until_us = until_us;
	}
}

/* A lease that the machine gave up by choice does not count as expired. */
static bool has_expired(const struct sim_lock *lock)
{
	return !lock->freed && sim->now_us >= lease_until_us(lock);
}

static uint64_t protected_until_us(struct sim_contender *contender)
{
	const struct sim_lock *lock = contender->lock;

	/* Law of the API: closing a client releases its leases. */
	if (contender->fate != SIM_RUNS || (lock->client->closing && !contender->recorded)) {
		return 0;
	}
	/* Law of pauses: a client that has just been resumed may not have been told of the loss
	 * yet. */
	if (lock->client->killed || lock->client->paused || has_expired(lock) ||
	    contender->interrupted || lock->rules.record_until_us != 0) {
		sim_judge_cut_short(contender);
	}
	return contender->protects_until_us;
}

/* Law of silence: a machine cannot tell a lease from an attempt within half a TTL, and needs time
 * to finish its look and the attempt that it has begun. The rest allows for the clocks. */
static uint64_t long_enough_us(const struct sim_job *job)
{
	uint64_t look_ms = sim->config.connect_timeout_ms + 2 * sim->config.node_timeout_ms;

	return rlk_us(look_ms > job->ttl_ms / 2 ? look_ms : job->ttl_ms / 2) / 5 * 6;
}

/* Laws of pauses and of one vote. */
static bool has_watched_since(const struct sim_client *client, uint64_t since_us)
{
	return client->resumed_us < sim_clock_at(&client->clock, since_us) &&
	       !sim_was_astray(client, since_us);
}

/* Law of silence. Long enough for two looks that are a node timeout apart,
 * however slow each of them is? */
static bool has_waited_behind_a_run(const struct sim_contender *contender)
{
	const struct sim_client *client = contender->lock->client;
	uint64_t enough_ms = 4 * sim->config.node_timeout_ms + 3 * sim->config.connect_timeout_ms;

	return contender->shown_until_us - contender->shown_since_us > rlk_us(enough_ms) &&
	       has_watched_since(client, contender->shown_since_us);
}

void sim_judge_run(struct sim_contender *contender)
{
	struct sim_job *job = contender->job;
	const struct sim_client *client = contender->lock->client;
	uint64_t began_us = sim_client_now(client) / 1000 * 1000;
	unsigned i;

	sim_note("client %u runs %s", client->index, job->name);
	for (i = 0; i < SIM_CONTENDERS_MAX; i++) {
		uint64_t until_us = protected_until_us(&job->contenders[i]),
			 read_us = contender->read_us[i];

		sim_fail_if(sim->now_us < until_us,
			    "client %u runs %s again within the protected period", client->index,
			    job->name);
		sim_fail_if(read_us != 0 && read_us + long_enough_us(job) < until_us &&
				    has_watched_since(client, read_us),
			    "client %u runs %s again after it has read the key of the first run",
			    client->index, job->name);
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
	contender->ran_wall_us =
		rlk_max_us(contender->started_wall_us, sim_clock_read(&client->wall));
	job->runs++;
	sim->tally.jobs++;
}

void sim_job_executed(const struct sim_conn *conn, const struct sim_command *command)
{
	if (rlk_is_look(command->op) || command->op == RLK_OP_REMAINING) {
		return;
	}
	for (struct sim_job *job = sim->jobs; job != NULL; job = job->next) {
		bool is_about = command->name_len == strlen(job->name) &&
				memcmp(command->name, job->name, command->name_len) == 0;

		for (unsigned i = 0; is_about && i < SIM_CONTENDERS_MAX; i++) {
			struct sim_contender *contender = &job->contenders[i];

			if (contender->lock != NULL && contender->lock->client == conn->client) {
				contender->acted_us = sim->now_us;
			}
		}
	}
}

/* Law of late commands: a command shows that its sender is alive, however long it was under way.
 * A token has the start of a run in whole seconds. */
static bool excuses_skip(const struct sim_contender *other, const struct sim_contender *skipper)
{
	uint64_t once_ms = other->job != NULL ? other->job->once_ms : 0;
	bool is_earlier = other->fate == SIM_RUNS && once_ms != 0 &&
			  other->ran_wall_us + rlk_us(once_ms + 1000) < skipper->started_wall_us;

	return other->finished || (other->acted_us >= skipper->started_us && !is_earlier);
}

void sim_judge_skip(const struct sim_contender *contender)
{
	const struct sim_job *job = contender->job;
	bool is_excused = false;

	for (unsigned i = 0; i < SIM_CONTENDERS_MAX; i++) {
		is_excused |= &job->contenders[i] != contender &&
			      excuses_skip(&job->contenders[i], contender);
	}
	sim_fail_if(!is_excused, "client %u skips %s, which is neither done nor alive",
		    contender->lock->client->index, job->name);
}

static bool is_key_of(const struct sim_contender *runner, const struct rlk_answer *answer)
{
	if (runner->fate != SIM_RUNS || answer->text_len != RLK_TOKEN_LEN) {
		return false;
	}
	if (sim_held(runner->lock)) {
		return rlk_token_is_same(runner->lock->core->attempt->token, answer->text,
					 RLK_TOKEN_LEN);
	}
	/* Evaluate a copy, because a record that is not stored yet must not shorten the period. */
	struct sim_contender copy = *runner;

	return rlk_token_is_same(runner->lock->rules.token, answer->text, RLK_TOKEN_LEN) &&
	       sim->now_us < protected_until_us(&copy);
}

/* Law of silence: a look that began before the lease may have read the other nodes before they had
 * its keys, and then shows no more than a failed attempt would. */
static bool predates_lease(const struct sim_client *client, const struct rlk_request *request,
			   const struct sim_contender *runner)
{
	const struct rlk_survey *look = (const struct rlk_survey *)request->asker;

	return look->start_us < sim_clock_at(&client->clock, runner->lock->leases[0].since_us);
}

static void note_shown(struct sim_contender *contender, const struct sim_contender *runner,
		       const struct sim_message *message)
{
	const struct rlk_survey *look = (const struct rlk_survey *)message->request->asker;
	uint64_t lasts_us = rlk_us((uint64_t)message->answer.remaining_ms);
	uint64_t *read_us = &contender->read_us[runner - contender->job->contenders];

	if (*read_us == 0 && !look->told && lasts_us > long_enough_us(contender->job)) {
		*read_us = message->run_us;
	}
	/* A later lease has another token. Law of silence: once the keys that it has seen have
	 * expired, a machine no longer knows that it is waiting behind a run. */
	if (contender->shown != runner || contender->shown_expiry_us < message->run_us ||
	    contender->shown_since_us < runner->lock->leases[0].since_us) {
		contender->shown = runner;
		contender->shown_since_us = sim->now_us;
	}
	contender->shown_until_us = sim->now_us;
	if (message->run_us + lasts_us > contender->shown_expiry_us) {
		contender->shown_expiry_us = message->run_us + lasts_us;
	}
}

static void note_stored(const struct sim_conn *conn, const struct sim_message *message)
{
	for (struct sim_job *job = sim->jobs; job != NULL; job = job->next) {
		for (unsigned i = 0; i < SIM_CONTENDERS_MAX; i++) {
			struct sim_contender *contender = &job->contenders[i];
			const struct sim_lock *lock = contender->lock;

			if (contender->fate == SIM_RUNS && lock->rules.record_until_us != 0 &&
			    lock->client == conn->client && lock->core != NULL &&
			    lock->core->attempt != NULL &&
			    message->request->asker == &lock->core->attempt->asker &&
			    message->request->asked_us >= lock->asked_us[RLK_RELEASED]) {
				contender->stored_on |= UINT32_C(1) << conn->server;
			}
		}
	}
}

void sim_job_answered(const struct sim_conn *conn, const struct sim_message *message)
{
	struct sim_job *job;
	unsigned i, j;

	if (message->answer.kind == RLK_YES) {
		note_stored(conn, message);
	}
	if (message->request->op != RLK_OP_INSPECT || message->request->late ||
	    !message->answer.held || conn->client->nodes[conn->node].barred ||
	    !sim_reply_is_confirmed(conn, message)) {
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
					note_shown(contender, runner, message);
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
