/* servers.c - starts, finds and stops the local server processes of `redlock cluster`.
 *
 * Each server has a subdirectory of the cluster's directory, named after its port, for its data,
 * log and pidfile. That is how a later call finds the servers again. */
#include "servers.h"

#include "../../lib/messages/escape.h"
#include "../tool.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* From asking a server to end until it is forced to. */
#define STOP_MS 5000
#define LOOK_MS 10

/* ---- Finding a server ------------------------------------------------------------------------ */

bool server_init(struct server *server, const char *cluster_dir, unsigned port)
{
	*server = (struct server){.port = port};
	int length = snprintf(server->dir, sizeof server->dir, "%s/%u", cluster_dir, port);
	return length > 0 && (size_t)length < sizeof server->dir - sizeof "/redis.pid";
}

static void file_in(const struct server *server, const char *name, char *path, size_t size)
{
	snprintf(path, size, "%s/%s", server->dir, name);
}

static pid_t read_pidfile(const struct server *server)
{
	char path[PATH_MAX + 16];
	int number = 0;
	file_in(server, "redis.pid", path, sizeof path);
	FILE *file = fopen(path, "re");
	if (file == NULL) {
		return 0;
	}
	if (fscanf(file, "%d", &number) != 1 || number <= 1) {
		number = 0;
	}
	fclose(file);
	return number;
}

/* The server sets its own process title: "redis-server 127.0.0.1:7301". */
static bool serves_port(const struct server *server, pid_t pid)
{
	char path[64];
	char title[512];
	char address[40];
	snprintf(path, sizeof path, "/proc/%d/cmdline", (int)pid);
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0) {
		return false;
	}
	ssize_t length = read(fd, title, sizeof title - 1);
	close(fd);
	for (ssize_t i = 0; i < length; i++) {
		title[i] = title[i] == '\0' ? ' ' : title[i];
	}
	title[length > 0 ? length : 0] = '\0';
	snprintf(address, sizeof address, " 127.0.0.1:%u", server->port);
	const char *found = strstr(title, address);
	return found != NULL && !isdigit((unsigned char)found[strlen(address)]);
}

static bool lives_here(const struct server *server, pid_t pid)
{
	char path[64];
	char cwd[PATH_MAX];
	char real[PATH_MAX];
	snprintf(path, sizeof path, "/proc/%d/cwd", (int)pid);
	ssize_t length = readlink(path, cwd, sizeof cwd - 1);
	if (length <= 0 || realpath(server->dir, real) == NULL) {
		return false;
	}
	cwd[length] = '\0';
	return strcmp(cwd, real) == 0;
}

pid_t server_pid(const struct server *server)
{
	pid_t pid = read_pidfile(server);
	return pid > 0 && serves_port(server, pid) && lives_here(server, pid) ? pid : 0;
}

bool server_port_free(const struct server *server)
{
	struct sockaddr_in address = {
		.sin_family = AF_INET,
		.sin_port = htons((uint16_t)server->port),
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK),
	};
	int yes = 1;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0) {
		return false;
	}
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
	bool bound = bind(fd, (struct sockaddr *)&address, sizeof address) == 0;
	bool listening = bound && listen(fd, 1) == 0;
	close(fd);
	return listening;
}

/* ---- Starting a server ----------------------------------------------------------------------- */

/* The server must not inherit the tool's streams: a reader of the tool's output would wait until
 * the server ends. */
static void let_go(int keep_fd)
{
	int null = open("/dev/null", O_RDWR);
	for (int fd = 0; fd < 3; fd++) {
		dup2(null, fd);
	}
	for (int fd = 3; fd < 1024; fd++) {
		if (fd != keep_fd) {
			close(fd);
		}
	}
	signal(SIGPIPE, SIG_DFL);
	signal(SIGTTOU, SIG_DFL);
	setsid();
}

static _Noreturn void become(const struct server *server, const char *program, const char *name,
			     int refusal_fd)
{
	char port[16];
	char pidfile[PATH_MAX + 16];
	char log[PATH_MAX + 16];
	snprintf(port, sizeof port, "%u", server->port);
	file_in(server, "redis.pid", pidfile, sizeof pidfile);
	file_in(server, "redis.log", log, sizeof log);
	const char *argv[] = {name,	   "--port",	    port,	 "--bind",
			      "127.0.0.1", "--dir",	    server->dir, "--pidfile",
			      pidfile,	   "--logfile",	    log,	 "--daemonize",
			      "no",	   "--save",	    "",		 "--appendonly",
			      "yes",	   "--appendfsync", "always",	 NULL};
	execvp(program, (char *const *)argv);
	int error = errno;
	ssize_t written = write(refusal_fd, &error, sizeof error);
	(void)written;
	_exit(127);
}

