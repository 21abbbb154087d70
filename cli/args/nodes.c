/* nodes.c - compares the URLs of nodes, and matches them with the nodes of reports.
 *
 * The library has rlk_url_same() for this, but that needs URLs that are valid. These have not been
 * checked yet, and the library's parser is not exported. */
#include "args.h"

#include "../../lib/parse/group_url.h"

#include <string.h>
#include <strings.h>

#define DIGITS "0123456789"

/* ---- Comparing URLs -------------------------------------------------------------------------- */

static size_t without_port(const char *address, size_t length, const char *usual)
{
	size_t port = strlen(usual);
	return length > port && strncmp(address + length - port, usual, port) == 0 ? length - port
										   : length;
}

/* Where a URL leads: its host and port, or its path. */
static size_t find_place(const char *url, const char **place)
{
	const char *at = strstr(url, "://");
	at = at != NULL ? at + 3 : url;
	const char *host = strrchr(at, '@');
	*place = host != NULL ? host + 1 : at;
	if (**place == '/') {
		return strcspn(*place, "?");
	}
	return without_port(*place, strcspn(*place, "/?"), ":6379");
}

/* Where the hosts of a group's URL begin. Its parameters may have an '@', too. */
static const char *find_hosts(const char *url)
{
	const char *start = url + rlk_group_scheme(url) + 3;
	const char *at = start + strcspn(start, "/?");
	while (at > start && at[-1] != '@') {
		at--;
	}
	return at;
}

/* NULL after the last one. */
static const char *next_host(const char *host)
{
	host += strcspn(host, ",/?");
	return *host == ',' ? host + 1 : NULL;
}

static bool is_cluster(const char *url)
{
	return strncasecmp(url + strcspn(url, "+:"), "+cluster:", 9) == 0;
}

static bool lists_host(const char *url, const char *host)
{
	const char *port = is_cluster(url) ? ":6379" : ":26379";
	size_t length = without_port(host, strcspn(host, ",/?"), port);
	for (const char *each = find_hosts(url); each != NULL; each = next_host(each)) {
		if (without_port(each, strcspn(each, ",/?"), port) == length &&
		    strncasecmp(each, host, length) == 0) {
			return true;
		}
	}
	return false;
}

/* The name of the master in a group's URL. A Cluster has none. */
static size_t find_name(const char *url, const char **name)
{
	*name = find_hosts(url);
	*name += strcspn(*name, "/?");
	*name += **name == '/';
	return is_cluster(url) ? 0 : strcspn(*name, "/?");
}

static bool is_same_group(const char *url, const char *other)
{
	const char *name, *second, *host = find_hosts(url);
	size_t length = find_name(url, &name);
	while (host != NULL && !lists_host(other, host)) {
		host = next_host(host);
	}
	return host != NULL && find_name(other, &second) == length &&
	       strncmp(name, second, length) == 0;
}

bool nodes_same(const char *url, const char *other)
{
	int groups = (rlk_group_scheme(url) > 0) + (rlk_group_scheme(other) > 0);
	if (groups > 0) {
		return groups == 2 && is_same_group(url, other);
	}
	const char *place, *second;
	size_t length = find_place(url, &place);
	return find_place(other, &second) == length &&
	       (*place == '/' ? strncmp(place, second, length) == 0
			      : strncasecmp(place, second, length) == 0);
}

bool nodes_is_tls(const char *url)
{
	return strncasecmp(url, "rediss", 6) == 0 || strncasecmp(url, "valkeys", 7) == 0;
}

/* ---- Numbering ------------------------------------------------------------------------------- */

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

size_t nodes_entry(const struct rlk_node_list *nodes, size_t node)
{
	size_t counted[REDLOCK_NODES_MAX + 1] = {0};
	for (size_t i = 0; i < nodes->count; i++) {
		const char *url = nodes->urls[i];
		if (rlk_node_list_is_bar(url)) {
			continue;
		}
		size_t entry = 0;
		while (nodes_url(nodes, entry + 1) != NULL &&
		       !nodes_same(nodes_url(nodes, entry), url)) {
			entry++;
		}
		size_t voters = is_cluster(url) && strstr(url, "?voters=3") != NULL ? 3 : 1;
		for (; counted[entry] < voters; counted[entry]++) {
			if (node-- == 0) {
				return entry;
			}
		}
	}
	return 0;
}

size_t nodes_index(const struct rlk_node_list *nodes, const char *url)
{
	size_t node = 0;
	while (node < REDLOCK_NODES_MAX &&
	       !nodes_same(nodes_url(nodes, nodes_entry(nodes, node)), url)) {
		node++;
	}
	return node;
}

/* ---- A URL that the shell has split ---------------------------------------------------------- */

/* Do the two addresses differ only in their numbers, as db1:7000 and db2:7001 do? */
static bool is_sibling(const char *host, const char *word)
{
	bool numbered = false;
	while (strchr(",/?", *host) == NULL) {
		size_t ours = strspn(host, DIGITS), theirs = strspn(word, DIGITS);
		if (ours > 0 && theirs > 0) {
			numbered = true;
			host += ours;
			word += theirs;
		} else if (*host++ != *word++) {
			return false;
		}
	}
	return numbered && strchr(",/?", *word) != NULL;
}

bool nodes_continue_in(const struct rlk_node_list *nodes, const char *word)
{
	if (!rlk_node_list_ends_in_group(nodes) || strncmp(word, "--node", 6) == 0) {
		return false;
	}
	if (nodes->unfinished || word[0] == ',' || strstr(word, "?voters=") != NULL ||
	    strstr(word, "sentinel_password=") != NULL) {
		return true;
	}
	const char *url = nodes->urls[nodes->count - 1], *hosts = find_hosts(url);
	if (strpbrk(hosts, "/?") != NULL) {
		return false;
	}
	/* In "user:12 34@host:port", the credentials pass for a host. */
	const char *at =
		strchr(url, '@') == NULL && strncmp(word, "--", 2) != 0 ? strchr(word, '@') : NULL;
	return (at != NULL && strpbrk(at, ":,") != NULL) || is_sibling(hosts, word);
}
