/* sim.h - a world for the core to live in: virtual time, seeded chance, nodes that hold keys,
 * connections that delay, break and deliver late, clients whose loop can stand still.
 *
 * Nothing here is timed or threaded: one event after the other, in an order that
 * the seed decides. The core runs unchanged, on its own ports. */
#ifndef REDLOCK_TEST_SIM_H
#define REDLOCK_TEST_SIM_H

#include <assert.h>
#include <check.h>

#include "assumptions.h"
#include "core/keys/token_mark.h"
#include "core/kinds/parts.h"
#include "core/kinds/unless_held.h"
#include "core/lock.h"
#include "random.h"

#define SIM_NODES_MAX 8
#define SIM_KEYS_MAX 8
#define SIM_NAME_MAX 32
#define SIM_START_US UINT64_C(1000000000000)
#define SIM_WALL_US UINT64_C(1700000000000000)

struct sim;
struct sim_client;
struct sim_lock;
struct sim_conn;
struct sim_group;
struct sim_job;
struct sim_link;
struct sim_message;
struct rlk_notification;

/* A clock that runs @ppm faster than the world's time. */
struct sim_clock {
	uint64_t base_us; /* What it showed at SIM_START_US. */
	int64_t ppm;
};

/* What it shows at a moment of the world's time. */
static inline uint64_t sim_clock_at(const struct sim_clock *clock, uint64_t at_us)
{
	int64_t passed_us = (int64_t)(at_us - SIM_START_US);
	return clock->base_us + (uint64_t)(passed_us + passed_us * clock->ppm / 1000000);
}

#include "judge_replies.h"
#include "notices.h"
#include "server.h"
/* After server.h. */
#include "group.h"
#include "judge_proof.h"

/* ---- Connections ----------------------------------------------------------------------------- */

struct sim_queue {
	struct sim_message *first, *last;
	uint64_t ready_us; /* Of the last one: nothing overtakes. */
	bool pumping;
	struct sim_dice dice;
};

/* An answer to a query, with these members of its message. */
struct sim_look {
	uint64_t looked_us, run_us;
};

/* One connection; the next one of the same pair is another. */
struct sim_conn {
	struct sim_conn *prev, *next;
	struct sim_client *client;
	unsigned node;		 /* As the client counts. */
	unsigned server;	 /* Where it leads to. */
	unsigned greetings;	 /* That were answered. */
	bool ear;		 /* A second connection, for notifications... */
	bool subscribed;	 /* ...to which the client has subscribed. */
	uint64_t noticed_us;	 /* The server sees its end then. */
	bool detached;		 /* The client has let go of it: it hears nothing more. */
	bool ending;		 /* Its end is on the way to the client. */
	bool dead;		 /* The server process has gone. */
	uint64_t ended_us;	 /* When the client's end went; 0: it is there. */
	uint64_t closed_us;	 /* When the client let go of it. */
	uint64_t born_us;	 /* For the fencing floor. */
	uint64_t incarnation_us; /* The born that the server has stored. */
	struct sim_standing standing;
	bool was_admitted;	     /* Since the login, as a recheck has found. */
	char run_id[RLK_RUN_ID_MAX]; /* Of the process that it has logged in to. */
	unsigned promotion, run;
	struct sim_look unchecked[SIM_KEYS_MAX]; /* In the order of sim->resources. */
	bool is_durable;			 /* As its last login or review has found. */
	uint64_t epoch;		     /* In which a group has confirmed the server; else 0. */
	struct sim_term term;	     /* As its login has left it. */
	struct rlk_term_claim claim; /* The arguments of its term script. */
	struct sim_queue to_server, to_client;
};

/* subscriber.c: connections to listen on. */
struct sim_conn *sim_ear_open(struct sim_client *client, unsigned node);
void sim_ear_close(struct sim_link *link);
/* A node notifies that client; returns whether the client seems to be subscribed. */
bool sim_ear_call(unsigned server, unsigned client, const struct rlk_notification *call);
void sim_ear_arrive_at_server(struct sim_conn *conn);
/* Something false. */
void sim_ear_lie(struct sim_client *client, unsigned node, struct sim_dice *dice);

