/* native.c - the commands of a lock for users who may run no scripts.
 *
 * SET with IFEQ (Valkey 8.1, Redis 8.4) sets a key only if it has the given value: it overwrites no
 * other client's key, and creates none. That is enough for a plain lock:
 *
 *   acquire  SET key token NX PX ttl             +OK: granted; nil: held
 *   extend   SET key token IFEQ token PX ms GET  the token: extended; other text: another owner;
 *                                                nil: no key
 *   release  SET key token IFEQ token PXAT 1     +OK: deleted; nil: the key lacks this token
 *
 * Each is one command, with a right that the user needs anyway. DELIFEQ and DELEX would delete too,
 * but each exists on some servers only and needs a right of its own; and DELEX deletes any value if
 * the words behind it are lost. With the log-in (enrol_native.c), the user needs:
 *
 *   ACL SETUSER plain on >PASSWORD resetkeys ~lock:* resetchannels -@all
 *       +set +get +pttl +time +info +config|get
 *
 * An extension cannot see how long the key lives. So ms is the longest TTL that the key may have
 * been given, and nothing is shortened. A release cannot pass the key on, so such a user cannot
 * wait in the queue. Nor can it see which client holds a lock. Where scripts may run, the client
 * uses them: only a script can release a key and pass it on in one step. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "wire.h"

#define ARGS_MAX 8

bool rlk_native_encode(struct rlk_wire *wire, const struct rlk_command *command)
{
	const char *argv[ARGS_MAX] = {"SET"};
	size_t lens[ARGS_MAX] = {3};
	uint32_t ttl_ms = command->ttl_ms;
	char number[12];
	int argc = 3, i;

	/* These look at more than one key, which only a script does in one step. */
	if (command->shared || command->several ||
	    (rlk_is_vote(command->op) && (command->fence != 0 || command->checked))) {
		return false;
	}
	switch (command->op) {
	case RLK_OP_ACQUIRE:
	case RLK_OP_REPAIR:
		argv[argc++] = "NX";
		argv[argc++] = "PX";
		break;
	case RLK_OP_EXTEND:
		ttl_ms = ttl_ms > command->longest_ms ? ttl_ms : command->longest_ms;
		argv[argc++] = "IFEQ";
		argv[argc++] = command->token;
		argv[argc++] = "PX";
		break;
	case RLK_OP_RELEASE:
		ttl_ms = 1;
		argv[argc++] = "IFEQ";
		argv[argc++] = command->token;
		argv[argc++] = "PXAT";
		break;
	default:
		return false;
	}
	snprintf(number, sizeof number, "%" PRIu32, ttl_ms);
	argv[argc++] = number;
	if (command->op == RLK_OP_EXTEND) {
		argv[argc++] = "GET"; /* Tells a missing key from another owner. */
	}
	for (i = 3; i < argc; i++) {
		lens[i] = argv[i] == command->token ? command->token_len : strlen(argv[i]);
	}
	argv[1] = command->name->bytes;
	lens[1] = command->name->len;
	argv[2] = command->token;
	lens[2] = command->token_len;
	rlk_wire_args(wire, argc, argv, lens);
	return true;
}
