/* warnings.c - what is wrong with nodes that are up, as far as it can be seen from here.
 *
 * The table already shows nodes that are down or cannot vote. The warnings are about nodes that
 * look healthy and are not, and about what could not be checked. */
#include "status.h"

#include "../../lib/messages/next_step.h"
#include "../../lib/parse/acl.h"
#include "../../lib/parse/eviction.h"
#include "../output/output.h"
#include "../tool.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* Print a problem and its remedy: into @json, or as a line if that is NULL. @address is NULL for a
 * warning about all nodes. */
OUT_FORMAT(3, 4)
static void warn(struct json *json, const char *address, const char *format, ...)
{
	char text[900];
	va_list list;
	va_start(list, format);
	vsnprintf(text, sizeof text, format, list);
	va_end(list);
	if (json == NULL) {
		printf("warning: %s%s%s\n", address != NULL ? address : "",
		       address != NULL ? ": " : "", text);
		return;
	}
	json_open(json, NULL, '{');
	json_string(json, "address", address);
	json_string(json, "message", text);
	json_close(json, '{');
}

/* ---- Measuring the rate of a node's clock ---------------------------------------------------- */

/* A time daemon corrects a clock by its rate, chrony by up to 8 %. The node then drops its keys
 * sooner than the holders of the locks expect. The rate is seen in two readings of the clock. Each
 * is taken by a client of its own, since the library learns the time of a node when it logs in:
 *
 *     here    opened |---------- window ----------| inspection ends
 *     there                  clock is read
 *
 * A reading is uncertain by the length of this window. Both windows are subtracted from the
 * difference, so a slow network or a busy machine hides a fast clock, and never makes one up. */

/* A smaller offset is corrected before a lease of 10 s has used up its allowance of 1 %. */
#define OFF_MS 100
#define ALLOWED 0.01
#define PAUSE_MS 400
/* A login takes several round trips, so a slower node gives no useful reading. */
#define RTT_MAX_US 10000

struct reading {
	bool taken;
	double opened_ms;
	double ended_ms;
	double ahead_ms; /* Ahead of CLI_CLOCK; may be too low by up to the window. */
};

