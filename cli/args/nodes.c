/* nodes.c - lists of nodes as the command line has them. */
#include "nodes.h"

#include <string.h>
#include <strings.h>

void nodes_blot(char *list)
{
	char *at = strstr(list, "://");
	at = at != NULL ? at + 3 : list;
	for (char *end = strrchr(at, '@'); end != NULL && at < end; at++) {
		*at = '*';
	}
}

/* Where a URL leads: its host and port, or its path. */
static size_t find_place(const char *url, const char **place)
{
	static const char usual_port[] = ":6379";
	const size_t port = strlen(usual_port);
	const char *at = strstr(url, "://");
	at = at != NULL ? at + 3 : url;
	const char *host = strrchr(at, '@');
	*place = host != NULL ? host + 1 : at;
	if (**place == '/') {
		return strcspn(*place, "?");
	}
	size_t length = strcspn(*place, "/?");
	bool usual = length > port && strncmp(*place + length - port, usual_port, port) == 0;
	return usual ? length - port : length;
}

bool nodes_same(const char *url, const char *other)
{
	const char *place, *second;
	size_t length = find_place(url, &place);
	return find_place(other, &second) == length &&
	       (*place == '/' ? strncmp(place, second, length) == 0
			      : strncasecmp(place, second, length) == 0);
}

static bool is_there_before(const struct rlk_node_list *nodes, size_t at)
{
	size_t i = 0;
	while (i < at && !nodes_same(nodes->urls[i], nodes->urls[at])) {
		i++;
	}
	return i < at;
}

char *nodes_url(const struct rlk_node_list *nodes, size_t index)
{
	for (size_t i = 0; i < nodes->count; i++) {
		if (rlk_node_list_is_bar(nodes->urls[i]) || is_there_before(nodes, i)) {
			continue;
		}
		if (index-- == 0) {
			return nodes->urls[i];
		}
	}
	return NULL;
}
