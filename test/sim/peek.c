/* peek.c - a program asks who has a lock, or drains its client; the judge checks the answer.
 *
 *   1. A query is answered once, and never says "free" of a lease that was valid throughout,
 *      unless it takes longer than that lease's TTL: see holder.c, and the Law of silence.
 *   2. When a drain is over, the client holds no lock, and gets none afterwards. */
#include <stdlib.h>

#include "core/survey/holder.h"
#include "judge.h"

/* ---- Queries --------------------------------------------------------------------------------- */

struct question {
	struct sim_client *client;
	const struct sim_resource *about; /* NULL: the nodes alone. */
	uint64_t asked_us;
};

static void check_free(const struct question *question)
{
	const struct sim_lease *lease;

	if (sim->forgot || sim->loose) {
		return;
	}
	for (lease = question->about->leases; lease != NULL; lease = lease->next) {
		sim_fail_if(lease->since_us <= question->asked_us &&
				    lease->until_us > sim->now_us &&
				    sim->now_us - question->asked_us < lease->ttl_us,
			    "client %u is told that %s is free, which was held all the time",
			    question->client->index, question->about->name);
	}
}

static void answered(const struct rlk_query *query, const struct rlk_survey *survey,
		     const struct rlk_ruling *ruling)
{
	struct question *question = query->data;
	struct sim_client *client = question->client;

	sim_fail_if(survey->closed != client->closing,
		    "a query is wrong about whether it was closed");
	client->answer = !ruling->known ? SIM_UNKNOWN : ruling->holder.held ? SIM_HELD : SIM_FREE;
	if (question->about != NULL && client->answer == SIM_FREE && !survey->closed) {
		sim_note("client %u is told that %s is free", client->index, question->about->name);
		sim->tally.frees++;
		check_free(question);
		sim_replies_free(client, question->about->name, question->asked_us);
	}
	sim->surveys--;
	free(question);
}

static void ask(struct sim_client *client, const char *resource, bool thorough)
{
	struct rlk_name *name = resource == NULL ? NULL : sim_name_of(client, &resource, 1);
	struct question *question = sim_alloc(sizeof *question);
	const struct rlk_query query = {.thorough = thorough, .done = answered, .data = question};

	sim_note("client %u asks about %s", client->index, name != NULL ? resource : "the nodes");
	*question = (struct question){client, name != NULL ? sim_resource(resource) : NULL,
				      sim->now_us};
	client->answer = SIM_UNANSWERED;
	if (rlk_query_start(&client->core, name, &query) != 0) {
		free(question);
		return;
	}
	sim->surveys++;
	sim_client_wake(client);
}

void sim_survey(struct sim_client *client, const char *resource)
{
	ask(client, resource, true);
}

void sim_peek(struct sim_client *client, const char *resource)
{
	ask(client, resource, false);
}

/* ---- Drains ---------------------------------------------------------------------------------- */

void sim_drain(struct sim_client *client)
{
	sim_note("client %u drains", client->index);
	rlk_core_drain(&client->core);
	sim_judge(client);
	sim_client_wake(client);
}

void sim_drain_look(struct sim_client *client)
{
	const struct sim_lock *lock;

	if (!client->core.draining) {
		return;
	}
	if (!client->drained && rlk_core_is_drained(&client->core)) {
		sim_note("client %u is drained", client->index);
		sim->tally.drains++;
		client->drained = true;
	}
	for (lock = client->locks; lock != NULL && client->drained; lock = lock->next_live) {
		sim_fail_if(sim_held(lock), "client %u is drained, and holds %s", client->index,
			    lock->resource);
	}
}
