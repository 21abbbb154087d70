/* exists.c - EXISTS in place of the scripts of a peek.
 *
 * EXISTS shows in a fraction of a script's time that a lock or its permits have no key. However, if
 * it finds one, the script must follow, which costs a round trip. So a connection sends it only
 * while it expects to find nothing:
 *
 *   for the permits   if the last look found none, because most names never have any
 *   for the lock      if, in addition, many looks in a row have found no key
 *
 * holders.lua returns 0 only if the user may run EXISTS. That matters, because a denied command
 * affects "loaded" in enrol.lua. */
#include "exists.h"

/* EXISTS repeats the key for each permit, so the script is better for a longer one. */
#define PERMITS_KEY_MAX 256
/* A peek at a free lock takes two looks, so at most one peek in 17 pays for a wrong guess. */
#define EMPTY_LOOKS 32

static bool expects_nothing(const struct rlk_wire_node *node, const struct rlk_command *command)
{
	if (command->look == RLK_LOOK_PERMITS) {
		return node->expects_no_permits && command->name->len <= PERMITS_KEY_MAX;
	}
	return command->look == RLK_LOOK_KEY && node->expects_no_permits &&
	       node->empty_looks == EMPTY_LOOKS;
}

/* The nodes of a survey are asked one after the other, and most get the same bytes. */
static bool is_encoded(const struct rlk_link *link, const struct rlk_request *request)
{
	const struct rlk_wire *wire = &link->all->wire;

	return request->round != 0 && wire->made_for.round == request->round &&
	       wire->script == RLK_SCRIPTS && !link->wire_node.tagged;
}

bool rlk_exists_encode(struct rlk_link *link, const struct rlk_request *request,
		       const struct rlk_command *command)
{
	struct rlk_wire *wire = &link->all->wire;
	const struct rlk_name *key;

	if (!expects_nothing(&link->wire_node, command)) {
		return false;
	}
	if (is_encoded(link, request)) {
		return true;
	}
	key = rlk_link_keys(link, command->name);
	if (key == NULL) {
		return false;
	}
	if (command->look == RLK_LOOK_PERMITS) {
		rlk_encode_count_permits(wire, key, command->tail_len);
	} else {
		rlk_encode_args(wire, 2, (const char *[]){"EXISTS", key->bytes},
				(size_t[]){sizeof "EXISTS" - 1, key->len});
	}
	wire->script = RLK_SCRIPTS;
	wire->made_for.round = link->wire_node.tagged ? 0 : request->round;
	return true;
}

bool rlk_exists_heard(struct rlk_link *link, const struct rlk_request *request,
		      const redisReply *reply, struct rlk_answer *answer)
{
	const struct rlk_command command = rlk_request_describe(request);
	struct rlk_wire_node *node = &link->wire_node;
	bool is_empty = rlk_reply_is_zero(reply);

	if (command.look == RLK_LOOK_PERMITS) {
		node->expects_no_permits = is_empty;
	} else if (command.look != RLK_LOOK_KEY) {
		return false;
	} else if (!is_empty) {
		node->empty_looks = 0;
	} else if (node->empty_looks < EMPTY_LOOKS) {
		node->empty_looks++;
	}
	*answer = (struct rlk_answer){.kind = RLK_VALUE, .remaining_ms = -1, .in_line = -1};
	return is_empty;
}

void rlk_exists_missed(struct rlk_link *link, const struct rlk_command *command,
		       const redisReply *reply)
{
	if (command->look == RLK_LOOK_PERMITS || reply->type == REDIS_REPLY_ERROR) {
		link->wire_node.expects_no_permits = false;
	} else {
		link->wire_node.empty_looks = 0;
	}
}
