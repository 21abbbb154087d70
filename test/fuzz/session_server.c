/* session_server.c - a server that says what the fuzzer wants said: see its header. */
#include "session_server.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "fuzz.h"
#include "redis/wire.h"

static char path_to_remove[64];

static void remove_path(void)
{
	unlink(path_to_remove);
}

void server_open(struct server *server)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};

	snprintf(server->path, sizeof server->path, "/tmp/redlock-fuzz-%ld.sock", (long)getpid());
	strcpy(path_to_remove, server->path);
	strcpy(address.sun_path, server->path);
	unlink(server->path);
	server->listener = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	REQUIRE(server->listener >= 0);
	REQUIRE(bind(server->listener, (struct sockaddr *)&address, sizeof address) == 0);
	REQUIRE(listen(server->listener, 16) == 0);
	atexit(remove_path);
}

static void hang_up(struct peer *peer)
{
	if (peer->fd >= 0) {
		close(peer->fd);
		peer->fd = -1;
	}
}

void server_begin(struct server *server, bool logs_in, const uint8_t *script, size_t len)
{
	server->logs_in = logs_in;
	server->at = server->due = script;
	server->end = script + len;
	server->over = false;
	server->asked = server->answered = 0;
	server->channel[0] = '\0';
	server->node = (struct peer){-1, redisReaderCreate()};
	server->ear = (struct peer){-1, redisReaderCreate()};
	server->said = redisReaderCreate();
	rlk_bounds_set(&server->bounds, server->said);
}

void server_end(struct server *server)
{
	hang_up(&server->node);
	hang_up(&server->ear);
	/* Drop connections that were meant for the previous input. */
	while ((server->node.fd = accept(server->listener, NULL, NULL)) >= 0) {
		hang_up(&server->node);
	}
	while (server->answered > 0) {
		freeReplyObject(server->questions[--server->answered].answer);
	}
	redisReaderFree(server->node.heard);
	redisReaderFree(server->ear.heard);
	redisReaderFree(server->said);
}

/* ---- What is said ---------------------------------------------------------------------------- */

/* Returns how many bytes the peer took. */
static size_t say(struct server *server, struct peer *peer, const void *bytes, size_t len)
{
	ssize_t n = send(peer->fd, bytes, len, MSG_NOSIGNAL | MSG_DONTWAIT);
	void *reply;

	if (n < 0) {
		if (errno != EAGAIN && errno != EINTR) {
			hang_up(peer); /* The client has had enough. */
			server->over |= peer == &server->node;
		}
		return 0;
	}
	if (peer == &server->ear) {
		return (size_t)n;
	}
	redisReaderFeed(server->said, bytes, (size_t)n);
	while (server->answered < QUESTIONS_MAX &&
	       redisReaderGetReply(server->said, &reply) == REDIS_OK && reply != NULL) {
		struct question *question = &server->questions[server->answered];

		question->ahead = server->answered++ >= server->asked;
		question->answer = reply;
		rlk_bounds_next(&server->bounds);
	}
	return (size_t)n;
}

static void say_text(struct server *server, struct peer *peer, const char *text)
{
	say(server, peer, text, strlen(text));
}

/* ---- What is asked --------------------------------------------------------------------------- */

static bool is(const redisReply *word, const char *text)
{
	return (size_t)word->len == strlen(text) && memcmp(word->str, text, strlen(text)) == 0;
}

static unsigned kind_of(const redisReply *command)
{
	for (unsigned i = 0; command->elements > 1 && i < RLK_SCRIPTS; i++) {
		if (is(command->element[1], rlk_scripts[i].text) ||
		    is(command->element[1], rlk_scripts[i].sha1)) {
			return ASKED(i);
		}
	}
	return is(command->element[0], "SET") ? ASKED_SET : 0;
}

/* What a good server says to it at the log-in, or NULL. */
static const char *welcome(const redisReply *command, unsigned kind)
{
	static const char *const words[][2] = {{"HELLO", "*0\r\n"},
					       {"AUTH", "+OK\r\n"},
					       {"INFO", "$10\r\nrun_id:abc\r\n"},
					       {"CONFIG", "*0\r\n"}};

	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		if (is(command->element[0], words[i][0])) {
			return words[i][1];
		}
	}
	return kind == ASKED(RLK_SCRIPT_ENROL) ? "*2\r\n$1\r\n1\r\n$16\r\n1700000000000000\r\n"
					       : NULL;
}

