/* lists.pml - leases while clients move from an old list of nodes to a new one.
 *
 * In step 1 a client needs a majority of the old list, in step 2 a majority of each list, and in
 * step 3 a majority of the new list. Clients move between steps one at a time, in either direction.
 * At any time, each is in step 2 or in the one other step that is in use. A TTL has to pass between
 * the last client leaving step 1 and the first entering step 3, and vice versa.
 *
 * Time, nodes and commands are as in lease.pml: a tick decrements every countdown, and a command is
 * executed any time after it was sent, or never. Two clients make one attempt each. They may change
 * their step before the attempt, during it, and while they hold the lease. Votes are counted
 * against the lists that were asked, or against the current lists. Client 0 renews: it extends its
 * keys, and sets those that are missing. A client that crashes or is paused just takes no further
 * action, and its lease remains.
 *
 * Checked: no client acquires or renews the lease while the other client's lease is valid. The
 * search therefore stops once either client has finished.
 *
 * By default, a list of one node grows to three. The alternatives are:
 *   APART                       three others replace it
 *   REPLACE                     one of three nodes is replaced
 *   FIVE                        two of three nodes are replaced
 *   GROW                        three nodes get a fourth one
 *
 * Parameters, and switches that break a rule or add a hazard:
 *   TTL=n                       ticks that a key lives
 *   EXTEND=n                    client 0 may renew its lease n times
 *   TOGETHER                    step 2 needs a majority of all nodes, not of each list
 *   DIRECT                      step 2 is left out: clients are in 1 and 3
 *   WAIT=n                      ticks from the last client in step 1 to the first in 3
 *   CRASHES=n                   how often a node restarts empty
 *   GUARD=n                     a restarted node does not vote for n ticks */
#ifndef TTL
#define TTL 2
#endif
#ifndef EXTEND
#define EXTEND 1
#endif
#ifndef WAIT
#define WAIT TTL
#endif
#ifndef CRASHES
#define CRASHES 0
#endif
#ifndef GUARD
#define GUARD 0
#endif

/* Sets of nodes are bit masks, with node 0 in the lowest bit. */
#if defined(APART)
#define N 4
#define OLD 1
#define NEW 14
#elif defined(REPLACE)
#define N 4
#define OLD 7
#define NEW 14
#elif defined(GROW)
#define N 4
#define OLD 7
#define NEW 15
#elif defined(FIVE)
#define N 5
#define OLD 7
#define NEW 28
#else
#define N 3
#define OLD 1
#define NEW 7
#endif
#define BIT(n) (1 << (n))
#define COUNT(set) (((set) & 1) + (((set) >> 1) & 1) + (((set) >> 2) & 1) + (((set) >> 3) & 1) + \
		    (((set) >> 4) & 1))
#define MAJORITY(set, list) (2 * COUNT((set) & (list)) > COUNT(list))
#define ASKED(step) ((step) == 1 -> OLD : ((step) == 2 -> (OLD | NEW) : NEW))
#ifdef TOGETHER
#define ENOUGH(set, step) MAJORITY(set, ASKED(step))
#else
#define ENOUGH(set, step) (((step) == 3 || MAJORITY(set, OLD)) && ((step) == 1 || MAJORITY(set, NEW)))
#endif

/* Nodes. */
byte owner[N], life[N]; /* owner is the client + 1, or 0 if there is no key. */
byte guard[N], crashes;

/* Clients, with one attempt each. set has the nodes with a pending command, and got those that have
 * granted it. */
byte asked[2];          /* The client's step when the attempt began. */
byte set[2], got[2];
byte age[2];            /* Ticks since the attempt began. */
byte valid[2];          /* Ticks of validity left, or 0 if the lease is not held. */
bit open[2];            /* Votes still count. */
bit over[2];            /* The client does not hold the lease, and never will. */

byte other;             /* The step in use besides step 2, or 2 if there is none. */
byte wait;              /* Ticks until clients may leave step 2. */

/* Client 0, renewing. */
byte extend, extended;
byte extend_asked, extend_age;
bit extending;

#define MATTERS (!over[0] && !over[1])

/* ---- Nodes ----------------------------------------------------------------------------------- */

inline give_key(n, a) {
	owner[n] = a + 1;
	life[n] = TTL
}

inline grant(a, n) {
	set[a] = set[a] & ~BIT(n);
	got[a] = got[a] | BIT(n);
	give_key(n, a);
	printf("node %d grants client %d\n", n, a)
}

inline run_extend(n) {
	extend = extend & ~BIT(n);
	if :: guard[n] == 0 -> extended = extended | BIT(n) :: else fi;
	give_key(n, 0);
	printf("node %d extends or sets the key of client 0\n", n)
}

inline restart(n) {
	crashes++;
	owner[n] = 0;
	life[n] = 0;
	guard[n] = GUARD;
	set[0] = set[0] & ~BIT(n);
	set[1] = set[1] & ~BIT(n);
	extend = extend & ~BIT(n);
	printf("node %d restarts empty\n", n)
}

/* Nodes in the same lists are interchangeable, so let them grant client 0 in order. */
#define ALIKE(n) ((OLD & BIT(n)) == 0 -> (NEW & ~OLD) : ((NEW & BIT(n)) == 0 -> (OLD & ~NEW) : (OLD & NEW)))
#define EARLIER(n) (ALIKE(n) & (BIT(n) - 1))

