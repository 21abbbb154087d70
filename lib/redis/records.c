/* records.c - writes this client's record, and keeps and parses those of other clients.
 * docs/protocol.md describes their format. */
#include "records.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../core/guard/guard.h"
#include "../core/validity.h"
#include "link.h"

#define COMMON_KEY "redlock:incarnation:clients"
#define NOTICE "/notice="
/* The script returns up to eight records and a '?' from each of two keys. */
#define RECORDS_MAX 18
#define GROUP_NAME_MAX (RLK_SHOWN_ADDRESS_MAX + RLK_SHOWN_ADDRESS_MAX)

/* ---- Our profile ----------------------------------------------------------------------------- */

/* The nodes of the first list precede those that are only in the second. */
unsigned rlk_records_position(const struct rlk_core *core, unsigned node)
{
	const uint32_t *lists = core->given.nodes;
	uint32_t bit = UINT32_C(1) << node, before = bit - 1;

	if ((lists[0] & bit) != 0) {
		return 1 + rlk_count(lists[0] & before);
	}
	return (lists[1] & bit) != 0 ? 1 + rlk_count(lists[0] | (lists[1] & before)) : 0;
}

/* The order of the hosts in a group's URL is irrelevant, so it must not affect the name. */
static void name_group(const struct rlk_url *url, char name[GROUP_NAME_MAX])
{
	const char *at = url->hosts, *path = strchr(url->address, '/');
	char least[RLK_SHOWN_ADDRESS_MAX] = "", shown[RLK_SHOWN_ADDRESS_MAX];
	struct rlk_address each;

	while (rlk_url_next_host(&at, each.host, &each.port)) {
		rlk_address_show(shown, each.host, each.port);
		if (least[0] == '\0' || strcmp(shown, least) < 0) {
			memcpy(least, shown, sizeof least);
		}
	}
	snprintf(name, GROUP_NAME_MAX, "%s%s", least, path);
}

static char *add_node(char *end, char before, const struct rlk_url *url, const char *host)
{
	char name[GROUP_NAME_MAX];

	if (url->group == RLK_URL_SERVER) {
		return rlk_profile_add(end, before, url->address, host);
	}
	name_group(url, name);
	return url->voter == 2 ? rlk_profile_add_third_voter(end, before, name, host)
			       : rlk_profile_add(end, before, name, host);
}

static char *add_list(const struct rlk_links *all, char *end, unsigned list, const char *host)
{
	char before = list == 0 ? ' ' : '|';
	unsigned i;

	for (i = 0; i < all->core->node_count; i++) {
		if ((all->core->given.nodes[list] >> i & 1) != 0) {
			end = add_node(end, before, &all->links[i].url, host);
			before = ',';
		}
	}
	return end;
}

/* Returns the key format with which a plain URL would lead to the same keys as @link. */
static const char *format_on(const struct rlk_link *link, char buffer[RLK_INCARNATION_KEY_MAX])
{
	const char *format = link->all->others.key_format, *name = format;

	if (link->tag.text == NULL) {
		return format;
	}
	while (name[0] != '%' || name[1] != 's') {
		name += name[0] == '%' ? 2 : 1;
	}
	snprintf(buffer, RLK_INCARNATION_KEY_MAX, "%.*s%s%s", (int)(name - format), format,
		 link->tag.text, name);
	return buffer;
}

/* Returns true if other clients are not to warn of this one. */
static bool is_quiet(const struct rlk_links *all)
{
	return all->others.mode == REDLOCK_MISMATCH_IGNORE || all->admits;
}

bool rlk_records_list_a_cluster(const struct rlk_links *all)
{
	unsigned i;

	for (i = 0; i < all->core->node_count; i++) {
		if (all->links[i].url.group == RLK_URL_CLUSTER &&
		    rlk_records_position(all->core, i) != 0) {
			return true;
		}
	}
	return false;
}

