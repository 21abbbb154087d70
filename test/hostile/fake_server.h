/* fake_server.h - a server that is bad on cue, between a client and a real server.
 *
 * It passes on what the client says, and what the real server answers. A cue names the command at
 * which it does something else. It runs on the loop of the rig, as the client does. */
#ifndef REDLOCK_TEST_FAKE_SERVER_H
#define REDLOCK_TEST_FAKE_SERVER_H

#include "rig.h"

/* What the client has just done, as told by the commands of docs/protocol.md. */
enum fake_at {
	AT_NOTHING, /* No cue. */
	AT_ACCEPT,  /* A new connection; nothing has been sent on it. */
	AT_HELLO,
	AT_AUTH,
	AT_INFO, /* Of the server. */
	AT_ROLE, /* INFO of the replication. */
	AT_CONFIG,
	AT_ENROL,
	AT_SET,
	AT_TRY,	   /* Would it grant a lock? */
	AT_FENCED, /* The script that sets with a fencing token. */
	AT_EXTEND,
	AT_RELEASE,
	AT_JOIN,    /* The queue. */
	AT_CONFIRM, /* Takes the key that was kept for this client. */
	AT_INSPECT,
	AT_PING,
	AT_PTTL,
	AT_SUBSCRIBE,
	AT_OTHER,
	AT_KINDS
};

/* head, then unit @times over, then tail. */
struct fake_bytes {
	const char *head;
	size_t head_len; /* 0: up to its NUL. */
	const char *unit;
	size_t times;
	const char *tail;
};

enum fake_manner {
	INSTEAD, /* Say the bytes, and not the honest reply. */
	BEFORE,	 /* The bytes, then the honest reply. */
	AFTER,	 /* The honest reply, then the bytes. */
	TWICE,	 /* The honest reply two times, in one piece. */
	PARROT	 /* An error that repeats what the client sent. */
};

enum fake_then {
	GO_ON,
	HANG,	   /* Read on, say nothing more. */
	DEAF,	   /* Not even read. */
	HANG_UP,   /* Close, after what was said. */
	BREAK_OFF, /* Reset the connection. */
};

struct fake_cue {
	enum fake_at at, also_at;
	struct fake_bytes say;
	enum fake_manner manner;
	enum fake_then then;
	unsigned times;	   /* 0: every time. */
	bool does_it;	   /* Do what was asked all the same. */
	bool drop_by_drop; /* Every reply leaves byte by byte. */
};

#define FAKE_LINKS_MAX 64
#define FAKE_TOKEN_LEN 32

struct fake {
	unsigned port;			/* Of 127.0.0.1. */
	unsigned heard[AT_KINDS];	/* How often it heard such a command. */
	char token[FAKE_TOKEN_LEN + 1]; /* The owner token that it was shown last, or "". */
	/* The rest is its own. */
	struct server *server;
	const struct fake_cue *cue;
	unsigned played;
	uv_tcp_t tcp;
	unsigned open; /* Handles and links. */
	struct fake_link *links[FAKE_LINKS_MAX];
};

/* Listen, in front of @server. @cue may be NULL, and has to stay. */
struct fake *fake_new(struct server *server, const struct fake_cue *cue);
/* Close everything, and forget all keys of the server. */
void fake_free(struct fake *fake);
/* From now on. */
void fake_cue(struct fake *fake, const struct fake_cue *cue);
/* Send bytes unasked to all connections, or to those that have subscribed to anything. */
void fake_say(struct fake *fake, bool to_subscribers, const struct fake_bytes *bytes);

#endif
