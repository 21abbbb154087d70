/* explain.c */
#include "explain.h"
#include "client.h"
#include <inttypes.h>
#include <redlock/redlock.h>
#include <stdio.h>
#include <string.h>

/* next_step.c - what to do about the error of a node, for people who see it for the first time.
 *
 * Options have the names of the settings file here, which all languages and the tool share. */

#define AUTHORITY "give the certificate of its authority: tls-ca"
#define LEAVE_OUT "leave the password out of its URL"
#define ONE_SHARD                                                                                  \
	"give all clients a key format with a hash tag, such as '{redlock}%s', and then list "     \
	"only the shard that MOVED names; see docs/deployments.md"
#define REACH_DIRECTLY "use a master whose INFO has a run_id, and that clients reach directly"
#define REPLICA "it is a replica: list its master instead"
#define RIGHT "give the user this right there: ACL SETUSER"
#define RUNS_ALONE "use a server that runs alone, with cluster-enabled no"
#define START "start the server there, or correct host and port in its URL"
#define WHICH_SERVER "check that a Redis or Valkey server is there"
#define WAY "check that the host is up, and this machine in its network"

/* The restart guard. A max-ttl of 10 s is the shortest that allows the default TTL. */
#define ONCE "wait. This happens once after a server starts or is first used, because "
#define SHORTEN ". For throw-away servers, set a short max-ttl, such as 10 s, in all clients"
#define ADMIT                                                                                      \
	". If no lock was ever acquired with this list of nodes, 'redlock admit' with the same "   \
	"options (in C, REDLOCK_GUARD_NEW) ends the wait"
#define MAY_HAVE_LOST "clients cannot rule out that it has lost locks"

struct rule {
	const char *said; /* Somewhere in the node's error. */
	const char *step;
};

/* What the library says: test/tree/check_next_steps.py finds each of these texts in its sources.
 * The first rule that fits counts: what is more special stands before what is more general. */
static const struct rule ours[] = {
	/* The name of a lock may be any word. */
	{"in use, as the lock", NULL},

	/* Sentinel and Cluster. A key format may have any words in it, too. */
	{"in this cluster, the key format",
	 "list only that shard of the cluster, and keep the key format; see docs/deployments.md"},
	{"a cluster needs a hash tag", "list only that shard of the cluster, and give all clients "
				       "the key format '{redlock}%s'; see docs/deployments.md"},
	{"is a Sentinel",
	 "list masters that share nothing instead, such as a separate Redis server "
	 "on each Sentinel machine; see docs/deployments.md"},

	/* What the server allows. */
	{"no credentials", "correct that: they are asked for again at each log-in"},
	{"lacks the right ~", "use the key format of the other clients, or allow its user the key"},
	{"lacks the right ", RIGHT},
	{"no right to INFO", "allow its user +info"},

	/* Which server it is, behind a proxy. */
	{"go unnoticed", REACH_DIRECTLY ", or accept unseen failovers"},
	{"told from another server", REACH_DIRECTLY},
	{"INFO in scripts",
	 "use a server that allows it; or set node-may-change for no client, and two of them may "
	 "hold one lock after a failover"},

	/* The restart guard. */
	{"a single remote server",
	 ONCE "a single remote server may have just replaced one that held locks" SHORTEN ADMIT},
	{"once all nodes are available",
	 "make all nodes available, or " ONCE
	 "a majority alone cannot show that no locks were lost" SHORTEN},
	{"restarted node, votes in", ONCE
	 "a server that has just started looks like one that crashed and lost its locks" SHORTEN
		 ADMIT},
	{"node, votes in", ONCE MAY_HAVE_LOST SHORTEN ADMIT},
	{"server, votes in", ONCE MAY_HAVE_LOST SHORTEN},

	/* How the server is. */
	{"is a replica", "list its master instead"},
	{"is not a master", "list a master that shares no data with other servers instead"},
	{"is Garnet", "use Redis or Valkey"},
	{"same server", "list each server once"},
	{"unexpected reply", WHICH_SERVER},

	/* The way there. */
	{"cannot resolve", "correct the host name in its URL"},
	{"no TLS on that port", "write redis:// instead of rediss://, or give its TLS port"},
	{"no TLS 1.2", "allow it there: tls-protocols"},
	{"certificate (tls_cert_file)",
	 "give a certificate that the server accepts, and its key: tls-cert, tls-key"},
	{"certificate is for", "write a name that the certificate has into its URL"},
	{"unknown CA", AUTHORITY},
	{"self-signed", AUTHORITY},
	{"no answer from DNS", "check that this machine reaches its DNS server"},
	{"no answer", "check that the server is not stuck, and no firewall in between"},
	{"not connected yet", "check that the host is up, and no firewall in between"},
};

