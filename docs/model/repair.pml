/* repair.pml - fenced leases that are renewed and repaired, with time.
 *
 * A repair sets the holder's key on a node that has none, whatever fencing token the node has
 * stored, and the node keeps the greater of the two tokens. That is a vote like any other,
 * because a renewal counts only while the lease is valid, when there can be no later holder.
 *
 * Two clients make one attempt each, with any token, and renew as often as they like. Time is a
 * tick, as in lease.pml. Messages are not stored: once a client may have sent a command, any node
 * may run it at any time, even long after the lease, and the reply may be lost.
 *
 * Checked:
 *   one holder     nobody wins or renews during another lease, or renews after a later one
 *   tokens grow    each winner's token is above the last, and at no time would a quorum grant
 *                  the last one again, which covers any further attempt
 *   renewal        where the same commands would give a plain lease a quorum, the fenced lease
 *                  of client 0 has one too
 *
 * Parameters, and switches that break a rule or add a hazard:
 *   TTL=n, T=n     ticks that a key lives; tokens are 1 to n
 *   LOSERS         further attempts leave greater tokens on nodes without a key
 *   REFUSE         a repair below the stored token is refused
 *   LOWER          ... or replaces that token
 *   LATE_EXTEND    a renewal counts even when the old validity is over
 *   DELETE         node 0 loses keys without a restart
 *   CRASH          node 0 restarts empty. Its floor covers its tokens, as fence.pml shows
 *   GUARD=n        ... and for n ticks, it votes only for a lease whose key it had
 *   ANY_REPAIR     ... or for any lease that repairs it
 *
 * This fails if the search reaches the case that it names, which shows that it is covered:
 *   SEE_REPAIR     a renewal of client 0 needs a node that has stored a greater token */
#define N 3
#ifndef TTL
#define TTL 2
#endif
#ifndef T
#define T 3
#endif
#ifndef GUARD
#define GUARD TTL
#endif
#define BIT(n) (1 << (n))
#define IS_QUORUM(set) (((set) & 1) + (((set) >> 1) & 1) + (((set) >> 2) & 1) > N / 2)
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define AT_LEAST(t) ((fence[0] >= (t)) | (fence[1] >= (t)) << 1 | (fence[2] >= (t)) << 2)

/* Nodes. */
byte owner[N], life[N]; /* owner is the client + 1, or 0 if there is no key. */
byte fence[N];          /* The stored token, or else the floor. */
byte guard;             /* Ticks left of node 0's restart guard. */
bit crashed, forgot;    /* Node 0 has restarted; it has stored no token since. */

/* Clients. */
byte token[2];          /* 0 until the client's attempt has begun. */
bit won[2];
byte valid[2];          /* Ticks of validity left. */
byte round[2];          /* The validity that the open round would give, or 0 if there is none. */
byte yes[2];            /* The set of nodes that have voted in that round. */
byte plain;             /* The nodes that would have voted if client 0's lease were not fenced. */
byte sure[2];           /* Ticks for which the client knows that node 0 must keep its key. */
byte last;              /* The token of the last winner. */

hidden byte i;

#define IS_OVER(c) (token[c] > 0 && valid[c] == 0 && round[c] == 0)
#define STORED(n) (n == 0 && forgot -> 0 : fence[n])
#define IS_GUARDED(n) (n == 0 && guard > 0)
#define MAY_SET(c, n) (owner[n] == 0 || owner[n] == c + 1)
#ifdef ANY_REPAIR
#define MAY_VOTE(c, n) (round[c] > 0)
#else
#define MAY_VOTE(c, n) (round[c] > 0 && (!IS_GUARDED(n) || sure[c] > 0))
#endif
#ifdef REFUSE
#define REFUSES true
#else
#define REFUSES false
#endif

#define CHECK(fact, text) if :: !(fact) -> printf(text); assert(false) :: else fi

/* ---- Nodes ----------------------------------------------------------------------------------- */

inline set_key(c, n) {
	owner[n] = c + 1;
	life[n] = TTL
}

inline drop_key(n) {
	owner[n] = 0;
	life[n] = 0
}

inline store(n, t) {
#ifdef LOWER
	fence[n] = t;
#else
	fence[n] = MAX(fence[n], t);
#endif
	forgot = forgot && n != 0;
	CHECK(IS_QUORUM(AT_LEAST(last)), "VIOLATION: a quorum would grant the last token again\n")
}

inline vote(c, n, heard) {
	if
	:: heard && MAY_VOTE(c, n) ->
		yes[c] = yes[c] | BIT(n);
#ifdef CRASH
		sure[c] = (n == 0 -> round[c] : sure[c])
#endif
	:: else
	fi
}

/* Updates plain. Call it before a vote or a refusal. */
inline vote_plain(c, n, heard) {
	if
	:: c == 0 && heard && MAY_VOTE(c, n) -> plain = plain | BIT(n)
	:: else
	fi
}

