/* close.h - draining and closing a client. */
#ifndef RLK_CLIENT_CLOSE_H
#define RLK_CLIENT_CLOSE_H

#include <redlock/redlock.h>

#include "../core/timers.h"

struct rlk_ios;

/* Waits until the client holds nothing any more. */
struct rlk_drain {
	struct rlk_drain *next;
	void (*over)(struct redlock_client *drained, struct rlk_drain *drain, int status);
};

/* The state of the close handshake. */
struct rlk_closing {
	bool requested;	  /* redlock_client_close() was called. */
	bool stopped;	  /* Its connections and handles are being closed. */
	bool gone;	  /* They are closed, and the program was notified. */
	bool disowned;	  /* In a forked child, after rlk_client_disown(). */
	unsigned handles; /* Open libuv handles of the client itself. */
	struct rlk_timer grace;
	redlock_close_cb cb;
	void *data;
};

/* Acquire nothing any more; @drain->over() hears when nothing is held. */
void rlk_drain_begin(struct redlock_client *client, struct rlk_drain *drain);
/* Stop listening. */
void rlk_drain_end(struct redlock_client *client, struct rlk_drain *drain);
/* If nothing is held, end all drains. Returns whether they were ended. */
bool rlk_drain_check(struct redlock_client *client);
/* Free what a client has; no handle of it may be open. */
void rlk_client_destroy(struct redlock_client *client);
/* Free the client if it is closed and its last lock is gone. */
void rlk_client_gone(struct redlock_client *client);
/* While closing: take the next step, if no callback is due and no release is pending. */
void rlk_client_close_when_ready(struct redlock_client *client);
void rlk_client_io_closed(struct rlk_ios *ios);
/* A forked child runs the loop: end what it has of the client, without a word to the nodes. */
void rlk_client_disown(struct redlock_client *client);

#endif