/* One voter and three in the same Cluster are never meant to differ. */
bool rlk_records_have_notices(const struct rlk_links *all)
{
	return all->others.mode != REDLOCK_MISMATCH_LOOK &&
	       (all->others.mode != REDLOCK_MISMATCH_IGNORE || rlk_records_list_a_cluster(all));
}

/* Writes the position of @link's server, followed by our profile, to all->others.own. Returns the
 * profile. The position's leading zero tells this record from those of 1.0. */
static const char *write_own_profile(struct rlk_links *all, const struct rlk_link *link,
				     const char *key_format)
{
	char *start = all->others.own, host[RLK_PROFILE_NAME_MAX], *end;
	const char *name = all->others.identity + strlen("host=");

	snprintf(host, sizeof host, "%.*s", (int)strcspn(name, "/"), name);
	start += sprintf(start, "0%u ", rlk_records_position(all->core, link->node->index));
	end = stpcpy(start, is_quiet(all) ? "0" : "");
	end = rlk_profile_begin(end, all->core->config.max_ttl_ms, key_format);
	end = add_list(all, end, 0, host);
	add_list(all, end, 1, host);
	return start;
}

const char *rlk_records_profile(struct rlk_links *all)
{
	return write_own_profile(all, all->links, all->others.key_format);
}

/* ---- Parsing --------------------------------------------------------------------------------- */

/* A notice is "<id>:<kind>:<end in ms>:<TTL in ms>". Ours may be there from before a change of the
 * lists. */
static void read_notices(const char *own_id, struct rlk_record *record)
{
	const char *at = record->name.at, *end = at + record->name.len, *kind;
	uint64_t ttl_ms;
	char *rest;

	while ((at = strstr(at, NOTICE)) != NULL && at < end) {
		at += strlen(NOTICE);
		kind = at + strcspn(at, ":\n");
		if (end - kind < 3 || strncmp(at, own_id, strlen(own_id)) == 0) {
			continue;
		}
		record->bound |= kind[1] == 'b';
		record->loose |= kind[1] != 'b';
		rlk_raise_to(&record->until_us, rlk_us(strtoull(kind + 3, &rest, 10)));
		ttl_ms = *rest == ':' ? strtoull(rest + 1, NULL, 10) : 0;
		record->ttl_ms =
			(uint32_t)rlk_min_us(rlk_max_us(record->ttl_ms, ttl_ms), UINT32_MAX);
	}
}

bool rlk_records_next(const struct rlk_links *all, const char **at, struct rlk_record *record)
{
	uint64_t number;
	const char *text, *end, *name;

	while (*at != NULL && **at != '\0') {
		text = *at;
		end = text + strcspn(text, "\n");
		*at = *end != '\0' ? end + 1 : end;
		*record = (struct rlk_record){0};
		if (text == end || !rlk_wire_next_number(&text, &record->first_seen_us) ||
		    !rlk_wire_next_number(&text, &record->last_seen_us)) {
			continue;
		}
		record->is_deaf = text[0] != '0' || text[1] == ' ';
		if (!rlk_wire_next_number(&text, &number) || text > end) {
			continue;
		}
		for (name = end; name > text && name[-1] != ' '; name--) {
		}
		record->number = number <= RLK_NODES_MAX ? (unsigned)number : 0;
		record->name = (struct rlk_word){name, (size_t)(end - name)};
		record->profile =
			(struct rlk_word){text, name > text ? (size_t)(name - text) - 1 : 0};
		read_notices(all->core->caller, record);
		return true;
	}
	return false;
}

/* ---- Keeping the reply ----------------------------------------------------------------------- */

void rlk_records_forget(struct rlk_link *link)
{
	if (link->found.records != NULL) {
		link->all->allocator->free(link->found.records, link->all->allocator->data);
	}
	link->found = (struct rlk_found_others){0};
}

