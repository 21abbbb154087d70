/* mismatch.c - finds other clients of the servers whose settings do not fit this client's.
 * mismatch_rules.c decides what fits.
 *
 * Each client leaves a line on each server when it logs in, and reads those of the others:
 * lua/clients.lua has what the server does. While the client stays, it does so again from time
 * to time. That is no command of a lock: nothing waits for it, and nothing is said if it fails. */
#include "mismatch.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../core/validity.h"
#include "../text/digest.h"
#include "../text/words.h"
#include "link.h"
#include "mismatch_rules.h"
#include "server_info.h"
#include "warnings.h"

#define COMMON_KEY "redlock:incarnation:clients"
/* A running client notices a new one within this time. */
#define PAUSE_MAX_US 20000000
#define PAUSE_MIN_US 50000
/* The pause while a new client may not have logged in to all servers yet. */
#define PAUSE_EARLY_US 3000000
/* A server answers at most eight lines and a '?'. Further lines are not from the script. */
#define LINES_MAX 9

/* ---- Our line -------------------------------------------------------------------------------- */

/* The number of @node in our line: the nodes of the first list come first, then those that are only
 * in the second. 0: the node is in no list. */
static unsigned number_of(const struct rlk_cluster *cluster, unsigned node)
{
	const uint32_t *lists = cluster->given.nodes;
	uint32_t bit = UINT32_C(1) << node, before = bit - 1;

	if ((lists[0] & bit) != 0) {
		return 1 + rlk_count(lists[0] & before);
	}
	return (lists[1] & bit) != 0 ? 1 + rlk_count(lists[0] | (lists[1] & before)) : 0;
}

static char *add_list(const struct rlk_links *all, char *end, unsigned list, const char *host)
{
	char before = list == 0 ? ' ' : '|';
	unsigned i;

	for (i = 0; i < all->cluster->node_count; i++) {
		if ((all->cluster->given.nodes[list] >> i & 1) != 0) {
			end = rlk_used_add(end, before, all->links[i].url.address, host);
			before = ',';
		}
	}
	return end;
}

/* The name of our connections from "host=" on, without the option client_name. */
static const char *own_name(const struct rlk_links *all)
{
	const char *at = all->client_name, *next = at;

	while ((next = strstr(next, "/host=")) != NULL) {
		at = ++next;
	}
	return at;
}

/* Write our line for the server of @link into all->others.own; it begins with the number of that
 * server. Returns what follows the number. Both are valid until the next call. */
static const char *write_own_line(struct rlk_links *all, const struct rlk_link *link)
{
	char *start = all->others.own, host[RLK_USED_NAME_MAX], *end;
	const char *name = own_name(all) + strlen("host=");

	snprintf(host, sizeof host, "%.*s", (int)strcspn(name, "/"), name);
	start += sprintf(start, "%u ", number_of(all->cluster, link->node->index));
	end = rlk_used_begin(start, all->cluster->config.max_ttl_ms, all->others.key_format);
	end = add_list(all, end, 0, host);
	add_list(all, end, 1, host);
	return start;
}

/* ---- What the servers have ------------------------------------------------------------------- */

struct line {
	uint64_t came_us, seen_us; /* By the server's clock. */
	unsigned number;	   /* Of the server, in the list of that client. */
	struct rlk_word used, name;
};

static bool read_time(const char **at, uint64_t *number)
{
	char *end;

	*number = strtoull(*at, &end, 10);
	if (end == *at || *end != ' ') {
		return false;
	}
	*at = end + 1;
	return true;
}

/* Read the next line at *@at. False: there are no more. */
static bool next_line(const char **at, struct line *line)
{
	uint64_t number;
	const char *text, *end, *name;

	while (*at != NULL && **at != '\0') {
		text = *at;
		end = text + strcspn(text, "\n");
		*at = *end != '\0' ? end + 1 : end;
		if (!read_time(&text, &line->came_us) || !read_time(&text, &line->seen_us) ||
		    !read_time(&text, &number) || text > end) {
			continue;
		}
		for (name = end; name > text && name[-1] != ' '; name--) {
		}
		line->number = number <= RLK_NODES_MAX ? (unsigned)number : 0;
		line->name = (struct rlk_word){name, (size_t)(end - name)};
		line->used = (struct rlk_word){text, name > text ? (size_t)(name - text) - 1 : 0};
		return true;
	}
	return false;
}

static bool find_line(const struct rlk_found_others *found, struct rlk_word used, struct line *line)
{
	const char *at = found->lines;

	while (next_line(&at, line)) {
		if (rlk_word_is(line->used, used)) {
			return true;
		}
	}
	return false;
}

/* How long ago the server's time @server_us was. */
static uint64_t ago_us(const struct rlk_found_others *found, uint64_t server_us, uint64_t now_us)
{
	return rlk_later(rlk_until(now_us, found->heard_us),
			 rlk_until(found->server_us, server_us));
}

/* The server may just have lost its data, and other clients may not have logged in again. */
static bool is_young(const struct rlk_link *link)
{
	return link->found.server_us < rlk_later(link->login.born_us, RLK_OTHERS_ARRIVAL_US);
}

