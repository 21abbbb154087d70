/* test_data_loss_signs.c - the log-in script finds each sign that a server may have lost locks.
 *
 * The servers are a few seconds old, and the longest TTL is a minute. So a server without such a
 * sign votes that much earlier, and any other waits for the whole restart guard. Each row of the
 * table has its own server, and all of them grow old together. */
#include "blocking.h"
#include "early_votes.h"
#include "redis/script.h"
#include "sandbox.h"

#define DEBUG_ALLOWED "enable-debug-command yes"
/* So many microseconds ago, no server of a test had started. */
#define LONG_AGO "3600000000"

/* One server of the table. */
struct scene {
	struct servers own;
	struct server *server;
	char url[128];
	char configuration[1024];
	bool restarts;			/* Right after a first log-in, and with a snapshot. */
	uint64_t started_ms;		/* Before its present process started. */
	struct redlock_client *witness; /* A client that has stayed connected, or NULL. */
};

struct row {
	const char *what;
	bool early;
	void (*happens)(struct scene *scene);
	const char *command; /* Follows that. */
	const char *configuration;
	void (*prepare)(struct scene *scene); /* Before the server starts. */
};

/* The rig's only server stands for another one that clients have used. */
static struct server *const other = &rig.servers.at[0];

/* ---- Playing the table ----------------------------------------------------------------------- */

/* The uptime counts whole seconds, and newer servers have to confirm it by their timer. */
static bool is_old(struct server *server)
{
	long long cycles = info_number(server, "eventloop_cycles");

	return info_number(server, "uptime_in_seconds") >= 3 &&
	       (cycles == 0 || cycles >= 20 + info_number(server, "total_reads_processed"));
}

static void wait_until_old(struct server *server)
{
	for (uint64_t end_ms = loop_clock_ms() + LOOP_DEADLINE_MS; !is_old(server); nap_ms(300)) {
		ck_assert_uint_lt(loop_clock_ms(), end_ms);
	}
}

static void visit(const char *url)
{
	struct redlock_client *client = client_of(url);

	rig_wait_connected(client, 1);
	close_sync(&rig.loop, client);
}

static void start(struct scene *scene, const struct row *row)
{
	(void)snprintf(scene->configuration, sizeof scene->configuration, "%s",
		       row->configuration != NULL ? row->configuration : "");
	if (row->prepare != NULL) {
		row->prepare(scene);
	}
	scene->started_ms = loop_clock_ms();
	servers_start(&scene->own, 1, &(struct server_options){.acl = scene->configuration});
	scene->server = &scene->own.at[0];
	(void)snprintf(scene->url, sizeof scene->url, "redis://%s", scene->server->address);
	if (scene->restarts) {
		visit(scene->url);
		server_do(scene->server, "SAVE");
		server_kill(scene->server);
		scene->started_ms = loop_clock_ms();
		server_start_again(scene->server, true);
	}
}

static void judge(struct redlock_client *client, const struct scene *scene, const struct row *row,
		  uint64_t since_ms)
{
	if (row->early) {
		ck_assert_msg(guard_ms_of(client) < GUARD_MS, "%s: no early vote", row->what);
		ck_assert_msg(waits_in_full(client, scene->started_ms), "%s: too early", row->what);
	} else {
		ck_assert_msg(waits_in_full(client, since_ms), "%s: an early vote", row->what);
	}
	close_sync(&rig.loop, client);
}

/* The second new client finds only what the first one has recorded. */
static void play_one(struct scene *scene, const struct row *row)
{
	uint64_t since_ms;

	wait_until_old(scene->server);
	since_ms = loop_clock_ms();
	rig.options.key_format = "%s";
	if (row->happens != NULL) {
		row->happens(scene);
	}
	if (row->command != NULL) {
		server_do(scene->server, row->command);
	}
	if (scene->witness != NULL) {
		judge(scene->witness, scene, row, since_ms);
	}
	judge(client_of(scene->url), scene, row, since_ms);
	judge(client_of(scene->url), scene, row, since_ms);
	if (rig.proxies[0] != NULL) {
		proxy_free(rig.proxies[0]);
		rig.proxies[0] = NULL;
	}
}

