/* idle.c - has a client anything to do? If not, it need not keep the loop alive. */
#include "client.h"

static bool has_question(const struct redlock_client *client)
{
	const struct rlk_survey *survey = client->cluster.surveys;

	while (survey != NULL && survey->told) {
		survey = survey->next;
	}
	return survey != NULL;
}

/* Is a release under way? A node that hangs keeps no program from its end. */
static bool has_release(const struct redlock_client *client)
{
	const struct rlk_node *node = client->nodes;
	const struct rlk_node *end = node + client->cluster.node_count;

	while (node < end &&
	       (node->state != RLK_UP || node->suspect || rlk_debts_unanswered(node) == 0)) {
		node++;
	}
	return node < end;
}

static bool is_client_idle(const struct redlock_client *client)
{
	return client->drains == NULL && rlk_cluster_is_drained(&client->cluster) &&
	       !has_question(client) && !has_release(client);
}

void rlk_client_keep_loop(struct redlock_client *client, bool busy)
{
	if (busy || !is_client_idle(client)) {
		uv_ref((uv_handle_t *)&client->prepare);
	} else {
		uv_unref((uv_handle_t *)&client->prepare);
	}
}

void redlock_client_unref(struct redlock_client *client)
{
	if (client != NULL && !client->closing) {
		client->lets_loop_end = true;
		rlk_client_keep_loop(client, false);
	}
}