proctype Node(byte n) {
end:	do
	:: d_step { MATTERS && owner[n] == 0 && (set[0] & BIT(n)) && !(set[0] & EARLIER(n)) -> grant(0, n) }
	:: d_step { MATTERS && owner[n] == 0 && (set[1] & BIT(n)) -> grant(1, n) }
#if EXTEND > 0
	:: d_step { MATTERS && owner[n] != 2 && (extend & BIT(n)) -> run_extend(n) }
#endif
#if CRASHES > 0
	:: d_step { MATTERS && crashes < CRASHES -> restart(n) }
#endif
	od
}

/* ---- Time ------------------------------------------------------------------------------------ */

inline less(countdown) {
	if :: countdown > 0 -> countdown-- :: else fi
}

inline tick() {
	i = 0;
	do
	:: i < N ->
		less(life[i]);
		if :: life[i] == 0 -> owner[i] = 0 :: else fi;
		less(guard[i]);
		i++
	:: else -> break
	od;
	i = 0;
	do
	:: i < 2 ->
		less(valid[i]);
		if :: open[i] && age[i] < TTL -> age[i]++ :: else fi;
		i++
	:: else -> i = 0; break
	od;
	if :: extending && extend_age < TTL -> extend_age++ :: else fi;
	less(wait);
	printf("-- tick --\n")
}

proctype Clock() {
	byte i;
end:	do
	:: d_step { MATTERS -> tick() }
	od
}

/* ---- Steps ----------------------------------------------------------------------------------- */

#ifdef DIRECT
#define MAY_BE_IN(s) ((s) != 2)
#else
#define MAY_BE_IN(s) ((s) == 2 || (s) == other)

proctype Steps() {
end:	do
	:: d_step { MATTERS && other != 2 -> wait = WAIT; other = 2; printf("all clients are in step 2\n") }
	:: d_step { MATTERS && other == 2 && wait == 0 -> other = 1; printf("clients may be in step 1\n") }
	:: d_step { MATTERS && other == 2 && wait == 0 -> other = 3; printf("clients may be in step 3\n") }
	od
}
#endif

/* ---- Clients --------------------------------------------------------------------------------- */

#define IN_GUARD(n) (guard[n] > 0 -> BIT(n) : 0)
#if N > 4
#define GUARDED (IN_GUARD(0) | IN_GUARD(1) | IN_GUARD(2) | IN_GUARD(3) | IN_GUARD(4))
#elif N > 3
#define GUARDED (IN_GUARD(0) | IN_GUARD(1) | IN_GUARD(2) | IN_GUARD(3))
#else
#define GUARDED (IN_GUARD(0) | IN_GUARD(1) | IN_GUARD(2))
#endif

inline hold(a, ttl) {
	valid[a] = ttl;
	printf("client %d HOLDS the lease, valid for %d\n", a, ttl);
	if
	:: valid[1 - a] > 0 -> printf("VIOLATION: so does client %d\n", 1 - a); assert(false)
	:: else
	fi
}

inline close(a) {
	open[a] = 0;
	set[a] = 0;
	got[a] = 0;
	age[a] = 0;
	asked[a] = 0
}

inline extend_over() {
	extending = 0;
	extend = 0;
	extended = 0;
	extend_age = 0;
	extend_asked = 0
}

/* Whether the votes are a quorum of the lists that were asked, or of lists that are in use. */
#define WINS(votes, asked) \
	(ENOUGH(votes, asked) || (MAY_BE_IN(1) && ENOUGH(votes, 1)) || (MAY_BE_IN(2) && ENOUGH(votes, 2)) || \
	 (MAY_BE_IN(3) && ENOUGH(votes, 3)))

inline ask(a, s) {
	asked[a] = s;
	set[a] = ASKED(s) & ~GUARDED;
	open[a] = 1;
	printf("client %d asks, in step %d\n", a, s)
}

proctype Client(byte a) {
	if
	:: d_step { MAY_BE_IN(1) -> ask(a, 1) }
	:: d_step { MAY_BE_IN(2) -> ask(a, 2) }
	:: d_step { MAY_BE_IN(3) -> ask(a, 3) }
	fi;
	if
	:: d_step { age[a] < TTL && WINS(got[a], asked[a]) -> hold(a, TTL - age[a]); close(a) }
	:: d_step { age[a] == TTL -> close(a) }
	fi;
	d_step { valid[a] == 0 -> over[a] = 1 }
}

#if EXTEND > 0
byte renewals;

#define MAY_RENEW (MATTERS && renewals < EXTEND && valid[0] > 0 && !extending)

inline renew(s) {
	renewals++;
	extending = 1;
	extend_asked = s;
	extend = ASKED(s);
	printf("client 0 asks to extend, in step %d\n", s)
}

inline renewed() {
	if :: valid[0] < TTL - extend_age -> hold(0, TTL - extend_age) :: else fi;
	extend_over()
}

proctype Renewal() {
end:	do
	:: d_step { MAY_RENEW && MAY_BE_IN(1) -> renew(1) }
	:: d_step { MAY_RENEW && MAY_BE_IN(2) -> renew(2) }
	:: d_step { MAY_RENEW && MAY_BE_IN(3) -> renew(3) }
	:: d_step { extending && valid[0] > 0 && extend_age < TTL && WINS(extended, extend_asked) -> renewed() }
	:: d_step { extending && valid[0] == 0 -> extend_over() }
	od
}
#endif

init {
	atomic {
		other = 1;
		run Node(0); run Node(1); run Node(2);
#if N > 3
		run Node(3);
#endif
#if N > 4
		run Node(4);
#endif
#ifndef DIRECT
		run Steps();
#endif
		run Clock();
		run Client(0); run Client(1);
#if EXTEND > 0
		run Renewal()
#else
		skip
#endif
	}
}
