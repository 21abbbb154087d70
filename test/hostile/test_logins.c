/* test_logins.c - one row for each way in which a server may fail, or lie, before it may vote. */
#include "scenario.h"

#define ROW(when, where, what, ...)                                                                \
	{                                                                                          \
		.name = "log-in: " what, .stage = (where), .cue.at = (when), __VA_ARGS__           \
	}
#define LOGIN(when, what, ...) ROW(when, LOGGING_IN, what, __VA_ARGS__)
#define BAR(when, what, ...) ROW(when, BARRED, what, __VA_ARGS__)
/* Odd, and good enough. */
#define FINE(when, what, ...) ROW(when, ACQUIRING, what, GRANTED, __VA_ARGS__)
#define TELLS(text) .says = (text)

static const struct hostility breaks[] = {
	LOGIN(AT_ACCEPT, "not even read", THEN = DEAF, TELLS("no answer while connecting")),
	LOGIN(AT_ACCEPT, "hung up on", THEN = HANG_UP, TELLS("connection lost")),
	LOGIN(AT_ACCEPT, "reset", THEN = BREAK_OFF, TELLS("onnection ")),
	LOGIN(AT_ACCEPT, "greeted by another kind of server",
	      MANNER = SAYS("SSH-2.0-OpenSSH_9.2p1\r\n"), TELLS("Protocol error")),
	LOGIN(AT_ACCEPT, "greeted with an OK", MANNER = SAYS("+OK ready\r\n"), TELLS("")),
	LOGIN(AT_ACCEPT, "no room", MANNER = SAYS("-ERR max number of clients reached\r\n"),
	      THEN = HANG_UP, TELLS("max number of clients")),
	LOGIN(AT_HELLO, "half an answer", MANNER = SAYS("*6\r\n$6\r\nser"), THEN = HANG,
	      TELLS("no answer while connecting")),
	LOGIN(AT_HELLO, "half an answer and the end", MANNER = SAYS("*6\r\n$6\r\nser"),
	      THEN = HANG_UP, TELLS("connection lost")),
	LOGIN(AT_HELLO, "everything twice", MANNER = TWICE,
	      TELLS("a reply before its request was sent")),
	LOGIN(AT_INFO, "hung up on at INFO", THEN = HANG_UP, TELLS("connection lost")),
	LOGIN(AT_CONFIG, "silent at CONFIG", THEN = HANG, TELLS("no answer while connecting")),
	LOGIN(AT_ENROL, "reset at the last step", THEN = BREAK_OFF, TELLS("connection lost")),
	LOGIN(AT_ENROL, "silent at the last step", THEN = HANG,
	      TELLS("no answer while connecting")),
};

static const struct hostility refusals[] = {
	LOGIN(AT_HELLO, "NOAUTH", MANNER = SAYS("-NOAUTH HELLO must be called with AUTH\r\n"),
	      TELLS("NOAUTH")),
	LOGIN(AT_HELLO, "WRONGPASS, and the password",
	      MANNER = SAYS("-WRONGPASS " PASSWORD " is not it\r\n"), TELLS("WRONGPASS *** is")),
	LOGIN(AT_HELLO, "the words of HELLO and AUTH repeated", MANNER = PARROT,
	      .cue.also_at = AT_AUTH, TELLS("unknown command 'AUTH'")),
	LOGIN(AT_HELLO, "an error without text", MANNER = SAYS("-\r\n"),
	      TELLS("without a message")),
	LOGIN(AT_HELLO, "an error of 100 kB", MANNER = SAYS_MANY("-ERR ", "x", 100000, "\r\n"),
	      TELLS("too long")),
	LOGIN(AT_HELLO, "a status", MANNER = SAYS("+OK\r\n"), TELLS("unexpected reply to HELLO")),
	LOGIN(AT_HELLO, "a huge array", MANNER = SAYS("*100000000\r\n"),
	      TELLS("too many elements")),
	LOGIN(AT_INFO, "a number", MANNER = SAYS(":7\r\n"), TELLS("unexpected reply to INFO")),
	LOGIN(AT_INFO, "INFO of 1 MB", MANNER = SAYS_MANY("$1000000\r\n", "x", 1000000, "\r\n"),
	      TELLS("too long")),
	LOGIN(AT_INFO, "BUSY, which is no missing right",
	      MANNER = SAYS("-BUSY running a script\r\n"), TELLS("BUSY")),
	LOGIN(AT_CONFIG, "a status", MANNER = SAYS("+OK\r\n"), TELLS("unexpected reply to CONFIG")),
	LOGIN(AT_ENROL, "READONLY", MANNER = SAYS("-READONLY You can't write\r\n"),
	      TELLS("READONLY")),
	LOGIN(AT_ENROL, "OOM", MANNER = SAYS("-OOM command not allowed\r\n"), TELLS("OOM")),
	LOGIN(AT_ENROL, "NOSCRIPT", MANNER = SAYS("-NOSCRIPT\r\n"), TELLS("NOSCRIPT")),
};

