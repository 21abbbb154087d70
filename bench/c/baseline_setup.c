/* baseline_setup.c - all that happens before the clock starts: connections, and requests with
 * blanks in them. */
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "../../lib/parse/url.h"
#include "baseline.h"

#define PATIENCE_S 5
#define LINE_MAX_LEN 128

/* ---- Requests -------------------------------------------------------------------------------- */

void baseline_key(char key[BASELINE_KEY_MAX], const struct plan *plan, const char *name)
{
	const char *format;

	/* baseline_obstacle() has checked the length, and the library the format. */
	for (format = plan->settings->key_format; *format != '\0'; format++) {
		if (*format == '%' && *++format == 's') {
			key = stpcpy(key, name);
		} else {
			*key++ = *format;
		}
	}
	*key = '\0';
}

/* Returns the length of the command, or 0 if it does not fit. */
static size_t encode(char *bytes, size_t size, const char *const *args, size_t count)
{
	size_t len = (size_t)snprintf(bytes, size, "*%zu\r\n", count);
	size_t i;

	for (i = 0; i < count && len < size; i++) {
		len += (size_t)snprintf(bytes + len, size - len, "$%zu\r\n%s\r\n", strlen(args[i]),
					args[i]);
	}
	return len < size ? len : 0;
}

void baseline_template_build(struct baseline_template *template, const char *const *args,
			     size_t count)
{
	const char *digits;

	template->len = encode(template->bytes, sizeof(template->bytes), args, count);
	digits = strstr(template->bytes, ":0000000");
	template->digits_at = digits ? (size_t)(digits + 1 - template->bytes) : 0;
}

void baseline_template_leave_token(struct baseline_template *template, const char *token)
{
	template->token_at = (size_t)(strstr(template->bytes, token) - template->bytes);
}

static void add_command(struct baseline_check *check, const char *const *args, size_t count)
{
	struct baseline_template *request = &check->request;

	request->len += encode(request->bytes + request->len, sizeof(request->bytes) - request->len,
			       args, count);
	check->replies++;
}

void baseline_check_build(struct baseline_check *check, const struct plan *plan)
{
	static const char *const info[] = {"INFO", "replication", "stats"};
	static const char *const stats[] = {"INFO", "stats"};
	static const char *const config[] = {"CONFIG", "GET", "appendonly", "appendfsync",
					     "no-appendfsync-on-rewrite"};
	static const char *const old_config[] = {"CONFIG", "GET", "*append*"};
	char key[BASELINE_KEY_MAX];
	const char *get[] = {"GET", key};
	bool is_old = plan->major < 7;

	add_command(check, info, is_old ? 2 : 3);
	if (is_old) {
		add_command(check, stats, 2);
	}
	if (plan->durable) {
		add_command(check, is_old ? old_config : config, is_old ? 3 : 5);
	}
	baseline_key(key, plan, "redlock:incarnation");
	add_command(check, get, 2);
}

void baseline_draw_token(uint64_t *random, char token[BASELINE_TOKEN_LEN])
{
	size_t i;

	for (i = 0; i < BASELINE_TOKEN_LEN; i++) {
		if (i % 16 == 0) {
			*random = *random * UINT64_C(6364136223846793005) + 1;
		}
		token[i] = "0123456789abcdef"[*random >> (60 - i % 16 * 4) & 15];
	}
}

/* ---- What the baseline supports -----------------------------------------------------------------
 */

const char *baseline_obstacle(const struct plan *plan)
{
	struct rlk_url url;
	size_t i;

	if (plan->settings->credentials_file) {
		return "it does not read credentials files";
	}
	if (strlen(plan->settings->key_format) > BASELINE_KEY_MAX - RESOURCE_NAME_MAX) {
		return "the key format is too long for it";
	}
	for (i = 0; i < plan->node_count; i++) {
		if (strcmp(plan->urls[i], "|") == 0) {
			return "it does not support two lists of nodes";
		}
		if (rlk_url_parse(&url, plan->urls[i]) != NULL) {
			return "a URL is not valid";
		}
		if (url.group != RLK_URL_SERVER) {
			return "it does not support Sentinel or Cluster URLs";
		}
		if (url.kind == RLK_URL_TLS) {
			return "it does not support TLS";
		}
	}
	return NULL;
}

bool baseline_is_plain(const struct plan *plan)
{
	bool plain = !baseline_obstacle(plan) && strcmp(plan->settings->key_format, "%s") == 0;
	struct rlk_url url;
	size_t i;

	for (i = 0; plain && i < plan->node_count; i++) {
		rlk_url_parse(&url, plan->urls[i]);
		plain = url.kind == RLK_URL_TCP && url.db == 0 && url.password[0] == '\0';
	}
	return plain;
}

