/* check.pml - one node that loses data while its clients stay connected.
 *
 * A client votes, then reads the count of evictions, and then the incarnation. The
 * node may run other commands, or lose data, between any two of these. If both
 * readings are as at the login, the grant counts. Otherwise, the client reviews the
 * node by logging in again, and judges the grant by the guard that results. The
 * holder renews without a check. lease.pml extends this to a majority of nodes.
 *
 * Checked: two clients never hold a valid lease at the same time.
 *
 *   LOSSES=n       so many times the node is flushed, evicts the lock, or evicts all keys
 *   GUARD=n        how long the node does not vote after a client has noticed that
 *   NO_CHECK       a grant counts without a check
 *   BEFORE         the check runs before the vote
 *   NO_COUNT       it does not read the count of evictions
 *   NO_BORN        it does not read the incarnation
 *   OLD_GUARD      a review does not affect the grant that has caused it
 *   RESET          the count of evictions can be reset
 *   HARMLESS       a check can differ without a loss, and the grant must never count then */
#ifndef TTL
#define TTL 2
#endif
#ifndef GUARD
#define GUARD TTL
#endif
#ifndef LOSSES
#define LOSSES 2
#endif

#define LESS(ticks) if :: ticks > 0 -> ticks-- :: else fi

/* The node. */
byte owner, life;
byte born = 1, last_born = 1;   /* The incarnation, or 0 if it is missing. */
byte evicted, recorded;         /* The count, and the count that a login has stored. */
byte withheld;                  /* Ticks until the guard that is stored there ends. */
byte losses;

/* The clients. */
byte guard[2];                  /* Ticks until the guard that the client knows of ends. */
byte left[2];                   /* Ticks of validity that the current round can give. */
byte valid[2];
bit too_soon[2];                /* The guard was not over when the round began. */

inline lose_lock() {
	losses++;
	owner = 0;
	life = 0
}

inline log_in() {
	if
	:: born == 0 -> last_born++; born = last_born; withheld = GUARD
	:: else
	fi;
	if :: recorded != evicted -> recorded = evicted; withheld = GUARD :: else fi;
	known_born = born;
	known_evicted = evicted;
	guard[c] = withheld
}

inline check() {
#ifndef NO_COUNT
	differs = (evicted != known_evicted);
#endif
#ifndef NO_BORN
	differs = differs || born != known_born;
#endif
#ifdef HARMLESS
	if :: differs = true :: skip fi
#endif
}

inline hold() {
	valid[c] = left[c];
	printf("client %d holds the lock for %d ticks\n", c, valid[c]);
	assert(valid[c] == 0 || valid[1 - c] == 0)
}

proctype Client(bit c) {
	byte known_born = 1, known_evicted;
	bit differs, granted;
end:	do
	:: d_step { valid[c] == 0 -> left[c] = TTL; too_soon[c] = (guard[c] > 0); differs = false };
#ifdef BEFORE
		check();
#endif
		d_step {
			granted = (owner == 0);
			if :: granted -> owner = c + 1; life = TTL :: else fi;
			printf("client %d votes, granted: %d\n", c, granted)
		};
#if !defined(BEFORE) && !defined(NO_CHECK)
		check();
#endif
		d_step {
			if
			:: differs ->
				log_in();
				printf("client %d reviews the node, guard: %d\n", c, guard[c]);
#ifndef OLD_GUARD
				too_soon[c] = too_soon[c] || guard[c] > 0
#endif
			:: else
			fi;
			if
			:: granted && !too_soon[c] ->
#ifdef HARMLESS
				assert(!differs);
#endif
				hold()
			:: else
			fi;
			left[c] = 0; too_soon[c] = 0; differs = 0; granted = 0
		}
	/* A renewal that finds its key. */
	:: d_step { valid[c] > 0 -> left[c] = TTL };
		d_step { granted = (owner == c + 1); if :: granted -> life = TTL :: else fi };
		d_step { if :: granted && valid[c] > 0 -> hold() :: else fi; left[c] = 0; granted = 0 }
	od
}

proctype World() {
end:	do
	:: d_step { true ->
		printf("-- tick --\n");
		LESS(life);
		if :: life == 0 -> owner = 0 :: else fi;
		LESS(withheld);
		LESS(guard[0]); LESS(left[0]); LESS(valid[0]);
		LESS(guard[1]); LESS(left[1]); LESS(valid[1]) }
	:: d_step { losses < LOSSES -> lose_lock(); born = 0; printf("flushed\n") }
	:: d_step { losses < LOSSES -> lose_lock(); evicted++; printf("the lock is evicted\n") }
	:: d_step { losses < LOSSES -> lose_lock(); evicted++; born = 0; recorded = 0;
		printf("all keys are evicted\n") }
#ifdef RESET
	:: d_step { evicted > 0 -> evicted = 0; printf("the statistics are reset\n") }
#endif
	od
}

init { atomic { run World(); run Client(0); run Client(1) } }
