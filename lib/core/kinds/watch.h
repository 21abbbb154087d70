/* watch.h - whether a confirmed holder stands for this run of a job, and is done or alive. */
#ifndef RLK_WATCH_H
#define RLK_WATCH_H

#include "../survey/survey.h"

enum rlk_verdict_on_run {
	RLK_WATCH_ON,	     /* The job is said to be running, but has shown no sign of life yet. */
	RLK_WATCH_SKIP,	     /* It is done or alive, or the holder does not say. */
	RLK_WATCH_DIED,	     /* Its lease has expired. */
	RLK_WATCH_GAVE_UP,   /* It has released the lock, although its period is not over. */
	RLK_WATCH_EARLIER,   /* The holder is an earlier run. */
	RLK_WATCH_OTHER_DATA /* The key is not that of any job. */
};

/* The bounds of a key's expiry, on this client's clock. */
struct rlk_expiry {
	uint64_t read_us; /* The start of the first survey that found it; 0: none has. */
	uint64_t earliest_us, latest_us;
};

struct rlk_run_watch {
	/* The caller sets these. */
	uint64_t period_ms;	/* The runs of a job are further apart than this; 0: unknown. */
	uint64_t began_wall_us; /* When this machine began to ask for the lock. */
	bool expects_generated; /* All machines use generated tokens. */
	bool expects_hold;	/* A winner holds the lock for the whole period. */

	bool is_on;
	char token[RLK_TOKEN_LEN];
	struct rlk_expiry keys[RLK_NODES_MAX];
};

/* Returns true if @survey shows that the job of @holder is done. */
bool rlk_watch_is_done(const struct rlk_survey *survey, const struct rlk_finding *holder);
/* @survey has confirmed @holder. After RLK_WATCH_ON, pass each later survey to the next function.
 */
enum rlk_verdict_on_run rlk_watch_begin(struct rlk_run_watch *watch,
					const struct rlk_survey *survey,
					const struct rlk_finding *holder);
enum rlk_verdict_on_run rlk_watch_go_on(struct rlk_run_watch *watch,
					const struct rlk_survey *survey);

#endif
