/* status.h - the library's verdict on a resource, as a state and in words; pure. */
#ifndef CLI_HOLDER_H
#define CLI_HOLDER_H

#include "../common/clients.h"
#include "../common/inspection.h"

enum holder_state {
	HOLDER_FREE,   /* No client holds it, and a majority has no key. */
	HOLDER_HELD,   /* One owner has the key on a majority. */
	HOLDER_SPLIT,  /* There are keys, but it is not known to be held or free. */
	HOLDER_UNKNOWN /* Too few nodes answered, or can vote, to tell. */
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
/* Fewer permits were counted than there are, but the library calls none of them free. */
void holder_doubt_permits(struct holder *holder, const struct survey *survey);
const char *holder_state_name(enum holder_state state);
/* Exit code for status --free. A lock that is being acquired is not free. */
int holder_code(const struct holder *holder);

#endif