/* What servers and systems say. Go and Node.js write the errors of the system with a small letter
 * at the beginning. */
static const struct rule theirs[] = {
	/* What the server allows. */
	{"protected mode", "set a password there, and put it into its URL"},
	{"max number of clients", "raise maxclients there, or close other connections"},
	{"WRONGPASS", "correct the user or password in its URL or credentials file"},
	{"invalid password", "correct the password in its URL or credentials file"},
	{"NOAUTH", "put its password into its URL: redis://:PASSWORD@HOST"},
	{"no password is set", LEAVE_OUT},
	{"without any password", LEAVE_OUT},
	{"NOPERM", RIGHT},

	/* How the server is. */
	{"READONLY", REPLICA},
	{"MASTERDOWN", REPLICA},
	{"LOADING", "it is reading its data: wait"},
	{"is busy running", "a script does not end there: SCRIPT KILL ends it, or a restart"},
	{"MISCONF", "it cannot write to its disk: make room there, or see its log"},
	{"OOM", "its memory is full: raise maxmemory"},
	{"NOREPLICAS", "it takes no writes without its replicas: bring them back; or, if none ever "
		       "takes over from it, CONFIG SET min-replicas-to-write 0"},

	/* What the server is. */
	{"not allowed in cluster mode", "leave the database number out of its URL"},
	{"DB index is out of range", "correct the database number at the end of its URL"},
	{"CROSSSLOT", "give all clients the key format '{redlock}%s'"},
	{"non local key", ONE_SHARD},
	{"MOVED ", ONE_SHARD},
	{"ASK ", RUNS_ALONE},
	{"TRYAGAIN", RUNS_ALONE},
	{"CLUSTERDOWN", RUNS_ALONE},
	{"cluster", RUNS_ALONE},
	{"unknown command", "allow this command there: is it disabled by rename-command, or by "
			    "the service?"},
	{"Protocol error", WHICH_SERVER},

	/* The way there. */
	{"Connection refused", START},
	{"connection refused", START},
	{"o such file", "start the server there, or correct the path in its URL"},
	{"ermission denied", "let your user write to the socket: unixsocketperm there"},
	{"unreachable", WAY},
	{"o route to host", WAY},
	{"has expired", "renew the certificate there"},
	{"not yet valid", "set the clocks of the server and of this machine right"},
	{"oo many open files", "allow this program more of them: ulimit -n"},
};

static const struct rule *find(const struct rule *rules, size_t count, const char *error)
{
	size_t i = 0;

	while (i < count && strstr(error, rules[i].said) == NULL) {
		i++;
	}
	return i < count ? &rules[i] : NULL;
}

const char *redlock_next_step(const char *error)
{
	const struct rule *rule;

	if (error == NULL) {
		return NULL;
	}
	rule = find(ours, sizeof ours / sizeof ours[0], error);
	if (rule == NULL) {
		rule = find(theirs, sizeof theirs / sizeof theirs[0], error);
	}
	return rule != NULL ? rule->step : NULL;
}

/* explain.c - what has happened to a lock, in words. */

#define SHOWN_MAX 100 /* Bytes of a name. */

/* No character of UTF-8 is cut in two. */
static size_t shown_len(const char *resource, size_t len)
{
	size_t shown = len < SHOWN_MAX ? len : SHOWN_MAX;

	while (shown < len && shown > 0 && ((unsigned char)resource[shown] & 0xc0) == 0x80) {
		shown--;
	}
	return shown;
}