/* connection.c */
struct sim_conn *sim_conn_open(struct sim_client *client, unsigned node, bool ear);
struct sim_message *sim_conn_tell(struct sim_conn *conn, int kind);
void sim_conn_ask(struct sim_conn *conn, struct rlk_request *request,
		  const struct rlk_command *command);
/* What of a command a node gets to see. */
void sim_command_fill(struct sim_command *to, const struct rlk_command *command, unsigned caller);
/* The client lets go: what is on its way may still arrive (see stray_percent). */
void sim_conn_detach(struct sim_conn *conn);
/* The connection breaks: as above, and the client will hear of it. */
void sim_conn_break(struct sim_conn *conn);
void sim_conn_server_gone(struct sim_conn *conn, bool quietly);
/* Deliver again what waited for a pause to end. */
void sim_conn_wake(struct sim_conn *conn);
/* Until when a partition of its group holds it up. */
uint64_t sim_conn_cut_off_us(const struct sim_conn *conn);
/* The set of servers that a release under this token may still reach. */
uint32_t sim_conns_releasing(const char *token, size_t len);
/* The client's connection to the same server by a group's URL, if it has one; else @conn. */
const struct sim_conn *sim_conn_by_group(const struct sim_conn *conn);
void sim_conns_free(void);

/* ---- Clients --------------------------------------------------------------------------------- */

struct sim_link {
	struct sim_client *client;
	unsigned node;
	struct sim_conn *conn;
	struct sim_conn *ear;
	struct rlk_timer patience;
	bool timed_out;	    /* A login has timed out. */
	bool doubted;	    /* The core has asked to check whether the connection is dead. */
	uint64_t failed_us; /* When the node last answered too late, or with an error. */
	uint64_t reused_us; /* When a new node got the place of one that had left; or 0. */
	/* The server of the last login by an earlier node in this place, or NULL. */
	const struct sim_server *former;
	struct sim_seen seen; /* At the last log-in. */
	struct sim_acquaintance met;
	struct sim_notices_read view;
};

enum sim_answer { SIM_UNANSWERED, SIM_FREE, SIM_HELD, SIM_UNKNOWN };

struct sim_client {
	struct sim_client *next;
	unsigned index;
	struct sim_clock clock, wall;
	struct rlk_core core;
	struct rlk_node nodes[SIM_NODES_MAX];
	struct sim_link links[SIM_NODES_MAX];
	unsigned route[SIM_NODES_MAX];	  /* The address of each node: a place. */
	unsigned leads_to[SIM_NODES_MAX]; /* The server behind each address. */
	uint64_t to_us[SIM_NODES_MAX], from_us[SIM_NODES_MAX]; /* Latency each way. */
	uint64_t cut_until_us[SIM_NODES_MAX][2]; /* No packet passes before, each way. */
	bool paused, killed, closing, stopped, gone;
	uint64_t wake_us;		/* When its loop will turn; RLK_NEVER: not planned. */
	uint64_t resumed_us;		/* By its clock. */
	bool awaits_scopes, had_scopes; /* While it closes, and when it began to. */
	long blocks;			/* Allocated and not freed. */
	unsigned fail_percent;
	uint64_t no_memory_us; /* When an allocation last failed. */
	unsigned lock_count;   /* Not gone. */
	bool no_entropy;
	struct sim_lock *locks; /* Those that are not gone. */
	struct sim_dice dice;
	unsigned greetings;	       /* The round trips of a login before its last one. */
	unsigned conns[SIM_NODES_MAX]; /* How many there were to each node. */

	/* connection.c */
	bool has_strays[SIM_NODES_MAX]; /* A closed connection may still have commands under way. */

