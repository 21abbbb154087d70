/* ports.h - the clock, entropy, memory and connections that the core uses. */
#ifndef RLK_CLIENT_PORTS_H
#define RLK_CLIENT_PORTS_H

#include <redlock/redlock.h>

#include "../core/ports.h"
#include "identity.h"

#define RLK_TOKENS_AHEAD 256
/* The number of random bytes in an owner token. They follow its head, as two letters each. */
#define RLK_TOKEN_RANDOM ((RLK_TOKEN_LEN - RLK_TOKEN_HEAD_LEN) / 2)

/* The state from which a client generates its owner tokens. */
struct rlk_tokens {
	char head[RLK_TOKEN_HEAD_LEN]; /* This client's mark, and the time. */
	int64_t head_s;		       /* That time, in Unix seconds. */
	unsigned char entropy[RLK_TOKENS_AHEAD * RLK_TOKEN_RANDOM];
	size_t entropy_left; /* The number of unused bytes in entropy. */
};

/* The core's ports, without and with options.trace. */
extern const struct rlk_ports rlk_client_ports;
extern const struct rlk_ports rlk_client_ports_traced;

/* A monotonic clock that keeps running while the machine is suspended. */
uint64_t rlk_clock_us(void);
/* Fill @bytes with random bytes. Returns false if the system has none. */
bool rlk_entropy(void *bytes, size_t len);

#endif