/* How many bytes of a control character begin here? UTF-8 has some of two. */
static size_t control_len(const char *at, size_t left)
{
	unsigned char letter = (unsigned char)at[0];

	if (letter == 0xc2 && left > 1 && ((unsigned char)at[1] & 0xe0) == 0x80) {
		return 2;
	}
	return letter < ' ' || letter == 127;
}

/* A name may have any bytes: control characters are not for a terminal or a log. */
static void name(struct redlock_error *error, const char *resource, size_t len)
{
	size_t shown = shown_len(resource, len), i = 0, control;
	char *at = stpcpy(error->text, "lock '");

	while (i < shown) {
		control = control_len(resource + i, shown - i);
		*at++ = control > 0 ? '?' : resource[i];
		i += control > 0 ? control : 1;
	}
	strcpy(at, shown < len ? "...': " : "': ");
}

/* ---- The report ------------------------------------------------------------------------------ */

/* The node whose next step explains the restart guard: the one that waits longest. Or NULL. */
static const struct redlock_node_report *find_withheld(const struct redlock_report *report)
{
	const struct redlock_node_report *found = NULL;
	size_t i;

	for (i = 0; i < report->node_count; i++) {
		const struct redlock_node_report *node = &report->nodes[i];

		if (node->vote == REDLOCK_VOTE_WITHHELD &&
		    (found == NULL || node->remaining_ms > found->remaining_ms)) {
			found = node;
		}
	}
	return found;
}

/* Add the next step of @node as a whole or not at all, unless it is there already. The steps begin
 * at @start. Returns false if there is no room. */
static bool add_next_step(struct redlock_error *error, size_t start,
			  const struct redlock_node_report *node)
{
	const char *step = redlock_next_step(node->error);
	size_t len = strlen(error->text);
	bool ends = start > 0 && error->text[start - 1] == '.';
	const char *before = len > start ? "; " : ends ? " Next: " : ". Next: ";

	if (step == NULL || strstr(error->text + start, step) != NULL) {
		return true;
	}
	if (len + strlen(before) + strlen(step) >= sizeof error->text) {
		return false;
	}
	snprintf(error->text + len, sizeof error->text - len, "%s%s", before, step);
	return true;
}

/* Each step once, however many nodes need it. The restart guard comes last, since its explanation
 * has several sentences. Returns false if there is no room for that. */
static bool add_next_steps(struct redlock_error *error, const struct redlock_report *report)
{
	const struct redlock_node_report *withheld = find_withheld(report);
	size_t start = strlen(error->text), i;

	for (i = 0; i < report->node_count; i++) {
		if (report->nodes[i].vote != REDLOCK_VOTE_WITHHELD) {
			add_next_step(error, start, &report->nodes[i]);
		}
	}
	return withheld == NULL || add_next_step(error, start, withheld);
}

/* @only: if not NULL, the other nodes that are withheld are counted and not named. */
static void add_nodes(struct redlock_error *error, const struct redlock_report *report,
		      const struct redlock_node_report *only)
{
	size_t i, len, more = 0;

	for (i = 0; i < report->node_count; i++) {
		const struct redlock_node_report *node = &report->nodes[i];

		/* Skip nodes without a vote: a lock in the local queue asks none, and a decided
		 * round does not wait for the rest. */
		if (node->vote == REDLOCK_VOTE_GRANTED || node->vote == REDLOCK_VOTE_NONE) {
			continue;
		}
		if (only != NULL && node != only && node->vote == REDLOCK_VOTE_WITHHELD) {
			more++;
			continue;
		}
		len = strlen(error->text);
		snprintf(error->text + len, sizeof error->text - len, "; %s: %s%s%s", node->address,
			 redlock_vote_name(node->vote), node->error[0] != '\0' ? ": " : "",
			 node->error);
	}
	if (more > 0) {
		len = strlen(error->text);
		snprintf(error->text + len, sizeof error->text - len, "; %zu more withheld", more);
	}
}

