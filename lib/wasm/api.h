/* api.h - declarations shared by the files that implement the module's exports. */
#ifndef RLK_WASM_API_H
#define RLK_WASM_API_H

#include "../client/client.h"

/* The Node.js and Go packages have copies of these two enums. */
enum rlk_operation { ACQUIRE, EXTEND, RELEASE, KEEP };
enum rlk_notice {
	/* Events of a lease. */
	ACQUIRED,
	EXTENDED,
	RELEASED,
	AT_RISK,
	LOST,
	WAITING, /* wait_log.c also sends this for leases without the option onWaiting. */
	/* Events of the client. */
	CLOSED,
	QUORUM,
	DRAINED, /* drain() has finished. The number is its request ID. */
	CHANGED, /* setNodes() has finished. The number is its request ID. */
	WARNING, /* A line for the log; the number is 0. */
};

/* Each instance of the WebAssembly module has exactly one client. */
extern struct redlock_client *rlk_wasm_client;
/* The error of the last exported function that failed. */
extern struct redlock_error rlk_last_error;

/* Notifies the host of an event. For a failure or AT_RISK, it also passes the explanation and the
 * servers' answers. @report may be NULL. */
void rlk_notify(uint32_t number, enum rlk_notice event, int status,
		const struct redlock_report *report);

/* Gives up unconfirmed adoptions without deleting their keys. Call it before closing the client. */
void rlk_leases_revoke_adoptions(void);

/* These are defined in loop.c. */
uv_loop_t *rlk_loop(void);
double rlk_flush(void);

/* Discards libc's cached copy of the environment, which the program may have changed. */
void rlk_environment_forget(void);

#endif
