/* others.c - what other clients of the servers use: is there one whose settings do not fit?
 *
 * Each client leaves a line on each server when it logs in, and reads those of the others:
 * enrol_text.h has what the server does. While the client stays, it does so again from time to
 * time. That is no command of a lock: nothing waits for it, and nothing is said if it fails. */
#include <string.h>

#include "../core/validity.h"
#include "link.h"

#define COMMON_KEY "redlock:incarnation:clients"
/* A running client notices a new one within this time. */
#define PAUSE_MAX_US 20000000
#define PAUSE_MIN_US 50000
/* The pause while a new client may not have logged in to all servers yet. */
#define PAUSE_EARLY_US 3000000
/* A server answers at most eight lines and a '?'. Further lines are not from the script. */
#define LINES_MAX 9

/* ---- What is sent ---------------------------------------------------------------------------- */

/* Clients of all key formats share one key where that is possible. It is not for a named user, who
 * may have a right to the keys of one format alone, nor in a cluster, where another server may have
 * that key. */
static const char *common_key(const struct rlk_link *link)
{
	return link->login.named || rlk_facts_is_cluster(link) ? "" : COMMON_KEY;
}

int rlk_others_args(struct rlk_link *link, const char *argv[RLK_OTHERS_ARGS])
{
	struct rlk_links *all = link->all;

	if (all->others.manner == REDLOCK_MISMATCH_IGNORE || all->admits) {
		return 0;
	}
	rlk_others_write(all, link);
	argv[0] = all->others.manner == REDLOCK_MISMATCH_LOOK ? "" : all->others.own;
	argv[1] = rlk_others_name(all);
	argv[2] = common_key(link);
	return RLK_OTHERS_ARGS;
}

/* ---- Asking ---------------------------------------------------------------------------------- */

static void look_again(struct rlk_links *all, bool early)
{
	struct rlk_cluster *cluster = all->cluster;
	uint64_t pause_us = rlk_us(cluster->config.max_ttl_ms) / 3;
	uint64_t most_us = early ? PAUSE_EARLY_US : PAUSE_MAX_US, at_us;

	pause_us = pause_us > PAUSE_MIN_US ? pause_us : PAUSE_MIN_US;
	at_us = rlk_later(rlk_now(cluster), pause_us < most_us ? pause_us : most_us);
	if (!all->others.timer.armed || at_us < all->others.timer.at_us) {
		rlk_timer_set(&cluster->timers, &all->others.timer, at_us);
	}
}

static void drop(const struct rlk_links *all, char *lines)
{
	if (lines != NULL) {
		all->allocator->free(lines, all->allocator->data);
	}
}

/* Limit the lines, since each is compared with all others. Returns whether there were too many. */
static bool cut(char *lines)
{
	char *end = lines;
	unsigned i;

	for (i = 0; i < LINES_MAX && end != NULL; i++) {
		end = strchr(end + (i > 0), '\n');
	}
	if (end != NULL) {
		*end = '\0';
	}
	return end != NULL;
}

static void keep_lines(struct rlk_link *link, const redisReply *reply)
{
	const struct redlock_allocator *allocator = link->all->allocator;
	struct rlk_found_others *found = &link->found;
	char *lines = allocator->calloc(1, reply->len + 1, allocator->data);

	if (lines == NULL) {
		return;
	}
	memcpy(lines, reply->str, reply->len);
	drop(link->all, found->lines);
	found->lines = lines;
	found->partial = cut(lines) || (reply->len > 0 && lines[reply->len - 1] == '?');
}

void rlk_others_told(struct rlk_link *link, uint64_t server_us, redisReply *const *reply)
{
	struct rlk_found_others *found = &link->found;
	uint64_t came_us; /* Our own line. */

	if (!rlk_wire_number(reply[0], &came_us) || reply[1]->type != REDIS_REPLY_STRING) {
		return;
	}
	keep_lines(link, reply[1]);
	/* If our own line was lost, the lines of other clients may be lost too. */
	found->partial |= found->asks && came_us == server_us &&
			  link->all->others.manner != REDLOCK_MISMATCH_LOOK;
	found->heard_us = rlk_now(link->all->cluster);
	found->server_us = server_us;
	look_again(link->all, rlk_others_judge(link->all));
}

static void on_told(redisAsyncContext *ac, void *r, void *data)
{
	struct rlk_link *link = ac->data;
	const redisReply *reply = r;
	uint64_t server_us;

	(void)data;
	if (link == NULL || reply == NULL) {
		return;
	}
	link->found.asked = false;
	if (link->trial.state != RLK_TRIAL_NONE) {
		rlk_trial_end(link); /* The connection is alive. */
	}
	if (reply->type == REDIS_REPLY_ARRAY && reply->elements == 3 &&
	    rlk_wire_number(reply->element[0], &server_us)) {
		rlk_others_told(link, server_us, reply->element + 1);
	} else if (reply->type == REDIS_REPLY_ERROR && rlk_rights_forbid(reply->str)) {
		link->found.asks = false; /* Until the next log-in. */
	}
}

static void ask(struct rlk_link *link)
{
	struct rlk_wire *wire = &link->all->wire;
	const char *argv[4 + RLK_OTHERS_ARGS] = {"EVAL", rlk_scripts[RLK_SCRIPT_CLIENTS].text, "1",
						 link->all->incarnation_key};
	int more = rlk_others_args(link, argv + 4);

	if (more == 0 || !link->found.asks || link->found.asked || link->failed ||
	    link->ac == NULL || link->node->state != RLK_UP) {
		return;
	}
	rlk_wire_args(wire, 4 + more, argv, NULL);
	link->found.asked =
		!wire->failed && rlk_io_command(link->ac, on_told, NULL, wire->bytes, wire->len);
}

static void ask_all(struct rlk_links *all)
{
	unsigned i;

	for (i = 0; i < all->cluster->node_count && !all->cluster->closing; i++) {
		ask(&all->links[i]);
	}
}

static void on_timer(struct rlk_timer *timer, uint64_t now_us)
{
	struct rlk_links *all =
		(struct rlk_links *)((char *)timer - offsetof(struct rlk_links, others.timer));

	(void)now_us;
	if (!all->cluster->closing) {
		ask_all(all);
		look_again(all, false);
	}
}

void rlk_others_stay(struct rlk_link *link)
{
	link->all->others.timer.fire = on_timer;
	link->found.asks = true;
	link->found.asked = false;
	look_again(link->all, false);
}

void rlk_others_changed(struct rlk_links *all)
{
	unsigned i;

	for (i = 0; i < all->cluster->node_count; i++) {
		all->links[i].found.asked = false;
	}
	ask_all(all);
}

void rlk_others_free(struct rlk_links *all)
{
	unsigned i;

	for (i = 0; all->links != NULL && i < all->cluster->node_count; i++) {
		drop(all, all->links[i].found.lines);
	}
}
