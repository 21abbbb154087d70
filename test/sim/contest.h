/* contest.h - several clients compete for one lock, and their waits are recorded. */
#ifndef REDLOCK_TEST_CONTEST_H
#define REDLOCK_TEST_CONTEST_H

#include "permit.h"

#define CONTEST_CLIENTS_MAX 8
#define CONTEST_WAITS_MAX 4000

enum contest_kind {
	CONTEST_PLAIN,
	CONTEST_FENCED,
	CONTEST_READERS, /* Every second client is a reader. */
	CONTEST_SEVERAL,
	CONTEST_PERMIT,
	CONTEST_SUPPLIED,
	CONTEST_UNLESS_HELD,
	CONTEST_KINDS
};

struct contestant {
	struct contest *contest;
	struct sim_lock *lock; /* NULL: it uses the permit. */
	struct sim_permit permit;
	uint64_t asked_us;
};

/* It must stay until the world ends. */
struct contest {
	enum contest_kind kind;
	uint32_t ttl_ms;
	uint64_t wait_ms;
	uint64_t hold_us, pause_us; /* On average. Without a hold, each client asks only once. */
	struct sim_dice dice;

	unsigned count, grants, failures;
	struct contestant contestants[CONTEST_CLIENTS_MAX];
	uint64_t waits_us[CONTEST_WAITS_MAX]; /* Of each grant. */
};

/* The client asks for the first time at @at_us. */
void contest_enter(struct contest *contest, struct sim_client *client, uint64_t at_us);
/* Run until there have been @grants. Returns false if all clients have failed instead. */
bool contest_run(struct contest *contest, unsigned grants);

#endif
