/* chaos_recovery.c - all is well again: waiting clients are served, all leases are released, and
 * every lock can be acquired. */
#include "chaos.h"
#include "job.h"

static unsigned server_at(unsigned place)
{
	const struct sim_place_use *use = &sim->places[place];

	return use->group != NULL ? sim_group_master(use->group, use->slot)->index : place;
}

static uint64_t node_clock_us(unsigned place)
{
	return sim_clock_read(&sim->servers[server_at(place)].clock);
}

/* Law of fencing windows: a node whose clock is behind refuses for as long as that a
 * fencing token which is just not too far ahead for another. */
uint64_t chaos_spread_ms(void)
{
	uint64_t least_us = UINT64_MAX, most_us = 0, clock_us;
	unsigned i;

	for (i = 0; i < sim->node_count; i++) {
		clock_us = node_clock_us(i);
		least_us = clock_us < least_us ? clock_us : least_us;
		most_us = clock_us > most_us ? clock_us : most_us;
	}
	return (most_us - least_us) / 1000;
}

/* The set of nodes whose clocks are within delta of the token @fence. */
static uint32_t nodes_near(uint64_t fence)
{
	uint32_t nodes = 0;

	for (unsigned i = 0; i < sim->node_count; i++) {
		uint64_t clock_us = node_clock_us(i);

		if (clock_us < fence + RLK_FENCE_DELTA_US &&
		    fence <= clock_us + RLK_FENCE_DELTA_US) {
			nodes |= UINT32_C(1) << i;
		}
	}
	return nodes;
}

bool chaos_no_fence_fits(const struct sim_lock *lock, uint32_t working)
{
	struct rlk_lists lists = sim_servers_of(lock->client, &lock->client->core.given);

	if (!lock->core->config.fence || 1000 * chaos_spread_ms() < 2 * RLK_FENCE_DELTA_US) {
		return false;
	}
	/* If any token suits a quorum, so does the ceiling of its slowest node. */
	for (unsigned i = 0; i < sim->node_count; i++) {
		uint64_t clock_us = node_clock_us(i);

		if (rlk_lists_agree(&lists, working & nodes_near(clock_us + RLK_FENCE_DELTA_US))) {
			return false;
		}
	}
	return true;
}

uint64_t chaos_aftermath_us(void)
{
	/* See sim_queue_orphan(), which may delay a command more than once. */
	return 2 * sim->stray_max_us +
	       (chaos->patient ? 0 : 3000 * (uint64_t)sim->config.max_ttl_ms);
}

/* ---- Waiting clients are served -------------------------------------------------------------- */

/* Of another process, which is there. */
static bool is_waiting(const struct sim_lock *lock)
{
	return lock->pending[RLK_ACQUIRED] > 0 && lock->endless && !lock->client->closing &&
	       !lock->client->killed;
}

static unsigned waiting(void)
{
	unsigned i, n = chaos_permits_waiting();

	for (i = 0; i < chaos->slot_count; i++) {
		n += is_waiting(chaos->slots[i].lock);
	}
	return n;
}

void chaos_recovery_told(struct sim_lock *lock, enum rlk_event news, int status)
{
	if (news != RLK_ACQUIRED || lock->freed || lock->client->closing || lock->client->killed) {
		return;
	}
	/* What went wrong before may be told now. */
	sim_fail_if(lock->endless && status != 0 && status != REDLOCK_ECANCELED &&
			    status != REDLOCK_ENOMEM && status != REDLOCK_EENTROPY &&
			    status != REDLOCK_EOTHERDATA,
		    "client %u gives up its endless wait for %s: %s", lock->client->index,
		    lock->resource, redlock_strerror(status));
	if (status == 0) {
		sim_release(lock, false);
	}
}

/* Law of resources: debts that may be stray stay for a TTL, and count as commands that are under
 * way. */
static bool is_narrow(void)
{
	return sim->config.max_in_flight < 1000;
}

/* The time within which each waiting client has had its turn, once no client keeps a lock: the time
 * to give up a connection and to sweep for debts; where keys may have been left behind, their TTL,
 * and that of what is stray, and the restart guard; the spread of clocks; and two seconds each. */
static uint64_t bound_us(void)
{
	uint64_t left_us = chaos_aftermath_us() +
			   (chaos->patient && is_narrow() ? 4000 * (uint64_t)chaos->ttl_ms : 0);

	return 8000000 + left_us + 2000 * chaos_spread_ms() + 2000000 * waiting();
}

