/* options.c - the options of clients and locks, by their names in JavaScript. Those of a client
 * come from parse/options.def.
 *
 * The host queries the names once. For each client or lock, it calls begin(), which resets all
 * options, and then sets those that the program has given. Strings are not
 * copied, so they must remain valid until the client or lock has been created. */
#include "options.h"

#include <math.h>
#include <string.h>

#include "../parse/option_table.h"
#include "host.h"

enum kind {
	NUMBER,
	POSITIVE, /* A number above 0, since 0 means the default in C. */
	FLAG,
	TEXT,
	WORD,
	FUNCTION,
	/* These map each enum rlk_option_kind to one of the kinds above. */
	FOR_NUMBER = NUMBER,
	FOR_MS = NUMBER,
	FOR_POSITIVE_MS = POSITIVE,
	FOR_FLAG = FLAG,
	FOR_ENUM = WORD,
	FOR_TEXT = TEXT,
	FOR_PATH = TEXT,
	FOR_PATHS = TEXT
};

#define MEMBER(text, kind, member)                                                                 \
	{                                                                                          \
		text, kind, offsetof(struct rlk_wasm_options, member),                             \
			sizeof((struct rlk_wasm_options *)NULL)->member                            \
	}

struct rlk_wasm_options rlk_wasm_options;

/* The first rows are indexed by enum rlk_option_id. */
static const struct member {
	const char *name;
	enum kind kind;
	size_t at, size;
} members[] = {
#define OPTION(member, kind, default_value, name, ...)                                             \
	MEMBER(name, FOR_##kind, client.options.member),
#include "../parse/options.def"
#undef OPTION
	MEMBER("tls", FLAG, client.tls),
	MEMBER("credentials", FUNCTION, client.credentials),
	MEMBER("trace", FUNCTION, client.trace),
	MEMBER("onQuorum", FUNCTION, client.on_quorum),
	/* The options of a lock. */
	MEMBER("wait", NUMBER, lock.wait_ms),
	MEMBER("ttl", POSITIVE, lock.options.ttl_ms),
	MEMBER("atRisk", POSITIVE, lock.options.at_risk_ms),
	MEMBER("maxHold", POSITIVE, lock.options.max_hold_ms),
	MEMBER("renew", FLAG, lock.options.auto_renew),
	MEMBER("fence", FLAG, lock.options.fence),
	MEMBER("token", TEXT, lock.options.token),
	MEMBER("shared", FLAG, lock.options.shared),
	MEMBER("unlessHeld", FLAG, lock.options.unless_held),
	MEMBER("quorumWait", POSITIVE, lock.options.quorum_wait_ms),
	MEMBER("permits", POSITIVE, lock.options.permits),
	MEMBER("scope", NUMBER, lock.options.scope),
	MEMBER("onWaiting", FUNCTION, lock.on_waiting),
};
#define MEMBERS (sizeof members / sizeof *members)

/* Returns the name of an option, or "" if @which is past the last one. */
EXPORT(optionName) const char *rlk_option_name(size_t which)
{
	return which < MEMBERS ? members[which].name : "";
}

EXPORT(optionOfLock) int rlk_option_of_lock(size_t which)
{
	return members[which].at >= offsetof(struct rlk_wasm_options, lock);
}

EXPORT(begin) void rlk_options_begin(void)
{
	memset(&rlk_wasm_options, 0, sizeof rlk_wasm_options);
	redlock_options_init(&rlk_wasm_options.client.options);
	redlock_lock_options_init(&rlk_wasm_options.lock.options);
	rlk_wasm_options.lock.wait_ms = REDLOCK_WAIT_FOREVER;
}

/* ---- Setters, which return NULL or a description of the expected value ----------------------- */

static const char *expected(const struct member *member)
{
	switch (member->kind) {
	case NUMBER:
		return "a whole number, and not a negative one";
	case POSITIVE:
		return "a whole number above 0";
	case WORD:
		return rlk_option_table[member - members].quoted_words;
	case FLAG:
		return "true or false";
	case FUNCTION:
		return "a function";
	default:
		return "a string";
	}
}

/* Describes the expected value, for a host that was given a value of another type. */
EXPORT(expected) const char *rlk_option_expected(size_t which)
{
	return expected(&members[which]);
}

EXPORT(setText) const char *rlk_option_set_text(size_t which, const char *text, size_t len)
{
	const struct member *member = &members[which];

	if (member->kind == WORD &&
	    rlk_option_parse(which, &rlk_wasm_options.client.options, text, 0, strcmp) == NULL) {
		return NULL;
	}
	if (member->kind != TEXT) {
		return expected(member);
	}
	if (member->at == offsetof(struct rlk_wasm_options, lock.options.token)) {
		rlk_wasm_options.lock.options.token_len = len;
	} else if (strlen(text) != len) {
		return "a string without a NUL character";
	}
	memcpy((char *)&rlk_wasm_options + member->at, &text, sizeof text);
	return NULL;
}

/* Returns true for the options that accept Infinity, which is also their default. */
static bool accepts_infinity(const struct member *member)
{
	return member->at == offsetof(struct rlk_wasm_options, lock.wait_ms) ||
	       member->at == offsetof(struct rlk_wasm_options, lock.options.quorum_wait_ms) ||
	       member->at == offsetof(struct rlk_wasm_options, lock.options.max_hold_ms);
}

EXPORT(setNumber) const char *rlk_option_set_number(size_t which, double value)
{
	const struct member *member = &members[which];
	double max = member->size == sizeof(uint64_t) ? 9007199254740991 : UINT32_MAX;
	uint64_t number = value >= 0 && value <= max ? (uint64_t)value : 0;

	if (member->kind != NUMBER && member->kind != POSITIVE) {
		return expected(member);
	}
	if (value == INFINITY && accepts_infinity(member)) {
		return NULL;
	}
	if ((double)number != value || (number == 0 && member->kind == POSITIVE)) {
		return value > max ? "a smaller number" : expected(member);
	}
	memcpy((char *)&rlk_wasm_options + member->at, &number, member->size); /* Little-endian. */
	return which >= RLK_OPTION_COUNT ||
			       rlk_option_is_set(which, &rlk_wasm_options.client.options)
		       ? NULL
		       : "a smaller number"; /* It is REDLOCK_TTL_NOT_SET. */
}

static const char *set_bool(const struct member *member, enum kind kind, bool value)
{
	if (member->kind != kind) {
		return expected(member);
	}
	memcpy((char *)&rlk_wasm_options + member->at, &(int){value},
	       member->size); /* Little-endian. */
	return NULL;
}

EXPORT(setFlag) const char *rlk_option_set_flag(size_t which, int value)
{
	return set_bool(&members[which], FLAG, value != 0);
}

/* Records that a callback is set. The host keeps the function, and calls it for the library. */
EXPORT(setFunction) const char *rlk_option_set_function(size_t which)
{
	return set_bool(&members[which], FUNCTION, true);
}
