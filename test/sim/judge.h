/* judge.h - what the judge has to be told of, besides what judge.c sees by itself. */
#ifndef REDLOCK_TEST_JUDGE_H
#define REDLOCK_TEST_JUDGE_H

#include "sim.h"

/* judge_nodes.c */
void sim_nodes_voted(struct sim_server *server, const struct sim_command *command,
		     uint64_t until_ms);
/* A command that looks for an expired key deletes it. */
void sim_nodes_looked(struct sim_server *server, const struct sim_command *command);
void sim_nodes_released(struct sim_server *server, const struct sim_command *command);
/* The places of those @servers on which all keys of the lease live as long as it does, or which may
 * have forgotten them. */
uint32_t sim_places_with(const struct sim_lock *lock, uint32_t servers);
void sim_nodes_counted(const struct sim_lock *lock);
/* A fenced command was granted where @stored has the last token of each resource. Returns its own
 * if that is a new high for all of them, or else 0. */
uint64_t sim_nodes_fenced(struct sim_server *server, const struct sim_command *command,
			  const uint64_t *stored);
void sim_nodes_set(const struct sim_conn *conn, const struct sim_command *command);
/* A node reserves a key for the first client in the queue. */
void sim_nodes_kept(const struct sim_server *server, const struct sim_place *place);
/* A key was released there. */
void sim_nodes_given_back(const struct sim_server *server, const struct sim_key *key);
void sim_nodes_extended(const struct sim_client *client, unsigned node,
			const struct rlk_attempt *attempt);
/* The lock is about to act on what it knows of its keys. */
void sim_nodes_believed(const struct sim_lock *lock);

/* judge_outage.c */
/* An answer has arrived: was it in time, and no error? */
void sim_outage_checked(const struct sim_conn *conn, const struct sim_message *message);
void sim_outage_answered(const struct sim_conn *conn, const struct sim_message *message);
/* The release of a supplied token is sent. */
void sim_outage_releasing(const struct sim_conn *conn);
/* Call before and after the timers of each turn. */
void sim_outage_turn(struct sim_client *client);
/* An operation ends with REDLOCK_ENOQUORUM: were there too few nodes? */
void sim_outage_told(const struct sim_lock *lock, enum rlk_event news);

/* judge_job.c */
/* An answer has arrived: does it show the key of a job that has run? */
void sim_job_executed(const struct sim_conn *conn, const struct sim_command *command);
void sim_job_answered(const struct sim_conn *conn, const struct sim_message *message);

/* judge_rules.c */
void sim_rules_asked(struct sim_lock *lock, uint64_t wait_ms);
void sim_rules_turn(const struct sim_client *client);
void sim_rules_begun(struct sim_lock *lock, uint64_t until_us);
void sim_rules_changed(struct sim_lock *lock, uint64_t until_us);
void sim_rules_adopts(struct sim_lock *lock);
/* The program acquires or releases under the lock's own token, which may delete keys. */
void sim_rules_use_token(const struct sim_lock *lock);
/* The program leaves the keys of the lock's attempt on the nodes. */
void sim_rules_leaves(struct sim_lock *lock);
void sim_rules_let_go(struct sim_lock *lock);
void sim_rules_closes(const struct sim_client *client);
void sim_rules_ended(const struct sim_lock *lock);
void sim_rules_told(struct sim_lock *lock, enum rlk_event news, int status);
void sim_rules_sent(const struct sim_client *client, unsigned node,
		    const struct rlk_request *request, const struct rlk_command *command);

#endif
