/* nodes.c - matches the URLs of a list with credentials files, and with the nodes of reports. */
#include "args.h"

#include "../../lib/parse/url.h"

bool nodes_same(const char *url, const char *other)
{
	struct rlk_url a = {0}, b = {0};
	bool same = rlk_url_parse(&a, url) == NULL && rlk_url_parse(&b, other) == NULL &&
		    rlk_url_same(&a, &b);
	rlk_url_wipe(&a);
	rlk_url_wipe(&b);
	return same;
}

size_t entries_find(const struct entries *entries, const char *url)
{
	size_t entry = 0;
	while (entry < entries->count && !nodes_same(entries->urls[entry], url)) {
		entry++;
	}
	return entry;
}

struct entries entries_of(const struct rlk_node_list *nodes)
{
	struct entries entries = {0};
	unsigned voters[REDLOCK_NODES_MAX] = {0};
	size_t node = 0;
	struct rlk_url url;
	for (size_t i = 0; i < nodes->count; i++) {
		if (rlk_url_parse(&url, nodes->urls[i]) != NULL) {
			continue;
		}
		size_t entry = entries_find(&entries, nodes->urls[i]);
		if (entry == entries.count) {
			entries.urls[entry] = nodes->urls[i];
			entries.is_tls[entry] = url.kind == RLK_URL_TLS;
			entries.first_node[entries.count++] = node;
		}
		while (node < REDLOCK_NODES_MAX &&
		       (voters[entry] == 0 || voters[entry] < url.voters)) {
			entries.of_node[node++] = entry;
			voters[entry]++;
		}
	}
	rlk_url_wipe(&url);
	return entries;
}
