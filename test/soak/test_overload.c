/* test_overload.c - busy clients recover from a stall of their servers.
 *
 * Each round that misses the node timeout adds a release and a retry. Unless the clients then send
 * less (lib/core/wait/throttle.c), the overload outlasts the stall and all leases expire.
 *
 * The proxies make the servers so small that the test needs little processor time. */
#include "loop.h"
#include "proxy.h"
#include "sandbox.h"
#include "servers.h"
#include "suite.h"

#include <hiredis/hiredis.h>
#include <stdio.h>
#include <string.h>

#define NODES 3
#define CLIENTS 8
#define LEASES 40
#define ACQUIRES_PER_S 400
#define WAIT_MS 5000
#define TICK_MS 20
/* Slightly less than a third of the default TTL. The first renewals then fall due as the stall
 * begins, which leaves them the least time. */
#define BEFORE_STALL_MS 3250
#define STALL_MS 3000
#define RECOVERY_MS 15000
#define CHECK_MS 5000

struct counts {
	unsigned asked, granted, failed;
};

static uv_loop_t loop;
static struct servers servers;
static struct proxy *proxies[NODES];
static struct redlock_client *clients[CLIENTS];
static struct redlock_lock *leases[LEASES];
static struct counts counts;

static void setup(void)
{
	char urls[NODES][32];
	const char *list[NODES];

	ck_assert_int_eq(uv_loop_init(&loop), 0);
	servers_start(&servers, NODES, NULL);
	for (unsigned i = 0; i < NODES; i++) {
		server_make_old(&servers.at[i]);
		proxies[i] = proxy_new(servers.at[i].port);
		(void)snprintf(urls[i], sizeof urls[i], "redis://127.0.0.1:%u",
			       proxy_port(proxies[i]));
		list[i] = urls[i];
	}
	for (unsigned i = 0; i < CLIENTS; i++) {
		ck_assert_int_eq(redlock_client_new(&clients[i], &loop, list, NODES, NULL, NULL),
				 0);
	}
}

static void teardown(void)
{
	for (unsigned i = 0; i < CLIENTS; i++) {
		close_sync(&loop, clients[i]);
	}
	loop_finish(&loop);
	for (unsigned i = 0; i < NODES; i++) {
		proxy_free(proxies[i]);
	}
	servers_finish(&servers);
}

/* Returns a lock with a new name. The clients take turns. */
static struct redlock_lock *new_lock(bool auto_renew)
{
	static unsigned number;
	struct redlock_lock_options options;
	struct redlock_lock *lock;
	char name[32];

	redlock_lock_options_init(&options);
	options.auto_renew = auto_renew;
	(void)snprintf(name, sizeof name, "order:%06u", ++number);
	ck_assert_int_eq(
		redlock_lock_new(&lock, clients[number % CLIENTS], name, REDLOCK_TEXT, &options),
		0);
	return lock;
}

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	(void)report;
	(void)data;
	counts.granted += status == REDLOCK_OK;
	counts.failed += status != REDLOCK_OK;
	redlock_lock_free(lock);
}

/* Acquire and release free locks for @ms, at the same rate however many are still waiting. Returns
 * what happened during that time. */
static struct counts run_load(unsigned ms)
{
	uint64_t begun_ms = loop_clock_ms(), passed_ms;

	counts = (struct counts){0};
	while ((passed_ms = loop_clock_ms() - begun_ms) < ms) {
		for (; counts.asked < (passed_ms + TICK_MS) * ACQUIRES_PER_S / 1000;
		     counts.asked++) {
			ck_assert_int_eq(
				redlock_acquire(new_lock(false), WAIT_MS, on_acquired, NULL), 0);
		}
		loop_run_ms(&loop, TICK_MS);
	}
	return counts;
}

/* Limit the servers to twice what the load needs. That is measured, because the commands depend on
 * the server's version. */
static void limit_servers(void)
{
	size_t bytes;
	unsigned asked;

	run_load(1000); /* The logins must not count. */
	bytes = (size_t)server_statistic(&servers.at[0], "total_net_input_bytes");
	asked = run_load(2000).asked;
	bytes = (size_t)server_statistic(&servers.at[0], "total_net_input_bytes") - bytes;
	for (unsigned i = 0; i < NODES; i++) {
		proxy_limit(proxies[i], bytes * 2 * ACQUIRES_PER_S / asked);
	}
}

TEST(a_stall_at_half_capacity_costs_no_lease_and_the_grants_recover)
{
	struct counts after;
	unsigned lost = 0;

	limit_servers();
	for (unsigned i = 0; i < LEASES; i++) {
		leases[i] = new_lock(true);
		ck_assert_int_eq(acquire_sync(&loop, leases[i], WAIT_MS, NULL), REDLOCK_OK);
	}
	run_load(BEFORE_STALL_MS);
	for (unsigned i = 0; i < NODES; i++) {
		proxy_stall(proxies[i], STALL_MS);
	}
	ck_assert_msg(run_load(STALL_MS).granted < ACQUIRES_PER_S, "the servers did not stall");
	run_load(RECOVERY_MS);
	after = run_load(CHECK_MS);
	for (unsigned i = 0; i < LEASES; i++) {
		lost += !redlock_lock_held(leases[i]);
		redlock_lock_free(leases[i]);
	}
	ck_assert_msg(lost == 0 && after.failed == 0 && after.granted >= after.asked * 9 / 10,
		      "%u of %u leases were lost; after the time for recovery, %u acquires began, "
		      "%u were granted and %u failed",
		      lost, LEASES, after.asked, after.granted, after.failed);
}

int main(void)
{
	return sandbox_run(suite_of("overload", setup, teardown));
}