	/* judge_proof.h */
	struct sim_ledger *ledgers;
	struct sim_past_lists lists[SIM_LISTS_KEPT];	     /* Latest first. */
	uint64_t trusted_us[SIM_GROUPS_MAX][SIM_EPOCHS_MAX]; /* By its clock. */
	uint64_t astray_us;
	struct sim_unanswered *unanswered;

	/* witness.c */
	struct sim_group_link *groups[SIM_URLS_MAX];
	uint64_t cut_off_us[SIM_GROUPS_MAX][SIM_MACHINES_MAX];

	/* judge_outage.c: when the release of a supplied token was last sent or answered. */
	uint64_t released_us[SIM_SERVERS_MAX];
	uint64_t stranded_us; /* Since when a lock has waited without a quorum of connections. */

	/* peek.c */
	enum sim_answer answer; /* To its last query. */
	bool drained;
	uint64_t looked_us; /* When it last read the answer to a query. */
	struct sim_read reads[SIM_KEYS_MAX][SIM_NODES_MAX]; /* In the order of sim->resources. */

	/* set_nodes.c */
	bool moves;	   /* A change of its lists of nodes is pending. */
	uint64_t moved_us; /* When the last one took effect, by the world's time. */
	struct sim_changes {
		unsigned begun, ended;
		struct rlk_lists wanted; /* By the last one, as sets of servers. */
		uint64_t last_us;	 /* When one last began or ended, by its clock. */
		/* At the last turn: the nodes with a second address, and their finished requests.
		 */
		uint32_t aliased;
		uint64_t finished[SIM_NODES_MAX];
		uint64_t excused_until_us[SIM_NODES_MAX];
	} changes; /* The judge's notes. */
};

/* client.c */
struct sim_client *sim_client_new(void);
uint64_t sim_client_now(const struct sim_client *client);
/* NULL: there is none. */
struct sim_client *sim_client_of(unsigned index);
/* Let the loop turn: timers, news. */
void sim_client_turn(struct sim_client *client);
/* Let it turn soon. */
void sim_client_wake(struct sim_client *client);
void sim_client_pause(struct sim_client *client);
void sim_client_resume(struct sim_client *client);
void sim_client_close(struct sim_client *client);
/* If it is closed and has no locks: check that it left nothing, and let go. */
void sim_client_finish(struct sim_client *client);
/* It checks its nodes, as a real client does whenever it refreshes its records. */
void sim_client_check(struct sim_client *client);
void sim_break(struct sim_client *client, unsigned node);
/* Only what it listens on. */
void sim_deafen(struct sim_client *client, unsigned node);
void sim_cut(struct sim_client *client, unsigned node, uint64_t for_us);
enum sim_way { SIM_TO_SERVER, SIM_TO_CLIENT };
/* One way only. */
void sim_silence(struct sim_client *client, unsigned node, enum sim_way way, uint64_t for_us);
/* The client is killed: it releases nothing. What it has sent may still arrive. */
void sim_client_kill(struct sim_client *client);

/* ---- Locks ----------------------------------------------------------------------------------- */

/* A claim to be the holder of a resource, as the judge has it. */
struct sim_lease {
	struct sim_lease *prev, *next; /* Of the resource's. */
	struct sim_lock *lock;	       /* NULL: another library's. */
	uint64_t since_us;	       /* By the world's time. */
	uint64_t until_us;	       /* Likewise; 0: it is not among them. */
	uint64_t ttl_us;	       /* RLK_NEVER: another library's. */
	bool shared;		       /* A reader's. */
};

/* A lease that passes from lock to lock, under one token. */
struct sim_chain {
	size_t token_len;
	char token[RLK_TOKEN_MAX];
	unsigned hands;
	uint64_t since_us, until_us, passed_us; /* By the world's time. */
};

/* What the judge knows of a resource. */
struct sim_resource {
	char name[SIM_NAME_MAX];
	uint64_t last_fence;	  /* Of the lease that began last. */
	struct sim_lease *leases; /* Not ended, or not noticed yet. */
	const void *last_holder;
	struct sim_chain chain;
};

