/* group_url.h - recognizes URLs that are meant for Sentinel or a Cluster, even invalid ones. */
#ifndef RLK_GROUP_URL_H
#define RLK_GROUP_URL_H

#include <stdbool.h>
#include <stddef.h>

/* The forms of URL that messages suggest. Each follows "redis" or "rediss". */
#define RLK_SENTINEL_FORM "+sentinel://HOST,HOST,HOST/NAME"
#define RLK_CLUSTER_FORM "+cluster://HOST:PORT"

/* This message quotes no piece of the URL, since any piece may be part of a password. */
#define RLK_GROUP_URL_TORN                                                                         \
	"a Sentinel or Cluster URL seems to be split at a comma or space: keep it in one piece, "  \
	"without spaces or a final comma, and begin any other node with redis://"

/* Returns the length of a scheme such as "redis+cluster" or "sentinel" at @text, without its colon,
 * or 0 if there is none. */
size_t rlk_group_scheme(const char *text);
/* Returns true if @url is a group's URL that a comma could continue, because it ends in a host or
 * in credentials. */
bool rlk_group_url_is_open(const char *url);
/* Returns true if the argument @word looks like the rest of @url, a group's URL that precedes it.
 */
bool rlk_group_url_continues_in(const char *url, const char *word);
/* Returns the start of the value of the first password parameter, such as sentinel_password, or
 * NULL. */
const char *rlk_password_parameter(const char *text);

/* These return a message with the form of URL to use, or NULL. They never quote @text, which is
 * not a valid URL. */

/* For an unknown scheme, such as redis-sentinel://. */
const char *rlk_advice_for_scheme(const char *text);
/* For a parameter by which another client selects Sentinel or a Cluster, such as master_name. */
const char *rlk_advice_for_parameter(const char *text);
/* For several hosts after the scheme of a single server. Never NULL. */
const char *rlk_advice_for_hosts(const char *text);

#endif
