/* encode.c - the bytes of each command; docs/protocol.md describes them, and decode.c reads the
 * replies.
 *
 * Commands are written with lengths, so that a resource or a token may hold any byte. The buffer is
 * wiped before it is freed. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "../core/keys/token_run.h"
#include "../util/secret.h"
#include "wire.h"

/* ---- The buffer ------------------------------------------------------------------------------ */

/* Room for any script with a name of usual length, so that a client without memory can still
 * release. */
#define RESERVE_BYTES 4096

void rlk_wire_wipe(struct rlk_wire *wire)
{
	rlk_wipe(wire->bytes, wire->cap);
	wire->for_all = false;
}

void rlk_wire_free(struct rlk_wire *wire)
{
	if (wire->bytes != NULL) {
		rlk_wire_wipe(wire);
		wire->allocator->free(wire->bytes, wire->allocator->data);
	}
	wire->bytes = NULL;
	wire->len = wire->cap = 0;
}

/* Make room for @len bytes; the old contents may be lost. */
static bool reserve_bytes(struct rlk_wire *wire, size_t len)
{
	const struct redlock_allocator *allocator = wire->allocator;
	size_t cap = wire->cap == 0 ? RESERVE_BYTES : wire->cap;
	char *bytes;

	while (cap < len) {
		cap *= 2;
	}
	if (cap == wire->cap) {
		return true;
	}
	bytes = allocator->calloc(1, cap, allocator->data);
	if (bytes == NULL) {
		return false;
	}
	rlk_wire_free(wire);
	wire->bytes = bytes;
	wire->cap = cap;
	return true;
}

/* ---- Which script, and which helper key ------------------------------------------------------ */

/* Several resources are locked together or not at all: each command for them is a script. */
static enum rlk_script_id script_for_several(const struct rlk_command *command)
{
	switch (command->op) {
	case RLK_OP_ACQUIRE:
	case RLK_OP_REPAIR:
	case RLK_OP_ADVANCE:
		return command->fence != 0 ? RLK_SCRIPT_FENCED : RLK_SCRIPT_TAKE_ALL;
	case RLK_OP_JOIN:
		return RLK_SCRIPT_JOIN_ALL;
	case RLK_OP_EXTEND:
		return RLK_SCRIPT_EXTEND_ALL;
	case RLK_OP_RELEASE:
		return RLK_SCRIPT_RELEASE_ALL;
	case RLK_OP_REVOKE:
		return RLK_SCRIPT_REVOKE;
	default:
		return RLK_SCRIPTS;
	}
}

static enum rlk_script_id script_for_reader(enum rlk_op op)
{
	switch (op) {
	case RLK_OP_ACQUIRE:
	case RLK_OP_REPAIR:
		return RLK_SCRIPT_SHARE;
	case RLK_OP_JOIN:
		return RLK_SCRIPT_SHARED_JOIN;
	case RLK_OP_EXTEND:
		return RLK_SCRIPT_SHARED_EXTEND;
	case RLK_OP_RELEASE:
		return RLK_SCRIPT_SHARED_RELEASE;
	default:
		return RLK_SCRIPTS;
	}
}

static enum rlk_script_id script_for_look(const struct rlk_command *command)
{
	switch (command->look) {
	case RLK_LOOK_PERMITS:
	case RLK_LOOK_HOLDERS:
		return RLK_SCRIPT_HOLDERS;
	case RLK_LOOK_SCAN:
		return RLK_SCRIPT_SCAN_LOCKS;
	case RLK_LOOK_LOCKS:
		return RLK_SCRIPT_READ_LOCKS;
	default:
		return command->name != NULL ? RLK_SCRIPT_INSPECT : RLK_SCRIPTS;
	}
}

/* Returns true if the keys may have another form of a job's token. The holder of a running job
 * knows that they do not, and an adopted lease has neither readers nor a fencing token. */
static bool has_two_forms(const struct rlk_command *command)
{
	return command->finished ||
	       (command->supplied && !command->shared && command->fence == 0 &&
		rlk_token_run(command->token, command->token_len) != RLK_RUN_UNMARKED);
}

