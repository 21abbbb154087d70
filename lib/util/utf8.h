/* utf8.h - recognizes characters in UTF-8 strings. */
#ifndef RLK_UTF8_H
#define RLK_UTF8_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Returns the length in bytes of the well-formed character at @text, or 0. */
static inline size_t rlk_utf8_length(const char *text)
{
	static const struct {
		unsigned char lead, mask;
		uint32_t least;
	} forms[] = {
		{0x00, 0x80, 0}, {0xc0, 0xe0, 0x80}, {0xe0, 0xf0, 0x800}, {0xf0, 0xf8, 0x10000}};
	const unsigned char *bytes = (const unsigned char *)text;

	for (size_t extra = 0; extra < 4; extra++) {
		if ((bytes[0] & forms[extra].mask) != forms[extra].lead) {
			continue;
		}
		uint32_t point = bytes[0] & (unsigned char)~forms[extra].mask;
		for (size_t i = 1; i <= extra; i++) {
			if ((bytes[i] & 0xc0) != 0x80) {
				return 0;
			}
			point = point << 6 | (bytes[i] & 0x3f);
		}
		bool surrogate = point >= 0xd800 && point <= 0xdfff;
		return point < forms[extra].least || point > 0x10ffff || surrogate ? 0 : extra + 1;
	}
	return 0;
}

/* Returns how many of the @len bytes at @text fit into @max bytes without splitting a character. */
static inline size_t rlk_utf8_fit(const char *text, size_t len, size_t max)
{
	while (max < len && max > 0 && ((unsigned char)text[max] & 0xc0) == 0x80) {
		max--;
	}
	return max < len ? max : len;
}

#endif
