/* baseline_io.c - one socket to each node: requests are gathered while a loop turn lasts, sent with
 * one send(), and the answers are told in the order of the requests. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "baseline.h"

#define READ_MAX 65536
#define CHECK_EVERY 256 /* As in lib/core/guard/check.h. */

const char baseline_delete_script[] =
	"if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('del',KEYS[1]) end return 0";
/* The library's, for a lock without a queue. */
const char baseline_release_script[] =
	"local key = KEYS[1]\n"
	"local owner = redis.call('GET', key)\n"
	"local line, done = key .. ':line', owner == ARGV[1] and redis.call('DEL', key) or 0\n"
	"if done == 0 and not ARGV[2] then return owner and 0 or -1 end\n"
	"if redis.pcall('PTTL', line) == -2 then return done end\n";

static void *grown(void *block, size_t size)
{
	block = realloc(block, size);
	if (!block) {
		fputs("out of memory for the baseline client\n", stderr);
		abort();
	}
	return block;
}

/* ---- Asking ---------------------------------------------------------------------------------- */

static void expect(struct baseline_conn *conn, struct baseline_due due)
{
	uint32_t size = conn->due_size;
	uint32_t i;

	if (conn->due_count == size) {
		conn->due_size = size ? size * 2 : 1024;
		conn->due = grown(conn->due, conn->due_size * sizeof(*conn->due));
		/* What had gone round the end of the ring comes behind it. */
		for (i = 0; i < conn->due_first; i++) {
			conn->due[size + i] = conn->due[i];
		}
	}
	conn->due[(conn->due_first + conn->due_count++) & (conn->due_size - 1)] = due;
}

static void append(struct baseline_conn *conn, const struct baseline_template *request,
		   const struct baseline_blanks *blanks, struct baseline_due due)
{
	char *at;

	if (conn->out_len + request->len > conn->out_size) {
		conn->out_size = conn->out_size ? conn->out_size * 2 : 4096;
		conn->out = grown(conn->out, conn->out_size);
	}
	at = conn->out + conn->out_len;
	memcpy(at, request->bytes, request->len);
	if (request->digits_at > 0) {
		memcpy(at + request->digits_at, blanks->digits, BASELINE_DIGITS);
	}
	if (request->token_at > 0) {
		memcpy(at + request->token_at, blanks->token, BASELINE_TOKEN_LEN);
	}
	conn->out_len += request->len;
	expect(conn, due);
}

static void ask_for_check(struct baseline_conn *conn)
{
	conn->votes = 0;
	append(conn, &conn->check->request, NULL, (struct baseline_due){.is_check = true});
}

bool baseline_conn_ask(struct baseline_conn *conn, const struct baseline_template *request,
		       const struct baseline_blanks *blanks, struct baseline_due due)
{
	if (conn->fd < 0) {
		return false;
	}
	append(conn, request, blanks, due);
	if (due.is_vote && conn->check->replies > 0 && ++conn->votes == CHECK_EVERY) {
		ask_for_check(conn);
	}
	return true;
}

/* ---- Sending --------------------------------------------------------------------------------- */

static void watch(struct baseline_conns *conns, struct baseline_conn *conn, bool room)
{
	struct epoll_event event = {.events = EPOLLIN | (room ? (unsigned)EPOLLOUT : 0),
				    .data.ptr = conn};

	if (room != conn->wants_room) {
		conn->wants_room = room;
		epoll_ctl(conns->epoll, EPOLL_CTL_MOD, conn->fd, &event);
	}
}

static void send_some(struct baseline_conns *conns, struct baseline_conn *conn)
{
	ssize_t sent = send(conn->fd, conn->out + conn->out_sent, conn->out_len - conn->out_sent,
			    MSG_NOSIGNAL | MSG_DONTWAIT);

	if (sent > 0) {
		conn->out_sent += (size_t)sent;
	}
	if (conn->out_sent == conn->out_len) {
		conn->out_sent = conn->out_len = 0;
	}
	watch(conns, conn, conn->out_len > 0);
}

void baseline_conns_flush(struct baseline_conns *conns)
{
	size_t i;

	for (i = 0; i < conns->count; i++) {
		struct baseline_conn *conn = &conns->all[i];

		if (conn->fd >= 0 && conn->votes > 0) {
			ask_for_check(conn);
		}
		if (conn->fd >= 0 && conn->out_len > 0 && !conn->wants_room) {
			send_some(conns, conn);
		}
	}
}

/* ---- Answers --------------------------------------------------------------------------------- */

static void hand_out(struct baseline_conns *conns, struct baseline_conn *conn)
{
	struct baseline_due due = conn->due[conn->due_first];

	conn->due_first = (conn->due_first + 1) & (conn->due_size - 1);
	conn->due_count--;
	if (!due.is_check) {
		conns->answered(conns->owner, due, due.yes && conn->fd >= 0);
	}
}

