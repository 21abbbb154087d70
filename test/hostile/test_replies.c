/* test_replies.c - one row for each thing that a server may say or do to a client that asks it for
 * its vote. Every row is met alone, by a majority of good nodes, and as a majority. What each reply
 * means to a command is a row in ../unit/test_decode.c. */
#include "scenario.h"

/* A row: at what, what it does, what becomes of it. */
#define ROW(when, where, what, ...)                                                                \
	{                                                                                          \
		.name = what, .stage = (where), .cue.at = (when), __VA_ARGS__                      \
	}
#define ACQUIRE(what, ...) ROW(AT_SET, ACQUIRING, "SET: " what, __VA_ARGS__)
#define FENCED(what, ...) ROW(AT_FENCED, FENCING, "fence: " what, __VA_ARGS__)
#define EXTEND(what, ...) ROW(AT_EXTEND, EXTENDING, "extend: " what, __VA_ARGS__)
#define RELEASE(what, ...) ROW(AT_RELEASE, RELEASING, "release: " what, .cue.times = 1, __VA_ARGS__)
#define LOOK(what, ...) ROW(AT_INSPECT, LOOKING, "inspect: " what, __VA_ARGS__)

static const struct hostility errors[] = {
	ACQUIRE("LOADING", MANNER = SAYS("-LOADING Redis is loading\r\n"), FAULT("LOADING")),
	ACQUIRE("NOSCRIPT", MANNER = SAYS("-NOSCRIPT No matching script.\r\n"), FAULT("NOSCRIPT")),
	ACQUIRE("NOPERM", MANNER = SAYS("-NOPERM no permissions\r\n"), FAULT("NOPERM")),
	ACQUIRE("an error of 60 kB", MANNER = SAYS_MANY("-ERR much ", "x", 60000, "\r\n"),
		FAULT("ERR much")),
	ACQUIRE("an error of 100 kB", MANNER = SAYS_MANY("-ERR much ", "x", 100000, "\r\n"),
		GONE("too long")),
	ACQUIRE("an error that would colour a terminal",
		MANNER = SAYS_BYTES("-ERR \033[31mred\a\tand more\0hidden\177\r\n"), FAULT("red")),
	ACQUIRE("an error that repeats the command", MANNER = PARROT,
		FAULT("unknown command 'SET'")),
	EXTEND("an error that repeats the command", MANNER = PARROT,
	       FAULT("unknown command 'EVAL")),
	EXTEND("NOSCRIPT once", MANNER = SAYS("-NOSCRIPT No matching script.\r\n"), .cue.times = 1,
	       GRANTED),
	EXTEND("NOSCRIPT for ever", MANNER = SAYS("-NOSCRIPT No matching script.\r\n"),
	       FAULT("NOSCRIPT")),
	EXTEND("NOPERM", MANNER = SAYS("-NOPERM no permissions to run 'eval'\r\n"),
	       FAULT("NOPERM")),
	RELEASE("READONLY", MANNER = SAYS("-READONLY not any more\r\n"), FAULT("READONLY")),
	RELEASE("NOSCRIPT once", MANNER = SAYS("-NOSCRIPT No matching script.\r\n"), GRANTED),
};

static const struct hostility types[] = {
	ACQUIRE("a number", MANNER = SAYS(":1\r\n"), ODD),
	ACQUIRE("a map", MANNER = SAYS("%1\r\n+a\r\n+b\r\n"), RESP3),
	ACQUIRE("a set", MANNER = SAYS("~1\r\n+a\r\n"), RESP3),
	ACQUIRE("a double", MANNER = SAYS(",1.5\r\n"), RESP3),
	ACQUIRE("a boolean", MANNER = SAYS("#t\r\n"), RESP3),
	ACQUIRE("a push", MANNER = SAYS(">2\r\n+message\r\n+OK\r\n"), PUSH),
	EXTEND("a status", MANNER = SAYS("+OK\r\n"), ODD),
	EXTEND("another owner", MANNER = SAYS(":0\r\n"), HELD),
	EXTEND("missing, though it is there", MANNER = SAYS(":-1\r\n"), HELD),
	RELEASE("a status", MANNER = SAYS("+OK\r\n"), ODD),
	FENCED("a number", MANNER = SAYS(":1\r\n"), ODD),
	LOOK("a number", MANNER = SAYS(":1\r\n"), ODD),
	LOOK("an owner of 50 kB",
	     MANNER = SAYS_MANY("*3\r\n$50000\r\n", "x", 50000, "\r\n:1\r\n:0\r\n"), GRANTED),
	LOOK("a time below all",
	     MANNER = SAYS("*3\r\n$1\r\na\r\n:-9223372036854775807\r\n:-9223372036854775807\r\n"),
	     GRANTED),
	LOOK("an error", MANNER = SAYS("-NOPERM no\r\n"), FAULT("NOPERM")),
};

