/* lists_fence.pml - fencing tokens while clients move from an old list of nodes to a new one.
 *
 * Clients use the old list, then both, then the new one: steps 1, 2 and 3. A token that is granted
 * in step 2 is known to a majority of each list, so tokens keep increasing from one step to the
 * next. However, a name that is not locked in step 2 leaves no token on the new nodes, which
 * therefore need another way to refuse the tokens that the old nodes have granted.
 *
 * As in fence.pml, a key may vanish at any moment, so the model has no keys, and a node checks only
 * the token. A command may take any time, and an attempt may propose any token; a node refuses
 * those more than DELTA ahead of its clock. After the last client has left step 1, an attempt from
 * that step still counts for a TTL, because its client may have been paused or a command delayed.
 *
 * Checked, at each success: its token is above that of every success that was
 * complete when it began, and no other lease has it.
 *
 * Parameters, and switches that break a rule or add a hazard:
 *   MORE                        the single node gets two more; by default, another replaces it
 *   FOUR                        one of three is replaced by way of four: step 2 is one list of all
 *   A=n                         attempts
 *   AHEAD=n                     clocks of nodes differ by 0 or n
 *   WAIT=n                      time from the end of step 1 to the start of step 3
 *   WINDOW=n                    a node refuses tokens up to its clock + DELTA - n
 *   WINDOW_UNKNOWN              ... only if it has no token of that name
 *   LATE=n                      how long an attempt counts after the end of its step
 *   BACK                        from step 3 clients go back to 2, and to 1 */
#ifndef A
#define A 2
#endif
#ifndef AHEAD
#define AHEAD 0
#endif
#ifndef WAIT
#define WAIT TTL
#endif
#ifdef BACK
#define CLOCK (2 * WAIT + 1)
#else
#define CLOCK (WAIT + 1)
#endif
#ifndef LATE
#define LATE TTL
#endif
#define TTL 1
#define DELTA 1
#define T (CLOCK + AHEAD + DELTA)

#ifdef FOUR
#define N 4
#define OLD 7
#define NEW 14
#elif defined(MORE)
#define N 3
#define OLD 1
#define NEW 7
#else
#define N 2
#define OLD 1
#define NEW 2
#endif
#define BIT(n) (1 << (n))
#define COUNT(set) (((set) & 1) + (((set) >> 1) & 1) + (((set) >> 2) & 1) + (((set) >> 3) & 1))
#define MAJORITY(set, list) (2 * COUNT((set) & (list)) > COUNT(list))
#define ASKED(step) ((step) == 1 -> OLD : ((step) == 2 -> OLD | NEW : NEW))
#ifdef FOUR
#define ENOUGH(set, step) MAJORITY(set, ASKED(step))
#else
#define ENOUGH(set, step) (((step) == 3 || MAJORITY(set, OLD)) && ((step) == 1 || MAJORITY(set, NEW)))
#endif

/* Nodes. */
byte fence[N];          /* The stored token, or 0 if there is none. */
byte ahead[N];          /* How far the node's clock is ahead of time. */
byte time;

/* In phases 0 to 4, clients may be in steps 1 and 2; 2; 2 and 3; 2; and 1 and 2. */
byte phase;
byte left;              /* When the last client left step 1, or 3. */

/* Attempts. acquire has the nodes with a pending command, and got those that have granted it. */
byte step[A], token[A];
byte acquire[A], got[A];
byte before[A];         /* The value of best when the attempt began. */
byte ends[A];           /* When the attempt stops counting, or 0 while its step is in use. */
byte best;              /* Greatest token of any success. */
int used;               /* The set of tokens of successful attempts. */

#define CLOCK_OF(n) (time + ahead[n])

#ifdef WINDOW
#define FLOOR(n) (CLOCK_OF(n) + DELTA > WINDOW -> CLOCK_OF(n) + DELTA - WINDOW : 0)
#else
#define FLOOR(n) 0
#endif
#ifdef WINDOW_UNKNOWN
#define ABOVE_FLOOR(a, n) (fence[n] > 0 || token[a] > FLOOR(n))
#else
#define ABOVE_FLOOR(a, n) (token[a] > FLOOR(n))
#endif