/* A server in a directory that was just made cannot have lost any lock. So its data file starts
 * with a record of a very old start, and its vote counts at once. The file has the format of
 * servers before version 7, which newer ones convert. */
static int seed(const struct server *server)
{
	static const char set[] = "*3\r\n$3\r\nSET\r\n$19\r\nredlock:incarnation\r\n"
				  "$8\r\nseed:1:1\r\n";
	char path[PATH_MAX + 16];
	file_in(server, "appendonly.aof", path, sizeof path);
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0) {
		return errno;
	}
	bool written = write(fd, set, sizeof set - 1) == (ssize_t)sizeof set - 1;
	return close(fd) == 0 && written ? 0 : EIO;
}

int server_launch(struct server *server, const char *program, const char *name)
{
	int refusal[2];
	int error = 0;
	if (mkdir(server->dir, 0700) == 0) {
		error = seed(server);
	} else if (errno != EEXIST) {
		error = errno;
	}
	if (error != 0) {
		return error;
	}
	if (pipe2(refusal, O_CLOEXEC) != 0) {
		return errno;
	}
	pid_t pid = fork();
	if (pid == 0) {
		let_go(refusal[1]);
		become(server, program, name, refusal[1]);
	}
	close(refusal[1]);
	if (pid < 0 || read(refusal[0], &error, sizeof error) != (ssize_t)sizeof error) {
		error = pid < 0 ? EAGAIN : 0;
	}
	close(refusal[0]);
	if (error == 0) {
		server->launched = pid;
	} else if (pid > 0) {
		waitpid(pid, NULL, 0);
	}
	return error;
}

bool server_failed(struct server *server)
{
	return server->launched > 0 && waitpid(server->launched, NULL, WNOHANG) == server->launched;
}

/* ---- Stopping a server ----------------------------------------------------------------------- */

/* A server that was just launched may not have its pidfile or title yet; and a server that ends
 * removes its pidfile long before it has let go of its port and its files. */
static bool running(const struct server *server, pid_t pid)
{
	if (server->launched == pid) {
		return waitpid(pid, NULL, WNOHANG) == 0;
	}
	struct process now = server->asked;
	return process_refresh(&now) && !now.exited;
}

pid_t server_ask_to_end(struct server *server)
{
	pid_t pid = server->launched > 0 ? server->launched : server_pid(server);
	process_read(&server->asked, pid);
	if (pid == 0 || !running(server, pid)) {
		return 0;
	}
	kill(pid, SIGTERM);
	/* A stopped server would never handle the signal. */
	kill(pid, SIGCONT);
	return pid;
}

void server_await_end(const struct server *server, pid_t pid)
{
	uint64_t force_at_ms = clock_ms() + STOP_MS;
	while (pid > 0 && running(server, pid)) {
		if (clock_ms() >= force_at_ms) {
			kill(pid, SIGKILL);
		}
		clock_sleep_ms(LOOK_MS);
	}
}

/* ---- All servers of the cluster -------------------------------------------------------------- */

static int choose_dir(struct servers *servers, const struct args *args)
{
	const char *runtime = getenv("XDG_RUNTIME_DIR");
	char real[PATH_MAX];
	int length;
	*servers = (struct servers){.lock_fd = -1};
	if (args->cluster.dir != NULL && args->cluster.dir[0] == '/') {
		length = snprintf(servers->dir, sizeof servers->dir, "%s", args->cluster.dir);
	} else if (args->cluster.dir != NULL) {
		const char *here = getcwd(real, sizeof real);
		length = snprintf(servers->dir, sizeof servers->dir, "%s/%s",
				  here != NULL ? here : ".", args->cluster.dir);
	} else {
		bool given = runtime != NULL && runtime[0] == '/';
		length = snprintf(servers->dir, sizeof servers->dir, "%s/redlock-cluster-%u",
				  given ? runtime : "/tmp", (unsigned)getuid());
	}
	if (length < 0 || (size_t)length >= sizeof servers->dir) {
		return out_usage("cluster", "--dir: the path is too long");
	}
	return 0;
}