static const struct hostility nonsense[] = {
	ACQUIRE("bytes of no text", MANNER = SAYS_BYTES("\377\376\0\0\1\r\n"),
		GONE("Protocol error")),
	ACQUIRE("a web page", MANNER = SAYS("HTTP/1.1 400 Bad Request\r\n\r\n<html>"),
		GONE("Protocol error")),
	ACQUIRE("a number beyond 64 bits", MANNER = SAYS(":99999999999999999999\r\n"),
		GONE("Bad integer value")),
	ACQUIRE("a bulk of -5", MANNER = SAYS("$-5\r\n"), GONE("out of range")),
	ACQUIRE("an array of -5", MANNER = SAYS("*-5\r\n"), GONE("out of range")),
	ACQUIRE("an array of 2 billion", MANNER = SAYS("*2000000000\r\n"),
		GONE("too many elements")),
	ACQUIRE("arrays of a thousand in each other", MANNER = SAYS_MANY("", "*1000\r\n", 7, ""),
		GONE("too many elements")),
	ACQUIRE("an array of arrays, again and again",
		MANNER = SAYS_MANY("*900\r\n", "*900\r\n", 800, ""), GONE("too many elements")),
	ACQUIRE("10 000 levels", MANNER = SAYS_MANY("", "*1\r\n", 10000, ":1\r\n"), GONE("")),
	ACQUIRE("a bulk of 100 kB", MANNER = SAYS_MANY("$100000\r\n", "x", 100000, "\r\n"),
		GONE("too long")),
	ACQUIRE("a status of 100 kB", MANNER = SAYS_MANY("+", "x", 100000, "\r\n"),
		GONE("too long")),
	ACQUIRE("a bulk of 2 GB that begins",
		MANNER = SAYS_MANY("$2000000000\r\n", "x", 100000, ""), GONE("too long")),
	ACQUIRE("a bulk of 2 GB that does not come", MANNER = SAYS("$2000000000\r\n"), THEN = HANG,
		SILENT),
	EXTEND("garbage", MANNER = SAYS("qwertyuiop\r\n"), GONE("Protocol error")),
	RELEASE("garbage", MANNER = SAYS("qwertyuiop\r\n"), GONE("Protocol error")),
};

static const struct hostility breaks[] = {
	ACQUIRE("silence", THEN = HANG, SILENT),
	ACQUIRE("silence, after it was done", .cue.does_it = true, THEN = HANG, SILENT),
	ACQUIRE("not even read", THEN = DEAF, SILENT),
	ACQUIRE("half a reply", MANNER = SAYS("+O"), THEN = HANG, SILENT),
	ACQUIRE("half a reply, and the end", MANNER = SAYS("+O"), THEN = HANG_UP,
		GONE("connection lost")),
	ACQUIRE("half a reply, and a reset", MANNER = SAYS("+O"), THEN = BREAK_OFF,
		GONE("connection lost")),
	ACQUIRE("a hang-up", THEN = HANG_UP, GONE("connection lost")),
	ACQUIRE("a hang-up, after it was done", .cue.does_it = true, THEN = HANG_UP,
		GONE("connection lost")),
	ACQUIRE("something unasked first", MANNER = BEFORE, .cue.say.head = ":1\r\n", ODD),
	{.name = "everything byte by byte", .stage = ACQUIRING, .cue.drop_by_drop = true, GRANTED},
	EXTEND("silence", THEN = HANG, SILENT),
	EXTEND("half a reply, and the end", MANNER = SAYS(":"), THEN = HANG_UP,
	       GONE("connection lost")),
	EXTEND("a reset", THEN = BREAK_OFF, GONE("connection lost")),
	EXTEND("something unasked first", MANNER = BEFORE, .cue.say.head = "+OK\r\n", ODD),
	RELEASE("silence", THEN = HANG, SILENT),
	RELEASE("a hang-up, after it was done", .cue.does_it = true, THEN = HANG_UP,
		GONE("connection lost")),
	LOOK("a hang-up", THEN = HANG_UP, GONE("connection lost")),
};

MEET(an_error_is_no_vote_and_is_told_without_secrets, errors)
MEET(a_reply_of_another_type_is_no_vote, types)
MEET(nonsense_ends_the_connection_and_costs_no_memory, nonsense)
MEET(a_connection_may_end_or_fall_silent_at_any_byte, breaks)

COMPANY("node replies")
