/* twin.h - a real server, and a node of the simulator to which the same happens.
 *
 * The real one gets the bytes that the library sends, the simulated one the command itself. Both
 * have to answer alike, notify the same clients, and have the same keys afterwards. */
#ifndef REDLOCK_TEST_TWIN_H
#define REDLOCK_TEST_TWIN_H

#include "redis/wire.h"
#include "rig.h"

#include <hiredis/hiredis.h>

#define OTHER "orders:18"
#define TWIN_NAMES 2

/* What a lock may be, and what one like it asks. A new command of the library gets a row here, or a
 * place in one. */
struct twin_kind {
	const char *name;
	bool is_plain, fenced, shared, several, queued, is_job;
	size_t op_count;
	enum rlk_op ops[5];
};

#define TWIN_KINDS 14
extern const struct twin_kind twin_kinds[TWIN_KINDS];
extern const char *const twin_names[TWIN_NAMES];

/* Three clients that may wait in the queue, of which the last one listens to no notification, and
 * two that may be readers without a ticket. The three use other tokens when they wait to read. */
#define TWIN_LISTENERS 2
#define TWIN_WAITERS 3
#define TWIN_READERS "another owner", "a reader"
#define TWIN_WAITING_READERS                                                                       \
	"opopopopopopopopopopopopopopopop", "qrqrqrqrqrqrqrqrqrqrqrqrqrqrqrqr",                    \
		"stststststststststststststststst"
#define TWIN_OWNERS 5

enum twin_event {
	TWIN_IS_ASKED,
	TWIN_GROWS_OLDER,    /* By TWIN_AGE_MS. */
	TWIN_LOSES_KEY,	     /* It has expired, or was deleted. */
	TWIN_GETS_STRANGER,  /* Another program sets the key. */
	TWIN_FORGETS_TOKENS, /* The fencing token is remembered no longer. */
	TWIN_COMES_BACK,     /* Restarted with its data; all clients have logged in anew. */
	TWIN_GETS_DATA,	     /* An application uses the name of a helper key, or stops. */
	TWIN_GETS_DEAD,	     /* Clients have joined the queue, and died. */
	TWIN_EVENTS
};

/* Which server the client has logged in to. */
enum twin_login {
	TWIN_TO_THIS,
	TWIN_UNTOLD, /* To this one, which did not say since when it has been remembering. */
};
#define TWIN_LOGINS (TWIN_UNTOLD + 1)

/* All that is left to chance. */
struct twin_step {
	enum twin_event event;
	unsigned kind, owner, name, ttl;
	enum rlk_op op;
	enum twin_login login;
	unsigned fence, beside; /* Which of the bounds for fencing tokens, and on which side. */
};

/* Each TTL is this, and a multiple of TWIN_AGE_MS: at no moment does it matter whether a busy
 * machine was late by less than TWIN_SLACK_MS. */
#define TWIN_TTL_MS 20000
#define TWIN_AGE_MS 60000
#define TWIN_SLACK_MS 4000

/* rig.servers must be there. */
void twin_open(void);
void twin_close(void);
/* @watched: a monitoring tool has subscribed to every channel, which makes no client a live one. */
void twin_listen(bool watched);
/* What has been published to a listener and not been told yet, one message after the other; the
 * last one is NULL. */
redisReply *twin_hear(unsigned listener);
/* An empty server that has been remembering since then. */
void twin_begin_anew(uint64_t born_us);
/* All clients know since when it has been remembering. */
void twin_log_in(uint64_t born_us);
/* @name: of twin_names; for a kind that has several it is about all of them. */
struct rlk_command twin_command(const struct twin_kind *kind, enum rlk_op op, unsigned owner,
				unsigned name);
/* Ask the real one. @native: without a script, if that can be. The reply is lent to @answer. */
redisReply *twin_ask(const struct rlk_command *command, bool native, struct rlk_answer *answer);

/* twin_play.c: begin with a new pair, and do these steps. Returns the first difference in words, or
 * NULL; @done: after how many steps. */
const char *twin_play(const struct twin_step *steps, size_t count, bool native, size_t *done);

/* What these files share. */
struct sim_server;
struct twin {
	struct server *server;	 /* The real one... */
	struct sim_server *node; /* ...and the simulated one. */
	struct rlk_wire_node login;
	char run_id[RLK_RUN_ID_MAX];
	uint64_t start_us;
	uint64_t aged_us; /* By so much the simulated one's clock is ahead. */
	uint64_t probed;  /* Empty messages that the listeners have received. */
	char difference[512];
};
extern struct twin twin;
/* Do they differ by no more than the steps have taken? */
bool twin_is_near(int64_t a_ms, int64_t b_ms);
/* Returns false, and leaves it in twin.difference. */
bool twin_differs(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* twin_keys.c: what is left behind. */
bool twin_has_same_keys(const char *name);
/* Give the real server data where the simulated node has some, of one of several kinds. */
void twin_plant_data(unsigned kind);
/* Returns whether that data is as it was, and deletes it. */
bool twin_has_kept_data(void);
/* Add the tickets of dead clients to both queues, if the simulated one has room. */
void twin_plant_dead(const char *name, unsigned since_us, unsigned count, bool shared);
/* All that has an end by the real server's clock gets nearer to it. */
void twin_grow_older(void);

#endif
