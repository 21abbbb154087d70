/* chaos.h - one random schedule: its clients and nodes, what they do, and what goes wrong. */
#ifndef REDLOCK_TEST_CHAOS_H
#define REDLOCK_TEST_CHAOS_H

#include "sim.h"

/* What was decided in a schedule, and when: played again, all of it or less. chaos_marks.c */

/* The @ordinal-th thing that an actor decides. */
struct tape_mark {
	uint64_t at_us; /* 0: it was not decided. */
	unsigned actor;
	uint32_t ordinal;
	bool skip;
};

#define TAPE_MARKS_MAX 32768

struct tape {
	bool playing; /* Else recording. */
	size_t count;
	struct tape_mark marks[TAPE_MARKS_MAX];
};

/* Recording: note it. Playing: is it on the tape, and not to be left out? */
bool tape_pass(struct tape *tape, unsigned actor, uint32_t ordinal, uint64_t now_us);
/* NULL: it is not on the tape. */
struct tape_mark *tape_find(struct tape *tape, unsigned actor, uint32_t ordinal);

#define CHAOS_CLIENTS_MAX 4
#define CHAOS_LOCKS_MAX 3
#define CHAOS_SLOTS_MAX (CHAOS_CLIENTS_MAX * CHAOS_LOCKS_MAX)

/* Kinds of trouble; each schedule has some of them. */
#define CHAOS_TROUBLES(X)                                                                          \
	X(BREAK, "broken connections")                                                             \
	X(STORM, "storms of them")                                                                 \
	X(CUT, "connections held up")                                                              \
	X(SILENCE, "held up one way")                                                              \
	X(CRASH, "node crashes")                                                                   \
	X(SAVE, "snapshots")                                                                       \
	X(NODE_PAUSE, "node pauses")                                                               \
	X(CLIENT_PAUSE, "client pauses")                                                           \
	X(SUSPEND, "suspensions")                                                                  \
	X(KILL, "clients killed")                                                                  \
	X(NODE_CLOCK, "node clocks set")                                                           \
	X(WALL_CLOCK, "client wall clocks set")                                                    \
	X(SLOW, "slow times")                                                                      \
	X(ERRORS, "nodes in error")                                                                \
	X(NO_MEMORY, "no memory")                                                                  \
	X(NO_ENTROPY, "no entropy")                                                                \
	X(BARRED, "nodes demoted")                                                                 \
	X(TWIN, "addresses led astray")                                                            \
	X(TAKE_OVER, "servers replaced unseen")                                                    \
	X(DEAF, "calls not heard")                                                                 \
	X(LIES, "false calls")                                                                     \
	X(SYNC, "nodes that sync at times")                                                        \
	X(ADMIT, "administrators")                                                                 \
	X(REPLACE, "servers replaced by old ones")                                                 \
	X(WIPE, "servers wiped")                                                                   \
	X(ERASE, "flushes, evictions and backups")

#define CHAOS_ENUM(name, text) CHAOS_##name,
enum chaos_trouble { CHAOS_TROUBLES(CHAOS_ENUM) CHAOS_TROUBLE_KINDS };

/* What may be left out of the cast of a schedule, by its shrinker. */
enum chaos_oddity {
	CHAOS_JITTER,
	CHAOS_LAZY,
	CHAOS_UNEVEN,	  /* Latencies differ. */
	CHAOS_NODE_RATES, /* Clocks run fast and slow. */
	CHAOS_CLIENT_RATES,
	CHAOS_NODE_CLOCKS, /* Clocks show different times. */
	CHAOS_CLIENT_CLOCKS,
	CHAOS_ODDITIES
};

/* The actors that make decisions: see chaos_decide(). */
enum chaos_actors {
	CHAOS_CAST,
	CHAOS_USER = 1,
	CHAOS_CALLBACK = CHAOS_USER + CHAOS_SLOTS_MAX,
	CHAOS_FATE = CHAOS_CALLBACK + CHAOS_SLOTS_MAX,
	CHAOS_FATES = 2,
	CHAOS_FOREIGNER = CHAOS_FATE + CHAOS_FATES,
	CHAOS_LISTS,
	CHAOS_JOBS,
	CHAOS_RIVAL,
	CHAOS_GROUPS,
	CHAOS_PERMITS,
	CHAOS_OTHER_DATA
};

/* What a user does most. */
enum chaos_habit {
	CHAOS_ANYTHING,
	CHAOS_TAKES, /* It acquires, releases, and acquires again. */
	CHAOS_RENEWS
};