static double read_ms(clockid_t clock)
{
	struct timespec now;
	clock_gettime(clock, &now);
	return (double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6;
}

static bool tells_time(const struct inspection_node *node)
{
	return inspection_is_connected(node) && !(node->status->unseen & REDLOCK_UNSEEN_CLOCK);
}

static bool is_suspect(const struct inspection_node *node)
{
	return tells_time(node) && llabs(node->status->clock_ahead_ms) >= OFF_MS &&
	       node->status->rtt_us <= RTT_MAX_US;
}

/* One URL can stand for three nodes. Returns NULL if none has that address. */
static const struct inspection_node *find_node(const struct inspection *inspection,
					       const char *address)
{
	for (size_t i = 0; i < inspection->node_count; i++) {
		if (strcmp(inspection->nodes[i].status->address, address) == 0) {
			return &inspection->nodes[i];
		}
	}
	return NULL;
}

static struct reading read_clock(const struct args *args, size_t index, const char *address)
{
	struct reading reading = {.opened_ms = read_ms(CLI_CLOCK)};
	struct args alone = *args;
	struct session session;
	struct inspection inspection = {0};
	struct entries entries = entries_of(&args->nodes);
	size_t entry = entries.of_node[index];
	alone.nodes = (struct rlk_node_list){.urls = {entries.urls[entry]}, .count = 1};
	if (args->credentials.count > 1) {
		alone.credentials.paths[0] = args->credentials.paths[entry];
		alone.credentials.count = 1;
	}
	/* The TLS files are for other nodes, and would make this one look like a mistake. */
	if (!entries.is_tls[entry]) {
		alone.client.tls_ca_file = NULL;
		alone.client.tls_cert_file = alone.client.tls_key_file = NULL;
	}
	if (session_open(&session, &alone) == 0) {
		inspection_take(&inspection, &session, NULL);
		reading.ended_ms = read_ms(CLI_CLOCK);
		const struct inspection_node *node = find_node(&inspection, address);
		if (node != NULL && inspection_is_connected(node)) {
			/* The library compares with the wall clock here, which may be set in
			 * between. */
			reading.ahead_ms = (double)node->status->clock_ahead_ms +
					   read_ms(CLOCK_REALTIME) - reading.ended_ms;
			reading.taken = true;
		}
		session_close(&session);
	}
	inspection_clear(&inspection);
	return reading;
}

/* How much faster the node's clock runs, in percent; 0 if the rate may be within the allowance. */
static double compare(const struct reading *first, const struct reading *second)
{
	/* Each reading is rounded to a millisecond. */
	double least =
		second->ahead_ms - first->ahead_ms - (first->ended_ms - first->opened_ms) - 1;
	double most =
		second->ahead_ms - first->ahead_ms + (second->ended_ms - second->opened_ms) + 1;
	double longest = second->ended_ms - first->opened_ms;
	if (!first->taken || !second->taken ||
	    (least <= longest * ALLOWED && most >= -longest * ALLOWED)) {
		return 0;
	}
	return 100 * (second->ahead_ms - first->ahead_ms) / (second->opened_ms - first->opened_ms);
}

void warnings_measure_clocks(struct clock_rates *clocks, const struct args *args,
			     const struct inspection *inspection)
{
	struct reading first[REDLOCK_NODES_MAX] = {0};
	bool any = false;
	*clocks = (struct clock_rates){0};
	for (size_t i = 0; i < inspection->node_count; i++) {
		if (is_suspect(&inspection->nodes[i])) {
			out_detail(NULL, "%s: its clock is off; reading it twice more",
				   inspection->nodes[i].status->address);
			first[i] = read_clock(args, i, inspection->nodes[i].status->address);
			any = any || first[i].taken;
		}
	}
	if (any) {
		clock_sleep_ms(PAUSE_MS);
	}
	for (size_t i = 0; i < inspection->node_count; i++) {
		if (first[i].taken) {
			struct reading second =
				read_clock(args, i, inspection->nodes[i].status->address);
			clocks->faster[i] = compare(&first[i], &second);
		}
	}
}

/* ---- Warnings about the lists ---------------------------------------------------------------- */

/* @which: in front of "nodes", if there are two lists. */
static void look_at_number(struct json *json, const struct redlock_list *list, const char *which)
{
	size_t count = list->node_count;
	size_t spare = count - list->quorum;
	if (count <= 2) {
		warn(json, NULL,
		     "%s %snode%s: no client gets a lock while %s is down; use three or five nodes",
		     count == 1 ? "one" : "two", which, count == 1 ? "" : "s",
		     count == 1 ? "it" : "either");
	} else if (count % 2 == 0) {
		warn(json, NULL,
		     "%zu %snodes tolerate only %zu failure%s, just as %zu do: use an odd number",
		     count, which, spare, spare == 1 ? "" : "s", count - 1);
	}
}

/* Returns the only node of list number @index, or NULL if it has several. */
static const struct inspection_node *find_only(const struct inspection *inspection, size_t index)
{
	const struct redlock_list *list = &inspection->majority.lists[index];
	if (list->node_count != 1) {
		return NULL;
	}
	const struct inspection_node *node = &inspection->nodes[__builtin_ctz(list->nodes)];
	const struct inspection_node *twin = inspection_twin(inspection, node);
	return twin != NULL && (twin < node) == (index == 0) ? twin : node;
}

static void look_at_numbers(struct json *json, const struct inspection *inspection)
{
	struct majority majority = majority_after_guard(&inspection->majority);
	for (size_t i = 0; i < majority.list_count; i++) {
		const char *which = majority.list_count == 1 ? "" : i == 0 ? "old " : "new ";
		const struct inspection_node *only = find_only(inspection, i);
		if (only == NULL || only->group == NULL) {
			look_at_number(json, &majority.lists[i], which);
			continue;
		}
		warn(json, NULL,
		     "one %svoter: every failover stops new locks for --max-ttl plus 3 s; to avoid "
		     "that, use three or five independent masters%s",
		     which, group_is_cluster(only->group) ? ", or voters=3 with three shards" : "");
	}
}

static void look_at_others(struct json *json, const struct inspection *inspection)
{
	for (const char *line = inspection->mismatch; *line != '\0';) {
		size_t length = strcspn(line, "\n");
		warn(json, NULL, "%.*s", (int)length, line);
		line += length + (line[length] != '\0');
	}
}

/* ---- Warnings about clocks ------------------------------------------------------------------- */

/* Clocks that are this far apart are not synchronized. A slow login causes a smaller error. */
#define CLOCK_FAR_MS 2000

/* How far ahead the median clock is. Of two clocks, there is no telling which one is wrong. */
static int64_t middle_clock_ms(const struct inspection *inspection)
{
	int64_t clocks[REDLOCK_NODES_MAX];
	size_t count = 0;
	for (size_t i = 0; i < inspection->node_count; i++) {
		int64_t ms = inspection->nodes[i].status->clock_ahead_ms;
		if (!tells_time(&inspection->nodes[i])) {
			continue;
		}
		size_t at = count++;
		for (; at > 0 && clocks[at - 1] > ms; at--) {
			clocks[at] = clocks[at - 1];
		}
		clocks[at] = ms;
	}
	return count == 0 ? 0 : clocks[(count - 1) / 2];
}

static bool is_far(int64_t ms)
{
	return ms >= CLOCK_FAR_MS || ms <= -CLOCK_FAR_MS;
}

/* The restart guard ends at a time on the node's clock. If that clock is corrected while the server
 * runs, it may jump past that time, and the node votes although it may have lost leases. After a
 * power failure all nodes may be behind alike, so a node that is in its guard is compared with
 * this machine, too. */
static void look_at_clock(struct json *json, const struct inspection *inspection,
			  const struct inspection_node *node)
{
	int64_t off_ms =
		tells_time(node) ? node->status->clock_ahead_ms - middle_clock_ms(inspection) : 0;
	const char *whose = "the others'";
	bool guarded = node->status->guard_ms > 0 || node->early_ms > 0;
	if (guarded && tells_time(node) && !is_far(off_ms)) {
		off_ms = node->status->clock_ahead_ms;
		whose = "this machine's";
	}
	if (!is_far(off_ms)) {
		return;
	}
	warn(json, node->status->address, "its clock is %.0f s %s %s: %s",
	     (double)(off_ms < 0 ? -off_ms : off_ms) / 1000, off_ms < 0 ? "behind" : "ahead of",
	     whose,
	     guarded ? "stop the server, set the clock, then start it; if the clock is set while "
		       "it "
		       "runs, the node may vote too early, and two clients may hold one lock"
		     : "let chrony slew it, with 'maxslewrate 5000'; setting it makes leases "
		       "expire "
		       "early or late");
}

static void look_at_rate(struct json *json, const struct inspection_node *node, double faster)
{
	if (faster != 0) {
		warn(json, node->status->address,
		     "its clock runs %.0f %% %s than this machine's, and leases allow for 1 %%, so "
		     "two clients may hold one lock: correct clocks more slowly, as with chrony's "
		     "'maxslewrate 5000'",
		     faster < 0 ? -faster : faster, faster < 0 ? "slower" : "faster");
	}
}

/* ---- Warnings about a server ----------------------------------------------------------------- */

/* The nodes of a list are set up together, so one that is in use shows that none of them is new.
 * Nothing is known about a node that does not answer. */
static bool all_look_new(const struct inspection *inspection, const struct redlock_list *list)
{
	for (size_t i = 0; i < inspection->node_count; i++) {
		const struct inspection_node *node = &inspection->nodes[i];
		bool guarded = node->status->guard_ms > 0 || node->early_ms > 0;
		/* admit has to know the server process. */
		if ((list->nodes >> i & 1) &&
		    (node->status->state != REDLOCK_NODE_UP || !guarded || node->status->held ||
		     node->status->error[0] != '\0' ||
		     (node->status->unseen & REDLOCK_UNSEEN_PROCESS))) {
			return false;
		}
	}
	return true;
}

/* Of two lists, only the new one is admitted, and only if it shares no node with the old one. */
static bool may_admit(const struct inspection *inspection, size_t index)
{
	const struct majority *majority = &inspection->majority;
	const struct redlock_list *list = &majority->lists[majority->list_count - 1];
	return (list->nodes >> index & 1) && all_look_new(inspection, list) &&
	       (majority->list_count == 1 || (majority->lists[0].nodes & list->nodes) == 0);
}

static bool names_loss(enum redlock_node_error code)
{
	return code == REDLOCK_NODE_ERROR_GUARD_EVICTED ||
	       code == REDLOCK_NODE_ERROR_GUARD_FLUSHED ||
	       code == REDLOCK_NODE_ERROR_GUARD_RESTARTED || code == REDLOCK_NODE_ERROR_GUARD_TERM;
}

static void look_at_guard(struct json *json, const struct inspection *inspection, size_t index)
{
	const struct inspection_node *node = &inspection->nodes[index];
	bool in_group = node->group != NULL || inspection_twin(inspection, node) != NULL;
	if (node->status->guard_ms == 0 || node->status->state == REDLOCK_NODE_BARRED) {
		return;
	}
	char when[32] = "?";
	time_t until = time(NULL) + (time_t)((node->status->guard_ms + 999) / 1000);
	struct tm parts;
	if (localtime_r(&until, &parts) != NULL) {
		strftime(when, sizeof when, "%H:%M:%S", &parts);
	}
	if (names_loss(node->error_code)) {
		warn(json, node->status->address, "does not vote until %s (%.1f s): %s", when,
		     (double)node->status->guard_ms / 1000, node->status->error);
		return;
	}
	warn(json, node->status->address, "does not vote until %s (%.1f s): %s. Wait%s", when,
	     (double)node->status->guard_ms / 1000,
	     in_group ? "its master is newly confirmed, and may lack locks that a former master "
			"granted"
		      : "it may have restarted and lost locks",
	     may_admit(inspection, index)
		     ? "; or, if no lock was ever acquired with this list of nodes, run "
		       "'redlock admit' once, with the same options, but never after an outage"
		     : " until then");
}

static void look_at_refusal(struct json *json, const struct inspection_node *node)
{
	char why[600];
	if (node->status->state == REDLOCK_NODE_UP && node->status->guard_ms == 0 &&
	    !node->can_vote) {
		out_node_error(why, sizeof why, node->status->error, node->error_code);
		warn(json, node->status->address, "is connected, but grants no lock: %s", why);
	}
}

static void look_at_role(struct json *json, const struct inspection *inspection,
			 const struct inspection_node *node)
{
	if (strcmp(node->status->role, "replica") == 0) {
		warn(json, node->status->address,
		     "is a replica, which never votes: list a master instead");
	} else if (node->status->role[0] != '\0' && strcmp(node->status->role, "master") != 0) {
		warn(json, node->status->address,
		     "has the role '%s', and only masters vote: list a master that shares no data "
		     "with other servers instead",
		     node->status->role);
	}
	if (node->status->same_as > 0 && node->status->same_as <= inspection->node_count &&
	    inspection_twin(inspection, node) == NULL) {
		warn(json, node->status->address,
		     "is the same server as %s, and has no vote of its own: list each server once",
		     inspection->nodes[node->status->same_as - 1].status->address);
	}
}

static bool is_sentinel(const struct inspection_node *node)
{
	return strcmp(node->status->mode, "sentinel") == 0;
}

/* A cluster node without slots fails the login, but has reported its mode by then. */
static void look_at_mode(struct json *json, const struct inspection_node *node)
{
	const char *step = rlk_next_step(node->error_code);
	if (is_sentinel(node) && step != NULL) {
		warn(json, node->status->address, "%s: %s", node->status->error, step);
	}
	if (strcmp(node->status->mode, "cluster") == 0 && node->group == NULL) {
		warn(json, node->status->address,
		     "runs in cluster mode, where a whole cluster counts as one server: list it "
		     "once, "
		     "as redis+cluster://HOST:PORT, which follows failovers, or use "
		     "masters that share nothing (cluster-enabled no)");
	}
}

/* A hosted service may remove a command, or part of its reply, for all users. Then no right is
 * missing. */
static bool lacks(const struct inspection_node *node, const char *right)
{
	return rlk_acl_has_command(node->status->lacks, right);
}

static bool has_no_config(const struct inspection_node *node)
{
	return (node->status->unseen & REDLOCK_UNSEEN_DISK) && !lacks(node, "+config");
}

static void look_at_eviction(struct json *json, const struct inspection_node *node)
{
	if (rlk_policy_evicts(node->status->eviction)) {
		warn(json, node->status->address,
		     "maxmemory-policy %s may delete locks, so it does not vote for a while after "
		     "any eviction: %s",
		     node->status->eviction,
		     has_no_config(node) ? "choose noeviction in the settings of that service"
					 : "CONFIG SET maxmemory-policy noeviction");
	}
}

static void look_at_info(struct json *json, const struct inspection_node *node)
{
	/* Without a run_id, a group cannot vote at all. */
	bool process = (node->status->unseen & REDLOCK_UNSEEN_PROCESS) && node->group == NULL;
	bool eviction = node->status->unseen & REDLOCK_UNSEEN_EVICTION;
	if ((process || eviction) && lacks(node, "+info")) {
		warn(json, node->status->address,
		     "cannot see whether it %s%s%s: grant +info to its ACL user",
		     process ? "came back from an old copy, or is listed twice" : "",
		     process && eviction ? ", or " : "", eviction ? "may delete locks" : "");
		return;
	}
	if (process) {
		warn(json, node->status->address,
		     "its INFO has no run_id, so clients cannot see that it is listed twice, and "
		     "need master_replid or uptime_in_seconds to see a restart or failover: list "
		     "it "
		     "once");
	}
	if (eviction) {
		warn(json, node->status->address,
		     "cannot see whether it may delete locks: make sure that its maxmemory-policy "
		     "is "
		     "noeviction");
	}
}

static void look_at_disk(struct json *json, const struct inspection_node *node)
{
	if (node->group != NULL) {
		return; /* Durability does not shorten the wait of a group. */
	}
	if (has_no_config(node)) {
		warn(json, node->status->address,
		     "has no CONFIG command, so clients cannot see whether it writes every change "
		     "to disk: to be safe, it does not vote for a while after a restart");
	} else if (node->status->unseen & REDLOCK_UNSEEN_DISK) {
		warn(json, node->status->address,
		     "cannot see whether it writes every change to disk, so it does not vote for a "
		     "while after a restart: grant +config|get to its ACL user");
	}
}

static void look_at_rights(struct json *json, const struct inspection_node *node)
{
	look_at_disk(json, node);
	if ((node->status->unseen & REDLOCK_UNSEEN_CLOCK) &&
	    node->status->state != REDLOCK_NODE_BARRED) {
		warn(json, node->status->address,
		     "cannot see its clock: grant +time and +eval to its ACL user");
	}
}

/* ---- Warnings about a group ------------------------------------------------------------------ */

static void look_at_witnesses(struct json *json, const struct inspection_node *node)
{
	const struct redlock_group_status *group = node->group;
	const char *name = group_witnesses_name(group);
	size_t answering = count_witnesses(group, REDLOCK_NODE_ERROR_NONE);
	if (answering == 0 || node->error_code == REDLOCK_NODE_ERROR_GROUP_SIZE) {
		return; /* The node's error says it all. */
	}
	for (size_t i = 0; i < group->witness_count; i++) {
		if (group->witnesses[i].error_code == REDLOCK_NODE_ERROR_OTHER_GROUP) {
			warn(json, node->status->address,
			     "the server at %s belongs to another group, which could grant the "
			     "same "
			     "locks: %s",
			     group->witnesses[i].address,
			     rlk_next_step(REDLOCK_NODE_ERROR_OTHER_GROUP));
			break;
		}
	}
	if (group->missing > 0) {
		size_t missing = group->missing;
		char step[RLK_MISSING_STEP_MAX];
		rlk_next_step_for_missing(step, !group_is_cluster(group), missing, group->down,
					  group->down_ids);
		warn(json, node->status->address,
		     "%zu of %zu %s %s not answer, and the group cannot vote with fewer than %zu: "
		     "%s",
		     missing, group->total, name, missing == 1 ? "does" : "do", group->quorum,
		     step);
	}
	if (answering == group->quorum) {
		warn(json, node->status->address,
		     "tolerates the loss of no %switness: it stops voting if one fails, even if "
		     "the "
		     "master is healthy%s",
		     answering < group->total ? "further " : "",
		     group->total < 3 ? "; run at least three servers" : "");
	}
}

static void look_at_agreement(struct json *json, const struct inspection_node *node)
{
	const struct redlock_group_status *group = node->group;
	if (node->error_code == REDLOCK_NODE_ERROR_UNCONFIRMED && group->agree < group->quorum &&
	    count_witnesses(group, REDLOCK_NODE_ERROR_NONE) >= group->quorum) {
		warn(json, node->status->address,
		     "enough %s answer, but they do not agree on a master: if no failover is under "
		     "way, check that they can reach each other, and %s",
		     group_witnesses_name(group),
		     group_is_cluster(group) ? "run 'redis-cli --cluster check'"
					     : "that all monitor the same master");
	}
}

static void look_at_shard(struct json *json, const struct inspection *inspection, size_t index)
{
	static const char *const tags[] = {"{redlock}", "{redlock2}", "{redlock3}"};
	const struct inspection_node *node = &inspection->nodes[index];
	uint32_t earlier =
		group_voters(inspection, node->group->first_voter) & ((UINT32_C(1) << index) - 1);
	for (size_t i = 0; i < index && node->group->master[0] != '\0'; i++) {
		const struct redlock_group_status *other = inspection->nodes[i].group;
		if (other != NULL && (earlier >> i & 1) &&
		    strcmp(other->master, node->group->master) == 0) {
			warn(json, node->status->address,
			     "has the same master as %s, so one failover stops all locks: move the "
			     "slot "
			     "of %s to a shard that has no voter",
			     inspection->nodes[i].status->address, tags[count_nodes(earlier)]);
			return;
		}
	}
}

static void look_at_group(struct json *json, const struct inspection *inspection, size_t index)
{
	const struct inspection_node *node = &inspection->nodes[index];
	if (node->group->first_voter == index) {
		look_at_witnesses(json, node);
	}
	look_at_agreement(json, node);
	look_at_shard(json, inspection, index);
	if (inspection_is_connected(node) && !(node->status->unseen & REDLOCK_UNSEEN_PROCESS) &&
	    !node->group->has_replica) {
		warn(json, node->status->address,
		     "its master has no replica that could take over%s: add one",
		     group_is_cluster(node->group)
			     ? ", and by default the whole Cluster stops while one shard is down"
			     : "");
	}
}

/* ---- All warnings ---------------------------------------------------------------------------- */

void warnings_print(struct json *json, const struct inspection *inspection,
		    const struct clock_rates *clocks)
{
	look_at_numbers(json, inspection);
	look_at_others(json, inspection);
	if (inspection->exposed != NULL) {
		warn(json, NULL,
		     "%s: every user of this machine can read the password in this file: restrict "
		     "it with chmod 600",
		     inspection->exposed);
	}
	for (size_t i = 0; i < inspection->node_count; i++) {
		const struct inspection_node *node = &inspection->nodes[i];
		look_at_mode(json, node);
		if (node->group != NULL) {
			look_at_group(json, inspection, i);
		}
		if (!inspection_is_connected(node) || is_sentinel(node)) {
			continue;
		}
		look_at_role(json, inspection, node);
		look_at_guard(json, inspection, i);
		look_at_refusal(json, node);
		look_at_eviction(json, node);
		look_at_clock(json, inspection, node);
		look_at_rate(json, node, clocks->faster[i]);
		look_at_info(json, node);
		look_at_rights(json, node);
	}
}