static void subscribe(struct server *server, const char *channel)
{
	char text[160];

	snprintf(server->channel, sizeof server->channel, "%s", channel);
	snprintf(text, sizeof text, "*3\r\n$9\r\nsubscribe\r\n$%zu\r\n%s\r\n:1\r\n",
		 strlen(channel), channel);
	say_text(server, &server->ear, text);
}

/* Tell this client that it is its turn, whatever owner the key has: the client has to find out. */
static void notify(struct server *server, const redisReply *ticket)
{
	char text[160];

	REQUIRE(ticket->len == RLK_TICKET_LEN);
	if (server->ear.fd >= 0 && server->channel[0] != '\0') {
		snprintf(text, sizeof text,
			 "*3\r\n$7\r\nmessage\r\n$%zu\r\n%s\r\n$17\r\ny%.16s\r\n",
			 strlen(server->channel), server->channel, ticket->str + 48);
		say_text(server, &server->ear, text);
	}
}

static void hear(struct server *server, struct peer *peer, const redisReply *command)
{
	unsigned kind = kind_of(command);
	const char *answer = welcome(command, kind);

	if (peer == &server->node) {
		if (server->asked < QUESTIONS_MAX) {
			server->questions[server->asked++].kind = kind;
		}
		if (kind == ASKED(RLK_SCRIPT_JOIN)) {
			notify(server, command->element[5]);
		}
	}
	if (is(command->element[0], "SUBSCRIBE")) {
		subscribe(server, command->element[1]->str);
	} else if (answer != NULL && (peer == &server->ear || server->logs_in)) {
		say_text(server, peer, answer);
	}
}

/* ---- Turns ----------------------------------------------------------------------------------- */

/* Returns whether anything happened. */
static bool turn(struct server *server, struct peer *peer)
{
	char bytes[16384];
	void *command;
	ssize_t n;

	if (peer->fd < 0) {
		peer->fd = accept(server->listener, NULL, NULL);
		return peer->fd >= 0;
	}
	n = recv(peer->fd, bytes, sizeof bytes, MSG_DONTWAIT);
	if (n == 0) {
		hang_up(peer);
		server->over |= peer == &server->node;
		server->channel[0] = '\0';
	}
	if (n > 0) {
		redisReaderFeed(peer->heard, bytes, (size_t)n);
	}
	while (n > 0 && peer->fd >= 0) {
		/* Whatever we say, the client speaks the protocol. */
		REQUIRE(redisReaderGetReply(peer->heard, &command) == REDIS_OK);
		if (command == NULL) {
			break;
		}
		hear(server, peer, command);
		freeReplyObject(command);
	}
	return n >= 0;
}

bool server_turn(struct server *server)
{
	bool moved = !server->over && turn(server, &server->node);
	size_t said;

	if (server->node.fd < 0) {
		return moved;
	}
	moved |= turn(server, &server->ear); /* The node's own connection is there already. */
	if (server->node.fd < 0 || server->at == server->due) {
		return moved;
	}
	said = say(server, &server->node, server->at, (size_t)(server->due - server->at));
	server->at += said;
	return moved || said > 0;
}

bool server_go_on(struct server *server)
{
	const uint8_t *bar;

	if (server->over || server->at < server->due) {
		return !server->over;
	}
	if (server->at == server->end) {
		hang_up(&server->node);
		server->over = true;
		return false;
	}
	server->at += *server->at == '|';
	bar = memchr(server->at, '|', (size_t)(server->end - server->at));
	server->due = bar != NULL ? bar : server->end;
	return true;
}

bool server_answered(const struct server *server, unsigned kinds,
		     bool (*fits)(const redisReply *answer, const char *text), const char *text)
{
	for (unsigned i = 0; i < server->asked && i < server->answered; i++) {
		const struct question *question = &server->questions[i];

		if ((question->kind & kinds) != 0 && !question->ahead &&
		    fits(question->answer, text)) {
			return true;
		}
	}
	return false;
}
