/* group.h - masters with replicas, under Sentinel or in a Cluster. For sim.h.
 *
 * A group runs on numbered *machines*. Each has a witness, and the first SIM_HOSTS also hold data:
 * one struct sim_server for each slot. A *place* is what a client lists as a node. It is the server
 * with the same number, unless it has been given to a group. */
#ifndef REDLOCK_TEST_GROUP_H
#define REDLOCK_TEST_GROUP_H

#include "core/group/group.h"
#include "core/group/succession.h"

#define SIM_GROUPS_MAX 2
#define SIM_URLS_MAX 2
#define SIM_HOSTS 3
#define SIM_FOREIGN_PORT 90000 /* The first of the strangers' ports. */
#define SIM_EPOCHS_MAX 128
#define SIM_MACHINES_MAX (RLK_GROUP_MAX + 2)
#define SIM_SERVERS_MAX (SIM_NODES_MAX + SIM_GROUPS_MAX * RLK_VOTERS_MAX * SIM_HOSTS)

enum sim_group_kind { SIM_SENTINEL, SIM_CLUSTER, SIM_GROUP_KINDS };

/* Which machine is the master of a slot. The simulator's own epochs always rise. */
struct sim_view {
	unsigned host;
	uint64_t epoch;
};

struct sim_epoch {
	unsigned slot, host;
	unsigned address; /* Of that master, as a number below SIM_HOSTS. */
	unsigned generation;
	uint64_t number;   /* What the witnesses call this epoch. Numbers may tie or be reset. */
	uint64_t first;	   /* The epoch in which its master replaced another one, or 0. */
	uint64_t known_us; /* Since when a majority of the witnesses has known of it. */
};

/* The answer of a witness. */
struct sim_testimony {
	uint64_t asked_us; /* By the client's clock. */
	unsigned total;
	uint64_t process; /* As in struct rlk_master. */
	struct sim_view views[RLK_VOTERS_MAX];
};

struct sim_witness {
	struct rlk_member member;
	struct sim_view views[RLK_VOTERS_MAX];
	bool knows[SIM_MACHINES_MAX];
	bool up;
	bool is_retired;	 /* It has gone for good. */
	uint64_t blind_until_us; /* A Sentinel does not know its master's run_id until then. */
	unsigned resets;	 /* How often it has closed all connections. */
	unsigned asked;
};

struct sim_group {
	unsigned index, machines, slots;
	enum sim_group_kind kind;
	uint64_t epoch;
	unsigned names;	  /* The number of IDs that were given out. */
	uint64_t news_us; /* When a witness last learned of an epoch of the first slot, or came or
			     went. */
	unsigned generation;		       /* How often it was rebuilt. */
	unsigned addresses[SIM_HOSTS];	       /* Of each machine's data server. */
	struct sim_view views[RLK_VOTERS_MAX]; /* The truth. */
	struct sim_witness witnesses[SIM_MACHINES_MAX];
	struct sim_epoch epochs[SIM_EPOCHS_MAX];
};

/* What the server of another group has in common with the witness whose address it has taken. */
enum sim_tie {
	SIM_NO_TIE,
	SIM_SAME_ID,   /* It is that server, and has changed groups. */
	SIM_KNOWS_BOTH /* It also knows that group's witnesses, as Sentinels soon do. */
};

/* A second group, of which only the witnesses exist: a client must never get to its master. */
struct sim_strangers {
	unsigned count; /* 0: there is none. Else the last address in the URL leads to one of them.
			 */
	enum sim_tie tie;
};

struct sim_url {
	struct sim_group *group;
	unsigned count;
	unsigned machines[SIM_HOSTS]; /* Where the listed addresses lead. */
	bool by_name;		      /* They differ from those that the witnesses announce. */
	bool tags_keys;
	struct sim_strangers strangers;
};

struct sim_place_use {
	struct sim_group *group; /* NULL: an independent server. */
	struct sim_url *url;	 /* NULL: the plain address of @host. */
	unsigned slot, host;
};

/* A client's use of a URL. */
struct sim_group_link {
	struct rlk_group core;
	const struct sim_url *url;
	unsigned missing;			     /* In the last warning. */
	struct sim_testimony said[SIM_MACHINES_MAX]; /* The latest that it has read. */
	bool has_met_own;			     /* The URL's first address has answered. */
	bool has_met_strangers;
	bool has_left;		 /* It has given its group up, and the judge has agreed. */
	uint64_t outnumbered_us; /* By its clock: since when they have had half of the URL, or 0. */
	bool was_told_of_stranger, was_told_to_list_all;
	unsigned generation; /* Of the group, at the last connection to a master. */
	uint64_t rebuilt_us; /* When it began the first one after a rebuild, or 0. */
	/* Its group at the last confirmation before it left. */
	struct rlk_roster confirmed;
	/* Under Sentinel: the last master, and when it last tried that one and
	 * the one before. */
	unsigned host;
	uint64_t tried_us, tried_former_us;
	bool knows_process; /* Of the last one, from the Sentinels or a login. */
};

