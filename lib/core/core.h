/* core.h - N nodes, and what all their locks share. */
#ifndef RLK_CORE_H
#define RLK_CORE_H

#include "base/counts.h"
#include "base/names.h"
#include "base/pool.h"
#include "base/timers.h"
#include "keys/grace.h"
#include "lists.h"
#include "node/neighbors.h"
#include "node/node.h"
#include "ports.h"
#include "wait/throttle.h"

struct rlk_node_change;
struct rlk_lock;
struct rlk_survey;

struct rlk_config {
	uint32_t max_ttl_ms;
	uint32_t drift_ppm;
	uint32_t node_timeout_ms;
	uint32_t connect_timeout_ms;
	uint32_t min_validity_percent;
	uint32_t retry_min_ms, retry_max_ms;
	uint32_t reconnect_min_ms, reconnect_max_ms;
	uint32_t max_in_flight;
	uint32_t pace;	   /* See throttle.h. */
	uint32_t hand_max; /* Handovers in a row, before other clients get a turn. */
	bool in_pauses;	   /* Wait in growing pauses, never in a queue. */
	bool guard;	   /* Withhold votes of nodes that may have forgotten grants. */
	bool durable;	   /* Every node is vouched for: it loses nothing. */
	bool may_change;   /* Other servers may take over the addresses, so none votes early. */
};

struct rlk_core {
	const struct rlk_ports *ports;
	void *world;
	struct rlk_config config;
	struct rlk_node *nodes;
	unsigned node_count;
	unsigned room;		/* The most nodes there can be; locks have room for them. */
	struct rlk_lists given; /* The lists of nodes, as the user has given them. */
	struct rlk_lists lists; /* The same with the address that each server votes under. */
	struct rlk_timers timers;
	struct rlk_flushes flushes;
	struct rlk_pool pool;
	struct rlk_node_change *changes; /* Of the lists, newest first. */
	struct rlk_survey *surveys;
	struct rlk_names names;
	uint64_t names_seed;
	uint64_t moved_us;	/* The latest moved_us of its nodes. */
	uint64_t ready_us;	/* When a quorum was first connected; or RLK_NEVER. */
	uint32_t rounds;	/* Number of the last round of any lock or survey. */
	uint32_t tickets;	/* Number of the last ticket. */
	uint32_t gathered[256]; /* Tickets for several resources, by the hash of each: gather.c. */
	char caller[13];	/* The name of this client's channel: 12 hex digits. */
	bool listening;		/* A lock has asked for notifications. */
	struct rlk_lock *locks; /* All of them. */
	struct rlk_lock *news;	/* Locks with callbacks due, first to last. */
	struct rlk_lock *news_tail;
	struct rlk_queue throttled; /* Locks that throttle.c has queued. */
	struct rlk_timer throttle_alarm;
	uint64_t passed_us; /* When that alarm last started a lock. */
	/* Armed while locks need the nodes that are down: reconnect.c. */
	struct rlk_timer search;
	bool search_needed; /* An attempt has found no quorum in its current interval. */
	uint64_t random;
	uint64_t last_fence;	 /* Fencing tokens have to be above this. */
	uint64_t proposed_fence; /* The last one of ours. */
	uint64_t fence_floor;	 /* The highest floor within reach that a node has named. */
	int64_t fence_skew_us;	 /* Added to our wall clock to match the nodes' clocks. */
	uint64_t fence_wary_us;	 /* Until then, stay further below the nodes' ceilings. */
	bool draining;		 /* It acquires nothing any more. */
	bool closing;
	bool mismatched; /* The user wants no lock while other clients' settings differ. */
	struct rlk_notices notices;
	struct rlk_grace grace;
	struct rlk_counts counts;
	struct rlk_attempt *released; /* Those with debts under a supplied token: reuse.c. */
	struct rlk_neighbors neighbors;
};

/* @nodes: an array of @node_count zeroed nodes. @seed is never 0. */
void rlk_core_init(struct rlk_core *core, const struct rlk_ports *ports, void *world,
		   const struct rlk_config *config, struct rlk_node *nodes, unsigned node_count,
		   uint64_t seed);
/* Call before the first lock: make room for @room nodes, and set the lists. Without this call all
 * nodes are in one list, and none can be added. */
void rlk_core_set_lists(struct rlk_core *core, unsigned room, const struct rlk_lists *lists);
/* The first place for another node, from index @from on: that of a node that has left, or the next
 * of the array that rlk_core_init() was given. RLK_NODES_MAX: there is none. */
unsigned rlk_core_find_place(const struct rlk_core *core, unsigned from);
/* Put a node there. It connects, and is in no list yet. */
void rlk_core_add_node(struct rlk_core *core, unsigned index);
/* Start connecting to every node. */
void rlk_core_start(struct rlk_core *core);
/* Free the pools. No lock, attempt or request may be left. */
void rlk_core_fini(struct rlk_core *core);
/* Disconnect every node for good; every request ends. */
void rlk_core_stop(struct rlk_core *core);
/* What a closing client waits for: releases that no node has answered, on nodes that are connected
 * or about to be, and the withdrawal of its notice. */
unsigned rlk_core_owed(const struct rlk_core *core);

/* Events of a node, from the driver. The node has logged in. */
void rlk_node_up(struct rlk_node *node, const struct rlk_enrolment *enrolment);
/* The log-in has failed, or the connection is gone. */
void rlk_node_down(struct rlk_node *node, const struct rlk_node_error *why);
/* It has replied to an exchange, when its clock showed @node_now_us; 0: with an error. */
void rlk_node_exchanged(struct rlk_node *node, uint64_t node_now_us, bool is_stored);

/* Disconnects the nodes that have turned out to be part of a group in their list: see overlap.c. */
void rlk_core_drop_overlaps(struct rlk_core *core);

static inline bool rlk_node_is_full(const struct rlk_node *node)
{
	return node->in_flight + node->debt_count >= node->core->config.max_in_flight;
}

/* Read fresh each time: the clock may have moved on since an event began. */
static inline uint64_t rlk_now(const struct rlk_core *core)
{
	return core->ports->now_us(core->world);
}

static inline uint32_t rlk_connect_step_us(const struct rlk_core *core)
{
	return rlk_step_us(core->config.connect_timeout_ms, RLK_LOGIN_STEPS);
}

/* Arm @timer for the connect timeout, or for a part of it. See timers.h. */
static inline void rlk_set_connect_timer(struct rlk_core *core, struct rlk_timer *timer,
					 uint64_t timeout_us)
{
	rlk_timer_set_timeout(&core->timers, timer, rlk_now(core), timeout_us,
			      rlk_connect_step_us(core));
}

void rlk_trace(const struct rlk_core *core, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

#endif