/* A lock that is replaced by a new one when it is freed. */
struct chaos_slot {
	unsigned index, client;
	unsigned resource_count;
	const char *resources[SIM_PARTS_MAX]; /* All or none. */
	struct rlk_lock_config config;
	char token[RLK_TOKEN_MAX + 1]; /* Of its own; or none. */
	struct sim_lock *lock;
	const struct sim_client *former; /* It had the token before, and may still use it. */
	uint32_t acts, tells;		 /* Ordinals. */
	enum chaos_habit habit;
};

/* What sends the trouble. */
struct chaos_fate {
	unsigned actor;
	uint32_t strikes; /* Ordinal. */
};

struct chaos {
	struct tape *tape;    /* NULL: nothing is recorded. */
	struct sim_dice dice; /* Of the cast. */
	uint32_t ttl_ms;      /* Of most locks. */
	bool defaults;	      /* All options have their defaults. */
	uint64_t pace_us;     /* How fast things happen: the TTL, or much less. */
	uint64_t end_us;
	uint64_t quiet_until_us; /* No random actions or faults before then. */
	bool over;		 /* Users and trouble have stopped. */
	bool serving;		 /* Each client releases every lock that it gets. */
	bool patient;		 /* The TTL is long: what is left behind stays there. */
	unsigned trouble;	 /* Bit set of enum chaos_trouble. */
	bool groups;		 /* Some nodes are groups. */
	bool closes;
	bool fenced; /* Some locks are. */
	bool shared; /* Some locks are readers. */
	bool foreign;
	bool may_set_clocks;
	bool moves;	 /* The nodes are changed. */
	bool several;	 /* Some locks are for several resources. */
	bool may_change; /* Clients expect running servers to take over, and use no early votes. */
	uint64_t clock_set_us[SIM_NODES_MAX];
	bool client_rates, client_clocks, uneven;
	uint32_t replaceable;		   /* Nodes that may be replaced without a trace. */
	uint32_t crossed;		   /* Servers whose addresses may lead to one another. */
	uint64_t detour_us[SIM_NODES_MAX]; /* When a detour from or to the server last ended. */
	bool switches;			   /* Addresses may pass to servers that have been used. */
	bool durable;			   /* Every node keeps its data. */
	bool stages_rival, has_rival;	   /* See chaos_rival.c. */
	unsigned client_count, slot_count;
	struct sim_client *clients[CHAOS_CLIENTS_MAX];
	struct chaos_slot slots[CHAOS_SLOTS_MAX];
	struct chaos_fate fates[CHAOS_FATES];
	uint32_t struck[CHAOS_TROUBLE_KINDS];
	uint32_t acts;
};

/* There is one at a time. */
extern struct chaos *chaos;

/* chaos_play.c: play the schedule of @seed to its end. */
void chaos_play(uint64_t seed);
/* As sim_new(). For some seeds, the clients of that world post notices. */
void chaos_new_world(unsigned nodes, uint64_t seed);
/* storm.c: a schedule of one job instead. */
void storm_play(uint64_t seed);
/* chaos_neighbors.c: a schedule of clients whose settings differ. */
void chaos_neighbors_play(uint64_t seed);
/* Dice for the @ordinal-th decision of an actor, and whether it is to be made at all. */
bool chaos_decide(unsigned actor, uint32_t ordinal, struct sim_dice *dice);
/* Make the next decision of an actor @at_us, or when the tape says. */
void chaos_next(unsigned actor, uint32_t ordinal, uint64_t at_us, sim_event_fn *run, void *data);

/* chaos_setup.c: nodes, clients and locks, drawn by lot. */
void chaos_cast(void);
/* @same_tokens: the tokens that locks have of their own are handed over to it. */
void chaos_replace_client(unsigned client, bool same_tokens, struct sim_dice *dice);
int64_t chaos_rate_ppm(struct sim_dice *dice);
uint64_t chaos_wall_us(struct sim_dice *dice);
void chaos_replace_lock(struct chaos_slot *slot);

/* chaos_users.c: from now on, until the end. */
void chaos_users_start(void);
/* A user of that client acts, while the client is dealing with a fault. */
void chaos_act_soon(const struct sim_client *client, struct sim_dice *dice);
/* It ends, and another takes its place. */
void chaos_close_client(unsigned client, struct sim_dice *dice);
/* May the slot use its token, which a former client may have had? */
bool chaos_has_token(struct chaos_slot *slot);
/* Close the clients that are draining. */
void chaos_close_drained(void);
/* A moment to come, rather one at which something ends. */
uint64_t chaos_moment_us(struct sim_dice *dice);