/* group.c: the servers. Slot i begins on machine i, in a term that is long past its guard. */
struct sim_group *sim_group_new(enum sim_group_kind kind, unsigned machines, unsigned slots);
/* Gives the places from @place on to the first @voters slots. */
struct sim_url *sim_url_new(struct sim_group *group, unsigned place, unsigned voters);
struct sim_server *sim_group_server(const struct sim_group *group, unsigned slot, unsigned host);
struct sim_server *sim_group_master(const struct sim_group *group, unsigned slot);
/* A replica catches up with the master. Until the next call, it lags behind. */
void sim_group_replicate(struct sim_group *group, unsigned slot, unsigned host);
/* The next three begin an epoch. No other witness knows of it until sim_group_learn(). */
/* The former master goes on granting locks until it is demoted. */
void sim_group_fail_over(struct sim_group *group, unsigned slot, unsigned host);
void sim_group_move_slot(struct sim_group *group, unsigned slot, unsigned host);
/* The master has imported an unrelated slot. */
void sim_group_raise_epoch(struct sim_group *group, unsigned slot);
/* So do the next three, but not with a higher number, or not after a promotion. */
/* SENTINEL REMOVE and MONITOR: the number is 0 again. */
void sim_group_repoint(struct sim_group *group, unsigned host);
/* The master's address passes to @host. The number stays, and so do the old connections. */
void sim_group_pass_address(struct sim_group *group, unsigned host);
/* A former Cluster master that was never a replica wins a tie of epochs. */
void sim_group_win_back(struct sim_group *group, unsigned slot, unsigned host);
/* All machines start again at their addresses, empty and with new IDs. */
void sim_group_rebuild(struct sim_group *group);
/* A majority of the witnesses that have not retired. */
unsigned sim_group_quorum(const struct sim_group *group);
/* The witness hears the truth. In a Cluster, that also demotes its server. */
void sim_group_learn(struct sim_group *group, unsigned machine);
/* The machine becomes a replica for the slots that it has lost. */
void sim_group_demote(struct sim_group *group, unsigned host);
/* Both, on all machines. */
void sim_group_settle(struct sim_group *group);
void sim_group_stop(struct sim_group *group, unsigned host, enum sim_memory memory, bool quietly);
void sim_group_start(struct sim_group *group, unsigned host);
/* Gives it the ID that goes with its address. */
void sim_member_name(struct rlk_member *member, unsigned generation);
/* A witness with a new ID and address, which knows those that are up, and is known to them. */
void sim_group_join(struct sim_group *group, unsigned machine);
/* SENTINEL RESET or CLUSTER FORGET: this witness forgets those that are down. */
void sim_group_forget(struct sim_group *group, unsigned machine);
/* What "redlock admit" does. Returns whether the master's term is admitted. */
bool sim_group_admit(struct sim_group *group, unsigned slot);
/* The term script, at the node_now_us of @enrolment. Returns false if it fails. */
bool sim_term_script(struct sim_server *server, const struct rlk_term_claim *claim, bool admits,
		     struct rlk_enrolment *enrolment);
/* What lib/redis/group/term_record.c does at a login. Returns false if that fails. */
bool sim_term_enrol(struct sim_conn *conn, struct rlk_enrolment *enrolment);
/* What it finds at a poll. */
bool sim_term_is_unchanged(const struct sim_conn *conn);

/* witness.c: the clients' side. */
/* The core's port prepare(). */
void sim_group_prepare(void *world, unsigned node);
/* No packet passes between the client and the machine. */
void sim_group_cut(struct sim_client *client, const struct sim_group *group, unsigned machine,
		   uint64_t for_us);
/* Deliver the answers that have waited for the client's pause to end. */
void sim_questions_wake(const struct sim_client *client);
void sim_group_links_close(struct sim_client *client);
void sim_questions_free(void);

/* route.c */
/* NULL unless the connection is by a group's URL. */
struct sim_group_link *sim_conn_link(const struct sim_conn *conn);
/* Decide where a new connection leads. */
void sim_conn_route(struct sim_conn *conn);

#endif
