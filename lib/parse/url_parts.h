/* url_parts.h - parses what all forms of URL have in common: credentials, hosts and numbers. */
#ifndef RLK_URL_PARTS_H
#define RLK_URL_PARTS_H

#include "url.h"

#define RLK_URL_SPLIT_PASSWORD "password: write / as %2F, ? as %3F and # as %23"

struct rlk_url_part {
	const char *from;
	size_t len;
};

/* Percent-decodes @in into @out. Returns false if it is malformed, too long or contains a NUL. */
bool rlk_url_decode(struct rlk_url_part in, char *out, size_t size);
/* Parses a decimal number. Returns false if it is malformed or greater than @max. */
bool rlk_url_number(struct rlk_url_part in, unsigned max, unsigned *value);
/* Returns true if @text contains no control characters. */
bool rlk_url_is_shown_safely(const char *text);

/* The following functions return NULL on success, or else an error message. */

/* Parses and skips "user:password@" at the start of *@text, if it precedes the first '/'. */
const char *rlk_url_take_userinfo(struct rlk_url *url, const char **text);
/* Sets url->host and url->port from "host[:port]". */
const char *rlk_url_parse_authority(struct rlk_url *url, struct rlk_url_part in);

#endif