void chaos_serve(const char *though)
{
	uint64_t until_us = sim->now_us + bound_us();
	unsigned i;

	chaos->serving = true;
	for (i = 0; i < chaos->slot_count; i++) {
		if (!is_waiting(chaos->slots[i].lock)) {
			sim_release(chaos->slots[i].lock, true);
		}
	}
	while (waiting() > 0) {
		sim_fail_if(sim->now_us > until_us || !sim_step(),
			    "%u wait for ever, though nobody holds on, and %s", waiting(), though);
	}
	chaos->serving = false;
}

/* ---- What is left -----------------------------------------------------------------------------
 */

void chaos_let_go(void)
{
	unsigned i;

	for (i = 0; i < chaos->slot_count; i++) {
		sim_cancel(chaos->slots[i].lock);
		sim_release(chaos->slots[i].lock, true);
	}
}

static void check_lock(const struct sim_lock *lock)
{
	unsigned news;

	if (lock->client->killed) {
		return;
	}
	sim_fail_if(lock->core != NULL && lock->core->state != RLK_IDLE,
		    "a lock of client %u on %s stays in state %d", lock->client->index,
		    lock->resource, (int)lock->core->state);
	for (news = 0; news < RLK_EVENT_KINDS; news++) {
		sim_fail_if(lock->pending[news] != 0, "client %u is not told of operation %u",
			    lock->client->index, news);
	}
}

static void check_client(const struct sim_client *client)
{
	const struct rlk_node *node;
	unsigned i;

	if (client->killed) {
		return;
	}
	sim_fail_if(client->closing && !client->stopped, "client %u does not close", client->index);
	sim_judge_change_calm(client);
	for (i = 0; i < client->core.node_count; i++) {
		node = &client->nodes[i];
		sim_fail_if(node->debt_count != 0 || node->in_flight != 0,
			    "client %u has %u debts and %u requests at node %u", client->index,
			    node->debt_count, node->in_flight, i);
		sim_fail_if(!client->closing && !node->left && node->state != RLK_UP,
			    "client %u does not come back to node %u", client->index, i);
	}
}

/* A reader without a key, which no client would see. */
static bool is_reader_left(unsigned node)
{
	const struct sim_server *server = &sim->servers[node];
	uint64_t now_ms = sim_clock_read(&server->clock) / 1000;
	unsigned i, j;

	for (i = 0; i < SIM_KEYS_MAX; i++) {
		for (j = 0; j < server->data.keys[i].reader_count; j++) {
			if (server->data.keys[i].readers[j].ends_ms > now_ms) {
				return true;
			}
		}
	}
	return false;
}

static void check_keys(void)
{
	unsigned i, j;

	for (i = 0; i < sim->node_count; i++) {
		sim_fail_if(is_reader_left(i), "a reader is left on node %u", i);
		for (j = 0; j < SIM_KEYS_MAX && sim->resources[j].name[0] != '\0'; j++) {
			sim_fail_if(sim_key(i, sim->resources[j].name) != NULL,
				    "a key for %s is left on node %u", sim->resources[j].name, i);
		}
	}
}

static void check_quiet(void)
{
	const struct sim_lock *lock;
	const struct sim_client *client;
	const struct sim_job *job;

	for (lock = sim->locks; lock != NULL; lock = lock->next) {
		check_lock(lock);
	}
	for (job = sim->jobs; job != NULL; job = job->next) {
		sim_judge_job(job);
	}
	for (client = sim->clients; client != NULL; client = client->next) {
		check_client(client);
	}
}

/* One after the other, each can have its lock and give it back. */
static void check_alive(uint64_t wait_ms)
{
	unsigned i;
	int status;

	for (i = 0; i < chaos->slot_count; i++) {
		struct sim_lock *lock = chaos->slots[i].lock;
		status = sim_acquired(lock, wait_ms + 2 * chaos_spread_ms());
		if (status == REDLOCK_ENOQUORUM && chaos_no_fence_fits(lock, UINT32_MAX)) {
			continue;
		}
		sim_fail_if(status != 0, "client %u cannot have %s: %s", lock->client->index,
			    lock->resource, redlock_strerror(status));
		/* One that may only be held for a moment can be over by now. */
		status = sim_released(lock);
		sim_fail_if(status != 0 && chaos->slots[i].config.max_hold_ms == 0,
			    "client %u cannot give %s back: %s", lock->client->index,
			    lock->resource, redlock_strerror(status));
		sim_run(10 * chaos->pace_us / 1000);
	}
}

