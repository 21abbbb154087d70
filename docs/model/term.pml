/* term.pml - a node that is a group: two servers, three witnesses and two clients.
 *
 * Time passes in ticks, as in lease.pml. Epoch e belongs to server e % 2. A failover may come at
 * any time and needs no election. The new master may or may not have a copy of the key, and the old
 * one keeps granting forever. Each witness learns of an epoch at any time, or never.
 *
 * A client confirms a master when two witnesses name the same epoch, each at a time of its own. Its
 * login begins a term, unless the server has one for that epoch. A command is executed, and its
 * answer is read, after any delay. That includes answers that wait for a later confirmation.
 *
 * Both clients start with the first master confirmed. Each tries once to acquire the lease, and
 * client 0 also renews it once, with repair.
 *
 * Checked: no client acquires or renews the lease while the other one's is valid.
 *
 *   TTL=n, TRUST=n  the length of a lease, and of the trust in a master
 *   POLLS=n      how many more confirmations the clients may get between them
 *   FAILOVERS=n  with two, the first master returns
 *   CRASHES=n    how often a server restarts empty
 *   FAST=n       the servers' clocks gain n ticks; leases and trust are shorter by that much
 *   ONE          one witness is believed
 *   FOREVER      trust never expires
 *   ANSWERED     trust counts from the last witness's answer, not from the question
 *   SENT         trust is tested when a command is sent, not when its answer is read
 *   SHORT        the guard does not include the time of trust
 *   PROMOTED     the term begins at the failover, not at the first confirmed login
 *   ANY_LEASE    every valid lease is carried over
 *   FORGET       a witness goes back to the first epoch
 *   CLUSTER      a login fails unless the server is in the confirmed epoch. The first master may get
 *                epoch 2 without a failover, or get its slot back with its term and without the key,
 *                but not while it may be trusted from before. A client that still trusts it in epoch 0
 *                when it confirms epoch 2 continues its term.
 *   LATE=n       ... also n ticks after that trust has ended
 *   MARKER       ... instead, any client does if the keys have stayed on the server
 *   HASTY        the first master may return at any time
 *   INTACT       its slot never returns without the key
 *   FREE         fails if a term can continue, and grant a lease in epoch 2
 *   DEMOTED      a server was a replica before it is promoted, which ends its term
 *   CONNECTED    a server keeps its connections when it is promoted
 *   KEPT         fails if a lease can be carried over to a new master during its guard
 *   PROGRESS     fails if a new master can grant a lease */
#ifndef TTL
#define TTL 3
#endif
#ifndef TRUST
#define TRUST 2
#endif
#ifndef POLLS
#define POLLS 2
#endif
#ifndef FAILOVERS
#define FAILOVERS 1
#endif
#ifndef CRASHES
#define CRASHES 0
#endif
#ifndef FAST
#define FAST 0
#endif
#ifndef LATE
#define LATE 0
#endif
#define NO_TERM 255
#define LESS(x) if :: x > 0 -> x-- :: else fi
#define MASTER(c) (confirmed[c] % 2)

#define IDLE 0
#define ASKING 1
#define GRANTED 2

#ifdef SHORT
#define GUARD TTL
#else
#define GUARD (TRUST + TTL)
#endif
#define TRUSTED (TRUST - FAST)
#ifdef ONE
#define IS_SECOND(c, w) true
#else
#define IS_SECOND(c, w) (first[c] != w)
#endif
#ifdef SENT
#define MAY_SEND(c) (trust[c] > 0)
#define MAY_READ(c) true
#else
#define MAY_SEND(c) true
#define MAY_READ(c) (trust[c] > 0)
#endif
#ifdef ANY_LEASE
#define OUTLASTS(c) true
#else
/* The last TTL of the guard begins when all trust in the old master has expired. */
#define OUTLASTS(c) (valid[c] + TTL > guard[c])
#endif
#ifdef CLUSTER
#define MAY_LOG_IN(c) (confirmed[c] + 2 > epoch)
#else
#define MAY_LOG_IN(c) true
#endif
#if defined(CLUSTER) && !defined(HASTY)
#define MAY_FAIL_OVER (epoch < FAILOVERS && (epoch == 0 || deposed == TRUST))
#else
#define MAY_FAIL_OVER (epoch < FAILOVERS)
#endif
#ifdef MARKER
#define CONTINUES(c) (confirmed[c] == 2 && term[0] == 0 && !moved)
#else
#define CONTINUES(c) (continues[c] && !reborn)
#endif
#define RENEWS(c) (rounds[c] == 2)
#define WANTS(c) (rounds[c] == 0 && guard[c] == 0 || c == 0 && rounds[c] == 1 && valid[c] > 0)
#define ALIVE(c) (rounds[c] == 0 || phase[c] != IDLE || valid[c] > 0)
#define MATTERS (ALIVE(0) && ALIVE(1))

