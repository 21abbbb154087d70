/* idna.c - converts internationalized host names to ASCII for DNS.
 *
 * Each label with non-ASCII characters becomes "xn--" followed by its Punycode (RFC 3492). There is
 * no case folding or Unicode normalization. */
#include "idna.h"

#include <stdint.h>
#include <string.h>

#define POINTS_MAX 256

/* The parameters that RFC 3492, section 5, sets for host names. */
enum { BASE = 36, T_MIN = 1, T_MAX = 26, SKEW = 38, DAMP = 700, FIRST_BIAS = 72, FIRST_N = 128 };

struct text {
	char *at, *end; /* The last byte is reserved for the NUL. */
	bool full;
};

static void put(struct text *out, char c)
{
	if (out->end - out->at < 2) {
		out->full = true;
		return;
	}
	*out->at++ = c;
}

/* ---- UTF-8 ----------------------------------------------------------------------------------- */

/* Decode the code point at *@text, and advance past it. Returns false if it is invalid. */
static bool next_code_point(const char **text, uint32_t *point)
{
	static const uint32_t least[] = {0, 0x80, 0x800, 0x10000};
	const unsigned char *at = (const unsigned char *)*text;
	unsigned more = at[0] < 0x80   ? 0
			: at[0] < 0xc0 ? 4
			: at[0] < 0xe0 ? 1
			: at[0] < 0xf0 ? 2
				       : 3;
	unsigned i;

	if (more == 4 || at[0] > 0xf4) {
		return false;
	}
	*point = more == 0 ? at[0] : at[0] & (0x3fU >> more);
	for (i = 1; i <= more; i++) {
		if ((at[i] & 0xc0) != 0x80) {
			return false; /* This also catches the terminating NUL. */
		}
		*point = *point << 6 | (at[i] & 0x3f);
	}
	*text += 1 + more;
	return *point >= least[more] && *point <= 0x10ffff && (*point < 0xd800 || *point > 0xdfff);
}

/* Some writing systems separate labels with other dots. */
static bool is_dot(uint32_t point)
{
	return point == '.' || point == 0x3002 || point == 0xff0e || point == 0xff61;
}

/* ---- Punycode -------------------------------------------------------------------------------- */

static char digit(uint32_t value)
{
	return "abcdefghijklmnopqrstuvwxyz0123456789"[value];
}

/* The bias adaptation function of RFC 3492. */
static uint32_t next_bias(uint32_t delta, uint32_t count, bool first)
{
	uint32_t bias = 0;

	delta = first ? delta / DAMP : delta / 2;
	delta += delta / count;
	for (; delta > (BASE - T_MIN) * T_MAX / 2; bias += BASE) {
		delta /= BASE - T_MIN;
	}
	return bias + (BASE - T_MIN + 1) * delta / (delta + SKEW);
}

static void put_number(struct text *out, uint32_t number, uint32_t bias)
{
	uint32_t weight, limit;

	for (weight = BASE;; weight += BASE) {
		limit = weight <= bias ? T_MIN : weight >= bias + T_MAX ? T_MAX : weight - bias;
		if (number < limit) {
			put(out, digit(number));
			return;
		}
		put(out, digit(limit + (number - limit) % (BASE - limit)));
		number = (number - limit) / (BASE - limit);
	}
}

static uint32_t least_from(const uint32_t *points, uint32_t count, uint32_t from)
{
	uint32_t least = UINT32_MAX, i;

	for (i = 0; i < count; i++) {
		if (points[i] >= from && points[i] < least) {
			least = points[i];
		}
	}
	return least;
}

/* Encode the non-ASCII code points in ascending order, each as a delta that combines its value and
 * its position. This cannot overflow, because there are at most 256 code points, each below
 * 2^21. */
static void put_non_ascii(struct text *out, const uint32_t *points, uint32_t count, uint32_t plain)
{
	uint32_t n = FIRST_N, delta = 0, bias = FIRST_BIAS, done = plain, next, i;

	while (done < count) {
		next = least_from(points, count, n);
		delta += (next - n) * (done + 1);
		n = next;
		for (i = 0; i < count; i++) {
			delta += points[i] < n;
			if (points[i] == n) {
				put_number(out, delta, bias);
				bias = next_bias(delta, done + 1, done == plain);
				delta = 0;
				done++;
			}
		}
		delta++;
		n++;
	}
}

static void put_label(struct text *out, const uint32_t *points, uint32_t count)
{
	uint32_t plain = 0, i;

	for (i = 0; i < count; i++) {
		plain += points[i] < 0x80;
	}
	for (i = 0; i < 4 && plain < count; i++) {
		put(out, "xn--"[i]);
	}
	for (i = 0; i < count; i++) {
		if (points[i] < 0x80) {
			put(out, (char)points[i]);
		}
	}
	if (plain > 0 && plain < count) {
		put(out, '-');
	}
	put_non_ascii(out, points, count, plain);
}

bool rlk_idna(const char *host, char *out, size_t size)
{
	struct text text = {out, out + size, false};
	uint32_t points[POINTS_MAX], count = 0;

	while (*host != '\0') {
		if (count == POINTS_MAX || !next_code_point(&host, &points[count])) {
			return false;
		}
		count++;
		if (is_dot(points[count - 1])) {
			put_label(&text, points, count - 1);
			put(&text, '.');
			count = 0;
		}
	}
	put_label(&text, points, count);
	*text.at = '\0';
	return !text.full;
}
