/* once_skip.pml - unless_held: when a machine may skip the job.
 *
 * Two machines make TRIES attempts each. Every attempt fails, even with a quorum, and its commands
 * may arrive at any later time. A machine skips the job if it sees the other's keys on a quorum
 * twice, and its own could not form one when the second look began. There is no clock, so nothing
 * depends on the node timeout.
 *
 * The promise: the machines do not both skip the job.
 *
 * EARLY     a node may be replaced by a running server without the key, whose replies count at once
 * NEW=m     the first machine also has this list of nodes, as bits, and a majority of either counts
 * BOTH      so has the second machine
 *
 * Each of these breaks a rule:
 * KEYS_OUT  a machine skips although its own keys may still form a quorum
 * ONE_LIST  ... of one of its two lists
 * ONE_KEY   one key of another owner is enough
 *
 * REACH fails if a machine can skip at all, as it should. */
#ifndef TRIES
#define TRIES 1
#endif
#define OLD 7
#ifndef NEW
#define NEW OLD
#endif
#ifdef BOTH
#define SECOND NEW
#else
#define SECOND (_pid == 0 -> NEW : OLD)
#endif
#define BIT(n) (1 << (n))
#define COUNT(m) (((m) & 1) + ((m) >> 1 & 1) + ((m) >> 2 & 1) + ((m) >> 3 & 1))
#define MAJORITY(m, list) (2 * COUNT((m) & (list)) > COUNT(list))
#define QUORUM(m) (MAJORITY(m, OLD) || MAJORITY(m, SECOND))
#define TOKEN(try) (2 * _pid + (try) + 1)
#define OWED (owed[0] | owed[1])

#ifdef ONE_KEY
#define ENOUGH(m) (m)
#else
#define ENOUGH(m) QUORUM(m)
#endif
#if defined(KEYS_OUT)
#define WITHDRAWN true
#elif defined(ONE_LIST)
#define WITHDRAWN !(MAJORITY(OWED, OLD) && MAJORITY(OWED, SECOND))
#else
#define WITHDRAWN !QUORUM(OWED)
#endif

byte key[4], skips;

active [2] proctype machine()
{
	byte unset[2], owed[2]; /* For each attempt: the nodes that its SET or release has yet to reach. */
	byte tries, n, t, rival, before, voters;
	bool skipped;
end:	do
	:: d_step { !skipped && !rival && tries < TRIES ->
		unset[tries] = OLD | SECOND; owed[tries] = OLD | SECOND; tries++ }
	:: atomic {
		if :: n = 0 :: n = 1 :: n = 2 :: SECOND & 8 -> n = 3 fi;
		t = (owed[0] & BIT(n) -> 0 : 1);
		if
		:: unset[t] & BIT(n) -> unset[t] = unset[t] & ~BIT(n);
			key[n] = (key[n] -> key[n] : TOKEN(t))
		:: owed[t] & ~unset[t] & BIT(n) -> owed[t] = owed[t] & ~BIT(n);
			key[n] = (key[n] == TOKEN(t) -> 0 : key[n])
		:: !skipped && tries && key[n] && key[n] != TOKEN(0) && key[n] != TOKEN(1) &&
		   (!rival || rival == key[n]) -> rival = key[n]; voters = voters | BIT(n)
#ifdef EARLY
		:: key[n] = 0
#endif
		:: skip
		fi; n = 0; t = 0 }
	/* The second look begins. */
	:: d_step { !before && ENOUGH(voters) && WITHDRAWN -> before = voters; voters = 0 }
	/* The second look finishes, or the rival is forgotten. */
	:: d_step { rival -> skipped = ENOUGH(before & voters) != 0; skips = skips + skipped;
#ifdef REACH
		assert(skips == 0);
#endif
		assert(skips < 2); rival = 0; before = 0; voters = 0 }
	od
}
