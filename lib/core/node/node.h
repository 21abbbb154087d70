/* node.h - the bookkeeping of one server: connection, requests, trust, debts. */
#ifndef RLK_NODE_H
#define RLK_NODE_H

#include "../base/backoff.h"
#include "../base/counts.h"
#include "../base/timers.h"
#include "../group/term.h"
#include "../guard/check.h"
#include "../guard/erasure.h"
#include "../guard/history.h"
#include "../ports.h"
#include "notice.h"

struct rlk_core;
struct rlk_node;
struct rlk_claim;
struct rlk_asker;

/* One unanswered command. There may be many thousands, each looked at when its answer comes: they
 * are small. */
struct rlk_request {
	struct rlk_request *next;
	struct rlk_asker *asker;
	uint64_t asked_us; /* Its timeout starts here: see rlk_nodes_flush(). */
	uint32_t round;	   /* Asker's number of the round that asked; 0: none. */
	uint8_t op;
	uint8_t node;
	uint8_t place; /* In its block: pool.h. */
	bool sent : 1;
	bool again : 1;	  /* The driver has sent it a second time. */
	bool late : 1;	  /* Reported as silent: an answer only says whether the key is set. */
	bool checked : 1; /* A yes or a value counts only after a check: check.c. */
};

/* What asks a node: an attempt, or a survey. For each request that rlk_node_ask() accepted, heard()
 * is called once with a final answer (RLK_YES to RLK_ERROR, or RLK_BROKEN; for one that was never
 * sent also the "not asked" kinds and RLK_SILENT), and at most once before that with RLK_SILENT.
 * The request is gone after the final one. */
struct rlk_asker {
	const struct rlk_asker_kind *kind;
};

/* What all askers of a kind do. */
struct rlk_asker_kind {
	void (*describe)(struct rlk_asker *asker, const struct rlk_request *request,
			 struct rlk_command *command);
	void (*heard)(struct rlk_asker *asker, struct rlk_node *node,
		      const struct rlk_request *request, const struct rlk_answer *answer);
};

/* What to send for it. In a round, all nodes are sent the same, but for repairs. */
static inline struct rlk_command rlk_request_describe(const struct rlk_request *request)
{
	struct rlk_command command = {.op = (enum rlk_op)request->op};

	request->asker->kind->describe(request->asker, request, &command);
	return command;
}

enum rlk_node_state { RLK_DOWN, RLK_CONNECTING, RLK_UP };

/* Its second connection, on which it notifies us when it is our turn. */
enum rlk_subscription {
	RLK_NOT_SUBSCRIBED,
	RLK_SUBSCRIBING,
	RLK_SUBSCRIBED,
	RLK_MAY_NOT_SUBSCRIBE /* For as long as it is up. */
};

/* What the driver learns of a node when it logs in, or reviews it. */
struct rlk_enrolment {
	const char *run_id; /* Of the server process; "" if unknown. */
	const char *barred; /* Why it must never vote (a replica...), or NULL. */
	enum redlock_node_error barred_code;
	bool durable;	      /* Writes every change to disk before it answers. */
	bool is_local;	      /* Its address leads to this machine. */
	bool enrolled;	      /* The next two are known. */
	uint64_t node_now_us; /* Its clock at enrolment. */
	uint64_t born_us;     /* Its clock when it began to keep its data. */
	uint64_t ran_us;      /* How long its process has run, at least. */
	uint64_t origin;      /* A digest of the first life of its data; 0: unknown. */
	uint64_t asked_us;    /* Our clock before the node read its own. */
	bool was_replica;     /* Its replication ID is from a promotion. */
	struct rlk_history history;
	struct rlk_reading reading;
	struct rlk_evictions evictions;
	const char *ip; /* Where it was reached; may be NULL. */
	unsigned port;
	/* For the master of a group: its clock when its term began, and whether an administrator
	 * has admitted it in that term. */
	uint64_t term_us;
	bool term_admitted;
};

/* What the driver reads later, on the same connection. A time that it has not read is 0. */
struct rlk_recheck {
	bool same_process; /* The incarnation has the run_id of the log-in. */
	bool same_life;	   /* The lives of the data are those of the log-in. */
	uint64_t born_us;
	uint64_t node_now_us; /* Its clock, read after born. */
};

