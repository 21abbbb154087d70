/* holder.h - the holder of a resource, judged from what the nodes say; pure. */
#ifndef CLI_HOLDER_H
#define CLI_HOLDER_H

#include "clients.h"
#include "survey.h"

enum holder_state {
	HOLDER_FREE,   /* A majority has no key. */
	HOLDER_HELD,   /* One owner has the key on a majority. */
	HOLDER_SPLIT,  /* No owner has a majority, and no majority is free. */
	HOLDER_UNKNOWN /* Too few nodes answered to tell. */
};

struct holder {
	enum holder_state state;
	const char *owner;    /* Abbreviated, of the owner with most nodes; NULL without one. */
	size_t nodes;	      /* How many nodes that owner has. */
	int64_t remaining_ms; /* Until its majority ends; -1: unknown or never. */
	char text[256];
};

void holder_find(struct holder *holder, const struct survey *survey);
/* Add the number of readers, or of held permits (a semaphore's own name is not a lock). @permits:
 * how many there are in all; 0: not known. */
void holder_count(struct holder *holder, const struct clients *clients, unsigned permits);
const char *holder_state_name(enum holder_state state);
/* Exit code for status --free. A lock that is being acquired is not free. */
int holder_code(const struct holder *holder);

#endif
