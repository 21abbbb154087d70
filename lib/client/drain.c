/* drain.c - redlock_client_drain(): stop acquiring locks, and report when none is held.
 *
 * A program does this before it closes a client, so that work under a lock can finish. */
#include "drain.h"

#include "client.h"
#include "loop.h"
#include "memory.h"

void rlk_drain_begin(struct redlock_client *client, struct rlk_drain *drain)
{
	drain->next = client->drains;
	client->drains = drain;
	rlk_core_drain(&client->core);
	rlk_client_wake(client);
}

void rlk_drain_end(struct redlock_client *client, struct rlk_drain *drain)
{
	struct rlk_drain **at = &client->drains;

	while (*at != drain) {
		at = &(*at)->next;
	}
	*at = drain->next;
}

bool rlk_drain_check(struct redlock_client *client)
{
	struct rlk_drain *drain = client->drains, *next;
	int status = rlk_client_refusal(client);

	if (status == 0 && !rlk_core_is_drained(&client->core)) {
		return false;
	}
	/* Detach the list, so that a callback that starts another drain cannot starve the loop. */
	client->drains = NULL;
	for (; drain != NULL; drain = next) {
		next = drain->next;
		/* The previous callback may have forked. */
		drain->done(client, drain,
			    rlk_is_forked(&client->process) ? REDLOCK_EFORKED : status);
	}
	return true;
}

const char *rlk_drain_strerror(const struct redlock_client *client, int status)
{
	return status == REDLOCK_ECLOSED && client != NULL && client->core.draining &&
			       !client->closing.requested
		       ? "the client is closed to new locks, because it is draining or drained"
		       : redlock_strerror(status);
}

/* A call of redlock_client_drain(). */
struct drain {
	struct rlk_drain drain; /* Must be the first member. */
	redlock_close_cb cb;
	void *data;
};

static void on_drained(struct redlock_client *client, struct rlk_drain *ended, int status)
{
	struct drain drain = *(struct drain *)ended;

	rlk_free(client, ended);
	drain.cb(client, status, NULL, drain.data);
}

int redlock_client_drain(struct redlock_client *client, redlock_close_cb cb, void *data)
{
	struct drain *drain;
	int status = client == NULL || cb == NULL ? REDLOCK_EINVAL : rlk_client_refusal(client);

	if (status != 0) {
		return status;
	}
	drain = rlk_calloc(client, sizeof *drain);
	if (drain == NULL) {
		return REDLOCK_ENOMEM;
	}
	*drain = (struct drain){{.done = on_drained}, cb, data};
	rlk_drain_begin(client, &drain->drain);
	return 0;
}
