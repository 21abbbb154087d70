/* follow.h - gives a running command the new list of nodes when its file changes. */
#ifndef CLI_FOLLOW_H
#define CLI_FOLLOW_H

#include "../args/args.h"

#include <redlock/redlock.h>
#include <stdbool.h>
#include <uv.h>

struct follow {
	struct redlock_client *client;
	struct args *args;
	const char *path; /* The file. NULL: the nodes are not from one. */
	uv_timer_t timer;
	uv_stat_t seen; /* The file at the last check. All 0: no file. */
	bool changed;	/* Read the file once it stops changing. */
	bool pending;	/* The client has accepted a list, and does not use it yet... */
	unsigned pending_intervals;
	bool reported; /* ...and that was reported. */
	/* A list that the client refused; offered again. */
	struct rlk_node_list refused;
};

/* Poll the file as long as the loop runs, and give the client each new list of nodes. Reports when
 * a new list is in use or stays pending, or why the client refuses it. @args has the client's
 * present nodes. */
void follow_start(struct follow *follow, uv_loop_t *loop, struct redlock_client *client,
		  struct args *args);
void follow_stop(struct follow *follow);

#endif