/* ---- What happens to a server ---------------------------------------------------------------- */

static void log_in(struct scene *scene)
{
	visit(scene->url);
}

static void plan_restart(struct scene *scene)
{
	scene->restarts = true;
}

static void save_and_log_in(struct scene *scene)
{
	server_do(scene->server, "SAVE");
	log_in(scene);
}

static void log_in_and_flush(struct scene *scene)
{
	log_in(scene);
	server_do(scene->server, "FLUSHALL");
}

static bool is_empty(void *server)
{
	return server_number(server, "DBSIZE") == 0;
}

static void log_in_and_evict(struct scene *scene)
{
	log_in(scene);
	server_do(scene->server, "CONFIG SET maxmemory 1");
	loop_until(&rig.loop, is_empty, scene->server, "all keys are evicted");
	server_do(scene->server, "CONFIG SET maxmemory 0");
}

/* The log-in of a client that passes these arguments. */
static void enrol(struct scene *scene, const char *promotion, const char *life)
{
	server_do(scene->server, "EVAL %s 1 " INCARNATION " %s 0 0 %s %s 0 0 - -",
		  rlk_scripts[RLK_SCRIPT_ENROL].text, info_text(scene->server, "run_id"), promotion,
		  life);
}

static void be_promoted(struct scene *scene)
{
	enrol(scene, "+0f3a9c11", "");
}

static void follow_other(struct scene *scene)
{
	(void)snprintf(scene->configuration, sizeof scene->configuration,
		       "replicaof 127.0.0.1 %u\n" DEBUG_ALLOWED, other->port);
}

static bool has_replica(void *server)
{
	return strstr(info_text(server, "slave0"), "state=online") != NULL;
}

static bool has_failed_over(void *server)
{
	return strcmp(info_text(server, "role"), "slave") == 0 &&
	       strcmp(info_text(server, "master_failover_state"), "no-failover") == 0;
}

/* It never hears REPLICAOF, and forgets its promotion as it does when its backlog is freed. */
static void take_over_quietly(struct scene *scene)
{
	loop_until(&rig.loop, has_replica, other, "the replica is online");
	server_do(other, "FAILOVER");
	loop_until(&rig.loop, has_failed_over, other, "the replica has taken over");
	server_do(other, "REPLICAOF NO ONE");
	server_do(scene->server, "DEBUG CHANGE-REPL-ID");
	ck_assert_int_eq(info_number(scene->server, "second_repl_offset"), -1);
}

/* The data of a process that clients used long ago. */
static void load_old_data(struct scene *scene)
{
	server_do(scene->server, "SET " INCARNATION " aaaaaaaa:1:0");
	server_do(scene->server, "SET " LIVES " %s", "aaaaaaaa 1 aaaaaaaa");
}

static void meet_client_of_old_data(struct scene *scene)
{
	load_old_data(scene);
	enrol(scene, "", "aaaaaaaa 1 aaaaaaaa " LONG_AGO);
}

static void meet_client_of_newer_data(struct scene *scene)
{
	load_old_data(scene);
	enrol(scene, "", "aaaaaaaa 2 bbbbbbbb " LONG_AGO);
}

static void get_recent_data(struct scene *scene)
{
	server_do(scene->server, "SET " INCARNATION " aaaaaaaa:%lld:0",
		  server_now_us(scene->server));
}

/* Such a client writes the incarnation, and no history. */
static void meet_client_without_scripts(struct scene *scene)
{
	long long born_us = server_now_us(scene->server);

	server_do(scene->server, "SET " INCARNATION " %s:%lld:0",
		  info_text(scene->server, "run_id"), born_us);
}

