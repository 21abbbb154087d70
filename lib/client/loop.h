/* loop.h - when a client needs its event loop, and which calls it refuses. */
#ifndef RLK_CLIENT_LOOP_H
#define RLK_CLIENT_LOOP_H

#include <redlock/redlock.h>
#include <uv.h>

/* The handles that a client has on its loop, and what the loop is doing. */
struct rlk_loop_state {
	uv_prepare_t prepare;
	uv_check_t check;
	uv_timer_t timer;
	uv_idle_t idle;	       /* Active while a turn is due at once. */
	uint64_t timer_us;     /* When the next turn is due: 0 for at once, or RLK_NEVER. */
	bool turning;	       /* Callbacks are running; the timer is set after them. */
	bool lets_loop_end;    /* An idle client does not keep the loop alive. */
	_Atomic bool sleeping; /* The loop is waiting for events. */
	uv_thread_t thread;    /* The thread on which the loop is waiting. */
};

/* Returns REDLOCK_EFORKED, REDLOCK_ECLOSED or REDLOCK_ETHREAD if the caller cannot start an
 * operation, else 0. */
int rlk_client_refusal(const struct redlock_client *client);
/* Like rlk_client_refusal(), but first returns REDLOCK_EINVAL if an argument is invalid. */
int rlk_resource_refusal(const struct redlock_client *client, const void *resource,
			 size_t resource_len);
/* Returns true if an event of a lock, a warning, or the result of an operation on the client has
 * yet to reach the program. Until it has, the client neither closes nor lets the loop exit. */
bool rlk_client_owes_callback(const struct redlock_client *client);
/* After redlock_client_unref(): keep the loop alive only if @busy is true or the client has work
 * to do. */
void rlk_client_keep_loop(struct redlock_client *client, bool busy);
/* Set the timer for the next deadline, or ask for another turn @at_once. */
void rlk_client_set_timer(struct redlock_client *client, bool at_once);
/* Make the loop run once more before it sleeps. Call this when the program has started an
 * operation. */
void rlk_client_wake(struct redlock_client *client);

#endif