inline run_acquire(c, n) {
	printf("node %d grants client %d\n", n, c);
	set_key(c, n);
	store(n, token[c]);
	vote(c, n, !won[c])
}

inline run_extend(c, n, heard) {
	printf("node %d extends for client %d\n", n, c);
	set_key(c, n);
	vote_plain(c, n, heard);
	vote(c, n, heard)
}

inline run_repair(c, n, heard) {
	vote_plain(c, n, heard);
	if
	:: REFUSES && token[c] < STORED(n) ->
		printf("node %d refuses the repair of client %d: it has %d\n", n, c, fence[n])
	:: else ->
		printf("node %d has %d, and client %d repairs it\n", n, fence[n], c);
		set_key(c, n);
		store(n, token[c]);
		vote(c, n, heard)
	fi
}

/* What node n does for client c. */
proctype Serve(byte c; byte n) {
end:	do
	:: d_step { owner[n] == 0 && token[c] > fence[n] && !IS_GUARDED(n) -> run_acquire(c, n) }
	:: d_step { won[c] && owner[n] == c + 1 -> run_extend(c, n, true) }
	:: d_step { won[c] && owner[n] == c + 1 -> run_extend(c, n, false) }
	:: d_step { won[c] && MAY_SET(c, n) -> run_repair(c, n, true) }
	:: d_step { won[c] && MAY_SET(c, n) -> run_repair(c, n, false) }
	:: d_step { IS_OVER(c) && owner[n] == c + 1 ->
		drop_key(n); printf("node %d releases the key of client %d\n", n, c) }
#ifdef LOSERS
	:: d_step { c == 0 && owner[n] == 0 && fence[n] < T && !IS_GUARDED(n) ->
		store(n, fence[n] + 1); printf("a loser leaves %d on node %d\n", fence[n], n) }
#endif
	od
}

/* ---- Clients --------------------------------------------------------------------------------- */

inline close_round(c) {
	round[c] = 0;
	yes[c] = 0;
	plain = (c == 0 -> 0 : plain)
}

inline finish(c) {
	close_round(c);
	valid[c] = 0;
	sure[c] = 0
}

inline decide(c) {
	if
	:: won[c] ->
		printf("client %d RENEWS\n", c);
		CHECK(token[c] == last, "VIOLATION: there has been a later holder\n");
#ifdef SEE_REPAIR
		CHECK(c != 0 || IS_QUORUM(yes[c] & ~AT_LEAST(last + 1)), "REACHED\n")
#endif
	:: else ->
		printf("client %d WINS\n", c);
		CHECK(token[c] > last, "VIOLATION: the token has not grown\n")
	fi;
	CHECK(valid[1 - c] == 0, "VIOLATION: both hold the lease\n");
	won[c] = 1;
	last = token[c];
	valid[c] = round[c];
	close_round(c)
}

inline raise(t) {
	do
	:: t < T -> t++
	:: break
	od
}

proctype Client(byte c) {
	atomic {
		token[c] = 1;
		raise(token[c]);
		round[c] = TTL;
		printf("client %d begins, token %d\n", c, token[c])
	}
end:	do
	:: d_step { IS_QUORUM(yes[c]) -> decide(c) }
	:: d_step { valid[c] > 0 ->
		close_round(c); round[c] = TTL; printf("client %d asks to renew\n", c) }
	:: d_step { !IS_OVER(c) -> finish(c); printf("client %d gives up or releases\n", c) }
	:: d_step { c == 0 && IS_QUORUM(plain) ->
		CHECK(IS_QUORUM(yes[c]), "VIOLATION: a plain lease would be renewed\n") }
	od
}

/* ---- Time and failures ----------------------------------------------------------------------- */

inline less(countdown) {
	if :: countdown > 0 -> countdown-- :: else fi
}

inline tick() {
	for (i : 0 .. N - 1) {
		less(life[i]);
		if :: life[i] == 0 -> drop_key(i) :: else fi
	}
	for (i : 0 .. 1) {
		less(valid[i]);
		less(round[i]);
		less(sure[i]);
		if :: round[i] == 0 -> close_round(i) :: else fi;
#ifndef LATE_EXTEND
		if :: won[i] && valid[i] == 0 -> finish(i) :: else fi
#endif
	}
	less(guard);
	printf("-- tick --\n")
}

init {
	atomic {
		run Client(0); run Serve(0, 0); run Serve(0, 1); run Serve(0, 2);
		run Client(1); run Serve(1, 0); run Serve(1, 1); run Serve(1, 2)
	}
end:	do
	:: d_step { tick() }
#ifdef DELETE
	:: d_step { owner[0] != 0 -> drop_key(0); printf("the key on node 0 is deleted\n") }
#endif
#ifdef CRASH
	:: d_step { !crashed ->
		crashed = 1; forgot = 1; guard = GUARD; drop_key(0);
		printf("node 0 restarts empty\n") }
#endif
	od
}
