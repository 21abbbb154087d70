/* drain.c - before a client is closed: it acquires nothing new, and says when nothing is held. */
#include "client.h"

void rlk_drain_begin(struct redlock_client *client, struct rlk_drain *drain)
{
	drain->next = client->drains;
	client->drains = drain;
	rlk_cluster_drain(&client->cluster);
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

bool rlk_drain_look(struct redlock_client *client)
{
	struct rlk_drain *drain = client->drains, *next;
	int status = rlk_client_refusal(client);

	if (status == 0 && !rlk_cluster_is_drained(&client->cluster)) {
		return false;
	}
	/* A callback that drains again must not keep the loop from turning. */
	client->drains = NULL;
	for (; drain != NULL; drain = next) {
		next = drain->next;
		/* The callback before may have forked. */
		drain->over(client, drain,
			    rlk_is_forked(&client->process) ? REDLOCK_EFORKED : status);
	}
	return true;
}

struct drain {
	struct rlk_drain drain; /* First. */
	redlock_close_cb cb;
	void *data;
};

static void over(struct redlock_client *client, struct rlk_drain *ended, int status)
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
	*drain = (struct drain){{.over = over}, cb, data};
	rlk_drain_begin(client, &drain->drain);
	return 0;
}