/* chaos.c: their names. */
extern const char *const chaos_troubles[];
/* chaos_faults.c: from now on, until the end; and all well again. */
void chaos_trouble_start(void);
/* Trouble for that client, while what it has just done is under way. */
void chaos_trouble_soon(struct sim_client *client, struct sim_dice *dice);
/* The client's address of that node leads to another server, if the schedule has one for it. */
void chaos_lead_astray(struct sim_client *client, unsigned node, struct sim_dice *dice);
void chaos_heal(void);
/* Call after sim_end(). */
void chaos_faults_free(void);

/* chaos_memory.c: what nodes remember. */
void chaos_crash(unsigned node, struct sim_dice *dice);
void chaos_promote(unsigned node, struct sim_dice *dice);
void chaos_take_over(unsigned node, struct sim_dice *dice);
void chaos_hand_back(unsigned node, struct sim_dice *dice);
void chaos_replace(unsigned node, struct sim_dice *dice);
void chaos_wipe(unsigned node, struct sim_dice *dice);
void chaos_erase(unsigned node, struct sim_dice *dice);
void chaos_switch_syncing(unsigned node, struct sim_dice *dice);
/* An administrator takes nodes that are in use for new ones. */
void chaos_admit(struct sim_dice *dice);
/* Draw what the nodes show of their past, and which of them were never used. */
void chaos_draw_histories(void);
/* The nodes are new, and an administrator vouches for them in a moment. */
void chaos_new_nodes(void);

/* chaos_rival.c: two clients compete for the vote of a replaced server. */
/* Decide whether the schedule is staged for that, before there are clients; and stage it. */
void chaos_rival_draw(void);
void chaos_rival_stage(void);
/* The node has just been replaced without a trace. */
void chaos_rival_start(unsigned node, struct sim_dice *dice);

/* chaos_lists.c: clients change their lists of nodes. */
/* Draw the lists. Returns how many nodes there are. */
unsigned chaos_lists_draw(struct sim_dice *dice);
void chaos_lists_set(uint32_t old, uint32_t new, struct sim_dice *dice);
/* A new client, with the lists that are in its settings now. */
struct sim_client *chaos_lists_client(unsigned index);
void chaos_lists_start(void);
/* The nodes that are in the same lists as this one. */
uint32_t chaos_lists_peers(unsigned node);
/* Is a majority of each list left without them? */
bool chaos_lists_can_do_without(uint32_t nodes);
/* The nodes that are half of a list, while clients may have no list in common. SIM_STABLE_ADDRESSES
 * does not allow them to be replaced without a trace: see LIST1 in docs/model/early.pml. */
uint32_t chaos_lists_irreplaceable(void);

/* chaos_groups.c: a new world with groups; and their servers, once the TTL is drawn. */
void chaos_groups_new(uint64_t seed);
void chaos_groups_draw_servers(void);
/* chaos_failovers.c: from now on, until the end; and all well again. */
void chaos_failovers_start(void);
void chaos_failovers_end(void);
/* chaos_operator.c: one change by hand. Returns false if this is not the time for it. */
#define CHAOS_MACHINES_MAX 8
bool chaos_operate(struct sim_group *group, struct sim_dice *dice);
void chaos_operator_end(void);

/* chaos_jobs.c */
void chaos_jobs_start(void);

/* chaos_permits.c: from now on; release all from now on; and the number of waiters. */
void chaos_permits_start(void);
void chaos_permits_end(void);
unsigned chaos_permits_waiting(void);

/* chaos_other_data.c */
void chaos_other_data_start(void);

/* chaos_foreign.c */
void chaos_foreigner_start(void);
void chaos_foreigner_end(void);

/* chaos_deleted.c: the keys of a lock that is held are deleted, or forgotten, where all is well. */
void chaos_deleted(void);

/* chaos_recovery.c: let go of everything, and look at what is left. */
void chaos_recover(void);
void chaos_recovery_told(struct sim_lock *lock, enum rlk_event news, int status);
/* Within this time, late commands have arrived, their keys have expired, and guards are over. */
uint64_t chaos_aftermath_us(void);
/* How far the clocks of the nodes are apart. */
uint64_t chaos_spread_ms(void);
/* Law of fencing windows. True if @lock is fenced, and the clocks have drifted so far apart that no
 * token suits a quorum of the nodes in the set @working. An acquire may fail with REDLOCK_ENOQUORUM
 * then. */
bool chaos_no_fence_fits(const struct sim_lock *lock, uint32_t working);
/* No client keeps a lock: each waiting client has had its turn soon. */
void chaos_serve(const char *though);
/* Each client releases its locks, and wants no more. */
void chaos_let_go(void);

/* chaos_minority.c: in some schedules, a few nodes stay broken, and the others are enough; then all
 * is well again. */
void chaos_minority(void);

#endif
