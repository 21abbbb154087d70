/* fixture.h - five nodes, a client and one lock, for each test of test_quorum.c.
 *
 * The nodes are those of docker-compose.yml if REDLOCK_TEST_CLUSTER is set, and local servers
 * otherwise. The client reaches each through a proxy that can hold traffic back. The tests never
 * stop or reconfigure a server, so a failed test leaves only keys that expire in a minute. */
#ifndef REDLOCK_TEST_CLUSTER_FIXTURE_H
#define REDLOCK_TEST_CLUSTER_FIXTURE_H

#include <check.h>
#include <redlock/redlock.h>

/* Both are far longer than a test, so a key that disappears was deleted and did not expire. */
#define TTL_MS 60000
#define RIVAL_TTL_MS 45000

/* The library's defaults, except for TTL_MS and timeouts that suit a busy machine. */
extern struct redlock_options options;
extern struct redlock_lock *lock;

void fixture_setup(void);
void fixture_teardown(void);
/* Replaces the client and the lock, after a test has changed the options. */
void apply_options(void);
/* Replaces them with a client that has never reached the nodes that are paused. */
void restart_client(void);
/* Replaces them and deletes all keys of the lock. With a timeout of 0, no node times out. */
void start_over(uint32_t node_timeout_ms);

/* Each starts an operation on the lock. Only a waiting acquire waits for another owner. */
void start_acquire(void);
void start_waiting_acquire(void);
void start_extend(void);
void start_release(void);
/* Runs the event loop until the operation completes, and returns its status. */
int result(void);
/* Each starts an operation and returns its result(). */
int acquire(void);
int extend(void);
int release(void);
bool is_decided(void);
uint64_t reported_validity_ms(void);
/* Returns when the lease expires, on the clock of now_ms(), or 0 if the lock is not held. */
uint64_t expiry_ms(void);
/* Marks the nodes that refused with R, according to the report. */
const char *reported_refusals(void);

/* A client's first lock also waits for news of other clients. After this, only the votes decide. */
void hold_another_lock(void);

#define BATCH_SIZE 100
/* Starts waiting acquires of BATCH_SIZE other locks, which are free. Returns how many of them have
 * asked the nodes without delay. */
uint64_t start_batch(void);
/* Waits until they are granted, and releases them. */
void finish_batch(void);
/* Counts the keys of all batches on all nodes, once the nodes have answered all requests. */
size_t batch_keys(void);

/* Gives the key to a rival on the nodes marked R, whoever had it before. */
void rival_takes(const char *nodes);
/* Deletes the rival's keys. It works while replies are held back. */
void rival_withdraws(void);
/* Returns who has the key on each node, once the nodes have answered all requests. */
const char *keys(void);
/* Waits for these keys. Unlike keys(), it works while replies are held back. */
void wait_for_keys(const char *expected);
void set_key_ttls(unsigned ttl_ms);
uint64_t shortest_key_ttl_ms(void);
uint64_t longest_key_ttl_ms(void);

/* The nodes still execute requests while their replies are held back. */
void hold_replies(void);
/* Waits until each node that is not paused has sent a reply that is held back. */
void wait_for_held_replies(void);
/* Lets the replies of the nodes marked x through. */
void deliver_replies(const char *nodes);
/* Waits until the client has read all replies of the nodes marked x, unless they are paused. */
void wait_for_replies(const char *nodes);
/* Lets the client read the held replies one by one, from node 1 to node 5. A node marked '.' stays
 * silent, and the reply of one marked E is replaced with an error. */
void deliver_in_order(const char *replies);
/* A paused node receives no requests until it is resumed. Nodes are numbered from 1. */
void pause_node(size_t number);
void resume_node(size_t number);
struct redlock_node_stats stats_of_node(size_t number);

uint64_t now_ms(void);
/* Each lets at least @ms pass: with the event loop running, or blocked. */
void run_for(unsigned ms);
void block_for(unsigned ms);

#define assert_status(actual, expected) ck_assert_str_eq(redlock_status_name(actual), #expected)
#define assert_keys(expected) ck_assert_str_eq(keys(), expected)

#endif
