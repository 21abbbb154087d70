/* notice.h - tell clients with other settings that this one may have a lease. */
#ifndef RLK_NOTICE_H
#define RLK_NOTICE_H

#include "../base/timers.h"
#include "../ports.h"

/* A client that may have a lease reads the notices of other clients at least this often. */
#define RLK_NOTICE_INTERVAL_US 2000000
/* A server may keep a notice for this much longer than it was asked to, and so save most writes. */
#define RLK_NOTICE_SLACK_US 5000000

struct rlk_core;
struct rlk_node;

enum rlk_notice_kind {
	RLK_NO_NOTICE, /* The client has no lease, and withdraws all its notices from the server. */
	RLK_LOOSE,     /* It may have leases without a key on this server. */
	RLK_BOUND      /* Each of its leases has a key on this server. */
};

struct rlk_own_notice {
	enum rlk_notice_kind kind;
	uint32_t ttl_ms; /* The longest TTL of its leases. */
	uint64_t for_us; /* How long the server must keep the notice. */
};

/* The exchanges with one node. */
struct rlk_exchanges {
	unsigned unanswered;
	unsigned timed;		 /* The position of one of those among them, or 0. */
	uint64_t timed_us;	 /* When that one was sent. */
	uint64_t alive_us;	 /* The driver sets this at each reply during the login. */
	uint64_t last_us;	 /* When the last one was sent... */
	uint8_t last_kind;	 /* ...and its enum rlk_notice_kind. */
	bool has_notice;	 /* The server may have one of ours. */
	uint64_t covered_us;	 /* The replies so far are enough for rounds that begin by then. */
	uint64_t bound_until_us; /* The server has no bound notice of ours after that. */
};

/* The client's own notice. The sets are of nodes. */
struct rlk_notices {
	bool are_ignored;    /* The driver posts none, so no round waits for a reply. */
	unsigned users;	     /* Locks that have a lease, or try for one. */
	uint32_t ttl_ms;     /* As last posted; 0: there is no notice. */
	uint64_t since_us;   /* When it was first posted with that TTL. */
	uint64_t covered_us; /* The notice is for rounds that begin by then. */
	uint64_t clear_us;   /* Those that begin by then need only a majority: neighbors.c. */
	uint64_t posted_us, checked_us;
	uint64_t idle_us, linger_us; /* When the last user left, and how long the notice stays. */
	uint64_t left_until_us;	     /* The end of the leases that were left to other processes. */
	uint32_t left_lack;	     /* Where those may have no key. */
	uint32_t wanted, bound;	     /* Where neighbors need a bound notice, and where it is. */
	uint64_t chosen_us;	     /* When that was last decided. */
	uint32_t promised;	     /* Where the server may still have a bound notice. */
	uint32_t late;		     /* No round waits for their replies. */
	bool is_awaited;	     /* A round waits for a reply. */
	uint64_t awaited_us;	     /* When the patience began. */
	struct rlk_timer timer, patience;
};

void rlk_notices_init(struct rlk_core *core);
/* The client is about to close: withdraw the notice, unless leases were left to other processes. */
void rlk_notices_close(struct rlk_core *core);
void rlk_notices_stop(struct rlk_core *core);
/* Returns true while a closing client should wait for the replies to that. */
bool rlk_notices_are_owed(const struct rlk_core *core);

/* Call before a round asks for a lease or a renewal. */
void rlk_notices_cover(struct rlk_lock *lock);
/* The lock gets a lease from another lock of this client. */
void rlk_notices_share(struct rlk_lock *lock);
/* The lock's lease goes on in another process. Call while it is still valid. */
void rlk_notices_leave(const struct rlk_lock *lock);
/* The lock has no lease any more, and tries for none. */
void rlk_notices_drop(struct rlk_lock *lock);

/* Returns true if the lock's round must wait for a reply. rlk_locks_decide() is then called when
 * there is one, or when the patience is over. */
bool rlk_notices_are_awaited(const struct rlk_lock *lock);
/* Returns the latest start of a round that would wait for none of @nodes. */
uint64_t rlk_notices_heard_us(const struct rlk_core *core, uint32_t nodes);
/* Call when the patience is over. */
void rlk_notices_give_up(struct rlk_core *core);
/* Returns the nodes whose votes every round needs, because our notice may be bound there. */
uint32_t rlk_notices_promised(struct rlk_core *core, uint64_t now_us);
/* From now on, a plain majority does not renew any of the current leases: see neighbors.c. */
void rlk_notices_make_wary(struct rlk_core *core);
/* Bind the notice on the nodes in @wanted, as far as the leases allow, and loosen it elsewhere. */
void rlk_notices_bind(struct rlk_core *core, uint32_t wanted);

/* The lists of nodes have changed, and with them the record that the notice belongs to. */
void rlk_notices_move(struct rlk_core *core);
/* The node has logged in. Call this before any vote is sent. */
void rlk_notices_up(struct rlk_node *node);
/* The node has replied to the oldest exchange. Returns when that was sent, or 0 if unknown. */
uint64_t rlk_notices_answered(struct rlk_node *node, bool is_stored, uint64_t now_us);

#endif
