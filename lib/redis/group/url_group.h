/* url_group.h - parses the URL of a Sentinel group or a Cluster. */
#ifndef RLK_REDIS_URL_GROUP_H
#define RLK_REDIS_URL_GROUP_H

#include "../url.h"

/* @text follows the "://", and url->kind and url->group are set. Returns NULL, or what is wrong. */
const char *rlk_url_parse_group(struct rlk_url *url, const char *text);

#endif