static bool has_reconnected(void *client)
{
	struct redlock_node_stats node;

	ck_assert_int_eq(redlock_client_node_stats(client, 0, &node), REDLOCK_OK);
	return node.connects > 1;
}

/* A client is connected to @first, and then finds the scene's server at the same address. */
static void lead_witness(struct scene *scene, struct server *first, const char *command)
{
	char url[64];

	rig.proxies[0] = proxy_new(first->port);
	(void)snprintf(url, sizeof url, "redis://127.0.0.1:%u", proxy_port(rig.proxies[0]));
	scene->witness = client_of(url);
	rig_wait_connected(scene->witness, 1);
	server_do(first, command);
	proxy_lead_to(rig.proxies[0], scene->server->port);
	proxy_cut(rig.proxies[0]);
	loop_until(&rig.loop, has_reconnected, scene->witness, "the client has logged in again");
}

static void reconnect(struct scene *scene)
{
	lead_witness(scene, scene->server, "PING");
}

static void lose_all_keys_and_reconnect(struct scene *scene)
{
	lead_witness(scene, scene->server, "DEL " INCARNATION " " LIVES " " RAN);
}

static void replace_other(struct scene *scene)
{
	lead_witness(scene, other, "PING");
}

static void log_in_and_replace_other(struct scene *scene)
{
	log_in(scene);
	replace_other(scene);
}

/* ---- Users and shards ------------------------------------------------------------------------ */

static void add_user_of_manual(struct scene *scene)
{
	static const char start[] = "ACL SETUSER lock on ";
	FILE *manual = fopen(OPERATIONS_MD, "r");
	char line[512];

	ck_assert_ptr_nonnull(manual);
	do {
		ck_assert_ptr_nonnull(fgets(line, sizeof line, manual));
	} while (strncmp(line, start, strlen(start)) != 0);
	(void)fclose(manual);
	(void)snprintf(scene->configuration, sizeof scene->configuration, "user lock on %s",
		       line + strlen(start));
}

static void be_user(struct scene *scene)
{
	(void)snprintf(scene->url, sizeof scene->url, "redis://lock:PASSWORD@%s",
		       scene->server->address);
}

/* A refusal would make a durable server wait after its restart: see "loaded" in
 * lib/redis/lua/enrol.lua. */
static void expect_no_refusal(struct server *server)
{
	if (!servers_skip_without(SERVER_ACL_CHECK, "no command is refused")) {
		ck_assert_str_eq(info_text(server, "errorstat_NOPERM"), "");
		ck_assert_int_eq(info_number(server, "total_error_replies"), 0);
	}
}

static void be_user_and_never_refused(struct scene *scene)
{
	be_user(scene);
	log_in(scene);
	expect_no_refusal(scene->server);
}

static void be_user_of_manual(struct scene *scene)
{
	rig.options.key_format = "lock:%s";
	be_user_and_never_refused(scene);
}

static void enrol_as_user(struct scene *scene)
{
	char run_id[64];

	(void)snprintf(run_id, sizeof run_id, "%s", info_text(scene->server, "run_id"));
	server_do(scene->server, "AUTH lock PASSWORD");
	server_do(scene->server, "EVAL %s 1 " INCARNATION " %s 0 0 %s %s 0 0 - -",
		  rlk_scripts[RLK_SCRIPT_ENROL].text, run_id, "", "");
	server_do(scene->server, "AUTH keeper any");
	expect_no_refusal(scene->server);
}

static void make_shard(struct scene *scene)
{
	(void)snprintf(scene->configuration, sizeof scene->configuration,
		       "cluster-enabled yes\ncluster-require-full-coverage no\ncluster-port %u",
		       sandbox_port());
}

static bool cluster_is_up(void *server)
{
	redisReply *reply = server_command(server, "CLUSTER INFO");
	bool up = strstr(reply->str, "cluster_state:ok") != NULL;

	freeReplyObject(reply);
	return up;
}