void rlk_explain_nodes(struct redlock_error *error, const struct redlock_report *report)
{
	size_t start, len;

	if (error == NULL || report == NULL) {
		return;
	}
	start = strlen(error->text);
	add_nodes(error, report, NULL);
	if (error->status == REDLOCK_EMISMATCH && report->mismatch != NULL) {
		len = strlen(error->text);
		snprintf(error->text + len, sizeof error->text - len, ": %s", report->mismatch);
	}
	/* Else nothing needs to be mended: another client has the lock, or this one is closed. */
	if (error->status == REDLOCK_ENOQUORUM && !add_next_steps(error, report)) {
		error->text[start] = '\0';
		add_nodes(error, report, find_withheld(report));
		add_next_steps(error, report);
	}
}

/* With two lists, many nodes may agree, and yet too few of one list. A report that an older program
 * has made itself has no lists, and no nodes either. */
static void add_lists(struct redlock_error *error, const struct redlock_report *report)
{
	const struct redlock_list *lists;
	size_t len = strlen(error->text);

	if (report != NULL && report->node_count > 0 && report->list_count == 2) {
		lists = report->lists;
		snprintf(error->text + len, sizeof error->text - len,
			 " (old list: %zu of %zu, needs %zu; new list: %zu of %zu, needs %zu)",
			 lists[0].agree, lists[0].node_count, lists[0].quorum, lists[1].agree,
			 lists[1].node_count, lists[1].quorum);
	}
}

/* With early votes, the failure of a minority is enough, which needs an explanation. */
static void add_early(struct redlock_error *error, const struct redlock_report *report)
{
	size_t i, len = strlen(error->text);

	for (i = 0; report != NULL && report->node_count > 0 && i < report->list_count; i++) {
		if (report->lists[i].quorum > rlk_quorum((unsigned)report->lists[i].node_count)) {
			snprintf(error->text + len, sizeof error->text - len,
				 " (all nodes are needed until the restart guard is over)");
			return;
		}
	}
}

/* A report that an older program has made itself is shorter, and has no nodes. */
static int reason_of(const struct redlock_report *report)
{
	return report != NULL && report->node_count > 0 ? report->reason : 0;
}

int rlk_explain(struct redlock_error *error, const char *resource, size_t resource_len, int status,
		const struct redlock_report *report)
{
	size_t len;

	if (error == NULL) {
		return status;
	}
	error->status = status;
	error->text[0] = '\0';
	if (resource != NULL) {
		name(error, resource, resource_len);
	}
	len = strlen(error->text);
	if (status == 0 && report != NULL && report->validity_ms > 0) {
		snprintf(error->text + len, sizeof error->text - len, "held for %" PRIu64 " ms",
			 report->validity_ms);
	} else if (status == REDLOCK_ENOQUORUM && reason_of(report) == REDLOCK_EHELD) {
		snprintf(
			error->text + len, sizeof error->text - len,
			"another owner may have held the lock, but too few nodes could confirm it");
	} else if (status == 0 && reason_of(report) == REDLOCK_ELOST) {
		snprintf(error->text + len, sizeof error->text - len, "%s",
			 redlock_strerror(report->reason));
	} else {
		snprintf(error->text + len, sizeof error->text - len, "%s",
			 redlock_strerror(status));
	}
	if (status == REDLOCK_ENOQUORUM) {
		add_lists(error, report);
	}
	if (status == REDLOCK_ENOQUORUM || status == REDLOCK_EEXPIRED) {
		add_early(error, report);
	}
	rlk_explain_nodes(error, status != 0 ? report : NULL);
	return status;
}

const char *redlock_report_text(const struct redlock_report *report, int status,
				struct redlock_error *why)
{
	if (why == NULL) {
		return redlock_strerror(status);
	}
	if (report != NULL) {
		rlk_explain(why, report->resource, report->resource_len, status, report);
	} else {
		rlk_explain(why, NULL, 0, status, NULL);
	}
	return why->text;
}
