/* testimony.c - parses a witness's reply, its *testimony*.
 *
 * Hosts from these replies are shown to people and passed to the resolver, so only the characters
 * of names and addresses are accepted. A member without a usable address is still counted, because
 * leaving it out would shrink the majority. */
#include "testimony.h"

#include <limits.h>
#include <string.h>

#define ID_LETTERS "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_"
#define HOST_LETTERS ID_LETTERS ".:%"

/* ---- Fields ---------------------------------------------------------------------------------- */

struct span {
	const char *at;
	size_t len;
};

/* Removes the text up to the next @delimiter from @rest, and returns it. */
static struct span take(struct span *rest, char delimiter)
{
	const char *end = memchr(rest->at, delimiter, rest->len);
	struct span word = {rest->at, end != NULL ? (size_t)(end - rest->at) : rest->len};
	size_t taken = word.len + (end != NULL);

	rest->at += taken;
	rest->len -= taken;
	return word;
}

static bool equals(struct span word, const char *text)
{
	return word.len == strlen(text) && memcmp(word.at, text, word.len) == 0;
}

static bool has_flag(struct span flags, const char *flag)
{
	while (flags.len > 0) {
		if (equals(take(&flags, ','), flag)) {
			return true;
		}
	}
	return false;
}

static bool read_number(struct span word, uint64_t max, uint64_t *number)
{
	size_t i;

	*number = 0;
	for (i = 0; i < word.len; i++) {
		unsigned digit = (unsigned)(word.at[i] - '0');

		if (digit > 9 || *number > (max - digit) / 10) {
			return false;
		}
		*number = *number * 10 + digit;
	}
	return word.len > 0;
}

static bool copy(char *out, size_t size, struct span word, const char *letters)
{
	if (word.len == 0 || word.len >= size) {
		return false;
	}
	memcpy(out, word.at, word.len);
	out[word.len] = '\0';
	return strspn(out, letters) == word.len;
}

/* Leaves @address empty if it is not usable. */
static void read_address(struct rlk_address *address, struct span host, struct span port)
{
	uint64_t number;

	if (copy(address->host, sizeof address->host, host, HOST_LETTERS) &&
	    read_number(port, UINT16_MAX, &number)) {
		address->port = (unsigned)number;
	} else {
		*address = (struct rlk_address){0};
	}
}

static void add_other(struct rlk_testimony *said, struct rlk_members *others,
		      const struct rlk_member *member)
{
	if (member->down && said->down < RLK_DOWN_IDS_MAX) {
		memcpy(said->down_ids[said->down], member->id, sizeof member->id);
	}
	said->down += member->down;
	if (others->count < RLK_GROUP_MAX) {
		others->at[others->count++] = *member;
	}
}

/* ---- Sentinel -------------------------------------------------------------------------------- */

static struct span text_of(const redisReply *reply)
{
	return reply->type == REDIS_REPLY_STRING ? (struct span){reply->str, (size_t)reply->len}
						 : (struct span){"", 0};
}

/* Returns the value of @name in an array of names and values, or an empty span. */
static struct span field(const redisReply *reply, const char *name)
{
	size_t i;

	for (i = 0; reply->type == REDIS_REPLY_ARRAY && i + 1 < reply->elements; i += 2) {
		if (equals(text_of(reply->element[i]), name)) {
			return text_of(reply->element[i + 1]);
		}
	}
	return (struct span){"", 0};
}

bool rlk_read_sentinel_id(struct rlk_testimony *said, const redisReply *reply)
{
	return copy(said->id, sizeof said->id, text_of(reply), ID_LETTERS);
}

/* During a failover, this reply has the new epoch beside the old address and its run_id. */
bool rlk_read_sentinel_master(struct rlk_testimony *said, const redisReply *reply)
{
	struct span run_id = field(reply, "runid");
	uint64_t others;

	if (!read_number(field(reply, "num-other-sentinels"), INT_MAX, &others)) {
		return false;
	}
	said->total = (unsigned)others + 1;
	said->masters[0].process = rlk_id_digest(run_id.at, run_id.len);
	read_address(&said->masters[0].server.address, field(reply, "ip"), field(reply, "port"));
	return read_number(field(reply, "config-epoch"), UINT64_MAX, &said->masters[0].epoch);
}

bool rlk_read_sentinel_address(struct rlk_testimony *said, const redisReply *reply)
{
	struct rlk_address *address = &said->masters[0].server.address;
	const struct rlk_address watched = *address;

	if (reply->type != REDIS_REPLY_ARRAY || reply->elements != 2) {
		return false;
	}
	read_address(address, text_of(reply->element[0]), text_of(reply->element[1]));
	if (!rlk_address_same(address, &watched)) {
		said->masters[0].process = 0;
	}
	return address->port != 0;
}

