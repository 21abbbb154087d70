/* several.pml - waiting for a lock on several names.
 *
 * Programs lock, work for up to HOLD ticks and release, as often as they like. One node has a queue
 * for each name, in the order of arrival, and reserves a free name for the first in its queue. The
 * library's steps take less than a tick, but interleave in any order. A waiter for several names:
 *
 * - joins the queue of each name, with one arrival time, and has its lock when all are reserved;
 * - requeues, so that a name that is reserved for it passes to an older waiter;
 * - gives way when it has held up others for as long as its patience lasts. It then parks: it stays
 *   only in the queue of one name that is in its way, and joins all again when that is reserved;
 * - also joins all again when it has been parked for LONG ticks on a name that readers hold;
 * - parks on its names in turn;
 * - has SHORT ticks of patience, but LONG ticks once per trip round its names.
 *
 * In the library, the time behind readers grows with the wait, and the patience of later tries is
 * short or long by chance. Both help only with holds that outlast LONG, and are not modeled.
 *
 * The promise: every wait is over within BOUND ticks, so there is no deadlock and no starvation.
 *
 * SINGLES      ... only every wait for a single name
 * ORDER        instead: no later arrival gets one of a waiter's names first, unless it gives way
 * STRICT       ... or at all
 *
 * The programs, with the names a, b and c. A program that nests takes two single locks in either
 * order. It keeps to the order that it has chosen, unless FICKLE is defined.
 * (default)    ab, a, b, b
 * PAIRS        ab, ab, a
 * RING         ab, bc, ac
 * NESTED       ab, ab, and one that nests a and b
 * THREE        abc, abc, a, and one that nests b and c
 * READERS      ab, b, and two readers of a
 * READ_NESTED  ab, and two that nest b and a read lock on a
 * READ_PAIRS   ab, ab, and two that nest b and a read lock on a
 * READ_BOTH    ab, b, and two that nest read locks on a and b
 *
 * Each of these breaks a rule:
 * NO_PATIENCE  a waiter never gives way
 * NO_REQUEUE   it keeps a reserved name from an older waiter
 * NO_PARKING   after giving way, it joins all queues again at once
 * LOSE_TIME    it joins with a new arrival time after giving way
 * PARK_FIRST   it always parks on the first name that is in its way
 * STAY_PARKED  it stays parked for as long as readers hold that name
 * ONLY_KEPT    its patience runs only while it has a name, and not while it holds up readers
 *
 * SORTED is the alternative design: the library takes a lease on one name after the other, in
 * sorted order. When its patience is over, it releases them and starts again, with LONG patience.
 * With NO_PATIENCE it never does, and with LOSE_TIME each of its waits is a new arrival. */
#ifndef HOLD
#define HOLD 1
#endif
#ifndef SHORT
#define SHORT 3
#endif
#ifndef LONG
#define LONG 5
#endif
#ifndef BOUND
#define BOUND 40
#endif
#define BIT(n) (1 << (n))
#define LOWEST(set) ((set) & -(set))
#define AFTER(name, set) ((set) & ~(2 * (name) - 1))
#define SEVERAL(set) ((set) != LOWEST(set))
#define EACH(p) for (p : 0 .. N - 1)

/* Names are bits. */
#define A 1
#define B 2
#define C 4
#define AB 3
#define AC 5
#define BC 6
#define ABC 7

/* For each program: its names. Sets of programs: those that nest, and those that read SHARED. */
#if defined(PAIRS)
#define N 3
byte names[N] = { AB, AB, A };
#elif defined(RING)
#define N 3
byte names[N] = { AB, BC, AC };
#elif defined(NESTED)
#define N 3
#define NESTING 4
byte names[N] = { AB, AB, AB };
#elif defined(THREE)
#define N 4
#define NESTING 8
byte names[N] = { ABC, ABC, A, BC };
#elif defined(READERS)
#define N 4
#define READING 12
byte names[N] = { AB, B, A, A };
#elif defined(READ_NESTED)
#define N 3
#define NESTING 6
#define READING 6
byte names[N] = { AB, AB, AB };
#elif defined(READ_PAIRS)
#define N 4
#define NESTING 12
#define READING 12
byte names[N] = { AB, AB, AB, AB };
#elif defined(READ_BOTH)
#define N 4
#define NESTING 12
#define READING 12
#define SHARED AB
byte names[N] = { AB, B, AB, AB };
#else
#define N 4
byte names[N] = { AB, A, B, B };
#endif
#ifndef NESTING
#define NESTING 0
#endif
#ifndef READING
#define READING 0
#endif
#ifndef SHARED
#define SHARED A
#endif
#define NESTS(p) (NESTING & BIT(p))
#define READS(p, set) (READING & BIT(p) -> (set) & SHARED : 0)

