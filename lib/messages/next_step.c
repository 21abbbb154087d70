/* next_step.c - what to do about the error of a node, for people who see it for the first time.
 *
 * Options have the names of the settings file here, which all languages and the command share. */
#include "next_step.h"

#include "append.h"
#include "unreachable.h"

#define SEE_GROUPS "; see docs/sentinel-and-cluster.md"
#define REACH_DIRECTLY "use a master whose INFO has a run_id, and that clients reach directly"
#define USE_CLUSTER                                                                                \
	"give all clients one redis+cluster:// URL in place of the Cluster's servers" SEE_GROUPS
#define USE_MASTER "list its master instead, or use a redis+sentinel:// or redis+cluster:// URL"
#define OR_ACCEPT                                                                                  \
	", or accept the risk of two holders with 'unseen-failovers = accept' in the settings or " \
	"options"

/* Offer no way to skip it. A client cannot know whether its servers are new, and after a loss of
 * data, an admission gives a lock two holders. */
#define WAIT "wait for the startup delay"

static const char *const steps[] = {
	[REDLOCK_NODE_ERROR_REFUSED] =
		"start the server there, or correct host and port in its URL",
	[REDLOCK_NODE_ERROR_NO_SOCKET] = "start the server there, or correct the path in its URL",
	[REDLOCK_NODE_ERROR_SOCKET_DENIED] =
		"give your user write access to the socket: see the server's unixsocketperm; "
		"for a TCP port, check this machine's SELinux or AppArmor policy",
	[REDLOCK_NODE_ERROR_NO_ROUTE] = "check that the host is up and reachable from this machine",
	[REDLOCK_NODE_ERROR_TOO_MANY_FILES] = "raise this program's limit on open files: ulimit -n",
	[REDLOCK_NODE_ERROR_RESOLVE] = "correct the host name in its URL, or check that this "
				       "machine reaches its DNS server",
	[REDLOCK_NODE_ERROR_CONNECTING] =
		"check that the host is up and that no firewall blocks it",
	[REDLOCK_NODE_ERROR_NO_ANSWER] =
		"check that the server is not stuck and that no firewall blocks it",
	[REDLOCK_NODE_ERROR_PROTOCOL] = "check that a Redis or Valkey server is there",
	[REDLOCK_NODE_ERROR_NO_TLS] = "write redis:// instead of rediss://, or give its TLS port",
	[REDLOCK_NODE_ERROR_TLS_VERSION] = "enable TLS 1.2 or newer in the server's tls-protocols",
	[REDLOCK_NODE_ERROR_CLIENT_CERT] =
		"set tls-cert and tls-key to a certificate that the server accepts and its key",
	[REDLOCK_NODE_ERROR_CERT_NAME] =
		"use one of the certificate's host names in its URL, or reissue it for this host",
	[REDLOCK_NODE_ERROR_CERT_AUTHORITY] = "set tls-ca to the certificate of its CA",
	[REDLOCK_NODE_ERROR_CERT_EXPIRED] = "renew the server's certificate",
	[REDLOCK_NODE_ERROR_CERT_NOT_YET] = "check the clocks of the server and of this machine",
	[REDLOCK_NODE_ERROR_NO_CREDENTIALS] =
		"fix the source of the credentials, which is read again for each connection",
	[REDLOCK_NODE_ERROR_PROTECTED_MODE] =
		"set a password on the server, and put it into its URL",
	[REDLOCK_NODE_ERROR_MAX_CLIENTS] =
		"raise maxclients on the server, or close other connections",
	[REDLOCK_NODE_ERROR_WRONGPASS] =
		"correct the user or password in its URL or credentials file",
	[REDLOCK_NODE_ERROR_BAD_PASSWORD] = "correct the password in its URL or credentials file",
	[REDLOCK_NODE_ERROR_NOAUTH] = "put its password into its URL: redis://:PASSWORD@HOST",
	[REDLOCK_NODE_ERROR_EXTRA_PASSWORD] = "leave the password out of its URL",
	[REDLOCK_NODE_ERROR_NOPERM] = "grant this permission to the user with ACL SETUSER",
	[REDLOCK_NODE_ERROR_NOPERM_KEY] =
		"grant its ACL user access to the key, or give all clients a key format with a "
		"prefix that the user may access, such as 'app:%s'",
	[REDLOCK_NODE_ERROR_NOPERM_INFO] = "grant +info to its ACL user" OR_ACCEPT,
	[REDLOCK_NODE_ERROR_NO_COMMAND] = "enable this command on the server: rename-command or "
					  "your provider may have disabled it",
	[REDLOCK_NODE_ERROR_NO_DATABASE] = "correct the database number at the end of its URL",
	[REDLOCK_NODE_ERROR_REPLICA] = USE_MASTER,
	[REDLOCK_NODE_ERROR_READONLY] = "it is a replica: " USE_MASTER,
	[REDLOCK_NODE_ERROR_NOT_MASTER] =
		"list a master that shares no data with other servers instead",
	[REDLOCK_NODE_ERROR_SENTINEL] = "list the Sentinels and the name of their master in one "
					"redis+sentinel:// URL" SEE_GROUPS,
	[REDLOCK_NODE_ERROR_GARNET] = "use Redis or Valkey",
	[REDLOCK_NODE_ERROR_DUPLICATE] =
		"list each server once, either by itself or through its group",
	[REDLOCK_NODE_ERROR_UNSEEN_FAILOVER] = REACH_DIRECTLY ", or accept unseen failovers",
	[REDLOCK_NODE_ERROR_NO_RUN_ID] = REACH_DIRECTLY,
	[REDLOCK_NODE_ERROR_UNCHECKED] = "connect to a server that answers INFO" OR_ACCEPT,
	[REDLOCK_NODE_ERROR_LOADING] = "wait until the server has loaded its data",
	[REDLOCK_NODE_ERROR_BUSY] =
		"wait; if it stays busy, run the KILL command that it names, or restart it",
	[REDLOCK_NODE_ERROR_MISCONF] =
		"it cannot write to its disk: free some space, or see its log",
	[REDLOCK_NODE_ERROR_OOM] = "its memory is full: raise maxmemory",
	[REDLOCK_NODE_ERROR_NOREPLICAS] =
		"it refuses writes without its replicas: bring them back or, if it never fails "
		"over to one, run CONFIG SET min-replicas-to-write 0",
	[REDLOCK_NODE_ERROR_CLUSTER] =
		"check the Cluster with 'redis-cli --cluster check', and " USE_CLUSTER,
	[REDLOCK_NODE_ERROR_CLUSTER_DB] = "leave the database number out of its URL",
	[REDLOCK_NODE_ERROR_CROSSSLOT] = USE_CLUSTER,
	[REDLOCK_NODE_ERROR_MOVED] = USE_CLUSTER,
	[REDLOCK_NODE_ERROR_WRONG_SHARD] = USE_CLUSTER,
	[REDLOCK_NODE_ERROR_NO_HASH_TAG] = USE_CLUSTER,
	[REDLOCK_NODE_ERROR_GUARD_NEW] = WAIT,
	[REDLOCK_NODE_ERROR_GUARD_RESTARTED] = WAIT,
	[REDLOCK_NODE_ERROR_GUARD_NO_RUN_ID] = WAIT,
	[REDLOCK_NODE_ERROR_GUARD_REMOTE] = WAIT,
	[REDLOCK_NODE_ERROR_GUARD_PARTIAL] = "make all nodes available, or " WAIT,
	[REDLOCK_NODE_ERROR_SHORT_TTL] =
		"use a longer TTL, which gives the servers more time to answer",
	[REDLOCK_NODE_ERROR_UNCONFIRMED] =
		"if a failover is under way, wait for it; otherwise run 'redlock status', which "
		"shows what each Sentinel or Cluster server answers, and what to do" SEE_GROUPS,
	[REDLOCK_NODE_ERROR_GROUP_SIZE] =
		"keep the locks on a smaller group, or on independent masters",
	[REDLOCK_NODE_ERROR_NOT_WITNESS] =
		"correct its URL: redis+sentinel://HOST,HOST,HOST/NAME lists Sentinels, "
		"redis+cluster://HOST servers of a Cluster, and redis://HOST any other server",
	[REDLOCK_NODE_ERROR_SENTINEL_AUTH] =
		"put the Sentinels' password at the end of its URL: ?sentinel_password=PASSWORD, "
		"and &sentinel_username=USER for an ACL user",
	[REDLOCK_NODE_ERROR_SLOT] = "wait for the failover or the migration to finish; if none is "
				    "under way, run 'redis-cli --cluster check'",
	[REDLOCK_NODE_ERROR_GUARD_TERM] = WAIT,
	[RLK_ANNOUNCED] =
		"if that server has failed, restart it or wait for the failover; otherwise make "
		"the group announce an address that this client can reach and, with TLS, a TLS "
		"port whose certificate covers the announced host (at an IP address, a host of the "
		"URL is enough)" SEE_GROUPS "#announced-addresses",
	[REDLOCK_NODE_ERROR_OTHER_GROUP] =
		"correct the URL in all clients, so that it leads only to servers of one "
		"group or, if it already does, restart this client" SEE_GROUPS
		"#a-server-of-another-group",
	[REDLOCK_NODE_ERROR_GUARD_EVICTED] =
		"wait; to prevent this, raise its maxmemory or keep the locks on a server with "
		"maxmemory-policy noeviction",
	[REDLOCK_NODE_ERROR_GUARD_FLUSHED] =
		"wait; to prevent this, keep the locks in a database that nothing flushes or "
		"replaces, and turn the restart guard off in tests",
	[REDLOCK_NODE_ERROR_HIDES_EVICTIONS] = "set its maxmemory-policy to noeviction" OR_ACCEPT,
	[REDLOCK_NODE_ERROR_UNSYNCED] = "run CONFIG SET appendonly yes, or restart it; see "
					"docs/operations.md#disable-persistence",
	[REDLOCK_NODE_ERROR_OTHER_DATA] =
		"give all clients a key format that keeps locks apart from other data, such as "
		"'lock:%s', or rename the lock",
};