/* What the judge remembers of a lock, for the rules that its client has to keep to; all times by
 * the client's clock. */
struct sim_rules {
	uint64_t told_by_us;	  /* When the wait of an acquire ends. */
	uint64_t begun_us;	  /* When the lease began. */
	uint64_t warned_of_us;	  /* The end of which there was a warning. */
	uint64_t record_until_us; /* The end of the record that the lease has become, or 0. */
	bool let_go;		  /* The user did. */
	/* The attempt of its last adoption, unless that was reported as a success. */
	const struct rlk_attempt *adoption;
	char token[RLK_TOKEN_MAX]; /* Of that adoption, or of the lease that it has left. */
	/* The attempt under which its scope was running when the client closed, until that ends. */
	const struct rlk_attempt *scope;
};

/* The token of a lease whose keys its program has left on the nodes. */
struct sim_left {
	struct sim_left *next;
	char token[RLK_TOKEN_MAX];
};

struct sim_lock {
	struct sim_lock *next;
	struct sim_lock *prev_live, *next_live;
	struct sim_client *client;
	unsigned about_count;
	struct sim_resource *about[SIM_PARTS_MAX];
	unsigned no;				     /* In the order in which they were made. */
	char resource[SIM_PARTS_MAX * SIM_NAME_MAX]; /* In words. */
	struct rlk_lock *core;			     /* NULL: freed and gone. */
	struct rlk_unless_held *unless_held;	     /* NULL without that option. */
	bool freed;
	bool never_free;		    /* It was told that its key never expires. */
	unsigned pending[RLK_EVENT_KINDS];  /* Operations that must still tell. */
	uint64_t asked_us[RLK_EVENT_KINDS]; /* When the last of them began, in the world's time. */
	unsigned told[RLK_EVENT_KINDS];
	int status[RLK_EVENT_KINDS];	   /* Of the last time it was told. */
	uint64_t told_us[RLK_EVENT_KINDS]; /* By the client's clock. */
	void (*on_tell)(struct sim_lock *lock, enum rlk_event news, int status);
	void *data; /* The test's own. */

	/* The judge's notes. */
	struct sim_lease leases[SIM_PARTS_MAX]; /* One on each resource; all end at once. */
	uint64_t seen_until_us;			/* Of the lease as it was seen last; 0: none. */
	uint64_t last_until_us;			/* Of the last lease there was... */
	uint64_t last_seen_us; /* ...and when that was new. Both by the client's clock. */
	uint64_t ended_us;     /* When that one ended, by the world's time. */
	bool held_since_asked;
	bool endless; /* It is waited for until it is had. */
	struct sim_basis basis;
	const struct sim_server *voters[SIM_NODES_MAX]; /* Who gave the last grant of each node. */
	struct sim_rules rules;
	struct sim_replies replies;
	bool handed_over; /* Another client goes on with its token: it claims nothing any more. */
};

/* user.c */
struct sim_lock *sim_lock_new(struct sim_client *client, const char *resource,
			      const struct rlk_lock_config *config);
/* For several resources, all or none. */
struct sim_lock *sim_lock_new_all(struct sim_client *client, const char *const *resources,
				  unsigned count, const struct rlk_lock_config *config);
/* NULL: the client is out of memory. */
struct rlk_name *sim_name_of(struct sim_client *client, const char *const *resources,
			     unsigned count);
/* Give it the option unless_held. */
void sim_unless_held(struct sim_lock *lock);
int sim_acquire(struct sim_lock *lock, uint64_t wait_ms);
int sim_park(struct sim_lock *lock, uint64_t deadline_us);
int sim_extend(struct sim_lock *lock);
int sim_release(struct sim_lock *lock, bool tell);
int sim_leave(struct sim_lock *lock);
int sim_keep(struct sim_lock *lock);
int sim_remember(struct sim_lock *lock, uint32_t duration_ms);
int sim_cancel(struct sim_lock *lock);
void sim_lock_free(struct sim_lock *lock);
bool sim_held(const struct sim_lock *lock);
uint64_t sim_fence(const struct sim_lock *lock);
/* Start it, let the world turn until it is told, and return the status; -100: never told. */
int sim_acquired(struct sim_lock *lock, uint64_t wait_ms);
int sim_extended(struct sim_lock *lock);
int sim_released(struct sim_lock *lock);
/* The same for events that no operation has asked for. */
int sim_heard(struct sim_lock *lock, enum rlk_event news);

