/* next_step.c - what to do about the error of a node, for people who see it for the first time.
 *
 * Options have the names of the settings file here, which all languages and the command share. */
#include "next_step.h"

#define REACH_DIRECTLY "use a master whose INFO has a run_id, and that clients reach directly"
#define USE_CLUSTER                                                                                \
	"give all clients one redis+cluster:// URL in place of the Cluster's servers; see "        \
	"docs/deployments.md"
#define USE_MASTER "list its master instead, or use a redis+sentinel:// or redis+cluster:// URL"

/* Recommend only the command, which runs once. An option would stay in the program, and skip the
 * restart guard after a real loss of data too. */
#define WAIT "wait for the startup delay"
#define WAIT_OR_ADMIT                                                                              \
	WAIT ", or run 'redlock admit' if no lock was ever acquired with this list of nodes"

static const char *const steps[] = {
	[REDLOCK_NODE_ERROR_REFUSED] =
		"start the server there, or correct host and port in its URL",
	[REDLOCK_NODE_ERROR_NO_SOCKET] = "start the server there, or correct the path in its URL",
	[REDLOCK_NODE_ERROR_SOCKET_DENIED] =
		"give your user write access to the socket: see the server's unixsocketperm",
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
	[REDLOCK_NODE_ERROR_NOPERM_INFO] = "grant +info to its ACL user",
	[REDLOCK_NODE_ERROR_NO_COMMAND] = "enable this command on the server: rename-command or "
					  "your provider may have disabled it",
	[REDLOCK_NODE_ERROR_NO_DATABASE] = "correct the database number at the end of its URL",
	[REDLOCK_NODE_ERROR_REPLICA] = USE_MASTER,
	[REDLOCK_NODE_ERROR_READONLY] = "it is a replica: " USE_MASTER,
	[REDLOCK_NODE_ERROR_NOT_MASTER] =
		"list a master that shares no data with other servers instead",
	[REDLOCK_NODE_ERROR_SENTINEL] =
		"list at least three Sentinels and the name of their master in one "
		"redis+sentinel:// URL; see docs/deployments.md",
	[REDLOCK_NODE_ERROR_GARNET] = "use Redis or Valkey",
	[REDLOCK_NODE_ERROR_DUPLICATE] =
		"list each server once, either by itself or through its group",
	[REDLOCK_NODE_ERROR_UNSEEN_FAILOVER] = REACH_DIRECTLY ", or accept unseen failovers",
	[REDLOCK_NODE_ERROR_NO_RUN_ID] = REACH_DIRECTLY,
	[REDLOCK_NODE_ERROR_SCRIPT_INFO] =
		"use a server that allows it, or turn off node-may-change in all clients and "
		"accept that two may hold one lock after a failover",
	[REDLOCK_NODE_ERROR_LOADING] = "wait until the server has loaded its data",
	[REDLOCK_NODE_ERROR_BUSY] =
		"stop the running script with SCRIPT KILL, or restart the server",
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
	[REDLOCK_NODE_ERROR_GUARD_NEW] = WAIT_OR_ADMIT,
	[REDLOCK_NODE_ERROR_GUARD_RESTARTED] = WAIT_OR_ADMIT,
	[REDLOCK_NODE_ERROR_GUARD_NO_RUN_ID] = WAIT,
	[REDLOCK_NODE_ERROR_GUARD_REMOTE] = WAIT_OR_ADMIT,
	[REDLOCK_NODE_ERROR_GUARD_PARTIAL] = "make all nodes available, or " WAIT,
	[REDLOCK_NODE_ERROR_SHORT_TTL] =
		"use a longer TTL, which gives the servers more time to answer",
	[REDLOCK_NODE_ERROR_UNCONFIRMED] =
		"find the missing Sentinels or Cluster servers with 'redlock status', and make "
		"them reachable or remove those that are gone; see docs/deployments.md",
	[REDLOCK_NODE_ERROR_GROUP_SIZE] =
		"keep the locks on a smaller group, or on independent masters",
	[REDLOCK_NODE_ERROR_NOT_WITNESS] =
		"correct its URL: redis+sentinel://HOST,HOST,HOST/NAME lists Sentinels, "
		"redis+cluster://HOST servers of a Cluster, and redis://HOST any other server",
	[REDLOCK_NODE_ERROR_SENTINEL_AUTH] =
		"put the Sentinels' password at the end of its URL: ?sentinel_password=PASSWORD, "
		"and &sentinel_username=USER for an ACL user",
	[REDLOCK_NODE_ERROR_SLOT] = "wait for the failover or the migration to finish, or run "
				    "'redis-cli --cluster check'",
	[REDLOCK_NODE_ERROR_GUARD_TERM] = WAIT_OR_ADMIT,
};

const char *rlk_next_step(enum redlock_node_error code)
{
	return (unsigned)code < sizeof steps / sizeof steps[0] ? steps[code] : NULL;
}
