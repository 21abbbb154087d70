/* completions.h - operations that report their result through struct redlock_completions. */
#ifndef RLK_BLOCKING_COMPLETIONS_H
#define RLK_BLOCKING_COMPLETIONS_H

#include <redlock/completions.h>

#include "call.h"

/* The first member of the block that calloc() returned for an operation. Freeing the entry frees
 * the whole block. */
struct rlk_completion {
	struct redlock_completions *completions; /* NULL if the result is discarded. */
	struct rlk_completion *next;
	struct { /* As in struct redlock_completion. */
		void *data;
		struct redlock_error error;
		struct redlock_holder holder;
	} result;
	/* An optional function that is called once before the entry is freed: when the program
	 * takes the result, or when it is clear that the program never will. It may still change
	 * the result. */
	void (*on_end)(struct rlk_completion *entry, bool taken);
	/* An optional function that rlk_completion_start() calls as soon as the operation has ended
	 * with @status, or could not be started. */
	void (*clean_up)(struct rlk_completion *entry, int status);
};

/* Start @call like rlk_call_start(), and keep @client until its result is queued in @completions.
 * @call must be in the block of @entry, which is freed if this function fails. */
int rlk_completion_start(struct rlk_completion *entry, struct redlock_completions *completions,
			 void *data, struct redlock_blocking *client, struct rlk_call *call,
			 void (*run)(struct rlk_call *));

/* Store the warning @line for the next completion of @client, which is a struct redlock_blocking.
 * Call this on the client's thread. */
void rlk_completion_queue_warning(const char *line, void *client);

/* ---- The steps of rlk_completion_start(), for a mutex, which keeps its client itself --------- */

/* Keep @completions alive until the operation completes. Call this before starting the operation.
 * Returns REDLOCK_EFORKED in a forked child. */
int rlk_completion_open(struct rlk_completion *entry, struct redlock_completions *completions,
			void *data);
/* Free the entry of an operation that could not be started. */
void rlk_completion_drop(struct rlk_completion *entry);
/* In on_done: queue the result for the program, which frees the entry by taking it. The caller must
 * have filled in @entry->result, except for the status, which is that of @call. */
void rlk_completion_done(struct rlk_completion *entry, const struct rlk_call *call);

#endif
