/* baseline.h - the baseline client, which is the fastest possible: bare sockets to all nodes, and
 * requests that are written before the clock starts. */
#ifndef BENCH_BASELINE_H
#define BENCH_BASELINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "workload.h"

#define BASELINE_REQUEST_MAX 512
#define BASELINE_KEY_MAX 256
#define BASELINE_DIGITS 7
#define BASELINE_TOKEN_LEN 32
#define BASELINE_SHA_LEN 40

/* A request that is the same for all but the digits of the resource, and the owner token. */
struct baseline_template {
	char bytes[BASELINE_REQUEST_MAX];
	size_t len;
	size_t digits_at; /* 0: nothing to fill in. */
	size_t token_at;
};

struct baseline_blanks {
	char digits[BASELINE_DIGITS + 1];
	char token[BASELINE_TOKEN_LEN]; /* Only where the template has a place for it. */
};

/* The key of the resource @name, in the key format of the plan. */
void baseline_key(char key[BASELINE_KEY_MAX], const struct plan *plan, const char *name);

/* From words; the one that contains ":0000000" gets the digits. */
void baseline_template_build(struct baseline_template *template, const char *const *args,
			     size_t count);
/* Leave a blank in the place of @token, which is in it. */
void baseline_template_leave_token(struct baseline_template *template, const char *token);
/* Each time another one. */
void baseline_draw_token(uint64_t *random, char token[BASELINE_TOKEN_LEN]);

/* The commands that the library sends behind its votes: see lib/redis/check.c. */
struct baseline_check {
	struct baseline_template request;
	int replies; /* 0: there is no check. */
};

void baseline_check_build(struct baseline_check *check, const struct plan *plan);

/* What the plan needs that only the library can do, or NULL. */
const char *baseline_obstacle(const struct plan *plan);

/* Whether host and port are all that another client needs to know about the nodes: no password,
 * database, TLS, key format or second list. */
bool baseline_is_plain(const struct plan *plan);

/* Connect to a node, log in, and load @script there unless it is NULL; @sha gets its digest.
 * Returns the socket, or -1 with the reason in @why. The reason never contains a password. */
int baseline_connect(const struct plan *plan, size_t node, const char *script,
		     char sha[BASELINE_SHA_LEN + 1], char *why, size_t why_len);

/* Whose answer comes next. A slot that has gone on meanwhile is in another turn. */
struct baseline_due {
	uint32_t slot;
	uint32_t turn;
	bool is_vote;
	bool is_check;
	bool yes; /* Once it has been answered. */
};

struct baseline_conn {
	int fd; /* -1 once it broke. */
	const struct baseline_check *check;
	bool wants_room;
	char *out;
	size_t out_len;
	size_t out_sent;
	size_t out_size;
	struct baseline_due *due; /* A ring. */
	uint32_t due_first;
	uint32_t due_count;
	uint32_t due_size; /* A power of two. */
	uint32_t held;	   /* So many of the first ones have been answered, and wait for a check. */
	unsigned votes;	   /* That no check follows yet. */
	int replies;   /* Read so far of the next answer, less the elements that are announced. */
	size_t skip;   /* The rest of a string. */
	char line[16]; /* The beginning of the line that is being read. */
	size_t line_len;
};

struct baseline_conns {
	int epoll;
	size_t count;
	struct baseline_conn all[NODES_MAX];
	struct baseline_check check;
	void *owner;
	/* An answer for a slot came. */
	void (*answered)(void *owner, struct baseline_due due, bool yes);
};

/* Scripts of the baseline: of one key, for the owner in the first argument. */
extern const char baseline_delete_script[];
extern const char baseline_release_script[]; /* It sees whether anybody waits. */

/** Connect to all nodes, load @script unless it is NULL, and never block again. False: see @why. */
bool baseline_conns_open(struct baseline_conns *conns, const struct plan *plan, const char *script,
			 char sha[BASELINE_SHA_LEN + 1], char *why, size_t why_len);
void baseline_conns_close(struct baseline_conns *conns);

/** Put a request for @slot behind what is to be sent. False: the connection is broken. */
bool baseline_conn_ask(struct baseline_conn *conn, const struct baseline_template *request,
		       const struct baseline_blanks *blanks, struct baseline_due due);

/** Send what was put there: one send() for each connection. */
void baseline_conns_flush(struct baseline_conns *conns);

/** Wait for events and hand out answers. Returns false if nothing came for @patience_ms. */
bool baseline_conns_turn(struct baseline_conns *conns, int patience_ms);

/** Answers that are still due. */
uint64_t baseline_conns_owed(const struct baseline_conns *conns);

#endif
