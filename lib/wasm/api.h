/* api.h - what the parts of the interface for the program share. */
#ifndef RLK_WASM_API_H
#define RLK_WASM_API_H

#include "../client/client.h"

/* For the program: these values stand in nodejs/client.js, too. */
enum rlk_operation { ACQUIRE, EXTEND, RELEASE };
enum rlk_notice {
	/* Of a lease. */
	ACQUIRED,
	EXTENDED,
	RELEASED,
	AT_RISK,
	LOST,
	WAITING, /* Also without the option onWaiting: see wait_log.c. */
	/* Of the client. */
	CLOSED,
	QUORUM,
	DRAINED, /* The number is that of the question, here and below. */
	CHANGED, /* Its nodes. */
	WARNING, /* A line for the log; the number is 0. */
};

/* A *machine*, an instance of the WebAssembly module, has one client. */
extern struct redlock_client *rlk_client_here;
/* Why the last function that returned a status has failed. */
extern struct redlock_error rlk_error_now;

/* Notify the program, also of why and what the servers have answered if something is wrong. @report
 * may be NULL. */
void rlk_notify(uint32_t number, enum rlk_notice event, int status,
		const struct redlock_report *report);

/* Before the client is closed: give up unconfirmed adoptions, without deleting their keys. */
void rlk_leases_revoke_adoptions(void);

/* See loop.c. */
uv_loop_t *rlk_loop(void);
double rlk_flush(void);

/* The program may have changed the environment since it was read: read it again. */
void rlk_environment_forget(void);

#endif