enum rlk_script_id rlk_wire_script(const struct rlk_command *command)
{
	if (command->stays || (command->op == RLK_OP_EXTEND && has_two_forms(command))) {
		return RLK_SCRIPT_RUN_EXTEND;
	}
	if (command->op == RLK_OP_RELEASE && has_two_forms(command)) {
		return command->several ? RLK_SCRIPT_RUN_RELEASE_ALL : RLK_SCRIPT_RUN_RELEASE;
	}
	if (command->several) {
		return script_for_several(command);
	}
	if (command->shared) {
		return script_for_reader(command->op);
	}
	switch (command->op) {
	case RLK_OP_ACQUIRE:
	case RLK_OP_REPAIR:
		if (command->fence != 0) {
			return RLK_SCRIPT_FENCED;
		}
		/* A lock that waited in the queue may find the key reserved for it. */
		return command->ticket.seq != 0 ? RLK_SCRIPT_CONFIRM : RLK_SCRIPTS;
	case RLK_OP_JOIN:
		return RLK_SCRIPT_JOIN;
	case RLK_OP_ADVANCE:
		return RLK_SCRIPT_FENCED;
	case RLK_OP_EXTEND:
		return RLK_SCRIPT_EXTEND;
	case RLK_OP_RELEASE:
		return RLK_SCRIPT_RELEASE;
	case RLK_OP_INSPECT:
		return script_for_look(command);
	case RLK_OP_REVOKE:
		return RLK_SCRIPT_REVOKE;
	case RLK_OP_TRY:
	case RLK_OP_REMAINING:
		break;
	}
	return RLK_SCRIPTS;
}

/* The suffix of the helper key that it wants beside each resource's, or NULL. */
static const char *rlk_wire_helper(const struct rlk_command *command, enum rlk_script_id id)
{
	if (command->shared && id != RLK_SCRIPTS) {
		return RLK_READERS_SUFFIX;
	}
	if (id == RLK_SCRIPT_JOIN || id == RLK_SCRIPT_CONFIRM || id == RLK_SCRIPT_INSPECT) {
		return RLK_LINE_SUFFIX;
	}
	return command->fence != 0 && rlk_is_vote(command->op) ? RLK_FENCE_SUFFIX : NULL;
}

/* ---- Arguments ------------------------------------------------------------------------------- */

#define ARGS_MAX RLK_WIRE_ARGS_MAX
/* A kind, a number, an end of line. */
#define HEAD_MAX (1 + 20 + 2)
/* The owner token of a trial. */
#define TRIAL "redlock:trial"
#define TRIAL_SUFFIX ":trial"

/* The decimal digits of @n, without NUL; returns how many. Each command has a dozen numbers in it,
 * and printf() would be most of the work of a cycle. */
static size_t decimal(char *digits, uint64_t n)
{
	char backwards[20];
	size_t len = 0, i;

	do {
		backwards[len++] = (char)('0' + n % 10);
		n /= 10;
	} while (n > 0);
	for (i = 0; i < len; i++) {
		digits[i] = backwards[len - 1 - i];
	}
	return len;
}

/* ---- Commands -------------------------------------------------------------------------------- */

struct args {
	int n;
	uint64_t helpers; /* The set of those that get the suffix of a helper key. */
	const char *suffix;
	const char *v[ARGS_MAX];
	size_t len[ARGS_MAX];
	char numbers[6][24];
	int number_count;
	char ticket[RLK_TICKET_LEN + 1];
	char done[RLK_TOKEN_LEN];
};

static void begin_args(struct args *args)
{
	args->n = args->number_count = 0;
	args->helpers = 0;
}

static void add(struct args *args, const char *bytes, size_t len)
{
	args->v[args->n] = bytes;
	args->len[args->n++] = len;
}

static void add_text(struct args *args, const char *text)
{
	add(args, text, strlen(text));
}

static void add_number(struct args *args, uint64_t number)
{
	char *text = args->numbers[args->number_count++];

	add(args, text, decimal(text, number));
}

