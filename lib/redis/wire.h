/* wire.h - commands to bytes (encode.c), and replies to answers (decode.c). */
#ifndef RLK_REDIS_WIRE_H
#define RLK_REDIS_WIRE_H

#include <hiredis/hiredis.h>
#include <redlock/redlock.h>
#include <stdbool.h>
#include <string.h>

#include "../core/kinds/parts.h"
#include "../core/node/node.h"
#include "../parse/resource_name.h"
#include "script.h"

/* How long a node remembers a fencing token. */
#define RLK_FENCE_TTL_MS UINT64_C(86400000)
/* Servers count in doubles. */
#define RLK_WIRE_NUMBER_END (UINT64_C(1) << 53)
/* EVAL, the script and the number of keys; the keys; token, TTL and one more word. */
#define RLK_WIRE_ARGS_MAX (3 + 2 * RLK_PARTS_MAX + 7)
#define RLK_LINE_SUFFIX ":line"
/* The queue outlives the key by this time, within which its waiting clients come back. */
#define RLK_LINE_LIFE_MS 30000
/* lua/README.md has the parts of a ticket. */
#define RLK_TICKET_LEN (RLK_TOKEN_LEN + 12 + 4 + 8 + 8)
/* In a reader's ticket, this replaces the first digit of seq, which is 0. It is no digit, because
 * the wire format lets seq use all 32 bits. */
#define RLK_TICKET_READER 'r'

/* Bytes to send; grows as needed, kept for the next command. */
struct rlk_wire {
	const struct redlock_allocator *allocator;
	char *bytes;
	size_t len, cap;
	bool failed;		     /* Out of memory: the bytes are not complete. */
	bool for_all;		     /* The bytes serve the round's other nodes too. */
	enum rlk_script_id script;   /* Those must have seen this script. */
	struct rlk_request made_for; /* A copy. */
	bool supplied;		     /* That request has a token from the program. */
};

/* What of the node goes into a command. */
struct rlk_wire_node {
	uint64_t born_us;	       /* 0: unknown. See lua/enrol.lua. */
	const uint64_t *floor_from_us; /* Replaces born if it is later; may be NULL. */
	unsigned loaded;	       /* Scripts that its connection has seen: bit = id. */
	bool text_only;		       /* It has no right to EVALSHA. */
	bool native;		       /* It has no right to scripts, and does without. */
	bool expects_no_permits;       /* See exists.c. */
	uint8_t empty_looks;	       /* The same. */
	bool tagged;		       /* Its keys have a hash tag of their own. */
	const char *incarnation_key;   /* For trials. */
};

/* ---- Encoding -------------------------------------------------------------------------------- */

/* Fill @wire with any command, of RLK_WIRE_ARGS_MAX arguments at most; without @lens, of texts. */
void rlk_encode_args(struct rlk_wire *wire, int argc, const char *const *argv, const size_t *lens);
/* Fill @wire with a GET of @key with @suffix behind it. */
void rlk_encode_get(struct rlk_wire *wire, const char *key, const char *suffix);
/* Fill @wire with an EXISTS of all permits of @key, whose format has a suffix of @tail_len. */
void rlk_encode_count_permits(struct rlk_wire *wire, const struct rlk_name *key, size_t tail_len);
/* Fill @wire. Scripts go by digest if the connection has seen them, else with their text. Returns
 * the script, as rlk_wire_script(). */
enum rlk_script_id rlk_encode(struct rlk_wire *wire, const struct rlk_command *command,
			      const struct rlk_wire_node *node);
/* Does @wire already hold the command that @node is to be sent for @request? */
bool rlk_wire_is_made(const struct rlk_wire *wire, const struct rlk_request *request,
		      const struct rlk_wire_node *node);

/* Overwrite the bytes in @wire. */
void rlk_wire_wipe(struct rlk_wire *wire);
void rlk_wire_free(struct rlk_wire *wire);

/* The script that @command runs on a node, or RLK_SCRIPTS for none. */
enum rlk_script_id rlk_wire_script(const struct rlk_command *command);

/* Fill @wire with a command that does the same without a script. False: there is none,
 * and nothing is changed. */
bool rlk_encode_native(struct rlk_wire *wire, const struct rlk_command *command);

/* ---- Decoding -------------------------------------------------------------------------------- */

static inline bool rlk_reply_is(const redisReply *reply, int type, const char *text)
{
	return reply->type == type && (size_t)reply->len == strlen(text) &&
	       strcmp(reply->str, text) == 0;
}

static inline bool rlk_reply_is_zero(const redisReply *reply)
{
	return reply->type == REDIS_REPLY_INTEGER && reply->integer == 0;
}

/* Lends parts of @reply to @answer. Any reply at all is an answer; what is not understood is an
 * RLK_ERROR. Returns false if no server would answer @op like that. */
bool rlk_decode(enum rlk_op op, const redisReply *reply, struct rlk_answer *answer);
/* As rlk_decode(), for the reply to a command of rlk_encode_native(). */
bool rlk_decode_native(const struct rlk_command *command, const redisReply *reply,
		       struct rlk_answer *answer);
/* The number in a string of decimal digits. False, and 0: it is something else, or too large. */
bool rlk_wire_number(const redisReply *reply, uint64_t *number);
/* Parses a number and a space in the string at *@at, which moves on behind them. */
bool rlk_wire_next_number(const char **at, uint64_t *number);
/* Returns the reply to TIME in microseconds, or 0 for any other reply. */
uint64_t rlk_wire_time(const redisReply *reply);

/* The value of the incarnation key, <run_id>:<born>:<synced>. */
struct rlk_incarnation {
	size_t run_len; /* Of the run_id. */
	uint64_t born_us;
	bool synced;
};

/* Returns false if @text is not a valid incarnation. */
bool rlk_wire_incarnation(const char *text, struct rlk_incarnation *is);

#endif