/* The driver collects requests, and writes them when the program returns to its loop. */
struct rlk_flushes {
	uint64_t asked_us; /* Of the first request since the last flush; or RLK_NEVER. */
	uint64_t last_us;  /* The last flush that had any. */
	uint64_t late_from_us, late_until_us; /* How long the last late flush kept them waiting. */
};

/* A node grants fencing tokens within this distance of its clock. */
#define RLK_FENCE_DELTA_US UINT64_C(60000000)

#define RLK_RUN_ID_MAX 64
#define RLK_NODE_ERROR_MAX 192

/* An empty text means that there is no error. */
struct rlk_node_error {
	enum redlock_node_error code; /* It may include RLK_AT_ANNOUNCED. */
	char text[RLK_NODE_ERROR_MAX];
};

/* A flag in the code of a node's error: it has occurred at an address that the node's group has
 * announced. Programs get the flag apart from the code. */
#define RLK_AT_ANNOUNCED 0x100U

static inline bool rlk_is_announced(enum redlock_node_error code)
{
	return (code & RLK_AT_ANNOUNCED) != 0;
}

static inline enum redlock_node_error rlk_plain_code(enum redlock_node_error code)
{
	return (enum redlock_node_error)(code & ~RLK_AT_ANNOUNCED);
}

/* The server that a client expects behind an address: switch.c. */
struct rlk_occupant {
	char run_id[RLK_RUN_ID_MAX]; /* "": there has been none. */
	uint64_t origin, born_us;
	uint64_t switched_us; /* Its clock when we saw it take over; 0: it did not. */
	uint64_t until_us;    /* The end of the guard for that. */
};

struct rlk_node {
	struct rlk_core *core;
	unsigned index;
	enum rlk_node_state state;
	bool fresh;	   /* A connection is under way, and asking may wait for it. */
	bool suspect;	   /* Did not answer in time: not asked, not waited for. */
	bool replacing;	   /* While it is suspect: an acquire waits for a new connection. */
	bool barred;	   /* Must not vote on this connection: error says why. */
	bool is_duplicate; /* Barred since another node is the same server. */
	unsigned same_as;  /* That one. */
	bool durable;
	bool is_local;	  /* Its address leads to this machine. */
	bool needs_trust; /* It is the master of a group, or stands in for one. */
	uint64_t drop_us; /* While it is suspect: when to drop its connection. */
	uint64_t up_since_us;
	uint64_t moved_us;	 /* Since then, its former server may vote under another address. */
	uint64_t heard_us;	 /* Its last answer, or its last log-in. */
	uint64_t guard_until_us; /* Restart guard: no ordinary vote before. */
	uint64_t young_until_us; /* And no early one before this: early_votes.c. */
	/* In the order of asking; that is the order of deadlines, too, since all requests have the
	 * same node timeout. */
	struct rlk_request *first, *last;
	struct rlk_request *first_awaited; /* The first that is not late. */
	uint64_t looked_us;		   /* When a step of its timeout last ended: timers.h. */
	uint64_t excused_until_us;	   /* No request times out before then. */
	struct rlk_block *block;	   /* Has room for the next ones, or NULL. */
	unsigned in_flight;
	unsigned pace;		 /* It is busy with this many requests in flight: throttle.c. */
	unsigned paced_answers;	 /* Since the pace last changed. */
	struct rlk_claim *debts; /* Its pending releases: attempt.h. */
	unsigned debt_count;
	uint64_t sweep_us, sweep_pause_us; /* When to ask for debts again. */
	uint64_t reconnect_us;
	uint64_t failed_us;	/* When a connection last failed, or a login was given up on. */
	uint64_t leaves_us;	/* It is in no list any more: node_change.c. Else RLK_NEVER. */
	bool left;		/* It has left: no lock refers to it, and its place is free. */
	uint64_t look_again_us; /* Barred: when to log in anew. */
	uint64_t recheck_us;	/* Guarded: when to see whether it was admitted. */
	bool rechecks;		/* The driver is doing that. */
	struct rlk_retry reconnect;
	enum rlk_subscription subscription;
	bool joins_when_trusted; /* Suspect when it subscribed: locks join once it answers. */
	uint64_t join_us; /* Locks that could not join its queue try again then; or RLK_NEVER. */
	uint64_t no_queue_until_us; /* It refused a join: not joined again before then. */
	struct rlk_retry listen;
	uint64_t listen_us;	 /* When to subscribe again. */
	bool tells_time;	 /* clock_ahead_us is known. */
	uint64_t clock_ahead_us; /* Its clock less ours, modulo 2^64. */
	uint64_t queue_ahead_us; /* The same, but kept up to date. It only orders waiters. */
	struct rlk_timer alarm;
	uint32_t rtt_us, least_rtt_us;
	struct rlk_node_counts counts;
	char run_id[RLK_RUN_ID_MAX];
	char past_run_id[RLK_RUN_ID_MAX];      /* Of the server that its address led to before. */
	struct rlk_node_error error;	       /* Why it cannot vote, or its last error. */
	struct rlk_node_error past_error;      /* The one before it logged in anew. */
	char no_queue_why[RLK_NODE_ERROR_MAX]; /* Why no client can wait in its queue. */
	/* The error with which it last refused to set a lock's key; "": it did not refuse. */
	struct rlk_node_error refusal;
	struct rlk_occupant occupant;
	uint64_t lost_us;	  /* When it last ceased to be up. */
	uint64_t switch_until_us; /* The end of the guard for taking over an address, or 0. */
	uint64_t floor_from_us;	  /* Replaces born in the fencing floor, if it is later. */
	/* For leases that outlast the guard: neighbors.c. These are times on its clock. */
	struct {
		uint64_t born_us;    /* From when the guard counts; 0: it has none. */
		uint64_t started_us; /* From when it is young. */
		uint64_t now_us;     /* Its last reading, which arrived at read_us on our clock. */
		uint64_t read_us;
	} kept;
	struct rlk_exchanges exchanges;
	struct rlk_check check;
	struct rlk_erasure erasure;
	struct rlk_term term;
	struct {
		uint64_t process, data, address; /* Digests, from its last login; 0: unknown. */
		unsigned part_of; /* 1 + the index of the group that it belongs to, or 0. */
		uint32_t twins;	  /* Nodes of another list that have led to the same server. */
	} overlap;
	struct {
		const struct rlk_node *principal; /* The node that it votes for, or NULL. */
		uint64_t until_us;		  /* When it last stopped doing so. */
	} stand_in;
};

