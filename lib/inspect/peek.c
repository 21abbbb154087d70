/* peek.c - redlock_peek(): checks whether a lock is held. core/holder.c evaluates the answers. */
#include "../client/client.h"
#include "../client/loop.h"
#include "../client/memory.h"
#include "../client/report.h"
#include "../core/holder.h"

static int status_of(const struct rlk_survey *survey, const struct rlk_ruling *ruling)
{
	if (survey->closed) {
		return rlk_client_refusal(survey->cluster->world);
	}
	return ruling->known ? 0 : REDLOCK_ENOQUORUM;
}

static void done(const struct rlk_query *query, const struct rlk_survey *survey,
		 const struct rlk_ruling *ruling)
{
	((redlock_peek_cb)query->cb)(survey->cluster->world, status_of(survey, ruling),
				     &ruling->holder, query->data);
}

static void done_with_report(const struct rlk_query *query, const struct rlk_survey *survey,
			     const struct rlk_ruling *ruling)
{
	struct redlock_client *client = survey->cluster->world;
	struct redlock_report report;

	rlk_report_survey(client, survey, &report);
	((redlock_peek_ex_cb)query->cb)(client, status_of(survey, ruling), &ruling->holder, &report,
					query->data);
}

static int start(struct redlock_client *client, const void *resource, size_t resource_len,
		 const struct rlk_query *query)
{
	struct rlk_name *name;
	int status;

	status = query->cb == NULL ? REDLOCK_EINVAL
				   : rlk_resource_refusal(client, resource, resource_len);
	if (status != 0) {
		return status;
	}
	name = rlk_key(client, resource, resource_len);
	status = name == NULL ? REDLOCK_ENOMEM : rlk_query_start(&client->cluster, name, query);
	rlk_client_wake(client);
	return status;
}

int redlock_peek(struct redlock_client *client, const void *resource, size_t resource_len,
		 redlock_peek_cb cb, void *data)
{
	const struct rlk_query query = {.done = done, .cb = (void (*)(void))cb, .data = data};

	return start(client, resource, resource_len, &query);
}

int redlock_peek_ex(struct redlock_client *client, const void *resource, size_t resource_len,
		    redlock_peek_ex_cb cb, void *data)
{
	const struct rlk_query query = {
		.done = done_with_report, .cb = (void (*)(void))cb, .data = data};

	return start(client, resource, resource_len, &query);
}
