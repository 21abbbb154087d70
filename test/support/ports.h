/* ports.h - ports for the servers of tests that run at the same time. */
#ifndef REDLOCK_TEST_PORTS_H
#define REDLOCK_TEST_PORTS_H

/* Reserves @count consecutive unused ports of 127.0.0.1 between @first and @end. Returns the first,
 * or 0 if there are none. No other test gets them until this process exits, so a server that is
 * killed can be restarted on its port. */
unsigned ports_take(unsigned first, unsigned end, unsigned count);

#endif
