/* duration.h - parses durations such as "1m30s". */
#ifndef RLK_DURATION_H
#define RLK_DURATION_H

#include <stdbool.h>
#include <stdint.h>

/* Parse @text into *@ms. Returns NULL, or an error message. */
const char *rlk_duration(const char *text, uint64_t max_ms, uint64_t *ms);

/* Parse a run of digits, and advance *@text past it. Returns false on overflow. */
bool rlk_digits(const char **text, uint64_t *number);

#endif