static void add_token(struct args *args, const struct rlk_command *command)
{
	if (command->finished) {
		memcpy(args->done, command->token, RLK_TOKEN_LEN);
		args->done[RLK_RUN_STATE_AT] = command->stays ? RLK_RUN_LEFT : RLK_RUN_DONE;
	}
	add(args, command->finished ? args->done : command->token, command->token_len);
}

static void add_script(struct args *args, enum rlk_script_id id, bool by_digest)
{
	add_text(args, by_digest ? "EVALSHA" : "EVAL");
	add_text(args, by_digest ? rlk_scripts[id].sha1 : rlk_scripts[id].text);
}

/* The head of an array or of a string; most are of less than a hundred. Returns where it ends. */
static char *head(char *at, char kind, size_t n)
{
	*at++ = kind;
	if (n < 10) {
		*at++ = (char)('0' + n);
	} else if (n < 100) {
		*at++ = (char)('0' + n / 10);
		*at++ = (char)('0' + n % 10);
	} else {
		at += decimal(at, n);
	}
	*at++ = '\r';
	*at++ = '\n';
	return at;
}

static char *bytes(char *at, const char *from, size_t len)
{
	memcpy(at, from, len);
	return at + len;
}

/* Returns where to write a command of at most @most bytes, or NULL if there is no memory. */
static char *begin_bytes(struct rlk_wire *wire, size_t most)
{
	wire->len = 0;
	wire->for_all = false;
	wire->made_for.round = 0; /* For no round, until the caller sets one. */
	wire->failed = !reserve_bytes(wire, most);
	return wire->failed ? NULL : wire->bytes;
}

static void put_all(struct rlk_wire *wire, struct args *args)
{
	size_t suffix_len = args->helpers != 0 ? strlen(args->suffix) : 0;
	size_t most = HEAD_MAX, more;
	char *at;
	int i;

	for (i = 0; i < args->n; i++) {
		most += HEAD_MAX + args->len[i] + suffix_len + 2;
	}
	at = begin_bytes(wire, most);
	if (at == NULL) {
		return;
	}
	at = head(at, '*', (size_t)args->n);
	for (i = 0; i < args->n; i++) {
		more = (args->helpers >> i & 1) != 0 ? suffix_len : 0;
		at = head(at, '$', args->len[i] + more);
		at = bytes(at, args->v[i], args->len[i]);
		if (more > 0) {
			at = bytes(at, args->suffix, more);
		}
		*at++ = '\r';
		*at++ = '\n';
	}
	wire->len = (size_t)(at - wire->bytes);
}

void rlk_encode_args(struct rlk_wire *wire, int argc, const char *const *argv, const size_t *lens)
{
	struct args args;
	int i;

	begin_args(&args);
	for (i = 0; i < argc; i++) {
		add(&args, argv[i], lens != NULL ? lens[i] : strlen(argv[i]));
	}
	put_all(wire, &args);
}

void rlk_encode_get(struct rlk_wire *wire, const char *key, const char *suffix)
{
	struct args args;

	begin_args(&args);
	args.helpers = 1U << 1;
	args.suffix = suffix;
	add_text(&args, "GET");
	add_text(&args, key);
	put_all(wire, &args);
}

/* Append the keys of the permits from @first to @end - 1, whose numbers are equally long. */
static char *permits(char *at, const struct rlk_name *key, size_t tail_len, unsigned first,
		     unsigned end)
{
	size_t name_len = key->len - tail_len, size;
	const char *model = at;
	char number[20];
	size_t digits = decimal(number, first);

	at = bytes(head(at, '$', key->len + 1 + digits), key->bytes, name_len);
	at = bytes(bytes(at, "#", 1), number, digits);
	at = bytes(bytes(at, key->bytes + name_len, tail_len), "\r\n", 2);
	size = (size_t)(at - model);
	for (unsigned i = first + 1; i < end; i++) {
		at = bytes(at, model, size);
		decimal(at - 2 - tail_len - digits, i);
	}
	return at;
}