void rlk_node_init(struct rlk_node *node, struct rlk_core *core, unsigned index);
void rlk_node_connect(struct rlk_node *node);
/* It has logged in. What waited for that is sent by rlk_node_send_waiting(). */
void rlk_node_connected(struct rlk_node *node, const struct rlk_enrolment *enrolment,
			uint64_t now_us);
void rlk_node_send_waiting(struct rlk_node *node, uint64_t now_us);
/* The connection is gone; ends every request that was sent on it. */
void rlk_node_lost(struct rlk_node *node, const struct rlk_node_error *why);
/* For good: disconnect, and end every request. */
void rlk_node_stop(struct rlk_node *node);

/* Why the node cannot be asked this now; RLK_YES: it can. */
enum rlk_answer_kind rlk_node_refusal(const struct rlk_node *node, enum rlk_op op, uint64_t now_us);
/* Ask. @now_us: the clock, read not long ago; one reading serves a round. @checked: the answer
 * would be wrong if the server had lost data since the login.
 * Returns RLK_YES if the request was taken; else why it cannot be asked
 * (RLK_UNREACHABLE...RLK_FULL), and heard() is not called. */
enum rlk_answer_kind rlk_node_ask(struct rlk_node *node, struct rlk_asker *asker, enum rlk_op op,
				  bool checked, uint32_t round, uint64_t now_us);
/* Send a check behind everything that was sent so far. */
void rlk_node_send_check(struct rlk_node *node, uint64_t now_us);
/* Take back up to @most requests of @asker that have not been sent, releases excepted; heard() is
 * not called for them. Returns how many; @would_set: one of them would have been the first to set
 * the key. */
unsigned rlk_node_withdraw(struct rlk_node *node, struct rlk_asker *asker, unsigned most,
			   bool *would_set);
