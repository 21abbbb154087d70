/* options.c - the options of clients and locks, by their names in JavaScript.
 *
 * The program asks for the names once. It then begins with begin(), which sets all to their
 * defaults, and sets what it has been given. Texts stay where they are until the client or lock is
 * made. */
#include "options.h"

#include <math.h>
#include <string.h>

#include "../client/client.h"
#include "../text/words.h"
#include "host.h"

/* SOME: a number above 0, since 0 means the default in C. */
enum kind { NUMBER, SOME, FLAG, TEXT, GUARD, MISMATCH, FUNCTION };

#define MEMBER(text, kind, member)                                                                 \
	{                                                                                          \
		text, kind, offsetof(struct rlk_wasm_options, member),                             \
			sizeof((struct rlk_wasm_options *)NULL)->member                            \
	}

struct rlk_wasm_options rlk_wasm_options;

static const struct member {
	const char *name;
	enum kind kind;
	size_t at, size;
} members[] = {
	MEMBER("ttl", SOME, client.options.ttl_ms),
	MEMBER("maxTtl", NUMBER, client.options.max_ttl_ms),
	MEMBER("guard", GUARD, client.options.guard),
	MEMBER("keyFormat", TEXT, client.options.key_format),
	MEMBER("credentials", FUNCTION, client.credentials),
	MEMBER("credentialsFile", TEXT, client.options.credentials_file),
	MEMBER("tls", FLAG, client.tls),
	MEMBER("tlsCaFile", TEXT, client.options.tls_ca_file),
	MEMBER("tlsCertFile", TEXT, client.options.tls_cert_file),
	MEMBER("tlsKeyFile", TEXT, client.options.tls_key_file),
	MEMBER("clientName", TEXT, client.options.client_name),
	MEMBER("purpose", TEXT, client.options.purpose),
	MEMBER("nodeTimeout", SOME, client.options.node_timeout_ms),
	MEMBER("connectTimeout", NUMBER, client.options.connect_timeout_ms),
	MEMBER("retryMin", NUMBER, client.options.retry_min_ms),
	MEMBER("retryMax", NUMBER, client.options.retry_max_ms),
	MEMBER("reconnectMin", NUMBER, client.options.reconnect_min_ms),
	MEMBER("reconnectMax", NUMBER, client.options.reconnect_max_ms),
	MEMBER("driftPpm", NUMBER, client.options.drift_ppm),
	MEMBER("minValidityPercent", NUMBER, client.options.min_validity_percent),
	MEMBER("maxInFlight", NUMBER, client.options.max_in_flight),
	MEMBER("handMax", NUMBER, client.options.hand_max),
	MEMBER("nodeMayChange", FLAG, client.options.node_may_change),
	MEMBER("waitInPauses", FLAG, client.options.wait_in_pauses),
	MEMBER("refuseUnseenFailovers", FLAG, client.options.refuse_unseen_failovers),
	MEMBER("mismatch", MISMATCH, client.options.mismatch),
	MEMBER("trace", FUNCTION, client.trace),
	MEMBER("onQuorum", FUNCTION, client.on_quorum),
	/* Of a lock. */
	MEMBER("wait", NUMBER, lock.wait_ms),
	MEMBER("ttl", SOME, lock.options.ttl_ms),
	MEMBER("atRisk", SOME, lock.options.at_risk_ms),
	MEMBER("maxHold", SOME, lock.options.max_hold_ms),
	MEMBER("renew", FLAG, lock.options.auto_renew),
	MEMBER("fence", FLAG, lock.options.fence),
	MEMBER("token", TEXT, lock.options.token),
	MEMBER("shared", FLAG, lock.options.shared),
	MEMBER("unlessHeld", FLAG, lock.options.unless_held),
	MEMBER("quorumWait", SOME, lock.options.quorum_wait_ms),
	MEMBER("permits", SOME, lock.permits),
	MEMBER("onWaiting", FUNCTION, lock.on_waiting),
};
#define MEMBERS (sizeof members / sizeof *members)

