/* completions.h - an operation that reports its end to the program's completions. */
#ifndef RLK_COMPLETIONS_H
#define RLK_COMPLETIONS_H

#include <redlock/completions.h>

#include "call.h"

/* The first member of what calloc() has made for the operation: it is freed with it. */
struct rlk_entry {
	struct redlock_completions *completions; /* NULL: its end is not reported. */
	struct rlk_entry *next;
	struct redlock_completion over;
	/* Or NULL. Called once before the entry is freed: as the program takes it, or when it is
	 * clear that the program never will. It may still change the result. */
	void (*on_end)(struct rlk_entry *entry, bool taken);
};

/* The operation begins: the completions stay until its end. Returns REDLOCK_EFORKED in a child. */
int rlk_entry_open(struct rlk_entry *entry, struct redlock_completions *completions, void *data);
/* It did not begin: free it. */
void rlk_entry_drop(struct rlk_entry *entry);
/* It is over: the program may take it, and frees it so. @entry->over has the rest. */
void rlk_entry_done(struct rlk_entry *entry, int status);
/* The same for a call of rlk_call_start_kept(): drops the client. */
void rlk_entry_done_kept(struct rlk_entry *entry, struct rlk_call *call);

#endif
