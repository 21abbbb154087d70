/* revoke.pml - revocation: a lease is ended without its holder's consent.
 *
 * A holder renews its lease for ever, and repairs missing keys. It does not know about revocations,
 * so it may work until its validity ends. A rival tries to acquire the lock. An operator replaces
 * the holder's keys by a mark, in rounds whose commands may arrive at any later time, or never. A
 * round succeeds if a majority has the mark, and the marks outlast every key that they replaced.
 * All times are counted down in ticks.
 *
 * The promise: after a success, the holder's lease does not outlast the time that was reported.
 *
 * RIVAL     instead: the holder and the rival never hold the lock together, whichever nodes are
 *           marked, and whenever
 *
 * Each of these breaks a rule:
 * DELETE    the key is deleted instead of marked
 * SHORTEN   the mark does not inherit the time that its key has left
 * ANY_MARK  a round succeeds although a mark may expire before another node's key
 * ONE_NODE  a round succeeds without a majority
 *
 * REACH fails if a revocation can succeed at all, as it should. */
#ifndef TTL
#define TTL 2
#endif
#define BIT(n) (1 << (n))
#define MAJORITY(m) ((m) == 3 || (m) >= 5)
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define DOWN(t) t = ((t) > 0 -> (t) - 1 : 0)
#ifdef ANY_MARK
#define LASTS (keys_last > 0)
#else
#define LASTS (marks_last > 0 && marks_last >= keys_last)
#endif
#ifdef ONE_NODE
#define ENOUGH(m) (m)
#else
#define ENOUGH(m) MAJORITY(m)
#endif

#define FREE 0
#define HOLDER 1
#define OTHER 2
#define MARK 3

byte key[3], left[3];
byte valid = TTL;		   /* What remains of the holder's lease. */
byte renewal, renewed;		   /* The validity that its round would give, and its votes. */
byte attempt, granted, rival_valid;
bool has_tried;
byte length, marked;		   /* The time that the operator asks for, and the nodes marked. */
byte marks_last, keys_last;	   /* Its marks last at least that long, and the keys at most. */
bool is_marking, is_revoked;
byte free_in;

inline extend(n)
{
	if
	:: key[n] == HOLDER || key[n] == FREE -> key[n] = HOLDER; left[n] = TTL
	:: else
	fi
}

inline mark(n)
{
#if defined(DELETE)
	key[n] = FREE; left[n] = 0
#elif defined(SHORTEN)
	key[n] = MARK; left[n] = MAX(length, 1)
#else
	key[n] = MARK; left[n] = MAX(length, left[n])
#endif
}

inline tick(n)
{
	DOWN(left[n]);
	key[n] = (left[n] == 0 -> FREE : key[n])
}

#define IS_LEASE(n) (key[n] == HOLDER || key[n] == MARK)
#define ON_NODE(n) \
	:: d_step { renewal > 0 -> \
		extend(n); renewed = renewed | (key[n] == HOLDER -> BIT(n) : 0) } \
	:: d_step { extend(n) } /* Of an earlier round. */ \
	:: d_step { attempt > 0 && key[n] == FREE -> \
		key[n] = OTHER; left[n] = TTL; granted = granted | BIT(n) } \
	:: d_step { is_marking && (marked & BIT(n)) == 0 && IS_LEASE(n) -> \
		marked = marked | BIT(n); \
		keys_last = MAX(keys_last, left[n]); mark(n) } \
	:: d_step { IS_LEASE(n) -> mark(n) } /* Its reply is lost. */

init
{
	d_step { key[0] = HOLDER; key[1] = HOLDER; left[0] = TTL; left[1] = TTL };
end:	do
	ON_NODE(0)
	ON_NODE(1)
	ON_NODE(2)
	:: d_step {
		tick(0); tick(1); tick(2);
		DOWN(valid); DOWN(renewal); DOWN(attempt); DOWN(rival_valid);
		DOWN(marks_last); DOWN(keys_last); DOWN(free_in);
		if
		:: valid == 0 || renewal == 0 -> renewal = 0; renewed = 0
		:: else
		fi }

	:: d_step { valid > 0 -> renewal = TTL; renewed = 0 }
	:: d_step { valid > 0 && MAJORITY(renewed) ->
		valid = MAX(valid, renewal); renewal = 0; renewed = 0;
		assert(rival_valid == 0 && (!is_revoked || valid <= free_in)) }

#ifdef RIVAL
	:: d_step { !has_tried -> has_tried = true; attempt = TTL }
	:: d_step { attempt > 0 && MAJORITY(granted) ->
		rival_valid = attempt; attempt = 0; granted = 0;
		assert(valid == 0) }
#else
	:: d_step { !is_revoked ->
		length = keys_last; marks_last = length; keys_last = 0; is_marking = true; marked = 0 }
	:: d_step { !is_revoked && ENOUGH(marked) && LASTS ->
		is_revoked = true; free_in = MAX(marks_last, keys_last);
		is_marking = false; marked = 0; marks_last = 0; keys_last = 0;
#ifdef REACH
		assert(false);
#endif
		assert(valid <= free_in) }
#endif
	od
}
