/* check.h - a vote counts only once its server is seen to have lost nothing. */
#ifndef RLK_CHECK_H
#define RLK_CHECK_H

#include "answers.h"

struct rlk_enrolment;
struct rlk_node;
struct rlk_node_error;

/* A check follows at least every so many requests that need one, so that the first answers to a
 * large batch do not wait for its last command. */
#define RLK_CHECK_EVERY 256

/* What a check or a login reads. A number that the server does not report is 0. */
struct rlk_reading {
	uint64_t born_us; /* As the incarnation has it; 0: there is none. */
	uint64_t master;  /* A digest of the replication ID or, without one, of the run_id. */
	uint64_t start_s; /* Without either ID: when the process started, on its own clock. */
	uint64_t evictions, commands;
	bool is_replica;
	bool is_unsynced; /* It has promised to sync every write, and was not seen to do so. */
};

/* The state of one connection. */
struct rlk_check {
	bool on;
	bool covers_extensions;	 /* Every vote needs a check. */
	bool reviewing;		 /* The login's questions are being repeated. */
	unsigned uncovered;	 /* Requests that need a check, and were sent after the last one. */
	unsigned unanswered;	 /* Checks. */
	struct rlk_answers held; /* What waits for a check, and everything that came after it. */
	struct rlk_reading expected;
	uint64_t passed_us; /* The server was still unchanged at this time. */
	/* One unanswered check is timed: its position among them, or 0, and when it was sent. */
	unsigned timed;
	uint64_t timed_us;
	/* The reading that has caused the review, and the number of answers that preceded it. */
	struct rlk_reading differing;
	unsigned reviewed;
	const struct rlk_node_error *failure; /* Why the connection is to be dropped, or NULL. */
};

/* Call when the node has logged in, before anything is sent. */
void rlk_check_begin(struct rlk_node *node, const struct rlk_enrolment *enrolment);
/* Checks a node without waiting for a vote. The guard after a loss then starts sooner, and is
 * often over before a lock needs the node. */
void rlk_check_now(struct rlk_node *node);

/* The driver calls the following. @came_us: the clock when the reply was read, or soon after. */

/* Passes the answer to a request on to rlk_node_answer(), now or after the next check. */
void rlk_check_answer(struct rlk_node *node, struct rlk_request *request,
		      const struct rlk_answer *answer, uint64_t came_us);
/* The server has answered a check. */
void rlk_check_read(struct rlk_node *node, const struct rlk_reading *reading, uint64_t came_us);
/* The server has answered a check with an error. */
void rlk_check_refused(struct rlk_node *node, const struct rlk_node_error *why, uint64_t came_us);
/* The server has answered the questions of a review. */
void rlk_check_reviewed(struct rlk_node *node, const struct rlk_enrolment *enrolment);

#endif
