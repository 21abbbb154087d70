/* stats.c - the statistics of a client and its nodes, as structs and as text for Prometheus. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "../core/guard/early_votes.h"
#include "../core/validity.h"
#include "../util/utf8.h"
#include "client.h"
#include "report.h"

/* ---- Structs --------------------------------------------------------------------------------- */

_Static_assert(REDLOCK_RTT_BUCKETS == RLK_RTT_BUCKETS, "one histogram");

static void hand_out(void *to, size_t to_size, const void *from, size_t from_size)
{
	memset(to, 0, to_size);
	memcpy(to, from, to_size < from_size ? to_size : from_size);
}

static void count_locks(const struct rlk_core *core, struct redlock_stats *stats)
{
	uint64_t now_us = rlk_now(core);
	const struct rlk_lock *lock;

	for (lock = core->locks; lock != NULL; lock = lock->next) {
		stats->locks_now++;
		stats->waiting_now += rlk_lock_wants(lock);
		stats->losses += rlk_lock_has_expired(lock, now_us);
		if (atomic_load(&lock->valid_until_us) > now_us) {
			stats->held_now++;
			rlk_raise_to(&stats->oldest_lease_now_us,
				     rlk_until(now_us, lock->holding.since_us));
		}
	}
	/* There are many ways to give up a lease, and like this none of them can be missed. */
	stats->releases = stats->grants - stats->losses - stats->held_now;
}

int redlock_client_stats_sized(const struct redlock_client *client, struct redlock_stats *stats,
			       size_t size)
{
	const struct rlk_counts *counts;
	struct redlock_stats all;
	unsigned i;

	if (client == NULL || stats == NULL) {
		return REDLOCK_EINVAL;
	}
	counts = &client->core.counts;
	all = (struct redlock_stats){
		.attempts = counts->rounds,
		.grants = counts->grants,
		.refused_held = counts->refused_held,
		.refused_no_quorum = counts->refused_no_quorum,
		.refused_late = counts->refused_late,
		.waits_client = counts->waits[REDLOCK_WAY_CLIENT],
		.waits_line = counts->waits[REDLOCK_WAY_LINE],
		.waits_pauses = counts->waits[REDLOCK_WAY_PAUSES],
		.called = counts->called,
		.handed_on = counts->handed,
		.renewals = counts->renewals,
		.renewals_failed = counts->renewals_failed,
		.losses = counts->lost,
		.wait_timeouts = counts->wait_timeouts,
		.wait_sum_us = counts->waited_us,
	};
	count_locks(&client->core, &all);
	for (i = 0; i < client->core.node_count; i++) {
		all.debts_now += client->nodes[i].debt_count;
	}
	hand_out(stats, size, &all, sizeof all);
	return 0;
}

int redlock_client_node_stats_sized(const struct redlock_client *client, size_t index,
				    struct redlock_node_stats *stats, size_t size)
{
	const struct rlk_node *node;
	struct redlock_node_stats all;
	unsigned i;

	if (client == NULL || stats == NULL || index >= client->shown_count) {
		return REDLOCK_EINVAL;
	}
	index = client->shown[index];
	node = &client->nodes[index];
	all = (struct redlock_node_stats){
		.address = client->link[index].url.address,
		.state = rlk_node_state_of(node),
		.requests = node->counts.asked,
		.errors = node->counts.errors,
		.timeouts = node->counts.silences,
		.late_replies = node->counts.late,
		.connects = node->counts.ups,
		.disconnects = node->counts.downs,
		.in_flight_now = node->in_flight,
		.debts_now = node->debt_count,
		.guard_now_ms = rlk_until(node->guard_until_us, rlk_now(node->core)) / 1000,
		.rtt_sum_us = node->counts.rtt_sum_us,
		.can_vote_now = rlk_node_can_vote(node),
	};
	memcpy(all.rtt, node->counts.rtt, sizeof all.rtt);
	for (i = 0; i < REDLOCK_RTT_BUCKETS; i++) {
		all.replies += all.rtt[i];
	}
	hand_out(stats, size, &all, sizeof all);
	return 0;
}

/* ---- Text for Prometheus --------------------------------------------------------------------- */

/* As much as fits; len counts all. */
struct page {
	char *text;
	size_t size, len;
	const char *label;
	/* Where the escaped label was first written. The other lines copy it from there. */
	size_t label_at, label_len;
};

/* A huge label must not make the length wrap around on a 32-bit machine. */
static void advance(struct page *page, size_t len)
{
	const size_t most = SIZE_MAX - 1;

	page->len = len < most - page->len ? page->len + len : most;
}

static void put_bytes(struct page *page, const char *bytes, size_t len)
{
	if (page->len < page->size) {
		size_t room = page->size - page->len - 1, fitting = len < room ? len : room;

		memcpy(page->text + page->len, bytes, fitting);
		page->text[page->len + fitting] = '\0';
	}
	advance(page, len);
}

static void put_text(struct page *page, const char *text)
{
	put_bytes(page, text, strlen(text));
}