/* It serves no key without the hash tag. */
static void own_one_slot(struct scene *scene)
{
	rig.options.key_format = "{redlock}%s";
	server_do(scene->server, "CLUSTER ADDSLOTS %lld",
		  server_number(scene->server, "CLUSTER KEYSLOT {redlock}"));
	loop_until(&rig.loop, cluster_is_up, scene->server, "the cluster is up");
}

#define USER "user lock on >PASSWORD &* +@all "
#define OLD_KEYS "~" INCARNATION " ~" LIVES " ~" INCARNATION ":clients"

static const struct row rows[] = {
	{"nothing", true, NULL, NULL, NULL, NULL},
	{"a flush before any log-in", true, NULL, "FLUSHALL", NULL, NULL},
	{"FLUSHALL", false, log_in, "FLUSHALL", NULL, NULL},
	{"FLUSHDB", false, log_in, "FLUSHDB", NULL, NULL},
	{"SWAPDB", false, log_in, "SWAPDB 0 1", NULL, NULL},
	{"DEBUG", false, save_and_log_in, "DEBUG RELOAD NOSAVE", DEBUG_ALLOWED, NULL},
	{"eviction", false, log_in_and_evict, NULL, "maxmemory-policy allkeys-random", NULL},
	{"statistics were reset", false, log_in_and_flush, "CONFIG RESETSTAT", NULL, NULL},
	{"REPLICAOF", false, NULL, "REPLICAOF NO ONE", NULL, NULL},
	{"SLAVEOF", false, NULL, "SLAVEOF NO ONE", NULL, NULL},
	{"replication input", false, take_over_quietly, NULL, NULL, follow_other},
	{"a promotion", false, be_promoted, NULL, NULL, NULL},
	{"only the lives are left", false, log_in, "DEL " INCARNATION " " RAN, NULL, NULL},
	{"only the history is left", false, log_in, "DEL " INCARNATION " " LIVES, NULL, NULL},
	{"an unreadable incarnation", false, NULL, "SET " INCARNATION " redlock:trial", NULL, NULL},
	{"a client reconnects", true, reconnect, NULL, NULL, NULL},
	{"a client finds all keys deleted", false, lose_all_keys_and_reconnect, NULL, NULL, NULL},
	{"a restart from a snapshot", true, NULL, NULL, NULL, plan_restart},
	{"a client of old data returns", true, meet_client_of_old_data, NULL, NULL, NULL},
	{"the data has gone back", false, meet_client_of_newer_data, NULL, NULL, NULL},
	{"another process's recent born", false, get_recent_data, NULL, NULL, NULL},
	{"a client has heard another process", false, replace_other, NULL, NULL, NULL},
	{"that client comes second", false, log_in_and_replace_other, NULL, NULL, NULL},
	{"a client without scripts came first", false, meet_client_without_scripts, NULL, NULL,
	 NULL},
	{"the user of the manual", true, be_user_of_manual, NULL, NULL, add_user_of_manual},
	{"no permission for the key", false, be_user_and_never_refused, NULL, USER OLD_KEYS, NULL},
	{"permission only to write it", false, be_user_and_never_refused, NULL,
	 USER OLD_KEYS " %W~" RAN, NULL},
	{"permission only to read it", false, be_user_and_never_refused, NULL,
	 USER OLD_KEYS " %R~" RAN, NULL},
	{"no permission for INFO", false, be_user, NULL, USER "~* -info", NULL},
	{"no INFO in the script", false, enrol_as_user, NULL, USER "~* -info", NULL},
	{"a shard of a cluster", true, own_one_slot, NULL, NULL, make_shard},
};