/* ---- Nodes ----------------------------------------------------------------------------------- */

#define GRANTS(a, n) ((acquire[a] & BIT(n)) && token[a] > fence[n] && ABOVE_FLOOR(a, n) && \
		      token[a] <= CLOCK_OF(n) + DELTA)

inline grant(a, n) {
	acquire[a] = acquire[a] & ~BIT(n);
	fence[n] = token[a];
	got[a] = got[a] | BIT(n);
	printf("node %d grants attempt %d\n", n, a)
}

proctype Node(byte n) {
end:	do
	:: d_step { GRANTS(0, n) -> grant(0, n) }
	:: d_step { GRANTS(1, n) -> grant(1, n) }
#if A > 2
	:: d_step { GRANTS(2, n) -> grant(2, n) }
#endif
	od
}

/* ---- Time, and the administrator ------------------------------------------------------------- */

inline leave(s) {
	phase++;
	left = time;
	if :: step[0] == s && ends[0] == 0 -> ends[0] = time + LATE + 1 :: else fi;
	if :: step[1] == s && ends[1] == 0 -> ends[1] = time + LATE + 1 :: else fi;
#if A > 2
	if :: step[2] == s && ends[2] == 0 -> ends[2] = time + LATE + 1 :: else fi;
#endif
	printf("no client is in step %d any more\n", s)
}

inline enter(s) {
	phase++;
	left = 0;
	printf("clients may be in step %d\n", s)
}

proctype Steps() {
end:	do
	:: d_step { time < CLOCK ->
		time++;
		printf("-- time %d --\n", time) }
	:: d_step { phase == 0 -> leave(1) }
	:: d_step { phase == 1 && time >= left + WAIT -> enter(3) }
#ifdef BACK
	:: d_step { phase == 2 -> leave(3) }
	:: d_step { phase == 3 && time >= left + WAIT -> enter(1) }
#endif
	od
}

/* ---- Clients --------------------------------------------------------------------------------- */

inline choose(t) {
	t = 1;
	do
	:: t < T -> t++
	:: break
	od
}

inline success(a) {
	printf("attempt %d SUCCEEDS with token %d\n", a, token[a]);
	if
	:: token[a] <= before[a] -> printf("VIOLATION: there was %d before it\n", before[a]); assert(false)
	:: else
	fi;
	if
	:: used & BIT(token[a]) -> printf("VIOLATION: token %d had been given to somebody\n", token[a]); assert(false)
	:: else
	fi;
	used = used | BIT(token[a]);
	if :: token[a] > best -> best = token[a] :: else fi
}

proctype Attempt(byte a) {
	atomic {
		if
		:: phase == 0 || phase == 4 -> step[a] = 1
		:: phase == 2 -> step[a] = 3
		:: step[a] = 2
		fi;
		choose(token[a]);
		before[a] = best;
		acquire[a] = ASKED(step[a]);
		printf("attempt %d begins in step %d, token %d\n", a, step[a], token[a])
	}
	d_step { ENOUGH(got[a], step[a]) && (ends[a] == 0 || time < ends[a]) -> success(a) }
}

init {
	atomic {
#if AHEAD > 0
		if :: ahead[0] = AHEAD :: true fi;
		if :: ahead[1] = AHEAD :: true fi;
#if N > 2
		if :: ahead[2] = AHEAD :: true fi;
#endif
#if N > 3
		if :: ahead[3] = AHEAD :: true fi;
#endif
#endif
		run Steps();
		run Node(0); run Node(1);
#if N > 2
		run Node(2);
#endif
#if N > 3
		run Node(3);
#endif
		run Attempt(0); run Attempt(1);
#if A > 2
		run Attempt(2)
#else
		skip
#endif
	}
}