#define ODD_AGE TELLS("unexpected reply to the handshake script")

/* Up to the lines of other clients. */
#define ENROLLED "*5\r\n$1\r\n1\r\n$16\r\n1790000000000000\r\n$0\r\n\r\n$1\r\n0\r\n"

static const struct hostility lies[] = {
	BAR(AT_HELLO, "a replica", MANNER = SAYS("*2\r\n$4\r\nrole\r\n$5\r\nslave\r\n"),
	    TELLS("is a replica")),
	BAR(AT_INFO, "both a master and a replica", MANNER = SAYS("$15\r\nx:1\r\nrole:slave\r\n"),
	    TELLS("is a replica")),
	BAR(AT_HELLO, "an active replica that is a master by its INFO",
	    MANNER = SAYS("*2\r\n$4\r\nrole\r\n$14\r\nactive-replica\r\n"),
	    TELLS("is not a master: its role is 'active-replica'")),
	BAR(AT_ROLE, "a role of any bytes", MANNER = SAYS("$10\r\nrole:a\033b\r\n\r\n"),
	    TELLS("its role is 'a?b'")),
	BAR(AT_HELLO, "Garnet by its HELLO",
	    MANNER = SAYS("*2\r\n$14\r\ngarnet_version\r\n$5\r\n1.1.0\r\n"), TELLS("is Garnet")),
	BAR(AT_INFO, "Garnet by its INFO", MANNER = SAYS("$20\r\ngarnet_version:1.1.0\r\n"),
	    TELLS("is Garnet")),
	FINE(AT_ROLE, "an empty role", MANNER = SAYS("$7\r\nrole:\r\n\r\n")),
	FINE(AT_HELLO, "an empty self-description", MANNER = SAYS("*0\r\n")),
	FINE(AT_HELLO, "an odd number of words", MANNER = SAYS("*1\r\n$4\r\nrole\r\n")),
	FINE(AT_HELLO, "words that are not words",
	     MANNER = SAYS("*4\r\n*0\r\n:1\r\n$-1\r\n*1\r\n:1\r\n")),
	FINE(AT_HELLO, "a version of 10 kB",
	     MANNER = SAYS_MANY("*2\r\n$7\r\nversion\r\n$10000\r\n", "9", 10000, "\r\n")),
	FINE(AT_HELLO, "no HELLO", MANNER = PARROT),
	FINE(AT_HELLO, "no permission for HELLO, as in Redis 6.0",
	     MANNER = SAYS("-NOPERM this user has no permissions to run the 'hello' command or its "
			   "subcommand\r\n")),
	FINE(AT_INFO, "no right to INFO", MANNER = SAYS("-NOPERM no\r\n")),
	FINE(AT_INFO, "an INFO of NULs", MANNER = SAYS_BYTES("$6\r\nrun\0id\r\n")),
	FINE(AT_CONFIG, "no right to CONFIG", MANNER = SAYS("-NOPERM no\r\n")),
	FINE(AT_CONFIG, "half a setting", MANNER = SAYS("*1\r\n$10\r\nappendonly\r\n")),
	FINE(AT_CONFIG, "settings that are no words", MANNER = SAYS("*2\r\n:1\r\n*0\r\n")),
	FINE(AT_ENROL, "no right to scripts, and no guard", MANNER = SAYS("-NOPERM no\r\n")),
	FINE(AT_ENROL, "lines of clients that make no sense",
	     MANNER = SAYS(ENROLLED "$54\r\n1 2 3 99 60000 %25s a x\n1 2 3 1 0 %25s , "
				    "\n\n\n\n\n\n\n\n\n\n? 1\r\n")),
	FINE(AT_ENROL, "clients that are a number", MANNER = SAYS(ENROLLED ":7\r\n")),
	LOGIN(AT_ENROL, "no age", MANNER = SAYS("+OK\r\n"), ODD_AGE),
	LOGIN(AT_ENROL, "an age of one number", MANNER = SAYS("*1\r\n$1\r\n1\r\n"), ODD_AGE),
	LOGIN(AT_ENROL, "an age of integers", MANNER = SAYS("*2\r\n:1\r\n:2\r\n"), ODD_AGE),
	LOGIN(AT_ENROL, "born never", MANNER = SAYS("*2\r\n$1\r\n0\r\n$1\r\n9\r\n"), ODD_AGE),
	LOGIN(AT_ENROL, "a clock of letters", MANNER = SAYS("*2\r\n$1\r\n1\r\n$3\r\nnow\r\n"),
	      ODD_AGE),
};

MEET(a_log_in_may_break_at_any_step, breaks)
MEET(a_refusal_is_told_and_asked_again_later, refusals)
MEET(a_lie_about_itself_does_no_harm, lies)

COMPANY("node logins")