byte epoch, crashes, gained, polls, view[3];
byte owner[2], life[2], term[2], wait[2];       /* Servers. wait is the rest of the guard. */
byte confirmed[2], trust[2], guard[2], valid[2];        /* Clients. */
/* The first witness to answer, the epoch that it named, and for how long that answer counts. */
byte first[2], said[2], vouches[2];
byte phase[2], rounds[2], left[2];      /* left is the validity that the open round would give. */
bit up[2];
/* In a Cluster: for how long a majority has known epoch 1, and what has happened to server 0. */
byte deposed, unbroken[2];
bit skipped, moved, reborn, continues[2];
hidden byte i;

inline end_round(c) { phase[c] = IDLE; left[c] = 0 }
inline end_poll(c) { first[c] = 0; said[c] = 0; vouches[c] = 0 }
inline disconnect(c) { up[c] = 0; guard[c] = 0; end_round(c) }

inline end_connections(s) {
	for (i : 0 .. 1) {
		if :: MASTER(i) == s -> disconnect(i) :: else fi
	}
}

inline confirm(c) {
	printf("client %d confirms epoch %d\n", c, said[c]);
#ifdef CLUSTER
	continues[c] = said[c] == 2 && (continues[c] || unbroken[c] > 0);
	unbroken[c] = (said[c] == 0 && up[c] -> vouches[c] + LATE : 0);
#endif
	if :: confirmed[c] != said[c] -> disconnect(c) :: else fi;
	confirmed[c] = said[c];
	trust[c] = vouches[c];
	end_poll(c)
}

/* What lib/redis/lua/term.lua does. */
inline log_in(c) {
	if
	:: CONTINUES(c) -> term[0] = 2; wait[0] = 0
	:: !CONTINUES(c) && term[MASTER(c)] != confirmed[c] ->
		term[MASTER(c)] = confirmed[c]; wait[MASTER(c)] = GUARD
	:: else
	fi;
	up[c] = 1; guard[c] = wait[MASTER(c)];
	printf("client %d logs in to server %d: guard %d\n", c, MASTER(c), guard[c])
}

inline execute(c) {
	if
	:: owner[MASTER(c)] != 2 - c ->
		owner[MASTER(c)] = c + 1; life[MASTER(c)] = TTL; phase[c] = GRANTED;
		printf("server %d grants client %d\n", MASTER(c), c)
	:: else -> end_round(c)
	fi
}

inline win(c) {
	printf("client %d holds\n", c);
	assert(valid[1 - c] == 0);
#ifdef KEPT
	assert(guard[c] == 0);
#endif
#ifdef FREE
	assert(RENEWS(c) || !CONTINUES(c));
#endif
#ifdef PROGRESS
	assert(RENEWS(c) || confirmed[c] == 0);
#endif
	valid[c] = left[c];
	end_round(c)
}

inline fail_over(copied) {
	epoch++;
	owner[epoch % 2] = copied * owner[1 - epoch % 2];
	life[epoch % 2] = copied * life[1 - epoch % 2];
#ifndef CONNECTED
	end_connections(epoch % 2);
#endif
	term[epoch % 2] = NO_TERM; wait[epoch % 2] = 0;
#ifdef CLUSTER
	reborn = reborn || epoch == 2;
#endif
#ifdef PROMOTED
	term[epoch % 2] = epoch; wait[epoch % 2] = GUARD;
#endif
	printf("server %d is promoted in epoch %d\n", epoch % 2, epoch)
}

