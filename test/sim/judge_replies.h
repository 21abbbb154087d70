/* judge_replies.h - the judge's notes on what the nodes have replied. For sim.h. */
#ifndef REDLOCK_TEST_JUDGE_REPLIES_H
#define REDLOCK_TEST_JUDGE_REPLIES_H

/* The last time that a node let a client read a key: when the reply before that question came. */
struct sim_read {
	uint64_t early_us;    /* While it was not young. */
	uint64_t ordinary_us; /* After its restart guard. */
};

/* What the replies have shown during one acquire. */
struct sim_replies {
	bool held; /* Another owner, which may be a lock of the same client. */
	/* By the client's clock: when a node last refused to renew its lease; or 0. */
	uint64_t not_renewed_us;

	/* Only with unless_held. */
	uint64_t refused_us;		/* The first refusal since a key was last read; 0: none. */
	unsigned errors[SIM_NODES_MAX]; /* Looks that have failed since then. */
	uint64_t blind_us; /* By the client's clock: it must have noticed that by then; or 0. */
	uint64_t key_us;   /* By that clock: when a look first showed a key; or 0. */
	uint32_t shown;	   /* The nodes that have ever refused the lock or shown a key. */
	unsigned empty[SIM_NODES_MAX]; /* Replies without a key since any node showed one. */
	bool guarded[SIM_NODES_MAX];   /* The last such reply came during the node's guard. */
};

void sim_replies_asked(struct sim_lock *lock);
/* A check has passed, or a review is over. */
void sim_replies_checked(struct sim_conn *conn);
void sim_replies_answered(struct sim_conn *conn, const struct sim_message *message);
/* Law of silence: a client may have to discard a reply from a master whose trust has lapsed, or
 * one whose check does not pass at once, so no judge may expect it to act on one. */
bool sim_reply_is_confirmed(const struct sim_conn *conn, const struct sim_message *message);
/* The lock's lease has begun. */
void sim_replies_begun(const struct sim_lock *lock);
/* Check what on_waiting would report now. */
void sim_replies_turn(const struct sim_client *client);
void sim_replies_told(const struct sim_lock *lock, enum rlk_event news, int status);
/* A query that began at @asked_us reports that @resource is free. */
void sim_replies_free(const struct sim_client *client, const char *resource, uint64_t asked_us);

#endif