const char *rlk_next_step(enum redlock_node_error code)
{
	return (unsigned)code < sizeof steps / sizeof steps[0] ? steps[code] : NULL;
}

/* NAT, a firewall or a certificate can hide healthy servers from one client. Removing those would
 * damage the group for all its users, so only the group's own verdict justifies that advice. */
void rlk_next_step_for_missing(char step[RLK_MISSING_STEP_MAX], bool is_sentinel, size_t missing,
			       size_t down, const char *down_ids)
{
	step[0] = '\0';
	if (missing > down) {
		rlk_append(step, RLK_MISSING_STEP_MAX,
			   "check that this client can connect and log in to the %zu that the "
			   "group does not report as down%s",
			   missing - down, down > 0 ? "; " : "");
	}
	if (down > 0) {
		rlk_append(step, RLK_MISSING_STEP_MAX,
			   "restart the %zu that the group reports as down or, if %s gone for good "
			   "and not merely cut off, run %s%s",
			   down, down == 1 ? "it is" : "they are",
			   is_sentinel
				   ? "SENTINEL RESET on the others, one at a time"
				   : "CLUSTER FORGET on all the others, for each of these IDs: ",
			   is_sentinel ? "" : down_ids);
	}
	rlk_append(step, RLK_MISSING_STEP_MAX, SEE_GROUPS "#%s",
		   down > 0 ? "remove-dead-witnesses" : "announced-addresses");
}