/* The name of an option; "" behind the last one. */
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

/* ---- Values: each returns NULL, or what is expected ----------------------------------------- */

static const char *expected(enum kind kind)
{
	switch (kind) {
	case NUMBER:
		return "a whole number, and not a negative one";
	case SOME:
		return "a whole number above 0";
	case GUARD:
		return "'on', 'off' or 'durable'";
	case MISMATCH:
		return "'tell', 'refuse' or 'ignore'";
	case FLAG:
		return "true or false";
	case FUNCTION:
		return "a function";
	default:
		return "a text";
	}
}

/* Of an option that has a value of another type. */
EXPORT(expected) const char *rlk_option_expected(size_t which)
{
	return expected(members[which].kind);
}

static const char *set_guard(const char *word)
{
	static const char *const words[] = {[REDLOCK_GUARD_ON] = "on",
					    [REDLOCK_GUARD_OFF] = "off",
					    [REDLOCK_GUARD_DURABLE] = "durable",
					    NULL};
	int i = rlk_word_find(words, word, strcmp);

	if (i < 0) {
		return expected(GUARD);
	}
	rlk_wasm_options.client.options.guard = (enum redlock_guard)i;
	return NULL;
}

static const char *set_mismatch(const char *word)
{
	int i = rlk_word_find(rlk_mismatch_words, word, strcmp);

	if (i < 0) {
		return expected(MISMATCH);
	}
	rlk_wasm_options.client.options.mismatch = (enum redlock_mismatch)i;
	return NULL;
}

EXPORT(setText) const char *rlk_option_set_text(size_t which, const char *text, size_t len)
{
	const struct member *member = &members[which];

	if (member->kind == GUARD) {
		return set_guard(text);
	}
	if (member->kind == MISMATCH) {
		return set_mismatch(text);
	}
	if (member->kind != TEXT) {
		return expected(member->kind);
	}
	if (member->at == offsetof(struct rlk_wasm_options, lock.options.token)) {
		rlk_wasm_options.lock.options.token_len = len;
	} else if (strlen(text) != len) {
		return "a text without a NUL character";
	}
	memcpy((char *)&rlk_wasm_options + member->at, &text, sizeof text);
	return NULL;
}

/* Infinity is the default of what can have no end. */
static bool has_no_end(const struct member *member)
{
	return member->at == offsetof(struct rlk_wasm_options, lock.wait_ms) ||
	       member->at == offsetof(struct rlk_wasm_options, lock.options.quorum_wait_ms) ||
	       member->at == offsetof(struct rlk_wasm_options, lock.options.max_hold_ms);
}

EXPORT(setNumber) const char *rlk_option_set_number(size_t which, double value)
{
	const struct member *member = &members[which];
	double most = member->size == sizeof(uint64_t) ? 9007199254740991 : UINT32_MAX;
	uint64_t number = value >= 0 && value <= most ? (uint64_t)value : 0;

	if (member->kind != NUMBER && member->kind != SOME) {
		return expected(member->kind);
	}
	if (value == INFINITY && has_no_end(member)) {
		return NULL;
	}
	if ((double)number != value || (number == 0 && member->kind == SOME)) {
		return value > most ? "a smaller number" : expected(member->kind);
	}
	memcpy((char *)&rlk_wasm_options + member->at, &number,
	       member->size); /* Low bytes first. */
	return NULL;
}

static const char *set_bool(const struct member *member, enum kind kind, bool value)
{
	if (member->kind != kind) {
		return expected(member->kind);
	}
	*((bool *)&rlk_wasm_options + member->at) = value;
	return NULL;
}

EXPORT(setFlag) const char *rlk_option_set_flag(size_t which, int value)
{
	return set_bool(&members[which], FLAG, value != 0);
}

/* The program keeps the function: it is called when the library calls the host. */
EXPORT(setFunction) const char *rlk_option_set_function(size_t which)
{
	return set_bool(&members[which], FUNCTION, true);
}