static void break_off(struct baseline_conns *conns, struct baseline_conn *conn)
{
	close(conn->fd);
	conn->fd = -1;
	while (conn->due_count > 0) {
		hand_out(conns, conn);
	}
}

/* A request is answered by one line: +OK or +PONG, $-1 (held), :1 (deleted), :0 or -ERR. The
 * replies to a check are only counted. */
static void take_line(struct baseline_conns *conns, struct baseline_conn *conn)
{
	struct baseline_due *due =
		&conn->due[(conn->due_first + conn->held) & (conn->due_size - 1)];
	const char *line = conn->line;

	if (due->is_check) {
		conn->replies += 1 - (line[0] == '*' ? (int)strtol(line + 1, NULL, 10) : 0);
		conn->skip = line[0] == '$' && line[1] != '-' ? strtoul(line + 1, NULL, 10) + 2 : 0;
		if (conn->replies < conns->check.replies) {
			return;
		}
		conn->replies = 0;
	}
	due->yes = line[0] == '+' || (line[0] == ':' && line[1] == '1');
	conn->held++;
	if (due->is_check || conns->check.replies == 0 || (conn->held == 1 && !due->is_vote)) {
		for (; conn->held > 0; conn->held--) {
			hand_out(conns, conn);
		}
	}
}

static void take_bytes(struct baseline_conns *conns, struct baseline_conn *conn, const char *at,
		       const char *end)
{
	while (at < end) {
		size_t skipped = conn->skip < (size_t)(end - at) ? conn->skip : (size_t)(end - at);

		conn->skip -= skipped;
		for (at += skipped; at < end && *at != '\n'; at++) {
			conn->line[conn->line_len] = *at;
			conn->line_len += conn->line_len < sizeof(conn->line) - 2;
		}
		if (at < end) {
			at++;
			conn->line_len = 0;
			if (conn->due_count > conn->held) {
				take_line(conns, conn);
			}
		}
	}
}

static void read_some(struct baseline_conns *conns, struct baseline_conn *conn)
{
	static char bytes[READ_MAX];
	ssize_t len = recv(conn->fd, bytes, sizeof(bytes), MSG_DONTWAIT);

	if (len > 0) {
		take_bytes(conns, conn, bytes, bytes + len);
	} else if (len == 0 || (errno != EAGAIN && errno != EINTR)) {
		break_off(conns, conn);
	}
}

bool baseline_conns_turn(struct baseline_conns *conns, int patience_ms)
{
	struct epoll_event events[NODES_MAX + 1];
	int ready = epoll_wait(conns->epoll, events, NODES_MAX + 1, patience_ms);
	int i;

	for (i = 0; i < ready; i++) {
		struct baseline_conn *conn = events[i].data.ptr;

		if (!conn) {
			continue; /* An alarm of the owner's. */
		}
		if (conn->fd >= 0 && (events[i].events & EPOLLOUT)) {
			send_some(conns, conn);
		}
		if (conn->fd >= 0 && (events[i].events & ~(unsigned)EPOLLOUT)) {
			read_some(conns, conn);
		}
	}
	return ready != 0;
}

uint64_t baseline_conns_owed(const struct baseline_conns *conns)
{
	uint64_t owed = 0;
	size_t i;

	for (i = 0; i < conns->count; i++) {
		owed += conns->all[i].due_count;
	}
	return owed;
}

/* ---- Life ------------------------------------------------------------------------------------ */

bool baseline_conns_open(struct baseline_conns *conns, const struct plan *plan, const char *script,
			 char sha[BASELINE_SHA_LEN + 1], char *why, size_t why_len)
{
	const char *obstacle = baseline_obstacle(plan);
	size_t i;

	conns->epoll = epoll_create1(EPOLL_CLOEXEC);
	if (obstacle) {
		snprintf(why, why_len, "%s", obstacle);
		return false;
	}
	for (i = 0; i < plan->node_count; i++) {
		struct baseline_conn *conn = &conns->all[i];
		struct epoll_event event = {.events = EPOLLIN, .data.ptr = conn};

		*conn = (struct baseline_conn){
			.check = &conns->check,
			.fd = baseline_connect(plan, i, script, sha, why, why_len)};
		if (conn->fd < 0) {
			return false;
		}
		conns->count++;
		epoll_ctl(conns->epoll, EPOLL_CTL_ADD, conn->fd, &event);
	}
	return true;
}

void baseline_conns_close(struct baseline_conns *conns)
{
	size_t i;

	for (i = 0; i < conns->count; i++) {
		if (conns->all[i].fd >= 0) {
			close(conns->all[i].fd);
		}
		free(conns->all[i].out);
		free(conns->all[i].due);
	}
	close(conns->epoll);
}
