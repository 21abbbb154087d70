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
};

/* Keep @completions alive until the operation completes. Call this before starting the operation.
 * Returns REDLOCK_EFORKED in a forked child. */
int rlk_completion_open(struct rlk_completion *entry, struct redlock_completions *completions,
			void *data);
/* Free the entry of an operation that could not be started. */
void rlk_completion_drop(struct rlk_completion *entry);
/* Queue the result for the program, which frees the entry by taking it. The caller must have filled
 * in @entry->result, except for @status. */
void rlk_completion_done(struct rlk_completion *entry, int status);
/* Like rlk_completion_done(), but also drops the reference to the client. Use this in the on_done
 * callback of rlk_call_start_kept(). */
void rlk_completion_done_kept(struct rlk_completion *entry, struct rlk_call *call);

/* Store the warning @line for the next completion of @client, which is a struct redlock_blocking.
 * Call this on the client's thread. */
void rlk_completion_queue_warning(const char *line, void *client);
/* Move the warnings of @client, which must have some, to the completion queue of @entry. Call this
 * before rlk_completion_done(). */
void rlk_completion_pass_warnings(const struct rlk_completion *entry,
				  struct redlock_blocking *client);

#endif
