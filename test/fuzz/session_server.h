/* session_server.h - a server that says what the fuzzer wants said, and remembers what it was
 * asked.
 *
 * It listens on a Unix socket and turns only when it is told to. Its script is bytes, in pieces
 * that end with '|'. On a second connection the client may listen: it is let in there, and called
 * each time that it joins a queue. */
#ifndef SESSION_SERVER_H
#define SESSION_SERVER_H

#include <hiredis/hiredis.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "redis/inbox.h"
#include "redis/script.h"

#define QUESTIONS_MAX 64

struct server {
	int listener;
	char path[64];
	bool logs_in;		 /* Well, and by itself: the script begins after that. */
	const uint8_t *at, *end; /* What is left of the script. */
	const uint8_t *due;	 /* What is left of the piece that is being said ends here. */
	bool over;		 /* The script is over, and so is the connection. */
	struct peer {
		int fd; /* -1: there is none. */
		redisReader *heard;
	} node, ear;
	char channel[64];	  /* What the ear listens to, or "". */
	redisReader *said;	  /* To the node: we read it as well. */
	struct rlk_bounds bounds; /* Of that. */
	struct question {
		unsigned kind; /* One bit. */
		redisReply *answer;
		bool ahead; /* The answer was said before it was asked for. */
	} questions[QUESTIONS_MAX];
	unsigned asked, answered;
};

/* A script, or SET. */
#define ASKED(script) (1U << (script))
#define ASKED_SET ASKED(RLK_SCRIPTS)

/* Once for all; the socket's file goes at exit. */
void server_open(struct server *server);
void server_begin(struct server *server, bool logs_in, const uint8_t *script, size_t len);
void server_end(struct server *server);
/* Take in what was sent and say what is due. Returns whether anything happened. */
bool server_turn(struct server *server);
/* Nothing moves: say the next piece, or hang up after the last one. False: it has. */
bool server_go_on(struct server *server);
/* Was there a command of these kinds whose answer, by its place, fits, and came after it? */
bool server_answered(const struct server *server, unsigned kinds,
		     bool (*fits)(const redisReply *answer, const char *text), const char *text);

#endif