struct search {
	struct rlk_links *all;
	uint64_t now_us;
	bool early; /* Some clients may not have logged in to all of our nodes yet. */
};

/* Gather the clients with the line @used. False: they are gone. */
static bool gather(struct search *search, struct rlk_word used, struct rlk_other *other)
{
	const struct rlk_cluster *cluster = search->all->cluster;
	uint64_t seen_us = RLK_NEVER, came_us = 0, absent_us = RLK_NEVER, life_us;
	struct line line;
	unsigned i;

	memset(other, 0, sizeof *other);
	if (!rlk_used_read(&other->used, used.at, used.len)) {
		return false;
	}
	for (i = 0; i < cluster->node_count; i++) {
		const struct rlk_found_others *found = &search->all->links[i].found;
		unsigned at = number_of(cluster, i) - 1;

		if (at >= RLK_NODES_MAX) {
			continue; /* In none of our lists yet, or any more. */
		}
		if (find_line(found, used, &line)) {
			uint64_t ago = ago_us(found, line.seen_us, search->now_us);
			uint64_t came = ago_us(found, line.came_us, search->now_us);

			other->number[at] = (uint8_t)line.number;
			came_us = came > came_us ? came : came_us;
			if (ago < seen_us) {
				rlk_other_name(other->who, line.name);
				seen_us = ago;
			}
		} else if (found->lines == NULL || found->partial ||
			   is_young(&search->all->links[i])) {
			other->open |= UINT32_C(1) << at;
			search->early |= found->lines != NULL && !found->partial;
		} else {
			uint64_t ago = rlk_until(search->now_us, found->heard_us);

			absent_us = ago > absent_us || absent_us == RLK_NEVER ? ago : absent_us;
		}
	}
	if (absent_us != RLK_NEVER && came_us < rlk_later(absent_us, RLK_OTHERS_ARRIVAL_US)) {
		other->open = ~UINT32_C(0);
		search->early = true;
	}
	life_us = rlk_key_life_us(other->used.max_ttl_ms, cluster->config.drift_ppm);
	return seen_us < life_us;
}

/* ---- In words -------------------------------------------------------------------------------- */

/* The lines of @text that @other does not have. */
static void trace_lines(const struct rlk_links *all, const char *what, const char *text,
			const char *other)
{
	while (*text != '\0') {
		size_t n = strcspn(text, "\n");

		if (!rlk_has_line(other, text, n)) {
			rlk_trace(all->cluster, "%s: %.*s", what, (int)n, text);
		}
		text += n + (text[n] != '\0');
	}
}

static void tell(struct rlk_links *all, const char *text)
{
	struct rlk_others *others = &all->others;

	trace_lines(all, "mismatch", text, others->text);
	trace_lines(all, "no mismatch any more", others->text, text);
	snprintf(others->text, sizeof others->text, "%s", text);
	all->cluster->mismatched =
		others->manner == REDLOCK_MISMATCH_REFUSE && others->text[0] != '\0';
}

/* Keep naming the client that was named first for this line. */
static void keep_name(struct rlk_others *others, struct rlk_word used, struct rlk_other *other)
{
	uint64_t hash = rlk_digest(used.at, used.len);
	struct rlk_named *at = NULL;
	unsigned i;

	for (i = 0; i < RLK_OTHERS_NAMED; i++) {
		if (others->named[i].used == hash) {
			memcpy(other->who, others->named[i].who, sizeof other->who);
			others->named[i].found = true;
			return;
		}
		at = others->named[i].used == 0 ? &others->named[i] : at;
	}
	if (at != NULL) {
		at->used = hash;
		at->found = true;
		memcpy(at->who, other->who, sizeof at->who);
	}
}

static void forget_names(struct rlk_others *others)
{
	unsigned i;

	for (i = 0; i < RLK_OTHERS_NAMED; i++) {
		others->named[i].used = others->named[i].found ? others->named[i].used : 0;
		others->named[i].found = false;
	}
}

/* Append a whole line, or nothing if it does not fit. */
static void add(char *text, const char *more)
{
	size_t len = strlen(text);

	if (more[0] != '\0' && len + 1 + strlen(more) < RLK_OTHERS_TEXT_MAX) {
		snprintf(text + len, RLK_OTHERS_TEXT_MAX - len, "%s%s", len > 0 ? "\n" : "", more);
	}
}

/* Warn of each line of @words once, whichever client with these settings it names. The line about
 * nodes comes first, and its words may change as more servers answer, so its cause is @used. */
static void warn(struct rlk_links *all, const struct rlk_used *ours, struct rlk_word used,
		 const struct rlk_other *other, const char *words)
{
	unsigned lines = 1, not_of_nodes = 0;
	size_t who = strlen(other->who), n;
	const char *at;

	not_of_nodes += !rlk_word_is(ours->key_format, other->used.key_format);
	not_of_nodes += ours->max_ttl_ms != other->used.max_ttl_ms;
	for (at = words; *at != '\0'; at++) {
		lines += *at == '\n';
	}
	for (at = words; *at != '\0'; at += n + (at[n] != '\0'), lines--) {
		n = strcspn(at, "\n");
		rlk_warn_once(all,
			      lines > not_of_nodes ? rlk_digest(used.at, used.len)
						   : rlk_digest(at + who, n - who),
			      at, n);
	}
}

