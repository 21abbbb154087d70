/* queue.h - the queue of a lock at the nodes. */
#ifndef REDLOCK_TEST_QUEUE_H
#define REDLOCK_TEST_QUEUE_H

#include "waiter.h"

#define LINE NAME ":line"

/* One more client, connected, that knows the nodes' time well: places in the queue go by it, and a
 * client that a busy machine kept waiting at its log-in is late by as much. */
struct redlock_client *line_client(void);
/* Two clients that ask so long after each other do so in this order by the nodes' clocks, too. */
#define LINE_APART_MS 120
/* Run until so many tickets are in the queue at every node that runs; or so many clients listen to
 * it. */
void line_wait(long long count);
void line_wait_ears(size_t count);
/* Wait with @client, behind those that are in the queue already, at every node. */
void line_join(struct waiter *waiter, struct redlock_client *client);
/* It waits no more, if it did; and its lock is freed. */
void line_leave(struct waiter *waiter);

/* What is left of a queue ends by itself: and is removed. */
void line_expect_mortal(void);

#endif
