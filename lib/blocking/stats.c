/* stats.c - lets any thread get the statistics of a blocking client from the client's thread. */
#include "../core/base/list.h"
#include "call.h"

/* The arguments and results of a call, on the stack of the waiting thread. */
struct request {
	struct rlk_call call;
	struct redlock_stats *stats;
	struct redlock_node_stats *node_stats;
	size_t node, size;
	const char *label;
	char *text;
	size_t len;
};

static struct request *request_of(struct rlk_call *call)
{
	return RLK_CONTAINER_OF(call, struct request, call);
}

static void run_stats(struct rlk_call *call)
{
	struct request *request = request_of(call);

	rlk_call_done(call, redlock_client_stats_sized(rlk_blocking_client(call->client),
						       request->stats, request->size));
}

static void run_node_stats(struct rlk_call *call)
{
	struct request *request = request_of(call);

	rlk_call_done(call, redlock_client_node_stats_sized(rlk_blocking_client(call->client),
							    request->node, request->node_stats,
							    request->size));
}

static void run_stats_text(struct rlk_call *call)
{
	struct request *request = request_of(call);

	request->len = redlock_client_stats_text(rlk_blocking_client(call->client), request->label,
						 request->text, request->size);
	rlk_call_done(call, 0);
}

int redlock_blocking_stats_sized(struct redlock_blocking *client, struct redlock_stats *stats,
				 size_t size)
{
	struct request request = {.stats = stats, .size = size};

	return client == NULL ? REDLOCK_EINVAL : rlk_call(client, &request.call, run_stats);
}

int redlock_blocking_node_stats_sized(struct redlock_blocking *client, size_t node,
				      struct redlock_node_stats *stats, size_t size)
{
	struct request request = {.node_stats = stats, .node = node, .size = size};

	return client == NULL ? REDLOCK_EINVAL : rlk_call(client, &request.call, run_node_stats);
}

int redlock_blocking_stats_text(struct redlock_blocking *client, const char *label, char *text,
				size_t size, size_t *len)
{
	struct request request = {.label = label, .text = text, .size = size};
	int status;

	if (client == NULL || len == NULL) {
		return REDLOCK_EINVAL;
	}
	status = rlk_call(client, &request.call, run_stats_text);
	*len = request.len;
	return status;
}
