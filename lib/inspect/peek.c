/* peek.c - redlock_peek(): does any client have a lock? core/holder.c decides. */
#include "../client/client.h"
#include "../client/loop.h"
#include "../client/memory.h"
#include "../core/holder.h"

static void done(const struct rlk_query *query, const struct rlk_survey *survey,
		 const struct rlk_ruling *ruling)
{
	struct redlock_client *client = survey->cluster->world;
	int status = ruling->known ? 0 : REDLOCK_ENOQUORUM;

	((redlock_peek_cb)query->cb)(client, survey->closed ? rlk_client_refusal(client) : status,
				     &ruling->holder, query->data);
}

int redlock_peek(struct redlock_client *client, const void *resource, size_t resource_len,
		 redlock_peek_cb cb, void *data)
{
	const struct rlk_query query = {.done = done, .cb = (void (*)(void))cb, .data = data};
	struct rlk_name *name;
	int status;

	status = cb == NULL ? REDLOCK_EINVAL : rlk_resource_refusal(client, resource, resource_len);
	if (status != 0) {
		return status;
	}
	name = rlk_key(client, resource, resource_len);
	status = name == NULL ? REDLOCK_ENOMEM : rlk_query_start(&client->cluster, name, &query);
	rlk_client_wake(client);
	return status;
}