/* ---- Connections ----------------------------------------------------------------------------- */

static int connect_to(const struct sockaddr *address, socklen_t len)
{
	struct timeval patience = {.tv_sec = PATIENCE_S};
	int fd = socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	int yes = 1;

	if (fd < 0) {
		return -1;
	}
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience));
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
	if (connect(fd, address, len) != 0) {
		close(fd);
		return -1;
	}
	return fd;
}

static int open_socket(const struct rlk_url *url)
{
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct sockaddr_un local = {.sun_family = AF_UNIX};
	struct addrinfo *found;
	struct addrinfo *each;
	char port[8];
	int fd = -1;

	if (url->kind == RLK_URL_UNIX) {
		snprintf(local.sun_path, sizeof(local.sun_path), "%s", url->path);
		return connect_to((struct sockaddr *)&local, sizeof(local));
	}
	snprintf(port, sizeof(port), "%u", url->port);
	if (getaddrinfo(url->host, port, &hints, &found) != 0) {
		return -1;
	}
	for (each = found; each && fd < 0; each = each->ai_next) {
		fd = connect_to(each->ai_addr, each->ai_addrlen);
	}
	freeaddrinfo(found);
	return fd;
}

/* Send a command, and read a reply of one line. Returns false if there is none, or it is an error.
 * The error's text is never shown, because a server may quote the arguments of AUTH in it. */
static bool call(int fd, const char *const *args, size_t count, char reply[LINE_MAX_LEN])
{
	char request[2 * RLK_SECRET_MAX + BASELINE_REQUEST_MAX];
	size_t len = encode(request, sizeof(request), args, count);
	char byte = '\0';

	if (len == 0 || send(fd, request, len, MSG_NOSIGNAL) != (ssize_t)len) {
		return false;
	}
	for (len = 0; len < LINE_MAX_LEN - 1 && byte != '\n'; len++) {
		if (recv(fd, &byte, 1, 0) != 1) {
			return false;
		}
		reply[len] = byte;
	}
	reply[len] = '\0';
	return byte == '\n' && reply[0] != '-';
}

/* Returns NULL, or what failed. */
static const char *log_in(int fd, const struct rlk_url *url)
{
	char reply[LINE_MAX_LEN];
	char db[16];
	bool has_user = url->user[0] != '\0';
	const char *auth[] = {"AUTH", has_user ? url->user : url->password, url->password};
	const char *select_db[] = {"SELECT", db};

	snprintf(db, sizeof(db), "%u", url->db);
	if (url->password[0] != '\0' && !call(fd, auth, has_user ? 3 : 2, reply)) {
		return "log in to";
	}
	return url->db == 0 || call(fd, select_db, 2, reply) ? NULL : "select the database on";
}

/* With EVAL, since the library's ACL user need not have permission for SCRIPT LOAD. The script
 * changes nothing when the owner token does not match. */
static bool load_script(int fd, const struct plan *plan, const char *script,
			char sha[BASELINE_SHA_LEN + 1])
{
	char reply[LINE_MAX_LEN];
	char key[BASELINE_KEY_MAX];
	const char *run[] = {"EVAL", script, "1", key, "no owner"};
	const char *digest[] = {"EVAL", "return {ok = redis.sha1hex(ARGV[1])}", "0", script};

	baseline_key(key, plan, "bench:unused");
	if (!call(fd, run, 5, reply) || !call(fd, digest, 4, reply)) {
		return false;
	}
	snprintf(sha, BASELINE_SHA_LEN + 1, "%.*s", BASELINE_SHA_LEN, reply + 1);
	return true;
}

int baseline_connect(const struct plan *plan, size_t node, const char *script,
		     char sha[BASELINE_SHA_LEN + 1], char *why, size_t why_len)
{
	struct rlk_url url;
	const char *failed;
	int fd;

	rlk_url_parse(&url, plan->urls[node]);
	fd = open_socket(&url);
	failed = fd < 0 ? "connect to" : log_in(fd, &url);
	if (!failed && script && !load_script(fd, plan, script, sha)) {
		failed = "run scripts on";
	}
	if (!failed) {
		return fd;
	}
	snprintf(why, why_len, "it cannot %s %s", failed, url.address);
	if (fd >= 0) {
		close(fd);
	}
	return -1;
}
