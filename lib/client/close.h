/* close.h - shuts a client down step by step, and frees it. */
#ifndef RLK_CLIENT_CLOSE_H
#define RLK_CLIENT_CLOSE_H

#include <redlock/redlock.h>

struct rlk_ios;

/* The progress of closing a client. */
struct rlk_closing {
	bool requested;	    /* redlock_client_close() was called. */
	bool awaits_scopes; /* Locks may still have keys for their scopes. */
	bool stopped;	    /* The connections and handles are being closed. */
	bool gone;	    /* They are closed, and the program was notified. */
	bool disowned;	    /* Set by rlk_client_disown() in a forked child. */
	unsigned handles;   /* Open libuv handles of the client itself. */
	redlock_close_cb cb;
	void *data;
};

/* Free the client and all that it owns. None of its handles may be open. */
void rlk_client_destroy(struct redlock_client *client);
/* Free the client if it is closed and its last lock has been freed. */
void rlk_client_gone(struct redlock_client *client);
/* Close the connections and handles of a closing client, unless a callback is owed or a release is
 * pending. */
void rlk_client_close_when_ready(struct redlock_client *client);
/* The callback for a connection that has been closed. */
void rlk_client_io_closed(struct rlk_ios *ios);
/* Call when a forked child runs the loop: shut down its copy of the client, and send nothing to
 * the nodes. */
void rlk_client_disown(struct redlock_client *client);

#endif
