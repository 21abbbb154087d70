/* set_nodes.c - redlock_client_set_nodes(): other nodes, while everything runs.
 *
 *   the program gives new lists ---> the client connects to nodes that it has not got yet
 *     ---> a majority of each new list can vote ---> the new lists count, for every lock at once
 *
 * Until then the client goes on with the lists that it has. core/change.c says why no lease is in
 * danger. */
#include "client.h"
#include "core/change.h"
#include "core/validity.h"
#include "nodes.h"
#include "settings_read.h"

/* How often to look whether the new nodes are ready. */
#define LOOK_US 20000

struct rlk_change {
	struct rlk_timer timer; /* First: the timer is the change. */
	struct rlk_lists lists;
	redlock_quorum_cb cb;
	void *data;
	bool canceled; /* Another one has taken its place. */
	struct rlk_change *next;
};

/* ---- The places of the nodes ----------------------------------------------------------------- */

static unsigned find(const struct redlock_client *client, const struct rlk_url *url)
{
	unsigned i = 0;

	while (i < client->cluster.node_count &&
	       (client->nodes[i].left || !rlk_url_same(&client->link[i].url, url))) {
		i++;
	}
	return i;
}

/* Where each node that is given is in the client, or will be: RLK_NODES_MAX if there is no room.
 * Returns how many are new. */
static unsigned find_places(const struct redlock_client *client, const struct rlk_given *given,
			    unsigned *places)
{
	unsigned i, next = 0, count = 0;

	for (i = 0; i < given->count; i++) {
		places[i] = find(client, &given->urls[i]);
		if (places[i] == client->cluster.node_count) {
			places[i] = rlk_cluster_find_place(&client->cluster, next);
			next = places[i] + 1;
			count++;
		}
	}
	return count;
}

static void place(struct redlock_client *client, unsigned at, const struct rlk_url *url)
{
	if (at < client->cluster.node_count && !client->nodes[at].left) {
		client->link[at].url = *url; /* With another password, perhaps. */
		return;
	}
	rlk_link_move(&client->link[at], &client->links, &client->nodes[at], url);
	client->link[at].credentials_file = client->credentials_files;
	rlk_cluster_add_node(&client->cluster, at);
}

static unsigned count_room(const struct redlock_client *client)
{
	unsigned i, count = client->room - client->cluster.node_count;

	for (i = 0; i < client->cluster.node_count; i++) {
		count += client->nodes[i].left;
	}
	return count;
}

/* ---- The lists ------------------------------------------------------------------------------- */

static struct rlk_lists lists_at(const unsigned *places, const struct rlk_given *given)
{
	struct rlk_lists lists = {0};
	unsigned i, list;
	uint32_t set;

	for (list = 0; list < RLK_LISTS_MAX; list++) {
		for (i = 0, set = 0; i < given->count; i++) {
			set |= (given->lists[list] >> i & 1) << places[i];
		}
		rlk_lists_set(&lists, list, set);
	}
	return lists;
}

static int refuse_credentials(const struct redlock_client *client, const struct rlk_given *given,
			      struct redlock_error *error)
{
	if (client->credentials_files == NULL) {
		return 0;
	}
	if (client->each_has_credentials) {
		return rlk_error(error, REDLOCK_EINVAL,
				 "credentials_file: each node has one of its own, so make a new "
				 "client for other nodes");
	}
	return rlk_credentials_check_urls(given, error);
}

static int refuse(const struct redlock_client *client, const struct rlk_given *given,
		  const struct rlk_lists *next, struct redlock_error *error)
{
	unsigned i;

	if (!rlk_lists_fit(&client->cluster.given, next)) {
		return rlk_error(error, REDLOCK_EINVAL,
				 "these nodes share no majority with the present ones, so two "
				 "clients could hold one lock: give both lists first, 'old | new'");
	}
	for (i = 0; i < given->count; i++) {
		if (given->urls[i].kind == RLK_URL_TLS && !client->has_tls) {
			return rlk_error(error, REDLOCK_EINVAL,
					 "URL of node %u: this client was made for nodes without "
					 "TLS: make a new one",
					 given->numbers[i]);
		}
	}
	return refuse_credentials(client, given, error);
}

/* ---- The change ------------------------------------------------------------------------------ */

static void on_timer(struct rlk_timer *timer, uint64_t now_us)
{
	(void)timer, (void)now_us; /* It only wakes the loop. */
}

static void tell(struct redlock_client *client, const struct rlk_change *change, int status)
{
	struct redlock_report report;

	if (change->cb != NULL) {
		rlk_report_nodes(client, &report);
		change->cb(client, status, &report, change->data);
	}
}

/* Why the change fails; 0: it does not. */
static int why_over(const struct redlock_client *client, const struct rlk_change *change)
{
	int refusal = rlk_client_refusal(client);

	return refusal == 0 && change->canceled ? REDLOCK_ECANCELED : refusal;
}

static void keep(struct redlock_client *client, struct rlk_change *change)
{
	change->next = client->change;
	client->change = change;
	rlk_timer_set(&client->cluster.timers, &change->timer, rlk_later(rlk_clock_us(), LOOK_US));
}