bool rlk_read_sentinels(struct rlk_testimony *said, struct rlk_members *others,
			const redisReply *reply)
{
	struct rlk_member member = {0};
	size_t i;

	others->count = 0;
	if (reply->type != REDIS_REPLY_ARRAY) {
		return false;
	}
	for (i = 0; i < reply->elements; i++) {
		const redisReply *other = reply->element[i];

		read_address(&member.address, field(other, "ip"), field(other, "port"));
		member.down = has_flag(field(other, "flags"), "s_down");
		if (copy(member.id, sizeof member.id, field(other, "runid"), ID_LETTERS)) {
			add_other(said, others, &member);
		}
	}
	if (reply->elements >= said->total) {
		said->total = (unsigned)reply->elements + 1;
	}
	return true;
}

/* ---- Cluster --------------------------------------------------------------------------------- */

/* Parses ip:port@bus[,hostname[,name=value...]], where an IPv6 address has no brackets. */
static void read_endpoint(struct rlk_member *member, struct span rest, bool is_self,
			  const struct rlk_cluster_view *view)
{
	struct span ports = take(&rest, ','), name = take(&rest, ',');
	struct span host = take(&ports, '@'), port = host;

	while (memchr(port.at, ':', port.len) != NULL) {
		take(&port, ':');
	}
	host.len -= port.len + (port.len < host.len);
	if (is_self && host.len == 0) {
		host = (struct span){view->host, strlen(view->host)};
	}
	if (name.len > 0 && memchr(name.at, '=', name.len) == NULL) {
		if (!copy(member->other_host, sizeof member->other_host,
			  view->by_name ? host : name, HOST_LETTERS)) {
			member->other_host[0] = '\0';
		}
		host = view->by_name ? name : host;
	}
	read_address(&member->address, host, port);
}

/* Parses slots and slot ranges. A slot in brackets is being migrated, but still has its owner. */
static bool read_slots(struct rlk_testimony *said, const struct rlk_master *master,
		       struct span rest, const struct rlk_cluster_view *view)
{
	uint64_t first, last;
	unsigned i;

	while (rest.len > 0 && rest.at[0] != '[') {
		struct span to = take(&rest, ' '), from = take(&to, '-');

		if (!read_number(from, UINT16_MAX, &first) ||
		    !read_number(to.len > 0 ? to : from, UINT16_MAX, &last)) {
			return false;
		}
		for (i = 0; i < RLK_VOTERS_MAX; i++) {
			if (first <= view->slots[i] && view->slots[i] <= last) {
				said->masters[i] = *master;
			}
		}
	}
	return true;
}

/* "fail?" is one server's suspicion, which a Cluster with a single master may never confirm. It is
 * not enough for an owner of slots, which may be serving the other side of a partition. */
static bool is_down(struct span flags, struct span slots)
{
	return has_flag(flags, "fail") || has_flag(flags, "noaddr") ||
	       (has_flag(flags, "fail?") && slots.len == 0);
}

enum column { ID, ENDPOINT, FLAGS, MASTER, PING, PONG, EPOCH, LINK, COLUMNS };

static bool read_line(struct rlk_testimony *said, struct rlk_members *others, struct span line,
		      const struct rlk_cluster_view *view)
{
	struct span columns[COLUMNS];
	struct rlk_master node = {0};
	bool is_self;
	unsigned i;

	for (i = 0; i < COLUMNS; i++) {
		columns[i] = take(&line, ' ');
	}
	if (!copy(node.server.id, sizeof node.server.id, columns[ID], ID_LETTERS) ||
	    !read_number(columns[EPOCH], UINT64_MAX, &node.epoch) || columns[LINK].len == 0) {
		return false;
	}
	if (has_flag(columns[FLAGS], "handshake")) {
		return true; /* The server is not a member yet, and its ID is temporary. */
	}
	is_self = has_flag(columns[FLAGS], "myself");
	read_endpoint(&node.server, columns[ENDPOINT], is_self, view);
	said->total++;
	node.server.down = is_down(columns[FLAGS], line);
	if (is_self) {
		memcpy(said->id, node.server.id, sizeof said->id);
	} else {
		add_other(said, others, &node.server);
	}
	return read_slots(said, &node, line, view);
}

bool rlk_read_cluster_nodes(struct rlk_testimony *said, struct rlk_members *others,
			    const struct rlk_cluster_view *view, const redisReply *reply)
{
	struct span rest = text_of(reply);

	others->count = 0;
	while (rest.len > 0) {
		struct span line = take(&rest, '\n');

		if (!read_line(said, others, take(&line, '\r'), view)) {
			return false;
		}
	}
	return said->id[0] != '\0';
}