/* Sets of names. */
byte asked[N];		/* What the program is waiting for. */
byte to_join[N];	/* The queues that it is about to join. */
byte queued[N];		/* The queues that have its ticket. */
byte has[N];		/* What it holds, or is reserved for it. */
byte taken, read;	/* What a writer has, and what readers have. */

byte rank[N];		/* 1 for the oldest waiter, and so on; 0: not waiting. */
byte waiters;
byte worked[N];		/* Ticks. */
byte patience[N];	/* The ticks that remain. */
byte parked_on[N];	/* The name on which it parked last. */
bool is_parked[N];
bool starts_trip[N];	/* It has LONG patience when that name is reserved. */

/* The judge follows one wait, which may be any. */
byte watched = N;
byte waited;		/* Ticks. */
byte later;		/* The set of programs that arrived after it had joined. */

hidden byte q, k, first, choice;

/* ---- The node -------------------------------------------------------------------------------- */

inline give(p, n)
{
	queued[p] = queued[p] & ~n;
	has[p] = has[p] | n;
	printf("  name %c goes to %d\n", 'a' + n / 2, p)
}

inline pass_on(n)
{
	first = N;
	EACH(q) { first = ((queued[q] & n) && (first == N || rank[q] < rank[first]) -> q : first) };
	if
	:: first < N && READS(first, n) && !(taken & n) ->
		read = read | n;
		EACH(q) { if :: READS(q, n) && (queued[q] & n) -> give(q, n) :: else fi }
	:: first < N && !READS(first, n) && !((taken | read) & n) ->
		taken = taken | n;
		give(first, n)
	:: else
	fi
}

/* Every change to the keys or the queues is followed by this. */
inline serve()
{
	taken = 0; read = 0;
	EACH(q) {
		read = read | READS(q, has[q]);
		taken = taken | (has[q] & ~READS(q, has[q]))
	};
	for (k : 0 .. 2) { pass_on(BIT(k)) };
	skip	/* A d_step cannot end with a loop. */
}

/* ---- The library ----------------------------------------------------------------------------- */

#define MISSING(p) (asked[p] & ~has[p])
#define IS_ACTIVE(p) (SEVERAL(asked[p]) && !is_parked[p])
#define MAY_CONFIRM(p) (asked[p] && !MISSING(p) && !is_parked[p])

#ifdef SORTED
#define TO_JOIN(p) LOWEST(MISSING(p))
#define MAY_GO_ON(p) (MISSING(p) && !to_join[p] && !queued[p])
#else
#define TO_JOIN(p) (MISSING(p) & ~queued[p])
#define MAY_GO_ON(p) (is_parked[p] && (has[p] || patience[p] == 0))
#endif

#if defined(SORTED) || defined(NO_REQUEUE)
#define MAY_REQUEUE(p) false
#else
#define IS_OLDER(o, p) ((queued[o] & has[p]) && rank[o] < rank[p])
#define MAY_REQUEUE(p) (IS_ACTIVE(p) && MISSING(p) && !to_join[p] && \
	(IS_OLDER(0, p) || IS_OLDER(1, p) || IS_OLDER(2, p) || IS_OLDER(N - 1, p)))
#endif

#if defined(NO_PATIENCE)
#define HOLDS_UP(p) false
#elif defined(ONLY_KEPT)
#define HOLDS_UP(p) (IS_ACTIVE(p) && has[p])
#elif defined(STAY_PARKED)
#define HOLDS_UP(p) (IS_ACTIVE(p) && (has[p] || (queued[p] & read)))
#else
#define HOLDS_UP(p) (SEVERAL(asked[p]) && (has[p] || (queued[p] & read)))
#endif
#define MAY_GIVE_WAY(p) (IS_ACTIVE(p) && patience[p] == 0 && queued[p] && !to_join[p])

/* No time passes while the library has something to do. */
#define IS_DUE(p) \
	(to_join[p] || MAY_CONFIRM(p) || MAY_GO_ON(p) || MAY_REQUEUE(p) || MAY_GIVE_WAY(p))

inline move_to_end(p)
{
	EACH(q) { rank[q] = (rank[q] > rank[p] -> rank[q] - 1 : rank[q]) };
	rank[p] = waiters
}

inline arrive(p, set)
{
	printf("%d asks for the set %d\n", p, set);
	asked[p] = set;
	to_join[p] = TO_JOIN(p);
	waiters++;
	rank[p] = waiters;
	patience[p] = (SEVERAL(set) -> SHORT : 0);
#ifdef ORDER
	if
	:: watched < N && !to_join[watched] && !is_parked[watched] && (set & asked[watched]) ->
		later = later | BIT(p)
	:: else
	fi
#endif
}

