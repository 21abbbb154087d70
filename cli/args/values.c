/* values.c - numbers as people write them; pure. */
#include "values.h"

#include <stddef.h>

const char *value_number(const char *text, uint64_t max, uint64_t *number)
{
	const char *at = text;
	bool fits = rlk_digits(&at, number);
	if (at == text || *at != '\0') {
		return "expected a whole number";
	}
	return fits && *number <= max ? NULL : "too large a number";
}