void rlk_encode_count_permits(struct rlk_wire *wire, const struct rlk_name *key, size_t tail_len)
{
	char *at = begin_bytes(wire, (REDLOCK_PERMITS_MAX + 1) * (HEAD_MAX + key->len + 8));

	if (at != NULL) {
		at = bytes(head(at, '*', REDLOCK_PERMITS_MAX + 1), "$6\r\nEXISTS\r\n", 12);
		at = permits(at, key, tail_len, 0, 10);
		at = permits(at, key, tail_len, 10, REDLOCK_PERMITS_MAX);
		wire->len = (size_t)(at - wire->bytes);
	}
}

static void add_plain(struct args *args, const struct rlk_command *command)
{
	const struct rlk_name *name = command->name;

	if (command->op == RLK_OP_INSPECT) {
		if (command->look == RLK_LOOK_CLIENTS) {
			add_text(args, "CLIENT");
			add_text(args, "LIST");
			add_text(args, "TYPE");
			add_text(args, "normal");
		} else {
			add_text(args, "PING");
		}
		return;
	}
	if (command->op == RLK_OP_REMAINING) {
		add_text(args, "PTTL");
		add(args, name->bytes, name->len);
		return;
	}
	add_text(args, "SET");
	add(args, name->bytes, name->len);
	add_token(args, command);
	add_text(args, "NX");
	add_text(args, "PX");
	add_number(args, command->ttl_ms);
}

static char *hex(char *at, uint32_t n)
{
	static const char digits[] = "0123456789abcdef";
	int shift;

	for (shift = 28; shift >= 0; shift -= 4) {
		*at++ = digits[n >> shift & 15];
	}
	return at;
}

static void add_ticket(struct args *args, const struct rlk_command *command)
{
	char *at = bytes(args->ticket, command->token, RLK_TOKEN_LEN);
	unsigned ms = command->ticket.keep_ms;

	at = bytes(at, command->caller, 12);
	*at++ = (char)('0' + ms / 1000 % 10);
	*at++ = (char)('0' + ms / 100 % 10);
	*at++ = (char)('0' + ms / 10 % 10);
	*at++ = (char)('0' + ms % 10);
	at = hex(at, (uint32_t)command->name->hash);
	hex(at, command->ticket.seq);
	if (command->shared) {
		*at = RLK_TICKET_READER;
	}
	add(args, args->ticket, RLK_TICKET_LEN);
}

static void add_look_args(struct args *args, const struct rlk_command *command)
{
	if (command->look != RLK_LOOK_OWNER) {
		add_number(args, command->tail_len);
	}
	if (command->look == RLK_LOOK_SCAN) {
		add_number(args, command->cursor);
	} else if (command->look == RLK_LOOK_PERMITS) {
		add_text(args, "1");
	} else if (command->look == RLK_LOOK_LOCKS) {
		add(args, command->token, command->token_len);
	}
}

static void add_fence_args(struct args *args, const struct rlk_command *command,
			   const struct rlk_wire_node *node)
{
	add_number(args, command->fence);
	add_number(args, node->floor_from_us != NULL && *node->floor_from_us > node->born_us
				 ? *node->floor_from_us
				 : node->born_us);
	add_number(args, RLK_FENCE_DELTA_US);
	add_number(args, RLK_FENCE_TTL_MS);
	add_text(args, command->op == RLK_OP_REPAIR    ? "1"
		       : command->op == RLK_OP_ADVANCE ? "2"
		       : command->supplied	       ? "3"
						       : "0");
}

