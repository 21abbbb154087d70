/* group_url.c - recognizes URLs that are meant for Sentinel or a Cluster, even invalid ones.
 *
 * The URL formats of other clients are rejected with advice on ours, because those clients disagree
 * on whose password precedes the '@', and on whether the path is a name or a database. */
#include "group_url.h"

#include <string.h>
#include <strings.h>

#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

#define USE_SENTINEL(scheme) "for Sentinel, write " scheme RLK_SENTINEL_FORM
#define USE_CLUSTER(scheme) "for a Cluster, write " scheme RLK_CLUSTER_FORM
#define USE_ANY(scheme)                                                                            \
	"expected " scheme                                                                         \
	":// in front of each node; " USE_SENTINEL(scheme) "; " USE_CLUSTER(scheme)
/* Following the advice must not turn TLS off. */
#define ADVICE(text, part, use) (wants_tls(text) ? part use("rediss") : part use("redis"))

/* Finds @word case-insensitively, if it begins within the first @length bytes. */
static const char *find(const char *text, size_t length, const char *word)
{
	for (size_t i = 0; i < length; i++) {
		if (strncasecmp(text + i, word, strlen(word)) == 0) {
			return text + i;
		}
	}
	return NULL;
}

size_t rlk_group_scheme(const char *text)
{
	size_t length = strspn(text, LETTERS) > 0 ? strspn(text, LETTERS "+-_") : 0;
	/* JSON may escape the slashes. */
	if (strncmp(text + length, "://", 3) != 0 && strncmp(text + length, ":\\/\\/", 5) != 0) {
		return 0;
	}
	return find(text, length, "sentinel") != NULL || find(text, length, "cluster") != NULL
		       ? length
		       : 0;
}

bool rlk_group_url_is_open(const char *url)
{
	size_t scheme = rlk_group_scheme(url);
	return scheme > 0 &&
	       (strpbrk(url + scheme + 3, "/?") == NULL || strstr(url, "?sentinel_") != NULL);
}

const char *rlk_password_parameter(const char *text)
{
	static const char name[] = "password=";
	const char *at = find(text, strlen(text), name);
	return at != NULL ? at + strlen(name) : NULL;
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

bool rlk_group_url_continues_in(const char *url, const char *word)
{
	const char *hosts = url + rlk_group_scheme(url) + strlen("://"), *at = strchr(hosts, '@');

	if (word[0] == ',' || strstr(word, "?voters=") != NULL ||
	    strstr(word, "sentinel_password=") != NULL) {
		return true;
	}
	if (strpbrk(hosts, "/?") != NULL) {
		return false;
	}
	if (at != NULL) {
		return is_sibling(strrchr(at, '@') + 1, word);
	}
	/* In "user:12 34@host:port", the credentials pass for a host. */
	at = strncmp(word, "--", 2) != 0 ? strchr(word, '@') : NULL;
	return (at != NULL && strpbrk(at, ":,") != NULL) || is_sibling(hosts, word);
}

/* ---- The URL formats of other clients -------------------------------------------------------- */

/* Returns true if a parameter in @text begins with a string of the NULL-terminated array
 * @starts. */
static bool has_parameter(const char *text, const char *const *starts)
{
	while ((text = strpbrk(text, "?&,;")) != NULL) {
		text++;
		for (size_t i = 0; starts[i] != NULL; i++) {
			if (find(text, 1, starts[i]) != NULL) {
				return true;
			}
		}
	}
	return false;
}

static bool wants_tls(const char *text)
{
	static const char *const parameters[] = {"ssl=true", "tls=true", NULL};
	static const char *const words[] = {"rediss", "valkeys", "sentinels:", "ssl", "tls"};
	for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
		if (strstr(text, "://") != NULL &&
		    find(text, strcspn(text, ":"), words[i]) != NULL) {
			return true;
		}
	}
	return has_parameter(text, parameters);
}

const char *rlk_advice_for_scheme(const char *text)
{
	size_t length = rlk_group_scheme(text);
	if (find(text, length, "sentinel") != NULL) {
		return ADVICE(text, "scheme: ", USE_SENTINEL);
	}
	return length > 0 ? ADVICE(text, "scheme: ", USE_CLUSTER) : NULL;
}

const char *rlk_advice_for_parameter(const char *text)
{
	static const char *const sentinel[] = {
		"master=",	     "master_name=",	     "masterName=",	   "master_set=",
		"sentinelMasterId=", "sentinelServiceName=", "serviceName=",	   "service_name=",
		"redis_sentinel=",   "sentinel_username=",   "sentinel_password=", NULL};
	static const char *const cluster[] = {
		"addr=", "node=", "cluster=", "redis_cluster=", "voters=", NULL};
	if (has_parameter(text, sentinel)) {
		return ADVICE(text, "query: ", USE_SENTINEL);
	}
	return has_parameter(text, cluster) ? ADVICE(text, "query: ", USE_CLUSTER) : NULL;
}

const char *rlk_advice_for_hosts(const char *text)
{
	return ADVICE(text, "", USE_ANY);
}
