/* duration.c - parses durations such as "1m30s".
 *
 * It does not use strtod(), which would also accept "inf", "0x10", "1e3" and the decimal comma of
 * some locales. */
#include "duration.h"

#include <stddef.h>
#include <string.h>

static const char not_duration[] =
	"expected a duration: 500ms, 10s, 1m30s, 2h, 1d or plain seconds";
static const char too_long[] = "the duration is too long";

#define LETTERS "abcdefghijklmnopqrstuvwxyz"

static const struct unit {
	const char *name;
	uint64_t ms;
} units[] = {
	{"ms", 1},	   {"s", 1000},	    {"sec", 1000},     {"second", 1000},
	{"m", 60000},	   {"min", 60000},  {"minute", 60000}, {"h", 3600000},
	{"hour", 3600000}, {"d", 86400000}, {"day", 86400000},
};

/* Returns 0 for an unknown unit. Plurals such as "mins" are accepted. */
static uint64_t unit_ms(const char *name, size_t length)
{
	for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
		size_t own = strlen(units[i].name);
		bool plural = own >= 3 && length == own + 1 && name[own] == 's';
		if ((length == own || plural) && memcmp(units[i].name, name, own) == 0) {
			return units[i].ms;
		}
	}
	return 0;
}

bool rlk_digits(const char **text, uint64_t *number)
{
	bool fits = true;
	*number = 0;
	for (; **text >= '0' && **text <= '9'; ++*text) {
		uint64_t digit = (uint64_t)(**text - '0');
		fits = fits && *number <= (UINT64_MAX - digit) / 10;
		*number = fits ? *number * 10 + digit : UINT64_MAX;
	}
	return fits;
}

/* Parse the digits after the decimal point as billionths. The result is rounded up, because a
 * nonzero duration must not become 0. */
static uint64_t read_billionths(const char **text)
{
	uint64_t billionths = 0;
	uint64_t weight = 1000000000;
	bool round_up = false;
	for (; **text >= '0' && **text <= '9'; ++*text) {
		weight /= 10;
		billionths += weight * (uint64_t)(**text - '0');
		round_up = round_up || (weight == 0 && **text != '0');
	}
	return billionths + round_up;
}

/* A number and its unit, such as "30s" or "1.5 h". */
struct part {
	uint64_t whole;
	uint64_t billionths;
	uint64_t unit_ms;
	bool has_unit;
};

static bool read_part(const char **text, struct part *part)
{
	const char *from = *text;
	*part = (struct part){.unit_ms = 1000};
	rlk_digits(text, &part->whole);
	bool digits = *text > from;
	if (**text == '.') {
		const char *point = (*text)++;
		part->billionths = read_billionths(text);
		digits = *text > point + 1;
	}
	const char *name = *text + (**text == ' ');
	size_t length = strspn(name, LETTERS);
	if (length > 0) {
		part->has_unit = true;
		part->unit_ms = unit_ms(name, length);
		*text = name + length;
	}
	return digits && part->unit_ms != 0;
}

/* Add @part to *@ms. Returns false if the sum exceeds @max_ms. */
static bool add_part(const struct part *part, uint64_t max_ms, uint64_t *ms)
{
	if (part->whole > max_ms / part->unit_ms) {
		return false;
	}
	*ms += part->whole * part->unit_ms +
	       (part->billionths * part->unit_ms + 999999999) / 1000000000;
	return *ms <= max_ms;
}

/* Each unit must be smaller than the previous one. "1m1m" is rejected as a likely typo, and so is
 * "1m30". */
const char *rlk_duration(const char *text, uint64_t max_ms, uint64_t *ms)
{
	const char *at = text;
	uint64_t sum_ms = 0;
	uint64_t last_unit_ms = UINT64_MAX;
	bool fits = true;
	if (*text == '-') {
		return "must not be negative";
	}
	do {
		struct part part;
		bool first = at == text;
		at += !first && *at == ' ';
		if (!read_part(&at, &part) || part.unit_ms >= last_unit_ms ||
		    (!part.has_unit && !(first && *at == '\0'))) {
			return not_duration;
		}
		last_unit_ms = part.unit_ms;
		fits = fits && add_part(&part, max_ms, &sum_ms);
	} while (*at != '\0');
	if (!fits) {
		return too_long;
	}
	*ms = sum_ms;
	return NULL;
}
