/* message.h - what is on its way between a client and a node, in order. */
#ifndef REDLOCK_TEST_MESSAGE_H
#define REDLOCK_TEST_MESSAGE_H

#include "core/wait/node_queue.h"
#include "sim.h"

enum sim_message_kind {
	SIM_LOG_IN,
	SIM_GREETED, /* The login needs another round trip. */
	SIM_ASK,
	SIM_ANSWER,
	SIM_UP,
	SIM_DOWN,
	SIM_LISTEN, /* May I? */
	SIM_LISTENS,
	SIM_MAY_NOT,
	SIM_CALL,
	SIM_CHECK,
	SIM_CHECKED,
	SIM_CHECK_REFUSED,
	SIM_REVIEW,
	SIM_REVIEWED,
	SIM_EXCHANGE,
	SIM_EXCHANGED,
	SIM_RECHECK,
	SIM_RECHECKED,
	SIM_UNCHANGED, /* The answers of a group's master to SIM_RECHECK. */
	SIM_CHANGED
};

/* Of a new one, only the first four are set. */
struct sim_message {
	struct sim_message *next;
	enum sim_message_kind kind;
	uint64_t ready_us;  /* When it arrives, if nothing holds it up. */
	uint64_t sent_us;   /* When the message was sent; of an answer: when the question was. */
	uint64_t run_us;    /* Of an answer: when the server ran the command. */
	uint64_t new_fence; /* It granted this fencing token, and never as high a one before; or 0.
			     */
	uint64_t looked_us; /* The client's, when it sent the question. */
	struct rlk_request *request;
	struct sim_command command;
	struct rlk_answer answer;
	char text[RLK_TOKEN_MAX];
	struct rlk_enrolment enrolment;
	struct sim_standing standing; /* As a review has found it. */
	unsigned run;
	struct rlk_recheck recheck;
	struct rlk_notification call;
	char run_id[RLK_RUN_ID_MAX];
	struct sim_seen seen;
	struct rlk_own_notice notice;
	struct sim_notice profile;
	struct sim_notices_read view;
};

/* connection.c */
struct sim_message *sim_conn_push(struct sim_conn *conn, struct sim_queue *queue,
				  enum sim_message_kind kind, uint64_t latency_us);
/* The same for a part of the write that the last message is in, which has no jitter of its own. */
struct sim_message *sim_conn_append(struct sim_conn *conn, struct sim_queue *queue,
				    enum sim_message_kind kind, uint64_t latency_us);
/* Returns the check, or its reply, that has arrived behind nothing but requests or answers. */
const struct sim_message *sim_queue_ready_check(const struct sim_queue *queue);
/* Nothing comes from the server any more; the client will hear of it. */
void sim_conn_end(struct sim_conn *conn);
/* The core's ports. */
void sim_conn_check(void *world, unsigned node);
void sim_conn_review(void *world, unsigned node);
void sim_conn_recheck(void *world, unsigned node);
/* deliver.c */
void sim_arrive_at_server(struct sim_conn *conn, struct sim_message *message);
void sim_arrive_at_client(struct sim_conn *conn, struct sim_message *message);

/* message.c */
uint64_t sim_delay_us(struct sim_dice *dice, uint64_t latency_us);
struct sim_message *sim_queue_push(struct sim_queue *queue, enum sim_message_kind kind,
				   uint64_t latency_us);
/* It arrives at @ready_us, or right behind the last one. */
struct sim_message *sim_queue_append(struct sim_queue *queue, enum sim_message_kind kind,
				     uint64_t ready_us);
/* Is there anything on its way that would set a key under this token? */
bool sim_queue_sets(const struct sim_queue *queue, const char *token, size_t token_len);
struct sim_message *sim_queue_pop(struct sim_queue *queue);
void sim_queue_flush(struct sim_queue *queue);
/* What is on its way to the server when the client's end of the connection goes: the beginning of
 * it may arrive, and late; the rest is lost. */
void sim_queue_orphan(struct sim_queue *queue);
void sim_message_free(struct sim_message *message);
/* Those that were kept for the next use. */
void sim_messages_free(void);

#endif
