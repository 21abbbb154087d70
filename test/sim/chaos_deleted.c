/* chaos_deleted.c - all is well, and the keys of a held lock are deleted, or nodes restart without
 * their data: what is the holder told?
 *
 * Deleted keys break SIM_VISIBLE_LOSS and let two clients hold the lock, so the judge looks away.
 * But the holder must be told that the lease is lost, if another client can have had it; and must
 * not, if none can. */
#include "chaos.h"

static struct deletion {
	struct sim_dice dice;
	struct sim_lock *lock;	  /* Held, and deleted. */
	struct sim_client *other; /* Has the lock then. */
	const char *resource;
	unsigned nodes; /* A set: there. */
	bool restarts;	/* They forget it instead. */
} deletion;

static bool is_there(const struct sim_client *client)
{
	return !client->closing && !client->killed;
}

/* Two clients that are there; false: there are none. */
static bool cast(void)
{
	struct rlk_lock_config config = {.ttl_ms = chaos->ttl_ms};
	struct sim_client *holder = NULL;
	unsigned i;

	for (i = 0; i < chaos->client_count; i++) {
		struct sim_client *client = chaos->clients[i];
		if (is_there(client) && holder == NULL) {
			holder = client;
		} else if (is_there(client)) {
			deletion.other = client;
		}
	}
	if (deletion.other == NULL) {
		return false;
	}
	if (dice_chance(&deletion.dice, 30)) {
		config.token = "the holder's own";
		config.token_len = 16;
	}
	deletion.resource = chaos->slots[0].resources[0];
	deletion.lock = sim_lock_new(holder, deletion.resource, &config);
	return true;
}

static uint32_t listed(const struct sim_client *client)
{
	return rlk_lists_nodes(&client->core.lists);
}

static bool is_connected(const struct sim_client *client)
{
	unsigned i;

	for (i = 0; i < sim->node_count; i++) {
		if ((listed(client) >> i & 1) != 0 && client->nodes[i].state != RLK_UP) {
			return false;
		}
	}
	return true;
}

static void restart(void)
{
	unsigned i;

	for (i = 0; i < sim->node_count; i++) {
		if ((deletion.nodes >> i & 1) != 0) {
			sim_stop(i, SIM_FORGETS_ALL, false);
			sim_start(i);
		}
	}
	sim_run(1000);
	while (sim_held(deletion.lock) && !is_connected(deletion.lock->client)) {
		sim_run(1000);
	}
}

static void delete_keys(void)
{
	struct sim_lock *lock;
	unsigned i;

	for (i = 0; i < sim->node_count; i++) {
		if ((deletion.nodes >> i & 1) != 0) {
			sim_plant(i, deletion.resource, "", 0);
		}
	}
	lock = sim_lock_new(deletion.other, deletion.resource,
			    &(struct rlk_lock_config){.ttl_ms = chaos->ttl_ms});
	if (sim_acquired(lock, 0) == 0) {
		sim_released(lock);
	} else {
		sim_run(200); /* The holder must not overtake the release of the last attempt. */
	}
}

/* Do all nodes have the key, and none is in its restart guard? Else what is left of earlier trouble
 * is in the way. */
static bool is_everywhere(void)
{
	const struct rlk_attempt *attempt = deletion.lock->core->attempt;
	const struct sim_client *client = deletion.lock->client;
	unsigned i;

	for (i = 0; i < sim->node_count; i++) {
		if (rlk_node_guarded(&client->nodes[i], sim_client_now(client))) {
			return false;
		}
	}
	return sim_held(deletion.lock) &&
	       sim_keys_with(deletion.resource, attempt->token, attempt->token_len) ==
		       rlk_count(listed(client));
}

static uint64_t count_repairs(void)
{
	uint64_t count = 0;

	for (unsigned i = 0; i < sim->node_count; i++) {
		count += sim->servers[i].asked[RLK_OP_REPAIR];
	}
	return count;
}

static void expect(const char *what, int status)
{
	const struct sim_client *client = deletion.lock->client;
	unsigned count = rlk_count(deletion.nodes & listed(client));
	bool is_lost =
		!deletion.restarts && rlk_lists_any_agrees(&client->core.lists, deletion.nodes);

	sim_fail_if(status != REDLOCK_EEXPIRED && status != (is_lost ? REDLOCK_ELOST : REDLOCK_OK),
		    "%u of %u nodes %s the key of a held lock, and %s it says: %s", count,
		    rlk_count(listed(client)), deletion.restarts ? "forgot" : "lost", what,
		    redlock_strerror(status));
}

void chaos_deleted(void)
{
	struct sim_dice *dice = &deletion.dice;
	uint64_t repairs;
	unsigned i;

	deletion = (struct deletion){.dice = dice_for(sim->seed, 77)};
	if (sim->config.max_in_flight < 1000 || !cast()) { /* Law of resources. */
		return;
	}
	sim->forgot = sim->loose = true;
	deletion.nodes = (unsigned)dice_between(dice, 1, (1U << sim->node_count) - 1);
	deletion.restarts = sim->config.guard && !chaos->durable && dice_chance(dice, 50);
	sim_acquired(deletion.lock, 0);
	repairs = count_repairs();
	sim_run(3000);
	/* Law of silence: a key that had to be restored proves nothing about the time before. */
	if (!is_everywhere() || count_repairs() != repairs) {
		return;
	}
	(deletion.restarts ? restart : delete_keys)();
	for (i = 0; i < sim->node_count; i++) {
		deletion.lock->client->from_us[i] = dice_between(dice, 0, 1000);
	}
	if (sim_held(deletion.lock) && dice_chance(dice, 50)) {
		expect("renewing", sim_extended(deletion.lock));
		sim_fail_if(deletion.lock->status[RLK_EXTENDED] == REDLOCK_ELOST &&
				    deletion.lock->status[RLK_LOST] != REDLOCK_ELOST,
			    "a renewal finds that a lease is lost, and its holder is not told");
	}
	if (sim_held(deletion.lock)) {
		expect("releasing", sim_released(deletion.lock));
	}
}
