/* scenario.h - the client meets real nodes and hostile ones, and what must come of it: one row for
 * each way in which a server may be hostile. */
#ifndef REDLOCK_TEST_SCENARIO_H
#define REDLOCK_TEST_SCENARIO_H

#include <hiredis/hiredis.h>

#include "fixture.h"

/* Which operation meets the hostility. */
enum stage {
	LOGGING_IN, /* It never comes up. */
	BARRED,	    /* It comes up, and is seen to be unfit to vote. */
	ACQUIRING,
	FENCING, /* Acquiring with a fencing token. */
	EXTENDING,
	RELEASING,
	LOOKING /* redlock_inspect(). */
};

struct hostility {
	const char *name;
	enum stage stage;
	struct fake_cue cue;
	enum redlock_vote vote; /* Not LOGGING_IN, BARRED: what it is reported to have said. */
	const char *says;	/* In the node's error; NULL: there is none. */
};

/* Every combination that can be told apart: alone, few among many, and most. */
void meet_all(const struct hostility *hostilities, size_t count);
/* The test that does so. */
#define MEET(what_holds, rows)                                                                     \
	TEST(what_holds)                                                                           \
	{                                                                                          \
		meet_all(rows, COUNT(rows));                                                       \
	}

/* Words for the rows. */
#define SAYS(text) INSTEAD, .cue.say.head = (text)
#define SAYS_BYTES(text) INSTEAD, .cue.say.head = (text), .cue.say.head_len = sizeof(text) - 1
#define SAYS_MANY(first, each, n, last)                                                            \
	INSTEAD, .cue.say = {.head = (first), .unit = (each), .times = (n), .tail = (last)}

#define MANNER .cue.manner
#define THEN .cue.then
#define GRANTED .vote = REDLOCK_VOTE_GRANTED
#define HELD .vote = REDLOCK_VOTE_HELD, .says = NULL
#define FAULT(text) .vote = REDLOCK_VOTE_ERROR, .says = (text)
#define GONE(text) .vote = REDLOCK_VOTE_UNREACHABLE, .says = (text)
#define SILENT .vote = REDLOCK_VOTE_TIMED_OUT, .says = "no answer in time"
#define ODD FAULT("unexpected reply")

/* What only hiredis 1.0 and later understand: and it is still no answer. */
#if HIREDIS_MAJOR >= 1
#define RESP3 ODD
#define PUSH GONE("a reply without a request")
#else
#define RESP3 GONE("Protocol error")
#define PUSH RESP3
#endif

#endif