inline crash(s) {
	crashes++; owner[s] = 0; life[s] = 0; term[s] = NO_TERM; wait[s] = 0;
	end_connections(s);
#ifdef CLUSTER
	reborn = reborn || s == 0;
#endif
	printf("server %d restarts\n", s)
}

inline tick_servers() {
	for (i : 0 .. 1) {
		LESS(life[i]); LESS(wait[i]);
		if :: life[i] == 0 -> owner[i] = 0 :: else fi
	}
	printf("-- tick --\n")
}

inline tick_clients() {
#if defined(CLUSTER) && !defined(HASTY)
	if :: epoch == 1 && view[1] > 0 && deposed < TRUST -> deposed++ :: else fi;
#endif
	for (i : 0 .. 1) {
#ifndef FOREVER
		LESS(trust[i]);
#endif
		LESS(guard[i]); LESS(valid[i]); LESS(left[i]); LESS(unbroken[i]);
#ifndef ANSWERED
		LESS(vouches[i]);
#endif
		if :: left[i] == 0 -> end_round(i) :: else fi;
		if :: vouches[i] == 0 -> end_poll(i) :: else fi
	}
}

#define ASK(c, w) \
	:: d_step { MATTERS && vouches[c] == 0 && polls < POLLS -> \
		polls++; first[c] = w; said[c] = view[w]; vouches[c] = TRUSTED } \
	:: d_step { MATTERS && vouches[c] > 0 && IS_SECOND(c, w) && said[c] == view[w] -> confirm(c) }

proctype Client(byte c) {
end:	do
	ASK(c, 0)
	ASK(c, 1)
	ASK(c, 2)
	:: d_step { MATTERS && !up[c] && MAY_LOG_IN(c) -> log_in(c) }
	:: d_step { MATTERS && up[c] && phase[c] == IDLE && WANTS(c) && MAY_SEND(c) ->
		rounds[c]++; phase[c] = ASKING; left[c] = TTL - FAST }
	:: d_step { MATTERS && phase[c] == ASKING -> execute(c) }
	:: d_step { MATTERS && phase[c] == GRANTED && MAY_READ(c) &&
		(!RENEWS(c) || valid[c] > 0 && OUTLASTS(c)) -> win(c) }
	od
}

proctype World() {
end:	do
	:: d_step { MATTERS -> tick_servers(); tick_clients(); i = 0 }
	:: d_step { MATTERS && gained < FAST -> gained++; tick_servers() }
	:: d_step { MATTERS && MAY_FAIL_OVER -> fail_over(0) }
	:: d_step { MATTERS && MAY_FAIL_OVER -> fail_over(1) }
#ifdef CLUSTER
	:: d_step { MATTERS && epoch == 0 -> epoch = 2; skipped = 1; printf("another slot arrives\n") }
#if !defined(INTACT) && !defined(DEMOTED)
	:: d_step { MATTERS && epoch == 1 && MAY_FAIL_OVER -> epoch++; moved = 1;
		owner[0] = 0; life[0] = 0; printf("the slot returns without the key\n") }
#endif
#endif
#ifndef DEMOTED
	:: d_step { MATTERS && epoch == 1 && MAY_FAIL_OVER -> epoch++;
		printf("server 0 is the master again, and has never been a replica\n") }
#endif
	:: d_step { MATTERS && view[0] < epoch -> view[0] = view[0] + 1 + skipped }
	:: d_step { MATTERS && view[1] < epoch && view[0] > 0 -> view[1] = view[1] + 1 + skipped }
	:: d_step { MATTERS && view[2] < epoch && view[1] > 0 -> view[2] = view[2] + 1 + skipped }
#ifdef FORGET
	:: d_step { MATTERS && view[0] > 0 -> view[0] = 0; printf("witness 0 forgets\n") }
#endif
	:: d_step { MATTERS && crashes < CRASHES -> crash(0) }
	:: d_step { MATTERS && crashes < CRASHES -> crash(1) }
	od
}

init {
	atomic {
		term[1] = NO_TERM;
		up[0] = 1; up[1] = 1; trust[0] = TRUSTED; trust[1] = TRUSTED;
#ifdef CLUSTER
		unbroken[0] = TRUSTED + LATE; unbroken[1] = TRUSTED + LATE;
#endif
		run Client(0); run Client(1); run World()
	}
}