static void check_memory(const struct sim_client *client)
{
	const void *piece;
	long spare = 0;

	for (piece = client->core.pool.blocks.first; piece != NULL; piece = *(void *const *)piece) {
		spare++;
	}
	for (piece = client->core.pool.attempts.first; piece != NULL;
	     piece = *(void *const *)piece) {
		spare++;
	}
	for (unsigned i = 0; i < client->core.node_count; i++) {
		spare += client->nodes[i].check.held.at != NULL;
	}
	sim_fail_if(!client->gone && !client->killed && client->blocks != spare,
		    "client %u has %ld blocks in use", client->index, client->blocks - spare);
}

static bool is_settled(const struct sim_client *client)
{
	bool settled = !client->moves && !client->closing;

	if (client->killed || client->stopped) {
		return true;
	}
	for (unsigned i = 0; i < client->core.node_count; i++) {
		const struct rlk_node *node = &client->nodes[i];

		settled &= (node->left && node->debt_count == 0) ||
			   (node->state == RLK_UP && node->debt_count + node->in_flight == 0 &&
			    client->links[i].conn->server == server_at(client->route[i]) &&
			    !rlk_node_guarded(node, sim_client_now(client)));
	}
	for (const struct sim_lock *lock = client->locks; lock != NULL; lock = lock->next_live) {
		settled &= lock->core->state == RLK_IDLE;
	}
	return settled;
}

static bool all_are_settled(void)
{
	const struct sim_client *client = sim->clients;

	while (client != NULL && is_settled(client)) {
		client = client->next;
	}
	return client == NULL;
}

/* Clients poll their witnesses, so time is not free here: wait no longer than necessary. */
static void recover_with_groups(void)
{
	uint64_t until_us, step_us = 1100000;

	chaos_serve("all is well");
	chaos_let_go();
	until_us = sim->now_us + 3 * bound_us();
	do {
		sim_fail_if(sim->now_us > until_us,
			    "the clients do not settle, though all is well");
		sim_run(step_us);
		/* Barred nodes reconnect periodically, so equal steps may always find one down. */
		step_us += 10000;
	} while (!all_are_settled());
	check_quiet();
	check_alive(10000 + chaos_aftermath_us() / 1000); /* Law of leftovers. */
}

void chaos_recover(void)
{
	struct sim_client *client;
	struct sim_lock *lock;

	chaos->over = true;
	chaos_close_drained();
	chaos_heal();
	chaos_permits_end();
	for (unsigned i = 0; i < chaos->slot_count; i++) {
		while (!chaos_has_token(&chaos->slots[i])) {
			sim_run(chaos->pace_us / 10);
		}
	}
	if (chaos->groups) {
		recover_with_groups();
		return;
	}
	chaos_foreigner_end();
	chaos_minority();
	/* Law of leftovers: a node that has hung for about a TTL may have run a command of a dead
	 * connection after its client stopped releasing the key. */
	if (chaos->patient && sim->now_us - chaos->end_us > 500 * (uint64_t)chaos->ttl_ms) {
		sim_run(1100 * (uint64_t)chaos->ttl_ms);
	}
	chaos_serve("all is well");
	chaos_let_go();
	/* Longer than it takes to give up a connection, and for a sweep to come round. Where the
	 * TTL is long, keys are gone by now only if they were released. */
	sim_run(chaos_aftermath_us() > 8000000 ? chaos_aftermath_us() : 8000000);
	check_keys();
	/* Real clients check periodically. In chaos_heal(), some still awaited an older check. */
	for (client = sim->clients; client != NULL; client = client->next) {
		sim_client_check(client);
	}
	/* Longer than any guard, and than what may be stray can live. */
	sim_run(3000 * (uint64_t)sim->config.max_ttl_ms);
	check_quiet();
	check_alive(10000);
	chaos_deleted();
	sim_run(2000000 + 1200 * (uint64_t)sim->config.max_ttl_ms); /* Law of late commands. */
	for (lock = sim->locks; lock != NULL; lock = lock->next) {
		if (!lock->freed && !lock->client->killed) {
			sim_lock_free(lock);
		}
	}
	sim_run(1000000);
	for (client = sim->clients; client != NULL; client = client->next) {
		check_memory(client);
	}
}
