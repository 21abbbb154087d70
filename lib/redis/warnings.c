/* warnings.c - warns of servers and other clients that may give a lock two holders, of keys
 * that may not be locks, and of TLS files that cannot be reloaded.
 *
 * Every language writes these lines to its log as they are, so they name no option of C and no flag
 * of the command, except for a TLS file, which each platform names in its own way.
 * mismatch_rules.c has the words about other clients. */
#include "warnings.h"

#include <stdio.h>
#include <string.h>

#include "../text/digest.h"
#include "../text/eviction.h"
#include "../text/other_type.h"
#include "../text/tls_warning.h"
#include "link.h"
#include "server_error.h"
#include "server_info.h"

#define PREFIX "warning: "
#define TEXT_MAX 1024

static bool is_new(struct rlk_warnings *warnings, uint64_t cause)
{
	unsigned i = 0;

	while (i < warnings->count && warnings->causes[i] != cause) {
		i++;
	}
	if (i < warnings->count || i == RLK_WARNINGS_MAX) {
		return false;
	}
	warnings->causes[warnings->count++] = cause;
	return true;
}

void rlk_warn_once(struct rlk_links *all, uint64_t cause, const char *line, size_t len)
{
	const struct rlk_cluster *cluster = all->cluster;
	char traced[sizeof PREFIX + TEXT_MAX], *at;

	if (!is_new(&all->warnings, cause)) {
		return;
	}
	snprintf(traced, sizeof traced, PREFIX "%.*s", (int)len, line);
	for (at = traced; *at != '\0'; at++) {
		if (*at < ' ' || *at > '~') {
			*at = '?';
		}
	}
	if (all->warnings.queue != NULL) {
		all->warnings.queue(traced + strlen(PREFIX), all->warnings.data);
	}
	if (cluster->ports->trace != NULL) { /* rlk_trace() would cut the line. */
		cluster->ports->trace(cluster->world, traced);
	}
}

/* ---- Servers --------------------------------------------------------------------------------- */

enum danger { EVICTION, UNSEEN_FAILOVER };

static void warn(struct rlk_link *link, enum danger danger, const char *line)
{
	const char *address = link->url.address;

	rlk_warn_once(link->all, rlk_digest(address, strlen(address)) + danger, line, strlen(line));
}

static void warn_of_eviction(struct rlk_link *link)
{
	char line[TEXT_MAX], policy[RLK_WORD_MAX];

	rlk_server_text(link, policy, sizeof policy, link->server.eviction,
			strlen(link->server.eviction));
	snprintf(line, sizeof line,
		 "%s may evict locks when its memory is full (maxmemory-policy %s), and then two "
		 "clients may hold one lock. Next: set its maxmemory-policy to noeviction",
		 link->url.address, policy);
	warn(link, EVICTION, line);
}

static void warn_of_failovers(struct rlk_link *link, const char *why)
{
	bool denied = rlk_server_info_unseen_code(link, REDLOCK_NODE_ERROR_NONE) ==
		      REDLOCK_NODE_ERROR_NOPERM_INFO;
	char line[TEXT_MAX];

	snprintf(line, sizeof line,
		 "%s: its %s may go unnoticed: %s. After one, two clients may hold one lock. Next: "
		 "%s, or accept the risk with 'unseen-failovers = accept' in the settings file",
		 link->url.address, rlk_server_info_unnoticed(link), why,
		 denied ? "grant +info to its ACL user" : "use a server whose INFO has a run_id");
	warn(link, UNSEEN_FAILOVER, line);
}

static void set_bit(uint32_t *nodes, const struct rlk_link *link, bool set)
{
	uint32_t bit = UINT32_C(1) << link->node->index;

	*nodes = set ? *nodes | bit : *nodes & ~bit;
}

void rlk_warn_of_server(struct rlk_link *link)
{
	bool votes = !rlk_login_is_excluded(&link->login);
	bool evicts = votes && rlk_policy_evicts(link->server.eviction);
	const char *unseen = votes ? rlk_server_info_unseen(link) : NULL;

	set_bit(&link->all->evicting_nodes, link, evicts);
	set_bit(&link->all->unseen_failovers, link, unseen != NULL);
	if (evicts) {
		warn_of_eviction(link);
	}
	if (unseen != NULL && link->all->warnings.accepts_unseen) {
		rlk_trace(link->all->cluster, "node %u: its %s may go unnoticed: %s",
			  link->node->index + 1, rlk_server_info_unnoticed(link), unseen);
	} else if (unseen != NULL) {
		warn_of_failovers(link, unseen);
	}
}

/* ---- Keys ------------------------------------------------------------------------------------ */

/* A program may use any number of names, and must still get the warnings about servers. */
#define KEYS_MAX 16

void rlk_warn_of_type(struct rlk_link *link, const char *key, size_t key_len, const char *type)
{
	struct rlk_warnings *warnings = &link->all->warnings;
	char line[TEXT_MAX], shown[RLK_KEY_SHOWN_MAX + 1], word[RLK_WORD_MAX] = "";
	unsigned before = warnings->count;
	bool known = type[0] != '\0';

	if (warnings->key_count == KEYS_MAX) {
		return;
	}
	key_len = key_len < RLK_KEY_SHOWN_MAX ? key_len : RLK_KEY_SHOWN_MAX;
	rlk_server_text(link, shown, sizeof shown, key, key_len);
	if (known) {
		rlk_server_text(link, word, sizeof word, type, strlen(type));
	}
	snprintf(line, sizeof line,
		 RLK_WARNING_OTHER_TYPE
		 "%s' %s%s and expires, so it is treated as a lock that another library holds%s",
		 shown, known ? "has the type " : "is not a string", word,
		 known ? "" : " (to see its type, grant +type to the ACL user)");
	/* The complement keeps a key apart from a server with the same name. */
	rlk_warn_once(link->all, ~rlk_digest(key, key_len), line, strlen(line));
	warnings->key_count += warnings->count - before;
}

/* ---- TLS files ------------------------------------------------------------------------------- */

/* Files may be renewed any number of times, so these warnings have a limit of their own, too. */
#define TLS_FAILURES_MAX 32

void rlk_warn_of_tls_files(struct rlk_links *all, const char *why)
{
	struct rlk_warnings *warnings = &all->warnings;
	unsigned before = warnings->count;
	char line[TEXT_MAX];

	if (warnings->tls_count == TLS_FAILURES_MAX) {
		return;
	}
	snprintf(line, sizeof line, RLK_WARNING_TLS_FILES "%s", why);
	rlk_warn_once(all, rlk_digest(line, strlen(line)) + warnings->tls_reloads, line,
		      strlen(line));
	warnings->tls_count += warnings->count - before;
}
