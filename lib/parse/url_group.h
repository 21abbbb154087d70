/* url_group.h - parses the URL of a Sentinel group or a Cluster. */
#ifndef RLK_URL_GROUP_H
#define RLK_URL_GROUP_H

#include "url.h"

/* Parses @text, which follows the "://". The caller has set url->kind and url->group. Returns NULL
 * on success, or else an error message. */
const char *rlk_url_parse_group(struct rlk_url *url, const char *text);

#endif
