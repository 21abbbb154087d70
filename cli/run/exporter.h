/* exporter.h - a client's metrics, kept in a file for a collector. */
#ifndef CLI_EXPORTER_H
#define CLI_EXPORTER_H

#include <redlock/redlock.h>
#include <stdbool.h>
#include <uv.h>

/* What became of the command, as far as the lock is to blame. */
enum run_end { RUN_WELL, RUN_LOST, RUN_NO_QUORUM };

struct exporter {
	struct redlock_client *client;
	const char *name; /* Of the lock, in messages and labels. */
	const char *path; /* NULL: nothing to keep. */
	bool told;	  /* A write error has been reported. */
	bool asks;	  /* An inspection of the nodes is under way. */
	bool over;
	uv_timer_t timer;
};

/* Write the file when each node has connected or failed to, and then every ten seconds, as long as
 * the loop runs. */
void exporter_start(struct exporter *exporter, uv_loop_t *loop, struct redlock_client *client,
		    const char *name, const char *path);
/* Write the file for the last time, without the client's gauges. */
void exporter_stop(struct exporter *exporter, enum run_end end);

#endif