inline join(p, n)
{
	printf("%d joins the queue of %c\n", p, 'a' + n / 2);
	to_join[p] = to_join[p] & ~n;
	queued[p] = queued[p] | n;
	serve()
}

inline requeue(p)
{
	printf("%d requeues\n", p);
	queued[p] = asked[p];
	has[p] = 0;
	serve()
}

/* A parked waiter joins all queues again. With SORTED, the waiter asks for its next name. */
inline go_on(p)
{
#ifdef LOSE_TIME
	move_to_end(p);
#endif
	patience[p] = (is_parked[p] -> (has[p] && starts_trip[p] -> LONG : SHORT) : patience[p]);
	is_parked[p] = false; starts_trip[p] = false;
	to_join[p] = TO_JOIN(p)
}

inline park(p)
{
	choice = MISSING(p);
#ifndef PARK_FIRST
	choice = (AFTER(parked_on[p], choice) -> AFTER(parked_on[p], choice) : choice);
#endif
	choice = LOWEST(choice);
	printf("%d parks on %c\n", p, 'a' + choice / 2);
	starts_trip[p] = (!parked_on[p] || choice <= parked_on[p]);
	patience[p] = LONG;
	parked_on[p] = choice;
	queued[p] = choice;
	is_parked[p] = true
}

inline give_way(p)
{
	printf("%d gives way\n", p);
#if defined(SORTED) || defined(NO_PARKING)
	queued[p] = 0; has[p] = 0; patience[p] = LONG;
	go_on(p);
#else
	park(p);
	has[p] = 0;
#endif
#ifndef STRICT
	later = (watched == p -> 0 : later);
#endif
	serve()
}

inline confirm(p)
{
	printf("%d HAS ITS LOCK\n", p);
	if
	:: later & BIT(p) -> printf("VIOLATION: %d has overtaken %d\n", p, watched); assert(false)
	:: watched == p -> watched = N; waited = 0; later = 0
	:: else
	fi;
	move_to_end(p);
	waiters--;
	rank[p] = 0; asked[p] = 0; patience[p] = 0; parked_on[p] = 0
}

/* ---- Programs and time ----------------------------------------------------------------------- */

#define IS_WORKING(p) (has[p] && !asked[p])
#ifdef SINGLES
#define MAY_WATCH(p) (watched == N && asked[p] && !SEVERAL(asked[p]))
#else
#define MAY_WATCH(p) (watched == N && asked[p])
#endif

active [N] proctype Program()
{
	byte outer = names[_pid];	/* What it locks first. */

	if
	:: NESTS(_pid) -> outer = LOWEST(outer)
	:: NESTS(_pid) -> outer = outer & ~LOWEST(outer)
	:: else
	fi;
end:	do
	:: d_step { !asked[_pid] && !has[_pid] -> arrive(_pid, outer) }
	:: d_step { IS_WORKING(_pid) && has[_pid] != names[_pid] ->
		choice = names[_pid] & ~has[_pid]; arrive(_pid, choice) }
	:: d_step { IS_WORKING(_pid) ->
		printf("%d releases\n", _pid); has[_pid] = 0; worked[_pid] = 0; serve() }
#ifdef FICKLE
	:: d_step { NESTS(_pid) -> outer = names[_pid] & ~outer }
#endif
	:: d_step { to_join[_pid] & A -> join(_pid, A) }
	:: d_step { to_join[_pid] & B -> join(_pid, B) }
	:: d_step { to_join[_pid] & C -> join(_pid, C) }
	:: d_step { MAY_GO_ON(_pid) -> go_on(_pid) }
	:: d_step { MAY_REQUEUE(_pid) -> requeue(_pid) }
	:: d_step { MAY_GIVE_WAY(_pid) -> give_way(_pid) }
	:: d_step { MAY_CONFIRM(_pid) -> confirm(_pid) }
	:: d_step { MAY_WATCH(_pid) -> watched = _pid }
	od
}

#define MAY_REST(p) (!IS_DUE(p) && !(IS_WORKING(p) && worked[p] == HOLD))

active proctype Clock()
{
end:	do
	:: d_step { MAY_REST(0) && MAY_REST(1) && MAY_REST(2) && MAY_REST(N - 1) ->
		printf("-- tick --\n");
		EACH(q) {
			worked[q] = (IS_WORKING(q) -> worked[q] + 1 : worked[q]);
			patience[q] = (HOLDS_UP(q) -> patience[q] - 1 : patience[q])
		};
#ifndef ORDER
		waited = (watched < N -> waited + 1 : 0);
#endif
		if
		:: waited > BOUND ->
			printf("VIOLATION: %d is still waiting\n", watched); assert(false)
		:: else
		fi }
	od
}
