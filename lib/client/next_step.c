/* next_step.c - what to do about the error of a node, for people who see it for the first time.
 *
 * Options have the names of the settings file here, which all languages and the tool share. */
#include <redlock/redlock.h>
#include <string.h>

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

/* What the library says: test/tree/check_next_steps.py finds each of these texts in its sources. The
 * first rule that fits counts: what is more special stands before what is more general. */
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
