/* completions.h - operations that report their result through struct redlock_completions. */
#ifndef RLK_BLOCKING_COMPLETIONS_H
#define RLK_BLOCKING_COMPLETIONS_H

#include <redlock/completions.h>

#include "call.h"

/* The first member of the block that calloc() returned for an operation. Freeing the entry frees
 * the whole block. */
struct rlk_completion {
	struct redlock_completions *completions; /* NULL: its end is not reported. */
	struct rlk_completion *next;
	struct { /* As in struct redlock_completion. */
		void *data;
		struct redlock_error error;
		struct redlock_holder holder;
	} over;
	/* Or NULL. Called once before the entry is freed: as the program takes it, or when it is
	 * clear that the program never will. It may still change the result. */
	void (*on_end)(struct rlk_completion *entry, bool taken);
};

/* Call before the operation starts: keeps @completions alive until it ends. Returns
 * REDLOCK_EFORKED in a forked child. */
int rlk_completion_open(struct rlk_completion *entry, struct redlock_completions *completions,
			void *data);
/* Free the entry of an operation that could not be started. */
void rlk_completion_drop(struct rlk_completion *entry);
/* Queue the result for the program, which frees the entry by taking it. @entry->over has all of
 * the result but @status. */
void rlk_completion_done(struct rlk_completion *entry, int status);
/* Like rlk_completion_done(), in the on_done of rlk_call_start_kept(): also drops the reference
 * to the client. */
void rlk_completion_done_kept(struct rlk_completion *entry, struct rlk_call *call);

/* On the thread of @client, a struct redlock_blocking: keep @line for its next completion. */
void rlk_completion_queue_warning(const char *line, void *client);
/* Before rlk_completion_done(), if @client has warnings: hand them to the program. */
void rlk_completion_pass_warnings(const struct rlk_completion *entry,
				  struct redlock_blocking *client);

#endif
