/* servers.h - the local server processes of `redlock cluster`, and their directory. */
#ifndef CLI_CLUSTER_SERVERS_H
#define CLI_CLUSTER_SERVERS_H

#include "../args/args.h"
#include "../guardian/process.h"

#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

/* ---- One server ------------------------------------------------------------------------------ */

struct server {
	unsigned port;
	char dir[PATH_MAX];   /* Of its data, log and pidfile; absolute. */
	pid_t launched;	      /* Started by this process, or 0. */
	struct process asked; /* The process that was asked to end. */
};

/* The server of @port under the cluster's directory. False if that is too long. */
bool server_init(struct server *server, const char *cluster_dir, unsigned port);

/* Its process id, or 0 if it is not running. A process counts only if the
 * pidfile names it, it is serving this port and it lives in this directory:
 * process ids are given again. */
pid_t server_pid(const struct server *server);

/* Can a server listen on its port? */
bool server_port_free(const struct server *server);

/* Start @program, with @name as its argv[0]. Returns 0 or an errno. */
int server_launch(struct server *server, const char *program, const char *name);

/* Has a server that this process launched ended already? */
bool server_failed(struct server *server);

/* Ask the server to end; returns its process id, or 0 if it is not running. */
pid_t server_ask_to_end(struct server *server);
/* Wait until the server has ended; kill it if it does not. */
void server_await_end(const struct server *server, pid_t pid);

/* ---- All servers of the cluster -------------------------------------------------------------- */

#define SERVERS_DEFAULT_PORT 7301
#define SERVERS_DEFAULT_COUNT 5

struct servers {
	char dir[PATH_MAX];
	struct server at[REDLOCK_NODES_MAX];
	size_t count;
	int lock_fd; /* Held while servers are started or stopped. */
};

/* Choose the servers by --dir, --port and --nodes. Without the last two, these are the default
 * ports or, with @existing, the servers that have been started in the directory before. Reports
 * what is wrong, and returns 0 or an exit code. */
int servers_choose(struct servers *servers, const struct args *args, bool existing);

/* Make the directory, private to this user, and lock it. 0 or an exit code. */
int servers_claim(struct servers *servers);
void servers_unclaim(struct servers *servers);

/* Their URLs as --node options. */
void servers_urls(const struct servers *servers, struct rlk_node_list *nodes);

/* Stop the servers that run; returns their number. */
size_t servers_stop(struct servers *servers);

#endif