static void add_script_args(struct args *args, const struct rlk_command *command,
			    enum rlk_script_id id, const struct rlk_wire_node *node)
{
	if (command->op == RLK_OP_INSPECT) {
		add_look_args(args, command);
		return;
	}
	if (command->op == RLK_OP_JOIN) {
		add_ticket(args, command);
		add_number(args, command->ticket.since_us);
		add_number(args, RLK_LINE_LIFE_MS);
		if (command->several) {
			add_number(args, command->ticket.only);
		}
		return;
	}
	add_token(args, command);
	if (command->stays) {
		add_number(args, RLK_TTL_UNCHANGED);
		return;
	}
	if (command->op == RLK_OP_RELEASE) {
		if (command->ticket.seq != 0) {
			add_ticket(args, command);
		}
		return;
	}
	add_number(args, command->ttl_ms);
	if (command->op == RLK_OP_REVOKE) {
		add_number(args, command->longest_ms);
		return;
	}
	if (id == RLK_SCRIPT_CONFIRM) {
		add_ticket(args, command);
		return;
	}
	if (id == RLK_SCRIPT_TAKE_ALL) {
		add_text(args,
			 command->op == RLK_OP_REPAIR || command->ticket.seq != 0 ? "1" : "0");
		return;
	}
	if (command->op == RLK_OP_EXTEND) {
		if (command->fence != 0) {
			add_number(args, RLK_FENCE_TTL_MS);
		}
		return;
	}
	if (command->shared) {
		add_text(args, command->op == RLK_OP_REPAIR ? "1" : "0");
		if (command->ticket.seq != 0) {
			add_ticket(args, command);
		}
		return;
	}
	add_fence_args(args, command, node);
}

static void add_keys(struct args *args, const struct rlk_command *command, enum rlk_script_id id)
{
	unsigned count = rlk_part_count(command->name);
	struct rlk_part part = {0};

	args->suffix = rlk_wire_helper(command, id);
	add_number(args, args->suffix != NULL ? 2 * count : count);
	while (rlk_part_next(command->name, &part)) {
		add(args, part.bytes, part.len);
		if (args->suffix != NULL) {
			args->helpers |= UINT64_C(1) << args->n;
			add(args, part.bytes, part.len);
		}
	}
}

/* Does a hash tag precede the name in this key, so that all locks share its slot? */
static bool shares_slot(const char *incarnation_key)
{
	const char *tag_end = strchr(incarnation_key, '}');

	return tag_end != NULL && strstr(tag_end, "redlock:incarnation") != NULL;
}

/* A trial acquire on the incarnation key, which exists: the server says whether it would set a key,
 * and sets none. If the incarnation was deleted since the log-in, this value takes its place for a
 * millisecond. A client that logs in then reads no incarnation in it, as if there were none.
 *
 * However, a slot that is being migrated still serves the keys that exist, and refuses only new
 * ones. So with a hash tag, the trial names a key of its own, and sets it for a millisecond. */
static void encode_trial(struct rlk_wire *wire, const char *key)
{
	bool names_new_key = shares_slot(key);
	struct args args = {.helpers = (uint64_t)names_new_key << 1, .suffix = TRIAL_SUFFIX};

	add_text(&args, "SET");
	add_text(&args, key);
	add_text(&args, TRIAL);
	add_text(&args, "NX");
	add_text(&args, "PX");
	add_text(&args, "1");
	put_all(wire, &args);
}

/* ---- The same for all nodes ------------------------------------------------------------------ */

/* Is the command the same for all nodes? A repair may have a fencing token for one node alone. */
static bool is_for_all(const struct rlk_command *command)
{
	return command->op == RLK_OP_RELEASE || command->op == RLK_OP_JOIN ||
	       (rlk_is_vote(command->op) && command->op != RLK_OP_REPAIR && command->fence == 0);
}

/* Has the node's connection seen the script? False for RLK_SCRIPTS, which means no script. */
static bool is_loaded(const struct rlk_wire_node *node, enum rlk_script_id id)
{
	return (node->loaded >> id & 1) != 0;
}

bool rlk_wire_is_made(const struct rlk_wire *wire, const struct rlk_request *request,
		      const struct rlk_wire_node *node)
{
	return wire->for_all && request->round != 0 && wire->made_for.round == request->round &&
	       wire->made_for.asker == request->asker && wire->made_for.op == request->op &&
	       !node->native && !node->tagged &&
	       (wire->script == RLK_SCRIPTS || is_loaded(node, wire->script));
}

