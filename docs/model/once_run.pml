/* once_run.pml - unless_held: when a waiting machine may still run the job.
 *
 * A winner holds its lease for HOLD ticks, and restores its keys meanwhile. Another machine reads the
 * nodes one after the other. Any read may fail, and a node without the winner's key may show that of
 * a failed attempt. One node may restart empty.
 *
 * The promise: if a look that began during the lease reads the winner's key, or follows a refusal by
 * it, and the lease then has LIMIT ticks left, the machine never makes another attempt.
 *
 * EARLY         the nodes may cast early votes, and the empty one is a server that was running
 * NEW=m         the machine also has this list of nodes, as bits; the winner has either list
 *
 * Each of these breaks a rule:
 * ONE_RIVAL     only the nodes of one owner are doubtful
 * NO_REFUSAL    a refusal makes no node doubtful
 * SILENCE       a node that cannot be read is cleared
 * AMNESIA       so is a node that has restarted empty
 * SAME_SERVER   so is a guarded node whose connection has broken
 * ANY_MAJORITY  a majority of one list clears all nodes, even if its votes are early
 * ANY_HANDOVER  such a majority passing to another owner restarts the time
 * NO_LIMIT      a long doubt is not final
 * MARKER        instead of doubting, the machine stops for a marker that the winner writes
 *
 * REACH fails if the machine can try again after a doubt, as it should. */
#define LIMIT 2
#define HOLD 3
#define OLD 7
#ifndef NEW
#define NEW OLD
#endif
#define ALL (OLD | NEW)
#define BIT(n) (1 << (n))
#define COUNT(m) (((m) & 1) + ((m) >> 1 & 1) + ((m) >> 2 & 1) + ((m) >> 3 & 1))
#define MAJORITY(m, list) (2 * COUNT((m) & (list)) > COUNT(list))
#define EITHER(m) (MAJORITY(m, OLD) || MAJORITY(m, NEW))
/* Early votes count only if the whole list agrees. */
#define AGREES(m, early, list) (MAJORITY((m) & ~(early), list) || ((m) & (list)) == (list))
#define RULES_OUT(m) (AGREES(m, read_early, OLD) && AGREES(m, read_early, NEW))

/* The search stops where the promise can no longer be broken. */
#define OPEN (!final && (bound || !won || left >= LIMIT))

mtype = { WINNER, ATTEMPT };

/* Sets of nodes. */
byte keys, guarded, young, lost, marked;
byte left;
bool won;

/* The machine. */
byte doubtful, reconnected, age;
mtype rival;
bool started, final;

/* The machine's current look (at is the next node to read), and the state of the assertions. */
byte at, look_age, refusers, read, read_early, of_winner, of_attempt;
bool in_lease, met, bound, doubted;

active proctype world()
{
	byte n;
#ifdef EARLY
	guarded = ALL;
#endif
end:	do
	:: atomic { OPEN ->
		if :: n = 1 :: n = 2 :: n = 4 :: ALL & 8 -> n = 8 fi;
		if
		:: left > 0 || !won -> keys = keys | n
		:: left == 0 -> keys = keys & ~n
		:: left == 0 || !(lost & n) -> guarded = guarded & ~n; young = young & ~n
#ifdef MARKER
		:: left > 0 -> marked = marked | n
#endif
		:: !lost -> lost = n; keys = keys & ~n; guarded = guarded | n;
			reconnected = (started -> n : 0);
#ifndef EARLY
			young = n
#endif
		fi; n = 0 }
	:: d_step { !won && (AGREES(keys & ~young, guarded, OLD) ||
			     AGREES(keys & ~young, guarded, NEW)) -> won = true; left = HOLD }
	:: d_step { OPEN -> left = (left > 0 -> left - 1 : 0);
		age = (doubtful && age < LIMIT -> age + 1 : age);
		look_age = (at && look_age < LIMIT -> look_age + 1 : look_age) }
	od
}

inline follow_rival()
{
	voters = (EITHER(of_winner & read) -> of_winner : of_attempt) & read;
	owner = (voters & of_winner -> WINNER : ATTEMPT);
#ifdef ANY_HANDOVER
	owner = (EITHER(voters) -> owner : 0);
#else
	owner = (RULES_OUT(voters) -> owner : 0);
#endif
	age = (rival && owner && owner != rival -> look_age : age); rival = owner
}

inline update_doubt()
{
	of_winner = (RULES_OUT(read & ~of_winner) -> 0 : of_winner);
	of_attempt = (RULES_OUT(read & ~of_attempt) -> 0 : of_attempt);
	cleared = (RULES_OUT(read) -> ALL : read & ~(read_early & reconnected));
#if defined(ONE_RIVAL)
	of_winner = (of_attempt && !(doubtful & of_winner) -> 0 : of_winner);
#elif defined(NO_REFUSAL)
	refusers = 0;
#elif defined(SILENCE)
	cleared = ALL;
#elif defined(AMNESIA)
	cleared = cleared | young;
#elif defined(SAME_SERVER)
	cleared = cleared | read;
#elif defined(ANY_MAJORITY)
	cleared = (EITHER(read) -> ALL : cleared);
#endif
#ifndef MARKER
	doubtful = (doubtful | refusers) & ~cleared | of_winner | of_attempt;
#endif
	age = (doubtful -> age : 0)
}

active proctype machine()
{
	byte voters, cleared;
	mtype owner;
end:	do
	/* The look that follows a refusal begins within the same tick. */
	:: atomic { at == 0 && OPEN -> at = 1; started = true; in_lease = left > 0;
		if
		:: !doubtful -> refusers = keys & -keys; met = keys != 0
		:: skip
		fi }
	:: d_step { OPEN && at & ALL -> at = at << 1 }
	:: atomic { OPEN && at & ALL ->
		read = read | at & ~young; read_early = read_early | at & guarded & ~young;
		final = final || (marked & at);
		if
		:: keys & at -> of_winner = of_winner | at
		:: !(keys & at) -> of_attempt = of_attempt | at
		:: !(keys & at)
		fi; at = at << 1 }
	:: d_step { at > ALL ->
		bound = bound || in_lease && (met || of_winner) && left >= LIMIT;
#ifndef NO_LIMIT
		final = final || doubtful && age >= LIMIT;
#endif
		age = (doubtful -> age : look_age);
		follow_rival();
		update_doubt();
		assert(!bound || doubtful || final);
#ifdef REACH
		assert(!doubted || doubtful || final); doubted = doubtful != 0;
#endif
		at = 0; look_age = 0; refusers = 0; read = 0; read_early = 0;
		of_winner = 0; of_attempt = 0; in_lease = false; met = false;
		voters = 0; cleared = 0; owner = 0 }
	od
}
