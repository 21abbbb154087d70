/* proxy_buffer.h - bytes on their way through the proxy, in one direction of one connection. */
#ifndef REDLOCK_TEST_PROXY_BUFFER_H
#define REDLOCK_TEST_PROXY_BUFFER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define NO_FD (-1)

struct chunk;

/* All zero: an empty flow. */
struct flow {
	struct chunk *first, *last; /* Oldest first. */
	bool ended;		    /* Nothing more comes from its source. */
	bool told;		    /* Its target has been told so. */
};

/* Bytes that may be sent in @delay_ms; copied. */
void flow_push(struct flow *flow, const char *bytes, size_t len, unsigned delay_ms);
/* The first line must be whole, and none of it may have been sent. */
void flow_replace_line(struct flow *flow, const char *text);
/* Send to @fd all that is due and fits; to NO_FD: drop it. A broken target ends the flow. */
void flow_send(struct flow *flow, int fd);
/* Nothing comes any more, and what there was is lost. */
void flow_end(struct flow *flow);
size_t flow_pending(const struct flow *flow);
/* When the first bytes may be sent, by this clock; UINT64_MAX: there are none. */
uint64_t flow_due_us(const struct flow *flow);
uint64_t flow_now_us(void);

#endif
