/* names_fence.pml - one fencing token for a lock on several names.
 *
 * Each attempt is for name 0, name 1 or both, and proposes any token. A node runs an attempt at any
 * later time, or never. It grants the token if that is above the fence of every name of the
 * attempt, and then stores it for every name. The model has no keys, which only allows more grants:
 * as in fence.pml, the order of the tokens must not depend on a key.
 *
 * The promise: the token of a success is above that of every success with a name in common that was
 * complete when it began, and no other success with a name in common has the same token.
 *
 * A=n, T=n   the number of attempts, and the greatest token
 *
 * Each of these breaks a rule:
 * CHECK_ONE  a node compares the token with the fence of the first name only
 * STORE_ONE  a node stores the token for the first name only
 *
 * REACH fails if a lock on both names can succeed after a lock on one, as it should. */
#ifndef A
#define A 2
#endif
#ifndef T
#define T 3
#endif
#define BOTH 3
#define BIT(n) (1 << (n))
#define MAJORITY(m) ((m) == 3 || (m) >= 5)
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define FIRST (names == BOTH -> 1 : names)
#ifdef CHECK_ONE
#define CHECKED FIRST
#else
#define CHECKED names
#endif
#ifdef STORE_ONE
#define STORED FIRST
#else
#define STORED names
#endif

typedef PerName { byte name[2] };
#define IF_IN(set, k, x) ((set) & BIT(k) -> x.name[k] : 0)
#define GREATEST(set, x) MAX(IF_IN(set, 0, x), IF_IN(set, 1, x))

PerName fence[3];	/* What each node has stored. */
PerName best;		/* The greatest token of any success. */
PerName used;		/* The set of tokens that successes had. */

inline store(n, k)
{
	fence[n].name[k] = (STORED & BIT(k) -> token : fence[n].name[k])
}

inline note_success(k)
{
	if
	:: names & BIT(k) ->
		assert(token > before && !(used.name[k] & BIT(token)));
		best.name[k] = MAX(best.name[k], token);
		used.name[k] = used.name[k] | BIT(token)
	:: else
	fi
}

#define ON_NODE(n) \
	:: d_step { token > GREATEST(CHECKED, fence[n]) && !(granted & BIT(n)) -> \
		store(n, 0); store(n, 1); granted = granted | BIT(n); \
		printf("node %d grants attempt %d\n", n, _pid) }

active [A] proctype Attempt()
{
	byte names, token, before, granted;
	bool has_succeeded;

	atomic {
		select(names : 1 .. BOTH);
		select(token : 1 .. T);
		before = GREATEST(names, best);
		printf("attempt %d begins: set of names %d, token %d\n", _pid, names, token)
	};
end:	do
	ON_NODE(0)
	ON_NODE(1)
	ON_NODE(2)
	:: d_step { !has_succeeded && MAJORITY(granted) ->
		printf("attempt %d SUCCEEDS\n", _pid);
#ifdef REACH
		assert(names != BOTH || best.name[0] == best.name[1]);
#endif
		note_success(0); note_success(1);
		has_succeeded = true; before = 0 }
	od
}
