/* early.pml - early votes of nodes that have a long uptime, but were first seen a moment ago.
 *
 * Time passes in ticks, as in lease.pml. Each node has two countdowns: young, from the start of its
 * process, and guard, from the first login. A young node does not vote. After that, its vote is
 * early until the guard expires. A round is won by a majority of ordinary votes, or by all nodes.
 *
 * The clients of this model ask every node that is not young. lib/core/guard/early_votes.c asks
 * fewer, and older clients ask no guarded node. Both are covered, since a command may never be
 * executed.
 *
 * Attempt 0 has a short TTL, and renews once, with repair. Attempt 1 has the longest TTL. A command
 * is executed at any time while its round is open. At the start, any number of nodes are unused.
 *
 * An early vote for a renewal becomes an ordinary one when the guard under which it was given ends.
 * The client goes by its own countdown, because it may not notice that the node has restarted since.
 *
 * Checked: no client acquires or renews the lease while another client's is valid.
 *
 *   N=n          nodes, 1 to 4
 *   LIST0=set    the nodes that attempt 0 uses, as a bit mask; by default all
 *   LIST1=set    the same for attempt 1
 *   LOCAL        a single node is on the clients' machine; otherwise it has no early votes
 *   CRASHES=n    how often a node restarts empty
 *   REPLACED=n   how often a node loses its keys and still looks old: a running server takes its
 *                place, its clock is set forward after a restart, or its data goes without a trace
 *   SAME         only node 0 is replaced
 *   NO_EARLY     there are no early votes
 *   MAJORITY     early votes count like any other, so the uptime alone decides
 *   ANY_REPAIR   an early vote counts as an ordinary one when the lease is renewed
 *   PROMOTE      an early vote for a new lease also becomes an ordinary one
 *   SHORT=n      the TTL of attempt 0
 *   OVERRULED    fails if a renewal can count a node whose early vote the other attempt still has
 *   YOUNG=n      a restarted node is young for n ticks
 *   PROGRESS     fails if unused nodes can grant a lease before the first tick */
#ifndef N
#define N 3
#endif
#define MAX 3
#ifndef SHORT
#define SHORT 2
#endif
#ifndef CRASHES
#define CRASHES 0
#endif
#ifndef REPLACED
#define REPLACED 0
#endif
#ifndef YOUNG
#define YOUNG MAX
#endif
#define UNSEEN (MAX + 1)        /* The value of guard until a client has logged in. */
#define ALL ((1 << N) - 1)
#define BIT(n) (1 << (n))
#define COUNT(set) (((set) & 1) + (((set) >> 1) & 1) + (((set) >> 2) & 1) + (((set) >> 3) & 1))
#ifndef LIST0
#define LIST0 ALL
#endif
#ifndef LIST1
#define LIST1 ALL
#endif
#define LIST(a) ((a) == 0 -> LIST0 : LIST1)
#define TTL(a) ((a) == 0 -> SHORT : MAX)
#define LESS(x) if :: x > 0 -> x-- :: else fi

#define IDLE 0
#define ASKING 1
#define HELD 2
#define RENEWING 3
#define OVER 4

#ifdef MAJORITY
#define EARLY(a) 0
#else
#define EARLY(a) early[a]
#endif
#define ENOUGH(a) (COUNT(got[a] & ~EARLY(a)) > COUNT(LIST(a)) / 2 || got[a] == LIST(a))
#if defined(NO_EARLY) || (N == 1 && !defined(LOCAL))
#define ASKED(n) (guard[n] == 0)
#else
#define ASKED(n) (guard[n] == 0 || young[n] == 0)
#endif
#ifdef PROMOTE
#define PROMOTES(a) true
#else
#define PROMOTES(a) (phase[a] == RENEWING)
#endif
#ifdef SAME
#define REPLACEABLE(n) ((n) == 0)
#else
#define REPLACEABLE(n) true
#endif
#define MATTERS (phase[0] != OVER && phase[1] != OVER)

byte owner[N], life[N], young[N], guard[N], crashes, replaced;
byte phase[2], age[2], valid[2];
byte got[2], early[2];  /* Sets: the nodes that have voted, and those whose vote is early. */
byte sure[N];   /* Ticks for which attempt 0's last vote from a node binds that node. */
byte wait[2 * N];       /* By attempt and node: ticks until its early vote becomes ordinary. */
bit renewed, began_used;
hidden byte i;

inline forget(n) { owner[n] = 0; life[n] = 0; guard[n] = UNSEEN }