static int add(struct servers *servers, unsigned port)
{
	if (servers->count == REDLOCK_NODES_MAX) {
		return 0;
	}
	if (!server_init(&servers->at[servers->count], servers->dir, port)) {
		return out_usage("cluster", "--dir: the path is too long");
	}
	servers->count++;
	return 0;
}

static int add_range(struct servers *servers, const struct args *args)
{
	unsigned first = args->cluster.port != 0 ? args->cluster.port : SERVERS_DEFAULT_PORT;
	unsigned count = args->cluster.nodes != 0 ? args->cluster.nodes : SERVERS_DEFAULT_COUNT;
	int code = 0;
	if (first + count - 1 > 65535) {
		return out_usage("cluster", "--port: no room for %u ports up to 65535", count);
	}
	for (unsigned i = 0; i < count && code == 0; i++) {
		code = add(servers, first + i);
	}
	return code;
}

static int compare_ports(const void *a, const void *b)
{
	const struct server *left = a;
	const struct server *right = b;
	return (left->port > right->port) - (left->port < right->port);
}

static int add_found(struct servers *servers)
{
	DIR *dir = opendir(servers->dir);
	struct dirent *entry;
	int code = 0;
	if (dir == NULL) {
		return 0;
	}
	while (code == 0 && (entry = readdir(dir)) != NULL) {
		uint64_t port = 0;
		if (rlk_whole_number(entry->d_name, 65535, &port) == NULL && port > 0) {
			code = add(servers, (unsigned)port);
		}
	}
	closedir(dir);
	qsort(servers->at, servers->count, sizeof *servers->at, compare_ports);
	return code;
}

int servers_choose(struct servers *servers, const struct args *args, bool existing)
{
	int code = choose_dir(servers, args);
	if (code != 0) {
		return code;
	}
	bool given = args->cluster.port != 0 || args->cluster.nodes != 0;
	return existing && !given ? add_found(servers) : add_range(servers, args);
}

/* Another user may have prepared a directory of this name in /tmp. */
static bool ours_alone(const char *dir)
{
	struct stat info;
	return lstat(dir, &info) == 0 && S_ISDIR(info.st_mode) && info.st_uid == getuid() &&
	       (info.st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

int servers_claim(struct servers *servers)
{
	char path[PATH_MAX + 8];
	if (mkdir(servers->dir, 0700) != 0 && errno != EEXIST) {
		const char *why = strerror(errno);
		out_error("cluster", "cannot create %s: %s; choose another directory with --dir",
			  rlk_path_shown(path, servers->dir), why);
		return CODE_NO_QUORUM;
	}
	if (!ours_alone(servers->dir)) {
		out_error("cluster",
			  "%s must be a directory that only you can write to; choose another with "
			  "--dir",
			  servers->dir);
		return CODE_NO_QUORUM;
	}
	snprintf(path, sizeof path, "%s/lock", servers->dir);
	servers->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (servers->lock_fd < 0 || flock(servers->lock_fd, LOCK_EX) != 0) {
		out_error("cluster", "cannot lock %s: %s", path, strerror(errno));
		servers_unclaim(servers);
		return CODE_NO_QUORUM;
	}
	return 0;
}

void servers_unclaim(struct servers *servers)
{
	if (servers->lock_fd >= 0) {
		close(servers->lock_fd);
		servers->lock_fd = -1;
	}
}

void servers_urls(const struct servers *servers, struct rlk_node_list *nodes)
{
	for (size_t i = 0; i < servers->count; i++) {
		char url[64];
		snprintf(url, sizeof url, "redis://127.0.0.1:%u", servers->at[i].port);
		rlk_node_list_add(nodes, url);
	}
}

/* Signal all servers before waiting for any. */
size_t servers_stop(struct servers *servers)
{
	pid_t pids[REDLOCK_NODES_MAX];
	size_t running = 0;
	for (size_t i = 0; i < servers->count; i++) {
		pids[i] = server_ask_to_end(&servers->at[i]);
		running += pids[i] > 0;
	}
	for (size_t i = 0; i < servers->count; i++) {
		server_await_end(&servers->at[i], pids[i]);
	}
	return running;
}