/* peek.c */
/* Look at the nodes and, unless it is NULL, at @resource, as redlock_inspect() does. */
void sim_survey(struct sim_client *client, const char *resource);
/* As redlock_peek() does. */
void sim_peek(struct sim_client *client, const char *resource);
void sim_drain(struct sim_client *client);
/* Call in each turn of the loop. */
void sim_drain_look(struct sim_client *client);

/* ---- The world ------------------------------------------------------------------------------- */

/* What has happened. */
struct sim_tally {
	uint64_t grants;     /* Leases begun. */
	uint64_t sets;	     /* Of these, on several resources. */
	uint64_t handovers;  /* Of these, after another's on the same resource. */
	uint64_t extends;    /* Leases lengthened. */
	uint64_t repairs;    /* Keys set again on a node. */
	uint64_t fences;     /* Fencing tokens granted. */
	uint64_t foreign;    /* Leases of another library. */
	uint64_t reads;	     /* Leases of readers... */
	uint64_t together;   /* ...and of these, begun while another reader had one. */
	uint64_t changes;    /* Of the lists of a client that runs. */
	uint64_t jobs;	     /* Runs of jobs that only one machine is to run... */
	uint64_t skips;	     /* ...and machines that left such a job to another. */
	uint64_t records;    /* Of finished jobs, stored by a quorum. */
	uint64_t other_data; /* Acquires that have failed for an application's data. */
	uint64_t adoptions;  /* That were reported as failures. */
	uint64_t frees;	     /* Queries that found a lock free. */
	uint64_t early;	     /* Leases begun or lengthened with early votes. */
	uint64_t reviews;    /* That have kept their connection. */
	uint64_t drains;     /* That ended. */

	uint64_t beside;   /* Leases begun beside a neighbor. */
	uint64_t hindered; /* Acquires that failed because of one. */
	uint64_t bound;	   /* Notices. */

	uint64_t failovers; /* Of groups. */
	uint64_t moved_slots;
	uint64_t by_hand;   /* Changes by an operator. */
	uint64_t strangers; /* Answers of another group. */
	uint64_t continued; /* Terms that went on in a new epoch. */
	uint64_t partitions;
	uint64_t terms;	      /* Begun by a login. */
	uint64_t admitted;    /* Terms. */
	uint64_t deposed;     /* Grants and renewals by masters that had been replaced. */
	uint64_t carried;     /* Leases renewed by a master during the guard of its term. */
	uint64_t deferred;    /* Answers that waited for a confirmation. */
	uint64_t unconfirmed; /* Waits for one that failed. */
	uint64_t stand_ins;   /* Answers of a plain node in place of its group. */
};

typedef void sim_event_fn(void *data);

struct sim_event {
	uint64_t at_us, serial;
	sim_event_fn *run;
	void *data;
};

struct sim {
	uint64_t now_us, serial, seed, event_count;
	uint64_t million_us;	  /* When the last million events began. */
	struct sim_event *events; /* A heap. */
	size_t count, room;
	unsigned node_count, client_count;
	uint32_t all_servers;	  /* The set of those in use. */
	uint32_t shortest_ttl_ms; /* Of all locks so far. */
	struct rlk_config config; /* For new clients. */
	struct rlk_lists lists;	  /* The same; empty: all nodes are in one. */
	struct sim_client *clients;
	struct sim_lock *locks;
	struct sim_job *jobs;
	struct sim_left *left;
	struct sim_conn *conns;
	struct sim_message *spare_messages;
	char label[32]; /* Begins every failure: the seed. */
	bool trace;	/* Tell all that happens. */

