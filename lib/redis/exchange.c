/* exchange.c - exchanges this client's record for those of other clients.
 *
 * The login script stores the record, and lua/clients.lua refreshes it whenever the core has a
 * notice to post. Both return the other records, which mismatch.c compares with ours. */
#include "exchange.h"

#include <inttypes.h>
#include <stdio.h>

#include "link.h"

void rlk_exchange_on_records(struct rlk_link *link, uint64_t server_us, redisReply *const *reply)
{
	if (rlk_records_keep(link, server_us, reply)) {
		rlk_mismatch_compare(link->all);
	}
}

/* If the server refuses, the notices that it has shown before go on to expire. */
static void on_exchanged(void *owner, const redisReply *reply, void *data)
{
	struct rlk_link *link = owner;
	struct rlk_found_others *found = &link->found;
	uint64_t server_us = 0, now_us = rlk_now(link->all->core);

	(void)data;
	if (link->liveness.state != RLK_LIVENESS_NONE) {
		rlk_liveness_end(link); /* The connection is alive. */
	}
	if (reply->type == REDIS_REPLY_ARRAY && reply->elements == 3 &&
	    rlk_wire_number(reply->element[0], &server_us)) {
		rlk_exchange_on_records(link, server_us, reply->element + 1);
	} else {
		/* The next login enables exchanges again. */
		found->asks &= reply->type != REDIS_REPLY_ERROR || !rlk_rights_forbid(reply->str);
		found->server_us += now_us - found->received_us;
		found->received_us = now_us;
		rlk_mismatch_compare(link->all);
	}
	if (!link->connecting.failed) {
		rlk_node_exchanged(link->node, server_us, server_us != 0 && !found->partial);
	}
}

bool rlk_exchange_send(struct rlk_link *link, const struct rlk_own_notice *notice)
{
	static const char *const kinds[][2] = {
		[RLK_NO_NOTICE] = {"n", "n"}, [RLK_LOOSE] = {"l", "L"}, [RLK_BOUND] = {"b", "B"}};
	struct rlk_links *all = link->all;
	enum rlk_notice_kind kind = rlk_records_have_notices(all) ? notice->kind : RLK_NO_NOTICE;
	char for_ms[24], ttl_ms[16];
	const char *argv[8 + RLK_RECORDS_ARGS] = {
		"EVAL",
		rlk_scripts[RLK_SCRIPT_CLIENTS].text,
		"1",
		rlk_link_incarnation_key(link),
		[4 + RLK_RECORDS_ARGS] = all->core->caller,
		kinds[kind][all->core->closing],
		for_ms,
		ttl_ms,
	};

	if (!link->found.asks || link->io == NULL || rlk_records_args(link, argv + 4) == 0) {
		return false;
	}
	snprintf(for_ms, sizeof for_ms, "%" PRIu64, notice->for_us / 1000 + 1);
	snprintf(ttl_ms, sizeof ttl_ms, "%" PRIu32, notice->ttl_ms);
	rlk_encode_args(&all->wire, 8 + RLK_RECORDS_ARGS, argv, NULL);
	rlk_link_write(link, on_exchanged, NULL);
	return true;
}
