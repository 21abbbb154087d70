/* group.h - masters with replicas, under Sentinel or in a Cluster. For sim.h.
 *
 * A group runs on numbered *machines*. Each has a witness, and the first SIM_HOSTS also hold data:
 * one struct sim_server for each slot. A *place* is what a client lists as a node. It is the server
 * with the same number, unless it has been given to a group. */
#ifndef REDLOCK_TEST_GROUP_H
#define REDLOCK_TEST_GROUP_H

#include "core/group/group.h"

#define SIM_GROUPS_MAX 2
#define SIM_URLS_MAX 2
#define SIM_HOSTS 3
#define SIM_EPOCHS_MAX 128
#define SIM_MACHINES_MAX (RLK_GROUP_MAX + 2)
#define SIM_SERVERS_MAX (SIM_NODES_MAX + SIM_GROUPS_MAX * RLK_VOTERS_MAX * SIM_HOSTS)

enum sim_group_kind { SIM_SENTINEL, SIM_CLUSTER, SIM_GROUP_KINDS };

/* Which machine is the master of a slot. */
struct sim_view {
	unsigned host;
	uint64_t epoch;
};

struct sim_epoch {
	unsigned slot;
	uint64_t first;	   /* The epoch in which its master replaced another one, or 0. */
	uint64_t known_us; /* Since when a majority of the witnesses has known of it. */
};

/* The answer of a witness. */
struct sim_testimony {
	uint64_t asked_us; /* By the client's clock. */
	unsigned total;
	struct sim_view views[RLK_VOTERS_MAX];
};

struct sim_witness {
	struct rlk_member member;
	struct sim_view views[RLK_VOTERS_MAX];
	bool knows[SIM_MACHINES_MAX];
	bool up;
	unsigned resets; /* How often it has closed all connections. */
	unsigned asked;
};

struct sim_group {
	unsigned index, machines, slots;
	enum sim_group_kind kind;
	uint64_t epoch;
	unsigned names;			       /* The number of IDs that were given out. */
	struct sim_view views[RLK_VOTERS_MAX]; /* The truth. */
	struct sim_witness witnesses[SIM_MACHINES_MAX];
	struct sim_epoch epochs[SIM_EPOCHS_MAX];
};

struct sim_url {
	struct sim_group *group;
	unsigned count;
	unsigned machines[SIM_HOSTS]; /* Where the listed addresses lead. */
	bool by_name;		      /* They differ from those that the witnesses announce. */
	bool tags_keys;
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
/* The witness hears the truth. In a Cluster, that also demotes its server. */
void sim_group_learn(struct sim_group *group, unsigned machine);
/* The machine becomes a replica for the slots that it has lost. */
void sim_group_demote(struct sim_group *group, unsigned host);
/* Both, on all machines. */
void sim_group_settle(struct sim_group *group);
void sim_group_stop(struct sim_group *group, unsigned host, enum sim_memory memory, bool quietly);
void sim_group_start(struct sim_group *group, unsigned host);
/* A witness with a new ID and address, which knows those that are up, and is known to them. */
void sim_group_join(struct sim_group *group, unsigned machine);
/* SENTINEL RESET or CLUSTER FORGET: this witness forgets those that are down. */
void sim_group_forget(struct sim_group *group, unsigned machine);
/* What "redlock admit" does. Returns whether the master's term is admitted. */
bool sim_group_admit(struct sim_group *group, unsigned slot);
/* The term script, at the node_now_us of @enrolment. Returns false if it fails. */
bool sim_term_script(struct sim_server *server, uint64_t epoch, bool admits,
		     struct rlk_enrolment *enrolment);
/* The same for an ordinary login, which admits nothing. */
bool sim_term_enrol(struct sim_server *server, uint64_t epoch, struct rlk_enrolment *enrolment);

/* witness.c: the clients' side. */
/* The core's port prepare(). */
void sim_group_prepare(void *world, unsigned node);
/* Decide where a new connection leads. */
void sim_conn_route(struct sim_conn *conn);
/* No packet passes between the client and the machine. */
void sim_group_cut(struct sim_client *client, const struct sim_group *group, unsigned machine,
		   uint64_t for_us);
/* Deliver the answers that have waited for the client's pause to end. */
void sim_questions_wake(const struct sim_client *client);
void sim_group_links_close(struct sim_client *client);
void sim_questions_free(void);

#endif
