/* fixture.h - five nodes, a client and one lock, for each test of this directory.
 *
 * Each test starts with a connected client and a lock that nobody holds. A string of five
 * characters describes the five nodes:
 *
 *   "RRLS-"   a rival has the key on nodes 1 and 2, our lock on 3, the second lock on 4, and
 *             nobody on 5
 *   "xx---"   selects nodes 1 and 2
 *
 * The nodes are those of docker-compose.yml if REDLOCK_TEST_CLUSTER is set, and local servers
 * otherwise. The client reaches each through a proxy that can hold traffic back. The tests never
 * stop or reconfigure a server, and keep to a database that nobody else uses. A failed test leaves
 * its keys there, and the next one removes them. */
#ifndef REDLOCK_TEST_CLUSTER_FIXTURE_H
#define REDLOCK_TEST_CLUSTER_FIXTURE_H

#include "loop.h"

#include <check.h>
#include <redlock/redlock.h>

/* Both are far longer than a test, so a key that disappears was deleted and did not expire. */
#define TTL_MS 60000
#define RIVAL_TTL_MS 45000

/* The library's defaults, except for TTL_MS and timeouts that suit a busy machine. */
extern struct redlock_options options;
/* The library's defaults, except for callbacks that record their calls in at_risk and lost. */
extern struct redlock_lock_options lock_options;
extern struct outcome at_risk, lost;
extern struct redlock_client *client;
extern struct redlock_lock *lock;

void fixture_setup(void);
void fixture_teardown(void);
/* Replaces the client and the lock, after a test has changed the options. Deletes all keys. */
void apply_options(void);
/* Replaces them with a client that has never reached the nodes that are paused or disconnected. */
void restart_client(void);
/* Replaces them and deletes all keys. With a timeout of 0, no node times out. */
void start_over(uint32_t node_timeout_ms);
/* Replaces them with a client whose addresses lead to these nodes, such as "11145". A shorter
 * string makes a shorter list. Deletes all keys. */
void use_nodes(const char *numbers);
/* Replaces them with a client that takes its nodes from a settings file, which also has @line. */
void use_settings_file(const char *line);
/* Replaces only the lock, and returns the status of redlock_lock_new(). @chosen may be NULL. */
int replace_lock(const struct redlock_lock_options *chosen);
/* Starts to close the client. */
void start_closing(void);

/* Each starts an operation on the lock. Only a waiting acquire waits for another owner. */
void start_acquire(void);
void start_waiting_acquire(void);
void start_acquire_within(uint64_t wait_ms);
void start_extend(void);
void start_release(void);
void start_keep(void);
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

/* A second lock on the same name, with the same options. */
extern struct redlock_lock *second;
void add_second_lock_to_the_client(void);
void add_second_lock_with_its_own_client(void);
int second_acquires(void);
void start_second_waiting(void);
int second_result(void);
int second_releases(void);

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
/* Returns who has the key on each node, once the nodes have answered all requests. It reads the
 * owner token of a lock that is held, which rules out a handover of that lease. */
const char *keys(void);
/* Waits for these keys. Unlike keys(), it works while replies are held back. */
void wait_for_keys(const char *expected);
void set_key_ttls(unsigned ttl_ms);
uint64_t shortest_key_ttl_ms(void);
uint64_t longest_key_ttl_ms(void);
/* Asserts that all five keys were given @ttl_ms, no more and no less, at some time since
 * @since_ms, and that each outlasts the lease of our lock by the default drift allowance. */
void assert_keys_last(uint64_t ttl_ms, uint64_t since_ms);
/* Runs a command on the nodes marked x. The one %s in @format stands for the key of the lock. */
void on_nodes(const char *nodes, const char *format);
/* Runs such a command on one node, and returns its reply as text, which the caller frees. */
char *ask_node(size_t number, const char *format);
/* The same for a reply that is a number. */
uint64_t number_on_node(size_t number, const char *format);
/* Waits until all five nodes have this many clients in the queue of the lock. */
void wait_for_queue(uint64_t length);

/* Deletes all data of the nodes marked x. It breaks no connection. */
void flush_nodes(const char *nodes);
/* Makes it look as if a client had found these nodes empty @ago_ms ago, by their own clocks. */
void flush_nodes_in_the_past(const char *nodes, int64_t ago_ms);
/* Makes it look as if these nodes had restarted from a snapshot that lacks the key of the lock. */
void restart_nodes_with_old_data(const char *nodes);

/* The nodes still execute requests while their replies are held back. */
void hold_replies(void);
/* Waits until each node that is not paused has sent a reply that is held back. */
void wait_for_held_replies(void);
/* Lets the replies of the nodes marked x through. */
void deliver_replies(const char *nodes);
/* Waits until the client has read all replies of the nodes marked x, unless those nodes are paused
 * or their replies are held back. */
void wait_for_replies(const char *nodes);
/* Lets the client read the held replies one by one, from node 1 to node 5. A node marked '.' stays
 * silent, and the reply of one marked E is replaced with an error. */
void deliver_in_order(const char *replies);
/* A paused node receives no requests until it is resumed. Nodes are numbered from 1. */
void pause_node(size_t number);
void resume_node(size_t number);
/* Breaks the connections to the nodes marked x, with all that they carry, and refuses new ones. */
void disconnect_nodes(const char *nodes);
/* Accepts connections to all nodes again, and waits until the client has made them. */
void reconnect_nodes(void);
struct redlock_node_stats stats_of_node(size_t number);
const char *url_of_node(size_t number);

uint64_t now_ms(void);
/* Each lets at least @ms pass: with the event loop running, or blocked. */
void run_for(unsigned ms);
void block_for(unsigned ms);
/* Goes to that moment at once, as if the process had been stopped until then: see clock.h. The keys
 * of the lock age by as much. The event loop does not run. */
void skip_to(uint64_t at_ms);
/* The same for a machine that was suspended, so that its timers are late. */
void suspend_until(uint64_t at_ms);
/* Runs the timers that are due and their callbacks, and waits for the replies that can arrive. */
void catch_up(void);

#define assert_status(actual, expected) ck_assert_str_eq(redlock_status_name(actual), #expected)
#define assert_keys(expected) ck_assert_str_eq(keys(), expected)

#endif
