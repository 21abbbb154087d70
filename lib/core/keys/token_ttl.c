/* token_ttl.c - encode the TTL in an owner token. token_ttl.h describes the format. */
#include "token_ttl.h"

#include <string.h>

#include "../ports.h"

/* One in 65,536 tokens without a TTL has these letters by chance. */
#define MARKER "ttls"
#define MARKER_LEN (sizeof MARKER - 1)
#define CODE_LEN 4 /* One letter for the count of zeros, and three for the number. */
#define MARKER_AT (RLK_TOKEN_LEN - MARKER_LEN - CODE_LEN)

void rlk_token_ttl_write(char *token, uint32_t ttl_ms)
{
	char *code = token + MARKER_AT + MARKER_LEN;
	unsigned zeros = 0;
	int i;

	for (; ttl_ms >= 1000; ttl_ms /= 10) {
		zeros++;
	}
	memcpy(token + MARKER_AT, MARKER, MARKER_LEN);
	code[0] = RLK_TOKEN_LETTERS[zeros];
	for (i = CODE_LEN - 1; i > 0; i--) {
		code[i] = RLK_TOKEN_LETTERS[ttl_ms & 15];
		ttl_ms >>= 4;
	}
}

uint32_t rlk_token_ttl_read(const char *token, size_t len)
{
	const char *letter;
	unsigned digits[CODE_LEN], i;
	uint64_t ttl_ms;

	if (len != RLK_TOKEN_LEN || memcmp(token + MARKER_AT, MARKER, MARKER_LEN) != 0) {
		return 0;
	}
	for (i = 0; i < CODE_LEN; i++) {
		/* NOLINTNEXTLINE(*-not-null-terminated-result): NUL must not match. */
		letter = memchr(RLK_TOKEN_LETTERS, token[MARKER_AT + MARKER_LEN + i], 16);
		if (letter == NULL) {
			return 0;
		}
		digits[i] = (unsigned)(letter - RLK_TOKEN_LETTERS);
	}
	ttl_ms = digits[1] << 8 | digits[2] << 4 | digits[3];
	for (i = 0; i < digits[0]; i++) {
		ttl_ms *= 10;
	}
	return ttl_ms <= UINT32_MAX ? (uint32_t)ttl_ms : 0;
}
