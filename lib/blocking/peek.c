/* peek.c - redlock_blocking_peek() and redlock_peek_start(): redlock_peek() from any thread. */
#include <stdlib.h>
#include <string.h>

#include "../client/explain.h"
#include "../client/lock_handle.h"
#include "../core/base/list.h"
#include "call.h"
#include "completions.h"

struct request {
	struct rlk_call call;
	const void *resource;
	size_t resource_len;
	struct redlock_holder *holder;
	struct redlock_error *error; /* May be NULL. */
	bool names_lock;	     /* Include the lock's name in the error message. */
};

static void on_answer(struct redlock_client *client, int status,
		      const struct redlock_holder *holder, const struct redlock_report *report,
		      void *data)
{
	struct request *request = data;

	if (status == 0) {
		*request->holder = *holder;
	} else if (status == REDLOCK_ENOQUORUM) {
		rlk_explain(request->error, client, request->names_lock ? request->resource : NULL,
			    request->resource_len, status, report);
	}
	rlk_call_done(&request->call, status);
}

static void run_peek(struct rlk_call *call)
{
	struct request *request = RLK_CONTAINER_OF(call, struct request, call);
	int status = redlock_peek_ex(rlk_blocking_client(call->client), request->resource,
				     request->resource_len, on_answer, request);

	if (status != 0) {
		rlk_call_done(call, status);
	}
}

int redlock_blocking_peek_ex(struct redlock_blocking *client, const void *resource,
			     size_t resource_len, struct redlock_holder *holder,
			     struct redlock_error *error)
{
	struct request request = {
		.resource = resource,
		.resource_len = rlk_name_len(resource, resource_len),
		.holder = holder,
		.error = error,
		.names_lock = true,
	};
	int status = client == NULL || holder == NULL ? REDLOCK_EINVAL
						      : rlk_call(client, &request.call, run_peek);
	bool names_lock = status != 0 && request.resource_len > 0;

	if (status != REDLOCK_ENOQUORUM) {
		rlk_explain_as(error, names_lock ? resource : NULL, request.resource_len, status,
			       rlk_call_strerror(status));
	}
	return status;
}

int redlock_blocking_peek(struct redlock_blocking *client, const void *resource,
			  size_t resource_len, struct redlock_holder *holder)
{
	return redlock_blocking_peek_ex(client, resource, resource_len, holder, NULL);
}

/* ---- Without waiting ------------------------------------------------------------------------- */

struct started {
	struct rlk_completion entry; /* Must be the first member. */
	struct request request;
	char resource[];
};

int redlock_peek_start(struct redlock_blocking *client, const void *resource, size_t given_len,
		       struct redlock_completions *completions, void *data)
{
	size_t resource_len = rlk_name_len(resource, given_len);
	struct started *started;

	if (client == NULL || resource == NULL || resource_len == 0 ||
	    resource_len > RLK_RESOURCE_MAX) {
		return REDLOCK_EINVAL;
	}
	started = calloc(1, sizeof *started + resource_len);
	if (started == NULL) {
		return REDLOCK_ENOMEM;
	}
	memcpy(started->resource, resource, resource_len);
	started->request = (struct request){.resource = started->resource,
					    .resource_len = resource_len,
					    .holder = &started->entry.result.holder,
					    .error = &started->entry.result.error};
	return rlk_completion_start(&started->entry, completions, data, client,
				    &started->request.call, run_peek);
}
