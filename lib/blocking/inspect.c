/* inspect.c - redlock_blocking_inspect(): wait for an inspection, and return a copy of it. */
#include "../core/base/list.h"
#include "../util/inspection_copy.h"
#include "call.h"

struct request {
	struct rlk_call call;
	const void *resource;
	size_t resource_len;
	struct redlock_inspection *copy;
};

static void on_inspected(struct redlock_client *client, int status,
			 const struct redlock_inspection *inspection, void *data)
{
	struct request *request = data;

	(void)client;
	if (status == 0) {
		request->copy = rlk_inspection_copy(inspection, NULL);
		status = request->copy == NULL ? REDLOCK_ENOMEM : 0;
	}
	rlk_call_done(&request->call, status);
}

static void run_inspect(struct rlk_call *call)
{
	struct request *request = RLK_CONTAINER_OF(call, struct request, call);
	int status = redlock_inspect(rlk_blocking_client(call->client), request->resource,
				     request->resource_len, on_inspected, request);

	if (status != 0) {
		rlk_call_done(call, status);
	}
}

int redlock_blocking_inspect(struct redlock_blocking *client, const void *resource,
			     size_t resource_len, struct redlock_inspection **inspection)
{
	struct request request = {.resource = resource, .resource_len = resource_len};
	int status;

	if (client == NULL || inspection == NULL) {
		return REDLOCK_EINVAL;
	}
	status = rlk_call(client, &request.call, run_inspect);
	if (status == 0) {
		*inspection = request.copy;
	}
	return status;
}