/* docs/design.md lists the unnoticed reset among the limits of older servers. */
static bool skips(const struct row *row)
{
	static const struct {
		const char *what;
		enum server_feature feature;
	} needs[] = {
		{"statistics were reset", SERVER_SUBCOMMAND_STATS},
		{"replication input", SERVER_FAILOVER},
		{"permission only to write it", SERVER_READ_WRITE_ACL},
		{"permission only to read it", SERVER_READ_WRITE_ACL},
	};

	for (size_t i = 0; i < COUNT(needs); i++) {
		if (strcmp(row->what, needs[i].what) == 0) {
			return servers_skip_without(needs[i].feature, row->what);
		}
	}
	return false;
}

RIG_TEST(the_wait_counts_from_the_start_of_a_server_unless_it_shows_a_sign_of_lost_data, NULL)
{
	static struct scene scenes[COUNT(rows)];

	rig_open(1, &(struct server_options){.acl = "repl-diskless-sync-delay 0"});
	rig.options.guard = REDLOCK_GUARD_ON;
	rig.options.accept_unseen_failovers = true; /* For the users without INFO. */
	for (size_t i = 0; i < COUNT(rows); i++) {
		if (!skips(&rows[i])) {
			start(&scenes[i], &rows[i]);
		}
	}
	for (size_t i = 0; i < COUNT(rows); i++) {
		if (scenes[i].server != NULL) {
			play_one(&scenes[i], &rows[i]);
		}
		servers_finish(&scenes[i].own);
	}
}

/* ---- The numbers that confirm the uptime ----------------------------------------------------- */

enum { UPTIME, WAKEUPS, LEAST_HZ, TOP_HZ, CPU, MAIN_CPU, TIME_CALLS, NUMBERS };

static long long cpu_us(const char *sys, const char *user)
{
	double seconds = strtod(info_text(other, sys), NULL);

	return (long long)((seconds + strtod(info_text(other, user), NULL)) * 1e6);
}

/* What only grows. */
static void measure(long long numbers[NUMBERS])
{
	numbers[UPTIME] = info_number(other, "uptime_in_seconds");
	numbers[CPU] = cpu_us("used_cpu_sys", "used_cpu_user");
	numbers[MAIN_CPU] = cpu_us("used_cpu_sys_main_thread", "used_cpu_user_main_thread");
}

/* If they were too high, a clock that was set forward would pass for a long run. */
RIG_TEST(the_history_has_the_uptime_ticks_and_cpu_time_of_the_server, NULL)
{
	long long before[NUMBERS], after[NUMBERS], recorded[NUMBERS];
	uint64_t since_ms = loop_clock_ms();
	redisReply *reply;
	char *at;

	rig_open(1, &(struct server_options){.acl = "hz 20"});
	for (int i = 0; i < 500; i++) { /* Each wakes the server, and is no tick. */
		server_do(other, "PING");
	}
	measure(before);
	visit(rig.urls[0]);
	measure(after);
	reply = server_command(other, "GET " RAN);
	ck_assert_int_eq(reply->type, REDIS_REPLY_STRING);
	at = strchr(reply->str, ' ');
	for (size_t i = 0; i < NUMBERS; i++) {
		recorded[i] = strtoll(at, &at, 10);
		if (i == UPTIME || i == CPU || i == MAIN_CPU) { /* Give or take rounding. */
			ck_assert_int_ge(recorded[i], before[i] - (i != UPTIME));
			ck_assert_int_le(recorded[i], after[i] + (i != UPTIME));
		}
	}
	freeReplyObject(reply);
	ck_assert_int_eq(recorded[WAKEUPS] > 0, info_number(other, "eventloop_cycles") > 0);
	/* Some servers have two timers. */
	ck_assert_uint_le((uint64_t)recorded[WAKEUPS],
			  20 + (loop_clock_ms() - since_ms) * 2 * 20 / 1000);
	ck_assert_int_eq(recorded[LEAST_HZ], 20);
	ck_assert_int_eq(recorded[TOP_HZ], 20);
	ck_assert_int_eq(recorded[TIME_CALLS], 1);
	ck_assert_int_gt(server_pttl(other, RAN), 0);
}
