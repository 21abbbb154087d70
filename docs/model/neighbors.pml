/* neighbors.pml - clients whose lists of servers differ, but have a server in common.
 *
 * Before a client tries for a lease, it posts a notice on each server and reads the
 * notices of the others. A notice is bound if all leases of its client have a key on
 * that server, and loose otherwise. If a client has seen a notice of the other list,
 * its keys must deny that list a majority; or else that list must have no loose notice,
 * and the keys must cover its bound ones. A client reads again whenever it likes, so
 * what it knows may be out of date. A lease may lack any key that it does not need.
 *
 * Only the shared servers are modeled. The others always grant, which is the worst case.
 *
 * Checked: clients with different lists never hold the lock at the same time, and a
 * client that has read no notice needs only a majority.
 *
 *   SHARED=n       the number of servers that are in both lists
 *   A=n, B=n       the lengths of the two lists
 *   CLIENTS=3      a second client has the first list
 *   NO_NOTICES     a majority is always enough
 *   NO_WAIT        the shared servers' votes are enough, even beside a loose notice
 *   ANY_BOUND      one bound notice outweighs a loose one
 *   DEAF           a round does not wait for the reply to a notice
 *   EAGER          a client binds itself although its lease has no key on the server
 *   UNBOUND        a bound client wins without that server
 *   QUICK          a client that has loosened its notice does not wait for the reply
 *   RENEW_ANY      a majority is always enough for a renewal
 *   FORGETS        it is enough again once a notice is loose
 *   EARLY_END      a client withdraws its notices while it has a lease */
#ifndef SHARED
#define SHARED 1
#endif
#ifndef A
#define A 3
#endif
#ifndef B
#define B 3
#endif
#ifndef CLIENTS
#define CLIENTS 2
#endif

#define ALL ((1 << SHARED) - 1)
#define COUNT(set) (((set) & 1) + ((set) >> 1 & 1) + ((set) >> 2 & 1))
#define SIDE(client) ((client) & 1)
#define OURS (SIDE(me) -> B : A)
#define THEIRS (SIDE(me) -> A : B)

/* The servers. These are sets of servers, for each client. */
byte keys[3], loose[3], bound[3];
bit holds[3];

#define TAKEN (keys[0] | keys[1] | keys[2])
#define OTHERS(sets) (SIDE(me) -> sets[0] | sets[2] : sets[1])

#define MAJORITY(set) (COUNT(set) + OURS - SHARED > OURS / 2)
#define DENIES(set) (THEIRS - COUNT(set) <= THEIRS / 2)
#define SEEN (seen_loose | seen_bound)
#ifdef NO_NOTICES
#define COVERS(set) true
#else
#define COVERS(set) ((SEEN & ~(set)) == 0)
#endif
#if defined(NO_WAIT) || defined(NO_NOTICES)
#define IS_BOUND true
#elif defined(ANY_BOUND)
#define IS_BOUND (seen_loose == 0 || seen_bound != 0)
#else
#define IS_BOUND (seen_loose == 0)
#endif
#ifdef DEAF
#define HAS_HEARD true
#else
#define HAS_HEARD (awaited == 0)
#endif
#ifdef UNBOUND
#define KEEPS_WORD(set) true
#else
#define KEEPS_WORD(set) ((promised & ~(set)) == 0)
#endif
#ifdef EAGER
#define MAY_BIND true
#else
#define MAY_BIND (!holds[me] || (keys[me] & server))
#endif

#define MAY_RENEW(set) (MAJORITY(set) && KEEPS_WORD(set))
#define MAY_WIN(set) (MAY_RENEW(set) && HAS_HEARD && (DENIES(set) || IS_BOUND && COVERS(set)))
#ifdef RENEW_ANY
#define RENEWS(set) MAJORITY(set)
#else
#define RENEWS(set) (MAY_RENEW(set) && (!relies || HAS_HEARD && (DENIES(set) || COVERS(set))))
#endif

#define PUT(set, is_in) set = (is_in -> set | server : set & ~server)

proctype client(byte me)
{
  bit busy;
  bit relies;                   /* Its lease began beside a notice, or has been bound. */
  byte promised;                /* The servers whose last notice is to be bound. */
  byte awaited;                 /* Those whose reply a round must wait for. */
  byte seen_loose, seen_bound;
  byte server, granted;

end:
  do
  :: atomic { !busy -> busy = 1; awaited = ALL }
  :: atomic { busy ->
       if
       :: server = 1
       :: SHARED > 1 -> server = 2
       :: SHARED > 2 -> server = 4
       fi;
       if
       :: /* The server stores the notice, and returns the others. */
          PUT(bound[me], (promised & server));
          PUT(loose[me], !(promised & server));
          PUT(seen_loose, (OTHERS(loose) & server));
          PUT(seen_bound, (OTHERS(bound) & server));
          awaited = awaited & ~server
       :: /* It restores the key. */
          holds[me] && !(TAKEN & server) -> keys[me] = keys[me] | server
       :: /* A renewal succeeds without this server, and the key expires there. */
          holds[me] && RENEWS(keys[me] & ~server) -> keys[me] = keys[me] & ~server
       :: /* The client binds itself. At worst, others see that at once. */
          !(awaited & server) && MAY_BIND ->
          promised = promised | server;
          bound[me] = bound[me] | server;
          loose[me] = loose[me] & ~server;
#ifndef FORGETS
          relies = holds[me]
#endif
       :: promised & server ->
          promised = promised & ~server;
#ifndef QUICK
          awaited = awaited | server
#endif
       fi;
       server = 0
     }
  :: /* A round. Keys that are set sooner would only be in the way of others. */
     atomic { busy && !holds[me] ->
       select(granted : 0 .. ALL);
       if
       :: !(granted & TAKEN) && MAY_WIN(granted) ->
          keys[me] = granted;
          holds[me] = 1;
          relies = (SEEN | promised) != 0;
          assert(!(holds[1] && (holds[0] || holds[2])))
       :: else
       fi;
       granted = 0
     }
  :: atomic { busy && SEEN == 0 && awaited == 0 && promised == 0 && MAJORITY(0) ->
       assert(MAY_WIN(0))
     }
  :: atomic { busy -> holds[me] = 0; relies = 0; keys[me] = 0 }
#ifdef EARLY_END
  :: atomic { busy ->
#else
  :: atomic { busy && !holds[me] ->
#endif
       busy = 0;
       loose[me] = 0; bound[me] = 0;
       promised = 0; awaited = 0; seen_loose = 0; seen_bound = 0
     }
  od
}

init {
  atomic {
    run client(0);
    run client(1);
#if CLIENTS > 2
    run client(2)
#endif
  }
}