/* The same for its release, which must not have been sent. */
void rlk_node_withdraw_release(struct rlk_node *node, const struct rlk_asker *asker);
/* From check.c. @came_us: the clock when the answer was read, or not long after. */
void rlk_node_answer(struct rlk_node *node, struct rlk_request *request,
		     const struct rlk_answer *answer, uint64_t came_us);

/* Requests whose time is over are reported as silent. */
void rlk_node_expire(struct rlk_node *node, uint64_t now_us);
/* The server has answered in time, so a further question gets a timeout of its own. */
void rlk_node_excuse(struct rlk_node *node, uint64_t now_us);
/* Call this before reading replies ahead of the node's overdue alarm. It excuses the time that the
 * alarm would have, so that a late grant is still topped up. */
void rlk_node_note_absence(struct rlk_node *node, uint64_t now_us);
/* May its connection, which was made before @before_us, have died silently? */
bool rlk_node_is_stale(const struct rlk_node *node, uint64_t before_us, uint64_t now_us);
/* Drop such a connection. Requests then wait for the new one as for the first. */
void rlk_node_replace_connection(struct rlk_node *node, uint64_t now_us);
/* Why the connection is to be dropped now, and made again; or NULL. */
const struct rlk_node_error *rlk_node_why_log_in_anew(const struct rlk_node *node, uint64_t now_us);
/* Set the alarm for what comes next. */
void rlk_node_rearm(struct rlk_node *node);
/* Wake the node's alarm no later than @at_us. */
void rlk_node_wake_by(struct rlk_node *node, uint64_t at_us);

/* Can it be asked for its vote? */
bool rlk_node_may_vote(const struct rlk_node *node, uint64_t now_us);

/* Does its server vote under a node of another list? It still delivers its pending releases. */
static inline bool rlk_node_is_spare(const struct rlk_node *node)
{
	return node->is_duplicate && node->state == RLK_UP &&
	       (node->overlap.twins >> node->same_as & 1) != 0;
}

/* Is the restart guard on? */
static inline bool rlk_node_guarded(const struct rlk_node *node, uint64_t now_us)
{
	return now_us < node->guard_until_us;
}

/* May it have lost its data within the life of a lease? Then no client counts it for a new one. */
static inline bool rlk_node_is_young(const struct rlk_node *node, uint64_t now_us)
{
	return now_us < node->young_until_us;
}

/* Is a restart the reason why it lacks a key? After a flush or an eviction the node is young too,
 * but a client that does not check its votes may have been granted the lock since. */
static inline bool rlk_node_has_restarted(const struct rlk_node *node, uint64_t now_us)
{
	return rlk_node_is_young(node, now_us) &&
	       (now_us >= node->erasure.until_us || now_us < node->erasure.restart_until_us);
}

/* A connection that has just been lost is made anew at once, and mostly leads to the same server.
 */
static inline bool rlk_node_is_reachable(const struct rlk_node *node)
{
	return node->state == RLK_UP || (node->state == RLK_CONNECTING && node->fresh);
}

/* From the driver, right before it writes, if flushes.asked_us is not RLK_NEVER: the timeouts of
 * the new requests start now, and their checks are sent. It has to flush before it runs the timers,
 * too. */
void rlk_nodes_flush(struct rlk_core *core, uint64_t now_us);
/* When the requests that were made at @asked_us left. Only the last late flush is remembered. */
uint64_t rlk_nodes_flushed_us(const struct rlk_core *core, uint64_t asked_us);
/* Since when the client has been listening for their answers without interruption. */
uint64_t rlk_nodes_listening_us(const struct rlk_core *core, uint64_t asked_us);
/* What a round trip to a quorum takes, as it was lately. */
uint64_t rlk_nodes_rtt_us(const struct rlk_core *core);
/* The nodes that can be asked for their vote now. */
uint32_t rlk_nodes_voters(const struct rlk_core *core, uint64_t now_us);
/* Within this, a healthy node has answered: for waits that are not worth the node timeout. */
uint64_t rlk_nodes_patience_us(const struct rlk_core *core);
/* Until when any of @nodes counts as prompt: neither its last answer nor its next one has taken
 * longer than that. */
uint64_t rlk_nodes_prompt_until_us(const struct rlk_core *core, uint32_t nodes);

#endif