/* Limits the number of records, because each is compared with all others. */
static void truncate_records(char *records)
{
	char *end = records;
	unsigned i;

	for (i = 0; i < RECORDS_MAX && end != NULL; i++) {
		end = strchr(end + (i > 0), '\n');
	}
	if (end != NULL) {
		*end = '\0';
	}
}

/* Removes the hash tag of @link from the key formats in @records, so that a client has the same
 * profile on all our nodes. */
static void remove_tags(const struct rlk_link *link, char *records)
{
	char format[RLK_INCARNATION_KEY_MAX], words[2][RLK_PROFILE_FORMAT_MAX + 1], *at = records;
	struct rlk_word tagged = rlk_profile_format(words[0], format_on(link, format));
	struct rlk_word bare = rlk_profile_format(words[1], link->all->others.key_format);

	while ((at = strchr(at, ' ')) != NULL) {
		at++;
		if (rlk_word_is((struct rlk_word){at, strcspn(at, " ")}, tagged)) {
			memcpy(at, bare.at, bare.len);
			memmove(at + bare.len, at + tagged.len, strlen(at + tagged.len) + 1);
		}
	}
}

/* Returns a block of at least @size bytes, or NULL. Most replies fit where the last one was. */
static char *make_room(struct rlk_link *link, size_t size)
{
	const struct redlock_allocator *allocator = link->all->allocator;
	char *records;

	if (size <= link->found.room) {
		return link->found.records;
	}
	records = allocator->calloc(1, size, allocator->data);
	if (records != NULL) {
		rlk_records_forget(link);
		link->found.room = size;
	}
	return records;
}

/* Without memory for the records, the connection fails, so that its server has no vote. */
bool rlk_records_keep(struct rlk_link *link, uint64_t server_us, redisReply *const *reply)
{
	uint64_t first_seen_us; /* When the server first saw our own record. */
	bool was_there = link->found.asks && link->all->others.mode != REDLOCK_MISMATCH_LOOK;
	char *records;

	if (!rlk_wire_number(reply[0], &first_seen_us) || reply[1]->type != REDIS_REPLY_STRING) {
		return false;
	}
	records = make_room(link, reply[1]->len + 1);
	if (records == NULL) {
		rlk_link_failf(link, REDLOCK_NODE_ERROR_OTHER, "out of memory");
		return false;
	}
	memcpy(records, reply[1]->str, reply[1]->len);
	records[reply[1]->len] = '\0';
	truncate_records(records);
	if (link->tag.text != NULL) {
		remove_tags(link, records);
	}
	link->found = (struct rlk_found_others){
		.asks = true,
		.partial =
			strstr(records, "\n?") != NULL || (was_there && first_seen_us == server_us),
		.records = records,
		.room = link->found.room,
		.received_us = rlk_now(link->all->core),
		.server_us = server_us,
	};
	return true;
}

/* ---- The scripts' arguments ------------------------------------------------------------------ */

/* Where possible, clients also share one key regardless of their key format. However, a named user
 * may have permission only for keys of one format, and in a cluster the key may belong to another
 * server. */
static const char *common_key(const struct rlk_link *link)
{
	return link->login.named || rlk_server_info_is_cluster(link) ? "" : COMMON_KEY;
}

int rlk_records_args(struct rlk_link *link, const char *argv[RLK_RECORDS_ARGS])
{
	struct rlk_links *all = link->all;
	char format[RLK_INCARNATION_KEY_MAX];

	/* Under the guard, the records also show whether an eviction can have hit a lock. */
	if (all->others.mode == REDLOCK_MISMATCH_IGNORE && link->url.group != RLK_URL_CLUSTER &&
	    !rlk_guard_applies(link->node)) {
		return 0;
	}
	write_own_profile(all, link, format_on(link, format));
	argv[0] = all->others.mode == REDLOCK_MISMATCH_LOOK ? "" : all->others.own;
	argv[1] = all->others.identity;
	argv[2] = common_key(link);
	argv[3] = rlk_server_info_evicts(link) ? "1" : "0";
	return RLK_RECORDS_ARGS;
}
