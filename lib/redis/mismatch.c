/* mismatch.c - what is in the lines that clients leave on the servers: ours, and those of
 * others that do not fit. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../core/validity.h"
#include "../text/words.h"
#include "link.h"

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

const char *rlk_others_name(const struct rlk_links *all)
{
	const char *at = all->client_name, *next = at;

	while ((next = strstr(next, "/host=")) != NULL) {
		at = ++next;
	}
	return at;
}

const char *rlk_others_write(struct rlk_links *all, const struct rlk_link *link)
{
	char *start = all->others.own, host[RLK_USED_NAME_MAX], *end;
	const char *name = rlk_others_name(all) + strlen("host=");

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

static uint64_t digest(struct rlk_word word)
{
	uint64_t hash = UINT64_C(14695981039346656037); /* FNV-1a. */
	size_t i;

	for (i = 0; i < word.len; i++) {
		hash = (hash ^ (unsigned char)word.at[i]) * UINT64_C(1099511628211);
	}
	return hash | 1;
}

/* Keep naming the client that was named first for this line. */
static void keep_name(struct rlk_others *others, struct rlk_word used, struct rlk_other *other)
{
	uint64_t hash = digest(used);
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

bool rlk_others_judge(struct rlk_links *all)
{
	struct search search = {.all = all, .now_us = rlk_now(all->cluster)};
	const char *own = rlk_others_write(all, all->links), *at;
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