bool rlk_set_nodes_look(struct redlock_client *client)
{
	struct rlk_change *change = client->change, *next;
	bool told = false;
	int status;

	client->change = NULL;
	/* The newest change comes first, so that the callback of an older one finds it in the list,
	 * and may replace it. */
	for (; change != NULL; change = next) {
		next = change->next;
		status = why_over(client, change);
		if (status == 0 && !rlk_change_is_ready(&client->cluster, &change->lists)) {
			keep(client, change);
			continue;
		}
		if (status == 0) {
			rlk_change_lists(&client->cluster, &change->lists);
			rlk_nodes_show(client);
			rlk_others_changed(&client->links);
		}
		rlk_timer_stop(&client->cluster.timers, &change->timer);
		tell(client, change, status);
		rlk_free(client, change);
		told = true;
	}
	return told;
}

/* What is in the way of the new nodes: a lease; or each that cannot vote, and what to do about
 * that. */
static void say_why(struct redlock_client *client, const struct rlk_change *change,
		    struct redlock_error *error)
{
	struct redlock_report report;

	if (rlk_change_can_vote(&client->cluster, &change->lists)) {
		rlk_error(error, REDLOCK_ETIMEDOUT,
			  "a lock is held that was not renewed since the last change of nodes: "
			  "these take over when it is renewed or released");
		return;
	}
	/* With this status, the text has the next steps. */
	rlk_error(error, REDLOCK_ENOQUORUM,
		  "too few of these nodes can vote yet, so the client goes on with those before");
	rlk_report_set(client, rlk_lists_nodes(&change->lists), &report);
	rlk_error_add_report(error, &report);
	if (error != NULL) {
		error->status = REDLOCK_ETIMEDOUT;
	}
}

bool rlk_set_nodes_leave(struct redlock_client *client, const void *data,
			 struct redlock_error *error)
{
	struct rlk_change *change = client->change;

	while (change != NULL && change->data != data) {
		change = change->next;
	}
	if (change == NULL || why_over(client, change) != 0 ||
	    rlk_change_is_ready(&client->cluster, &change->lists)) {
		return false;
	}
	change->cb = NULL;
	change->data = NULL;
	say_why(client, change, error);
	return true;
}

static void begin(struct redlock_client *client, struct rlk_change *change)
{
	if (client->change != NULL) {
		client->change->canceled = true;
	}
	change->timer.fire = on_timer;
	change->next = client->change;
	client->change = change;
	rlk_client_wake(client);
}

static int choose(struct redlock_client *client, const struct rlk_given *given,
		  struct rlk_change *change, struct redlock_error *error)
{
	unsigned places[REDLOCK_NODES_MAX];
	unsigned i, count = find_places(client, given, places), room = count_room(client);
	int status;

	if (count > room) {
		return rlk_error(error, REDLOCK_EINVAL,
				 "%u new nodes, and this client has room for %u more: make a new "
				 "client",
				 count, room);
	}
	change->lists = lists_at(places, given);
	status = refuse(client, given, &change->lists, error);
	for (i = 0; status == 0 && i < given->count; i++) {
		place(client, places[i], &given->urls[i]);
	}
	return status;
}

static int set_nodes(struct redlock_client *client, const char *const *urls, size_t url_count,
		     struct rlk_change *change, struct redlock_error *error)
{
	struct rlk_given *given;
	int status = rlk_given_read(client, &given, urls, url_count, error);

	if (status == 0) {
		status = choose(client, given, change, error);
	}
	if (status == 0) {
		begin(client, change);
	}
	rlk_given_free(client, given);
	return status;
}

static int set_nodes_of_settings(struct redlock_client *client, redlock_quorum_cb cb, void *data,
				 struct redlock_error *error)
{
	struct redlock_settings *settings;
	int status = redlock_settings_read(&settings, error);

	if (status != 0) {
		return status;
	}
	status = redlock_client_set_nodes(client, settings->urls, settings->url_count, cb, data,
					  error);
	if (status != 0) {
		rlk_settings_place(settings, error);
	}
	redlock_settings_free(settings);
	return status;
}

int redlock_client_set_nodes(struct redlock_client *client, const char *const *urls,
			     size_t url_count, redlock_quorum_cb cb, void *data,
			     struct redlock_error *error)
{
	struct rlk_change *change;
	int status = client == NULL ? REDLOCK_EINVAL : rlk_client_refusal(client);

	if (status != 0) {
		return rlk_error_of_status(error, status);
	}
	if (url_count == 0) {
		return set_nodes_of_settings(client, cb, data, error);
	}
	change = urls == NULL ? NULL : rlk_calloc(client, sizeof *change);
	if (change == NULL) {
		return rlk_error_of_status(error, urls == NULL ? REDLOCK_EINVAL : REDLOCK_ENOMEM);
	}
	change->cb = cb;
	change->data = data;
	status = set_nodes(client, urls, url_count, change, error);
	if (status != 0) {
		rlk_free(client, change);
	}
	return status;
}