static void put(struct page *page, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void put(struct page *page, const char *format, ...)
{
	bool fits = page->len < page->size;
	va_list args;
	int n;

	va_start(args, format);
	n = vsnprintf(fits ? page->text + page->len : NULL, fits ? page->size - page->len : 0,
		      format, args);
	va_end(args);
	advance(page, n > 0 ? (size_t)n : 0);
}

/* A label's value: quotes, backslashes and newlines have to be marked. One byte that is not UTF-8
 * would make a scraper drop the whole page, so that it is written as \xNN. */
static void put_value(struct page *page, const char *value)
{
	static const char digits[] = "0123456789abcdef";

	while (*value != '\0') {
		const char *plain = value;
		unsigned char byte;
		size_t len;

		while (*value != '\0' && *value != '"' && *value != '\\' && *value != '\n' &&
		       (len = rlk_utf8_length(value)) > 0) {
			value += len;
		}
		put_bytes(page, plain, (size_t)(value - plain));
		byte = (unsigned char)*value;
		if (byte >= 0x80) {
			char hex[] = {'\\', '\\', 'x', digits[byte >> 4], digits[byte & 15]};

			put_bytes(page, hex, sizeof hex);
		} else if (byte != '\0') {
			put_text(page, byte == '\n' ? "\\n" : byte == '"' ? "\\\"" : "\\\\");
		}
		value += byte != '\0';
	}
}

/* The client's label is on every line and may be long, so it is escaped only once. */
static void put_client_label(struct page *page)
{
	if (page->label_at == 0) {
		page->label_at = page->len;
		put_value(page, page->label);
		page->label_len = page->len - page->label_at;
	} else if (page->len < page->size) {
		put_bytes(page, page->text + page->label_at, page->label_len);
	} else {
		advance(page, page->label_len);
	}
}

/* The labels of a line, which are the client's, @node's, and one more pair; each may be NULL. */
static void put_labels(struct page *page, const char *node, const char *name, const char *value)
{
	const char *pairs[][2] = {{"client", page->label}, {"node", node}, {name, value}};
	const char *before = "{";
	size_t i;

	for (i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
		if (pairs[i][1] != NULL) {
			put_text(page, before);
			put_text(page, pairs[i][0]);
			put_text(page, "=\"");
			if (i == 0) {
				put_client_label(page);
			} else {
				put_value(page, pairs[i][1]);
			}
			put_text(page, "\"");
			before = ",";
		}
	}
	put_text(page, before[0] == ',' ? "} " : " ");
}

static void head(struct page *page, const char *name, const char *type, const char *help)
{
	put(page, "# HELP redlock_%s %s\n# TYPE redlock_%s %s\n", name, help, name, type);
}

static void line(struct page *page, const char *name, const char *node, const char *label,
		 const char *value, uint64_t number)
{
	put_text(page, "redlock_");
	put_text(page, name);
	put_labels(page, node, label, value);
	put(page, "%" PRIu64 "\n", number);
}

static void one(struct page *page, const char *name, const char *type, const char *help,
		uint64_t number)
{
	head(page, name, type, help);
	line(page, name, NULL, NULL, NULL, number);
}

static void line_of_seconds(struct page *page, const char *name, const char *node, uint64_t us)
{
	put(page, "redlock_%s", name);
	put_labels(page, node, NULL, NULL);
	put(page, "%" PRIu64 ".%06" PRIu64 "\n", us / 1000000, us % 1000000);
}

static void seconds(struct page *page, const char *name, const char *type, const char *help,
		    uint64_t us)
{
	head(page, name, type, help);
	line_of_seconds(page, name, NULL, us);
}

static void put_client(struct page *page, const struct redlock_stats *stats)
{
	one(page, "attempts_total", "counter", "Attempts to acquire a lease.", stats->attempts);
	one(page, "grants_total", "counter", "Leases acquired.", stats->grants);
	head(page, "refusals_total", "counter", "Attempts that failed, by reason.");
	line(page, "refusals_total", NULL, "reason", "held", stats->refused_held);
	line(page, "refusals_total", NULL, "reason", "no_quorum", stats->refused_no_quorum);
	line(page, "refusals_total", NULL, "reason", "late", stats->refused_late);
	head(page, "waits_total", "counter", "Acquires that had to wait, by waiting method.");
	line(page, "waits_total", NULL, "way", "client", stats->waits_client);
	line(page, "waits_total", NULL, "way", "line", stats->waits_line);
	line(page, "waits_total", NULL, "way", "pauses", stats->waits_pauses);
	seconds(page, "wait_seconds_total", "counter", "Time that those acquires took.",
		stats->wait_sum_us);
	one(page, "wait_timeouts_total", "counter", "Waits that timed out behind another owner.",
	    stats->wait_timeouts);
	one(page, "called_total", "counter", "Leases acquired after a notification from a node.",
	    stats->called);
	one(page, "handed_on_total", "counter", "Leases handed over within the client.",
	    stats->handed_on);
	head(page, "renewals_total", "counter", "Lease extensions, by outcome.");
	line(page, "renewals_total", NULL, "outcome", "ok", stats->renewals);
	line(page, "renewals_total", NULL, "outcome", "failed", stats->renewals_failed);
	one(page, "releases_total", "counter", "Leases that the program gave up.", stats->releases);
	one(page, "losses_total", "counter", "Leases that ended without a release.", stats->losses);
	one(page, "locks", "gauge", "Lock objects.", stats->locks_now);
	one(page, "locks_held", "gauge", "Leases that are valid.", stats->held_now);
	seconds(page, "oldest_lease_age_seconds", "gauge",
		"How long the oldest valid lease has been held.", stats->oldest_lease_now_us);
	one(page, "locks_waiting", "gauge", "Acquires under way.", stats->waiting_now);
	one(page, "debts", "gauge", "Releases that a node has not confirmed.", stats->debts_now);
}

/* The metrics that are one plain number for each node. */
static const struct {
	const char *name, *type, *help;
	size_t at;
} columns[] = {
#define COLUMN(name, type, field, help)                                                            \
	{                                                                                          \
		name, type, help, offsetof(struct redlock_node_stats, field)                       \
	}
	COLUMN("node_requests_total", "counter", requests, "Commands sent."),
	COLUMN("node_replies_total", "counter", replies, "Answers, errors included."),
	COLUMN("node_errors_total", "counter", errors, "Answers that were errors."),
	COLUMN("node_timeouts_total", "counter", timeouts, "Commands not answered in time."),
	COLUMN("node_late_replies_total", "counter", late_replies, "Answers that came too late."),
	COLUMN("node_connects_total", "counter", connects, "Connections that became usable."),
	COLUMN("node_disconnects_total", "counter", disconnects,
	       "Connections that were closed or lost."),
	COLUMN("node_in_flight", "gauge", in_flight_now, "Commands not answered yet."),
	COLUMN("node_debts", "gauge", debts_now, "Releases that the node has not confirmed."),
#undef COLUMN
};

static void put_histogram(struct page *page, const struct redlock_node_stats *node)
{
	uint64_t sum = 0;
	char edge[24];
	unsigned i;

	for (i = 0; i < REDLOCK_RTT_BUCKETS; i++) {
		sum += node->rtt[i];
		if (i == REDLOCK_RTT_BUCKETS - 1) {
			strcpy(edge, "+Inf");
		} else {
			snprintf(edge, sizeof edge, "%u.%06u", (64U << i) / 1000000,
				 (64U << i) % 1000000);
		}
		line(page, "node_rtt_seconds_bucket", node->address, "le", edge, sum);
	}
	line_of_seconds(page, "node_rtt_seconds_sum", node->address, node->rtt_sum_us);
	line(page, "node_rtt_seconds_count", node->address, NULL, NULL, sum);
}

static bool is_up(const struct redlock_client *client, size_t index)
{
	const struct rlk_node *node = &client->nodes[client->shown[index]];

	return rlk_node_state_of(node) == REDLOCK_NODE_UP &&
	       !rlk_early_withholds(node, rlk_now(node->core));
}

/* A node whose first connection is under way is left out: it is not known to be down. */
static void put_gauges(struct page *page, const struct redlock_client *client)
{
	size_t count = redlock_client_node_count(client), i;
	struct redlock_node_stats node = {0};
	int votes;

	for (votes = 0; votes < 2; votes++) {
		const char *name = votes ? "node_can_vote" : "node_up";
		head(page, name, "gauge",
		     votes ? "1 if the node is believed to be able to grant locks."
			   : "1 if the node is connected and answering, and its votes count.");
		for (i = 0; i < count; i++) {
			redlock_client_node_stats(client, i, &node);
			if (node.state != REDLOCK_NODE_CONNECTING || node.connects > 0) {
				line(page, name, node.address, NULL, NULL,
				     votes ? node.can_vote_now : is_up(client, i));
			}
		}
	}
}

static void put_nodes(struct page *page, const struct redlock_client *client)
{
	size_t count = redlock_client_node_count(client), i, column;
	struct redlock_node_stats node = {0};

	put_gauges(page, client);
	for (column = 0; column < sizeof columns / sizeof columns[0]; column++) {
		head(page, columns[column].name, columns[column].type, columns[column].help);
		for (i = 0; i < count; i++) {
			uint64_t number;
			redlock_client_node_stats(client, i, &node);
			memcpy(&number, (const char *)&node + columns[column].at, sizeof number);
			line(page, columns[column].name, node.address, NULL, NULL, number);
		}
	}
	head(page, "node_rtt_seconds", "histogram",
	     "Time from sending a command to receiving its answer.");
	for (i = 0; i < count; i++) {
		redlock_client_node_stats(client, i, &node);
		put_histogram(page, &node);
	}
}

size_t redlock_client_stats_text(const struct redlock_client *client, const char *label, char *text,
				 size_t size)
{
	struct page page = {.text = text, .size = text != NULL ? size : 0, .label = label};
	struct redlock_stats stats;

	if (page.size > 0) {
		text[0] = '\0';
	}
	if (redlock_client_stats(client, &stats) == 0) {
		put_client(&page, &stats);
		put_nodes(&page, client);
	}
	return page.len;
}