/* Counts a grant as lib/core/votes.c does. */
inline vote(a, n) {
	if :: guard[n] == UNSEEN -> guard[n] = MAX :: else fi;
	if
	:: (owner[n] == 0 || owner[n] == a + 1) && (ASKED(n) || phase[a] == RENEWING) ->
		owner[n] = a + 1;
		life[n] = TTL(a);
		if
		:: guard[n] == 0 -> early[a] = early[a] & ~BIT(n); got[a] = got[a] | BIT(n)
		/* A node that had the key keeps the kind of vote that it gave. */
		:: guard[n] > 0 && a == 0 && sure[n] > 0 ->
#ifdef ANY_REPAIR
			early[a] = early[a] & ~BIT(n);
#endif
			got[a] = got[a] | BIT(n)
		:: guard[n] > 0 && !(a == 0 && sure[n] > 0) && ASKED(n) ->
			early[a] = early[a] | BIT(n); got[a] = got[a] | BIT(n)
		:: else
		fi;
		if :: a == 0 && (got[0] & BIT(n)) -> sure[n] = SHORT - age[0] :: else fi;
		if :: PROMOTES(a) && (got[a] & early[a] & BIT(n)) -> wait[a * N + n] = guard[n] :: else fi;
		printf("node %d grants attempt %d: votes %d, early %d\n", n, a, got[a], early[a])
	:: else
	fi
}

inline win(a) {
	printf("attempt %d holds\n", a);
	assert(valid[1 - a] == 0);
#ifdef PROGRESS
	assert(began_used);
#endif
#ifdef OVERRULED
	assert(phase[a] != RENEWING || (got[0] & ~early[0] & got[1] & early[1]) == 0);
#endif
	for (i : 0 .. N - 1) { wait[a * N + i] = 0 }
	valid[a] = TTL(a) - age[a];
	phase[a] = HELD; got[a] = 0; age[a] = 0;
	if :: a == 1 -> early[1] = 0 :: else fi
}

inline tick() {
	for (i : 0 .. N - 1) {
		LESS(life[i]); LESS(young[i]); LESS(sure[i]);
		if :: life[i] == 0 -> owner[i] = 0 :: else fi;
		if :: guard[i] != UNSEEN -> LESS(guard[i]) :: else fi
	}
	for (i : 0 .. 2 * N - 1) {
		if :: wait[i] == 1 -> early[i / N] = early[i / N] & ~BIT(i % N) :: else fi;
		LESS(wait[i])
	}
	for (i : 0 .. 1) {
		LESS(valid[i]);
		if :: phase[i] == ASKING || phase[i] == RENEWING -> age[i]++ :: else fi;
		if
		:: age[i] >= TTL(i) || phase[i] >= HELD && valid[i] == 0 -> phase[i] = OVER
		:: else
		fi
	}
#ifdef PROGRESS
	began_used = 1;
#endif
	printf("-- tick --\n")
}

#define OPEN(a, n) \
	(MATTERS && (phase[a] == ASKING || phase[a] == RENEWING) && (LIST(a) & ~got[a] & BIT(n)))

proctype Node(byte n) {
end:	do
	:: d_step { OPEN(0, n) -> vote(0, n) }
	:: d_step { OPEN(1, n) -> vote(1, n) }
	:: d_step { MATTERS && guard[n] == UNSEEN -> guard[n] = MAX }
	:: d_step { MATTERS && crashes < CRASHES -> crashes++; forget(n); young[n] = YOUNG;
		printf("node %d restarts\n", n) }
	:: d_step { MATTERS && replaced < REPLACED && REPLACEABLE(n) ->
		replaced++; forget(n); young[n] = 0;
		printf("node %d is replaced\n", n) }
	od
}

proctype World() {
end:	do
	:: d_step { MATTERS -> tick(); i = 0 }
	:: d_step { MATTERS && phase[0] == IDLE -> phase[0] = ASKING }
	:: d_step { MATTERS && phase[1] == IDLE -> phase[1] = ASKING }
	:: d_step { MATTERS && (phase[0] == ASKING || phase[0] == RENEWING) && ENOUGH(0) -> win(0) }
	:: d_step { MATTERS && phase[1] == ASKING && ENOUGH(1) -> win(1) }
	:: d_step { MATTERS && phase[0] == HELD && !renewed -> renewed = 1; phase[0] = RENEWING }
	od
}

init {
	byte unused, n;
	atomic {
		select (unused : 0 .. N);
		began_used = (unused < N);
#ifndef PROGRESS
		began_used = 0;
#endif
		for (n : 0 .. N - 1) {
			guard[n] = (n < unused -> UNSEEN : 0);
			run Node(n)
		}
		unused = 0;
		run World()
	}
}
