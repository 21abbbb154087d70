/* key_expiry.c - finds out whether the key that refuses an acquire ever expires.
 *
 * A refused SET NX says nothing about the key. A lock that waits learns its TTL in the next step,
 * but one that does not wait has no next step, and its program would try again forever. Asking
 * after the refusal would delay every failure by a round trip, and asking before each SET would
 * slow down every success. So PTTL is sent just ahead of these acquires only:
 *
 *   - the first of a blocking client or a package, which is all that a script may ever send;
 *   - the next one for a name that was refused and is not waited for, at most once a second;
 *   - the next one for a name whose key had no TTL.
 *
 * The result changes the messages, but not the vote. */
#include "key_expiry.h"

#include "../core/validity.h"
#include "link.h"

#define PAUSE_US 1000000

static uint64_t bit_of(const struct rlk_name *name)
{
	return UINT64_C(1) << name->hash % 64;
}

static void on_ttl(void *owner, const redisReply *reply, void *round)
{
	struct rlk_link *link = owner;

	if (reply->type == REDIS_REPLY_INTEGER && reply->integer == -1) {
		link->no_expiry_round = (uint32_t)(uintptr_t)round;
	}
}

static void query(struct rlk_link *link, const struct rlk_name *name, uint32_t round)
{
	const struct rlk_name *key = rlk_link_keys(link, name);
	struct rlk_wire *wire = &link->all->wire;

	if (key == NULL || link->io == NULL || link->connecting.failed) {
		return;
	}
	rlk_encode_args(wire, 2, (const char *[]){"PTTL", key->bytes}, (size_t[]){4, key->len});
	(void)rlk_io_send(link->io, on_ttl, (void *)(uintptr_t)round, wire);
}

bool rlk_key_expiry_look_ahead(struct rlk_link *link, const struct rlk_request *request,
			       const struct rlk_command *command)
{
	struct rlk_key_expiry *state = &link->all->key_expiry;

	if (command->op == RLK_OP_REMAINING || command->op == RLK_OP_JOIN) {
		state->due &= ~bit_of(command->name); /* The lock waits, and finds out by itself. */
	}
	/* The script for several keys reports their TTL. */
	if (command->op != RLK_OP_ACQUIRE || command->several || command->ticket.seq != 0) {
		return false;
	}
	if (state->is_first_due || (state->due & bit_of(command->name)) != 0) {
		state->is_first_due = false;
		state->due &= ~bit_of(command->name);
		state->round = request->round;
	}
	if (state->round == 0 || state->round != request->round) {
		return false;
	}
	query(link, command->name, request->round);
	return true;
}

void rlk_key_expiry_heard(struct rlk_link *link, const struct rlk_request *request,
			  struct rlk_answer *answer)
{
	struct rlk_key_expiry *state = &link->all->key_expiry;
	uint64_t bit;

	if (request->op != RLK_OP_ACQUIRE || answer->kind != RLK_NO || answer->remaining_ms >= 0) {
		return;
	}
	if (request->asked_us >= state->clear_us) {
		state->clear_us = rlk_later(request->asked_us, PAUSE_US);
		state->recent = 0;
	}
	bit = bit_of(rlk_request_describe(request).name);
	answer->no_expiry |= request->round != 0 && request->round == link->no_expiry_round;
	state->due |= answer->no_expiry ? bit : bit & ~state->recent;
	state->recent |= bit;
}
