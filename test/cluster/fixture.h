/* fixture.h - five nodes, a client and one lock, for each test of test_quorum.c.
 *
 * The nodes are those of docker-compose.yml if REDLOCK_TEST_CLUSTER is set, and local servers
 * otherwise. The client reaches each through a proxy that can hold its replies back. The tests
 * never pause or reconfigure a server, so a failed test leaves only a key that expires in a minute.
 */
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

/* Each starts an operation on the lock. An acquire does not wait for another owner. */
void start_acquire(void);
void start_extend(void);
/* Runs the event loop until the operation completes, and returns its status. */
int result(void);
/* Each starts an operation and returns its result(). */
int acquire(void);
int extend(void);
int release(void);
bool is_decided(void);
uint64_t reported_validity_ms(void);

/* Gives the key to a rival on the nodes marked R, whoever had it before. */
void rival_takes(const char *nodes);
/* Returns who has the key on each node, once the nodes have answered all requests. */
const char *keys(void);
/* Waits for these keys. Unlike keys(), it works while replies are held back. */
void wait_for_keys(const char *expected);
void set_key_ttls(unsigned ttl_ms);
uint64_t shortest_key_ttl_ms(void);
uint64_t longest_key_ttl_ms(void);

/* The nodes still execute requests while their replies are held back. */
void hold_replies(void);
/* Lets the replies of the nodes marked x through. */
void deliver_replies(const char *nodes);
/* Waits until the client has read all replies of the nodes marked x. */
void wait_for_replies(const char *nodes);

uint64_t now_ms(void);
/* Each lets at least @ms pass: with the event loop running, or blocked. */
void run_for(unsigned ms);
void block_for(unsigned ms);

#define assert_status(actual, expected) ck_assert_str_eq(redlock_status_name(actual), #expected)
#define assert_keys(expected) ck_assert_str_eq(keys(), expected)

#endif