static void judge(struct search *search, const struct rlk_used *ours, struct rlk_word used,
		  char *text)
{
	bool checks = search->all->others.manner == REDLOCK_MISMATCH_LOOK;
	char words[RLK_OTHERS_TEXT_MAX];
	struct rlk_other other;

	if (!gather(search, used, &other) ||
	    !rlk_objection(ours, &other, checks, words, sizeof words)) {
		return;
	}
	keep_name(&search->all->others, used, &other);
	(void)rlk_objection(ours, &other, checks, words, sizeof words);
	add(text, words);
	warn(search->all, ours, used, &other, words);
}

/* Is this line also on a node with a lower index? */
static bool is_known(const struct rlk_links *all, unsigned node, struct rlk_word used)
{
	struct line line;
	unsigned i;

	for (i = 0; i < node; i++) {
		if (find_line(&all->links[i].found, used, &line)) {
			return true;
		}
	}
	return false;
}

/* See what does not fit, and say so. True: look again soon, since some clients have just come. */
static bool judge_all(struct rlk_links *all)
{
	struct search search = {.all = all, .now_us = rlk_now(all->cluster)};
	const char *own = write_own_line(all, all->links), *at;
	char text[RLK_OTHERS_TEXT_MAX] = "";
	struct rlk_used ours;
	struct line line;
	unsigned i;

	if (!rlk_used_read(&ours, own, strlen(own))) {
		return false;
	}
	for (i = 0; i < all->cluster->node_count; i++) {
		at = all->links[i].found.lines;
		while (next_line(&at, &line)) {
			if (!is_known(all, i, line.used)) {
				judge(&search, &ours, line.used, text);
			}
		}
	}
	forget_names(&all->others);
	tell(all, text);
	return search.early;
}

/* ---- What is sent ---------------------------------------------------------------------------- */

/* Clients of all key formats share one key where that is possible. It is not for a named user, who
 * may have a right to the keys of one format alone, nor in a cluster, where another server may have
 * that key. */
static const char *common_key(const struct rlk_link *link)
{
	return link->login.named || rlk_server_info_is_cluster(link) ? "" : COMMON_KEY;
}

int rlk_mismatch_args(struct rlk_link *link, const char *argv[RLK_OTHERS_ARGS])
{
	struct rlk_links *all = link->all;

	if (all->others.manner == REDLOCK_MISMATCH_IGNORE || all->admits) {
		return 0;
	}
	write_own_line(all, link);
	argv[0] = all->others.manner == REDLOCK_MISMATCH_LOOK ? "" : all->others.own;
	argv[1] = own_name(all);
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

void rlk_mismatch_on_reply(struct rlk_link *link, uint64_t server_us, redisReply *const *reply)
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
	look_again(link->all, judge_all(link->all));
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
	if (link->liveness.state != RLK_LIVENESS_NONE) {
		rlk_liveness_end(link); /* The connection is alive. */
	}
	if (reply->type == REDIS_REPLY_ARRAY && reply->elements == 3 &&
	    rlk_wire_number(reply->element[0], &server_us)) {
		rlk_mismatch_on_reply(link, server_us, reply->element + 1);
	} else if (reply->type == REDIS_REPLY_ERROR && rlk_rights_forbid(reply->str)) {
		link->found.asks = false; /* Until the next log-in. */
	}
}

static void ask(struct rlk_link *link)
{
	struct rlk_wire *wire = &link->all->wire;
	const char *argv[4 + RLK_OTHERS_ARGS] = {"EVAL", rlk_scripts[RLK_SCRIPT_CLIENTS].text, "1",
						 link->all->incarnation_key};
	int more = rlk_mismatch_args(link, argv + 4);

	if (more == 0 || !link->found.asks || link->found.asked || link->connecting.failed ||
	    link->ac == NULL || link->node->state != RLK_UP) {
		return;
	}
	rlk_encode_args(wire, 4 + more, argv, NULL);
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
	struct rlk_links *all = RLK_CONTAINER_OF(timer, struct rlk_links, others.timer);

	(void)now_us;
	if (!all->cluster->closing) {
		ask_all(all);
		look_again(all, false);
	}
}

void rlk_mismatch_refresh(struct rlk_link *link)
{
	link->all->others.timer.fire = on_timer;
	link->found.asks = true;
	link->found.asked = false;
	look_again(link->all, false);
}

void rlk_mismatch_changed(struct rlk_links *all)
{
	unsigned i;

	for (i = 0; i < all->cluster->node_count; i++) {
		all->links[i].found.asked = false;
	}
	ask_all(all);
}

void rlk_mismatch_free(struct rlk_links *all)
{
	unsigned i;

	for (i = 0; all->links != NULL && i < all->cluster->node_count; i++) {
		drop(all, all->links[i].found.lines);
	}
}