	uint64_t latency_us, jitter_us; /* Each way; for new clients, for all. */
	unsigned slow_percent;		/* Of messages that take up to... */
	uint64_t slow_us;
	unsigned stray_percent;		     /* Chance that a message survives its connection... */
	uint64_t stray_min_us, stray_max_us; /* ...and how late it then is. */
	unsigned stray_pounces; /* Percent: they come right before what its client sends next. */
	uint64_t lazy_us;	/* How long a loop may take from an event to its turn. */

	bool posts_notices; /* New clients do. */
	bool names_differ;  /* No two clients have the same name for a server. */

	bool has_endless;  /* A test has called sim_plant_endless(). */
	bool forgot;	   /* A test has deleted keys, against SIM_VISIBLE_LOSS. */
	bool revokes;	   /* A client has begun to revoke a lease. */
	bool loose;	   /* A test has broken an assumption, and expects two holders. */
	bool thorough;	   /* The judge looks at everything after every event. */
	unsigned overlaps; /* How often there were two holders, if so. */
	unsigned surveys;  /* Queries that are not answered yet. */
	uint64_t watch_us; /* When a lease ends whose end must have been noticed. */
	struct sim_resource resources[SIM_KEYS_MAX];
	struct sim_tally tally;

	unsigned group_count, url_count;
	struct sim_group *groups[SIM_GROUPS_MAX];
	struct sim_url urls[SIM_URLS_MAX];
	struct sim_place_use places[SIM_NODES_MAX];
	struct sim_question *questions;
	uint64_t witness_lag_us; /* Added to the latency, each way. */

	/* Last, because only the ones in use are cleared. Those of groups follow the others. */
	struct sim_server servers[SIM_SERVERS_MAX];
};

/* There is one at a time. */
extern struct sim *sim;
/* Takes the place of a failed test, and does not return. @kind: the same for the same. */
extern void (*sim_failed)(const char *kind, const char *text);

/* world.c */
void sim_new(unsigned nodes, uint64_t seed);
/* Close all clients and free it all; fails if anything is left. */
void sim_end(void);
void sim_at(uint64_t at_us, sim_event_fn *run, void *data);
bool sim_step(void);
void sim_run(uint64_t us);
uint64_t sim_elapsed_us(void);
/* When, in the world's time, the clock shows @reading_us. */
uint64_t sim_clock_when(const struct sim_clock *clock, uint64_t reading_us);
/* Zeroed; never NULL. */
void *sim_alloc(size_t size);
void sim_note(const char *format, ...) __attribute__((format(printf, 1, 2)));
void sim_fail(const char *format, ...) __attribute__((noreturn, format(printf, 1, 2)));
#define sim_fail_if(condition, ...)                                                                \
	do {                                                                                       \
		if (condition) {                                                                   \
			sim_fail(__VA_ARGS__);                                                     \
		}                                                                                  \
	} while (0)

static inline uint64_t sim_clock_read(const struct sim_clock *clock)
{
	return sim_clock_at(clock, sim->now_us);
}

/* judge.c */
struct sim_resource *sim_resource(const char *name);
/* Look at a client's locks: called whenever its core may have done something. */
void sim_judge(struct sim_client *client);
/* Look at the leases on a resource: called whenever its key may have changed on a node. */
void sim_judge_keys(const char *name, size_t name_len);
/* Look at all there is. */
void sim_judge_all(void);
/* Look for leases whose end was not noticed: called at sim->watch_us. */
void sim_judge_ends(void);
/* Another library's lease begins, or ends (@until_us is 0). */
void sim_judge_foreign(struct sim_lease *lease, const char *resource, uint64_t until_us);
void sim_judge_told(struct sim_lock *lock, enum rlk_event news, int status);

#include "set_nodes.h"

#endif