enum rlk_script_id rlk_encode(struct rlk_wire *wire, const struct rlk_command *command,
			      const struct rlk_wire_node *node)
{
	enum rlk_script_id id = rlk_wire_script(command);
	bool by_digest = is_loaded(node, id);
	struct args args;

	assert(id != RLK_SCRIPTS || !command->several); /* Nothing else is asked of several. */
	if (command->op == RLK_OP_TRY) {
		encode_trial(wire, node->incarnation_key);
	} else {
		begin_args(&args);
		if (id == RLK_SCRIPTS) {
			add_plain(&args, command);
		} else {
			add_script(&args, id, by_digest);
			add_keys(&args, command, id);
			add_script_args(&args, command, id, node);
		}
		put_all(wire, &args);
	}
	wire->script = id;
	wire->for_all = !wire->failed && is_for_all(command) && (by_digest || id == RLK_SCRIPTS);
	return id;
}

/* ---- Without scripts ------------------------------------------------------------------------- */

/* The commands of a lock for users who may run no scripts.
 *
 * SET with IFEQ (Valkey 8.1, Redis 8.4) sets a key only if it has the given value: it overwrites no
 * other client's key, and creates none. That is enough for a plain lock:
 *
 *   acquire  SET key token NX PX ttl             +OK: granted; nil: held
 *   extend   SET key token IFEQ token PX ms GET  the token: extended; other text: another owner;
 *                                                nil: no key
 *   verify   GET key                             as for extend
 *   release  SET key token IFEQ token PXAT 1     +OK: deleted; nil: the key lacks this token
 *   finish   SET key done IFEQ token KEEPTTL     as for release; done is the token's other form
 *
 * Each is one command, with a right that the user needs anyway. DELIFEQ and DELEX would delete too,
 * but each exists on some servers only and needs a right of its own; and DELEX deletes any value if
 * the words behind it are lost. With the log-in (restart_guard.c), the user needs:
 *
 *   ACL SETUSER plain on >PASSWORD resetkeys ~lock:* resetchannels -@all
 *       +set +get +pttl +time +info +config|get
 *
 * An extension cannot see how long the key lives. So ms is the longest TTL that the key may have
 * been given, and nothing is shortened. A release cannot pass the key on, so such a user cannot
 * wait in the queue. Nor can it see which client holds a lock. Where scripts may run, the client
 * uses them: only a script can release a key and pass it on in one step. */

/* Returns false if @command cannot be sent as a SET. */
static bool add_native_condition(struct args *args, const struct rlk_command *command)
{
	switch (command->op) {
	case RLK_OP_ACQUIRE:
	case RLK_OP_REPAIR:
		add_text(args, "NX");
		add_text(args, "PX");
		add_number(args, command->ttl_ms);
		return true;
	case RLK_OP_EXTEND:
		add_text(args, "IFEQ");
		add(args, command->token, command->token_len);
		add_text(args, "PX");
		add_number(args, command->ttl_ms > command->longest_ms ? command->ttl_ms
								       : command->longest_ms);
		add_text(args, "GET"); /* Tells a missing key from another owner. */
		return true;
	case RLK_OP_RELEASE:
		add_text(args, "IFEQ");
		if (command->stays) {
			add(args, command->token, command->token_len);
			add_text(args, "KEEPTTL");
		} else {
			add_token(args, command);
			add_text(args, "PXAT");
			add_text(args, "1");
		}
		return true;
	default:
		return false;
	}
}

bool rlk_encode_native(struct rlk_wire *wire, const struct rlk_command *command)
{
	bool only_reads = command->op == RLK_OP_EXTEND && command->ttl_ms == RLK_TTL_UNCHANGED;
	struct args args;

	/* These look at more than one key, which only a script does in one step. */
	if (command->name == NULL || command->shared || command->several ||
	    (rlk_is_vote(command->op) && command->fence != 0)) {
		return false;
	}
	begin_args(&args);
	add_text(&args, only_reads ? "GET" : "SET");
	add(&args, command->name->bytes, command->name->len);
	if (!only_reads) {
		add_token(&args, command);
		if (!add_native_condition(&args, command)) {
			return false;
		}
	}
	put_all(wire, &args);
	return true;
}
