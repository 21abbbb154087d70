/* history.pml - one node, and whether its age at the first login can be trusted.
 *
 * The node grants a lease of TTL ticks, and may forget that it did: it restarts, empty or from a
 * snapshot; it is flushed; it goes back to older data and has its incarnation deleted; or a replica
 * takes over. Its statistics may be reset. The login that sets born, the start of the incarnation,
 * records the node's history (history.lua), and lib/core/guard/history.c turns that into an age.
 * Older clients record nothing, clients of both kinds log in in any order, and the record may
 * expire.
 *
 * Checked: whenever a client trusts the node, the node has forgotten no unexpired lease.
 *
 *   NO_FLUSH, NO_RESET, NO_REPLICA, NO_LIVES    that sign of lost data is ignored
 *   NO_RECORD    every login evaluates the statistics, not only the one that sets born
 *   ANY_RECORD   a record for another process or another value of born is trusted
 *   STEP         the clock is set forward after a restart
 *   TICKS        ... and the age is limited by the ticks of the node's timer, as from Redis 7.2
 *   WIPE         the lock and all of the library's keys are deleted by hand
 *   REPLACE      a server with a long uptime takes over the address
 *   HEARD        ... and the first client to log in was connected to the old one until then */
#define TTL 2
#define OLDER(x) if :: x < TTL -> x++ :: else fi
#define LESS(x) if :: x > 0 -> x-- :: else fi

byte process = 1, events;
byte uptime = TTL, ticks = TTL;         /* The age by the wall clock, and by the node's timer. */
bit flushed, timed, reset, replica;     /* What INFO reports. */
bit heard;                              /* The next client was connected to the previous server. */
/* Ticks left of the leases that the node has, and of those that it has lost. */
byte granted, forgotten;
/* The incarnation (whose is its process, or 0 if there is none), the lives key and the history
 * record. The disk_ variables are their copies in the snapshot. */
byte whose, born, record, disk_whose, disk_born, disk_record;  /* record: 1 + age, or 0. */
/* fits is set if the record matches this process and born. */
bit lives, fits, life_promoted, disk_lives;

#ifdef TICKS
#define AGE (uptime < ticks -> uptime : ticks)
#else
#define AGE uptime
#endif
#ifdef NO_FLUSH
#define FLUSHED false
#else
#define FLUSHED (flushed && timed)
#endif
#ifdef NO_RESET
#define RESET false
#else
#define RESET reset
#endif
#ifdef NO_REPLICA
#define REPLICA false
#else
#define REPLICA replica
#endif
#ifdef NO_LIVES
#define DELETED false
#else
#define DELETED (whose == 0 && lives)
#endif
#define CLEAN (!FLUSHED && !RESET && !REPLICA && !DELETED && !heard)
#ifdef ANY_RECORD
#define RAN (record > 0 -> record - 1 : 0)
#else
#define RAN (record > 0 && fits -> record - 1 : 0)
#endif

inline forget() {
	if :: granted > forgotten -> forgotten = granted :: else fi;
	granted = 0; events++
}
inline other_process() {
	forget(); process++; flushed = 0; timed = 0; reset = 0; replica = 0; fits = 0; heard = 0
}
inline empty_it() { whose = 0; born = 0; record = 0; lives = 0; fits = 0; life_promoted = 0 }

/* new is set if the client supports early votes. */
inline log_in(new) {
	if
	:: whose != process || life_promoted != replica ->
		if
		:: new && CLEAN && whose != process -> record = 1 + AGE; fits = 1
		:: else -> fits = 0
		fi;
		born = 0
#ifdef NO_RECORD
	:: whose == process && life_promoted == replica && new && CLEAN && AGE >= born ->
		record = 1 + AGE - born; fits = 1
#endif
	:: else
	fi;
	whose = process; lives = 1; timed = 1; life_promoted = replica; heard = 0;
	printf("log-in, new %d: born %d ago, ran %d\n", new, born, RAN);
	if
	:: born + (new -> RAN : 0) >= TTL -> assert(forgotten == 0);
		if :: granted == 0 -> granted = TTL :: else fi
	:: else
	fi
}

#define MAY (events < 4)

active proctype World() {
end:	do
	:: d_step { true -> printf("-- tick --\n"); OLDER(uptime); OLDER(ticks);
		if :: whose != 0 -> OLDER(born) :: else fi;
		if :: disk_whose != 0 -> OLDER(disk_born) :: else fi;
		LESS(granted); LESS(forgotten) }
	:: d_step { true -> log_in(1) }
	:: d_step { true -> log_in(0) }
	:: d_step { true -> disk_whose = whose; disk_born = born; disk_record = record;
		disk_lives = lives; printf("saved\n") }
	:: d_step { record > 0 -> record = 0; fits = 0; printf("the record expires\n") }
	:: d_step { MAY -> other_process(); empty_it(); uptime = 0; ticks = 0; printf("restart\n") }
	:: d_step { MAY -> other_process(); uptime = 0; ticks = 0; life_promoted = 0;
		whose = disk_whose; born = disk_born; record = disk_record; lives = disk_lives;
		printf("restart from the snapshot\n") }
	:: d_step { MAY -> forget(); empty_it(); flushed = 1; printf("flush\n") }
	:: d_step { MAY && whose != 0 -> forget(); whose = 0; born = 0; fits = 0;
		printf("older data, and the incarnation is deleted\n") }
	:: d_step { MAY -> other_process(); replica = 1; uptime = TTL; ticks = TTL; life_promoted = 0;
		whose = disk_whose; born = disk_born; record = disk_record; lives = disk_lives;
		printf("a replica takes over\n") }
	:: d_step { true -> flushed = 0; timed = 0; reset = 1; printf("statistics reset\n") }
#ifdef STEP
	:: d_step { uptime < TTL && whose != process -> uptime = TTL; printf("clock set forward\n") }
#endif
#ifdef WIPE
	:: d_step { MAY -> forget(); empty_it(); printf("all keys are deleted\n") }
#endif
#ifdef REPLACE
	:: d_step { MAY -> other_process(); empty_it(); uptime = TTL; ticks = TTL;
#ifdef HEARD
		heard = 1;
#endif
		printf("replaced\n") }
#endif
	od
}
