/* server_info.h - what the replies to HELLO, INFO and CONFIG GET reveal about a server. */
#ifndef RLK_REDIS_SERVER_INFO_H
#define RLK_REDIS_SERVER_INFO_H

#include "../core/node/node.h"
#include "wire.h"

struct rlk_link;

#define RLK_WORD_MAX 64

/* What a server stated about itself at the last login. */
struct rlk_server_info {
	char product[RLK_WORD_MAX], version[RLK_WORD_MAX], mode[RLK_WORD_MAX];
	unsigned major; /* Of the version that HELLO has reported, or 0. */
	/* A review replaces the rest. */
	char role[RLK_WORD_MAX], eviction[RLK_WORD_MAX];
	bool has_no_limit; /* maxmemory is 0. */
	bool had_room;	   /* Its memory has always been well below maxmemory. */
	bool counts_evictions;
	uint64_t evictions, commands; /* Both are 0 unless counts_evictions is set. */
	bool joins_sections;	      /* One INFO returns both master_replid and evicted_keys. */
	bool syncs;		      /* Every write is on disk before its reply. */
	bool has_no_aof;	      /* INFO says that it has no append-only file. */
	bool shows_promotions;	      /* INFO has second_repl_offset. */
	bool was_replica;	      /* It was promoted, so its data may be an outdated copy. */
	bool has_replicas;	      /* Replicas are connected to it. */
	bool first_file;   /* It has not rewritten its append-only file since it started. */
	bool has_refused;  /* INFO counts a NOPERM error. See note_start() in server_info.c. */
	bool hides_errors; /* INFO no longer counts errors. */
	bool loads_freely; /* This version loads its data without checking permissions. */
	bool preloads;	   /* preload-file is set, so it starts from a backup. */
	char replication_id[RLK_RUN_ID_MAX];
	bool sees_config, has_info, has_uptime;
	char run_id[RLK_RUN_ID_MAX];
	uint64_t uptime_s; /* The uptime of the server process, or 0 unless has_uptime is set. */
};

/* Forgets what the replies to INFO and CONFIG GET have shown. */
void rlk_server_info_forget(struct rlk_link *link);
/* These parse the replies to HELLO, INFO and CONFIG GET into link->server. */
void rlk_server_info_hello(struct rlk_link *link, const redisReply *reply);
void rlk_server_info_info(struct rlk_link *link, const redisReply *reply);
void rlk_server_info_config(struct rlk_link *link, const redisReply *reply);
/* Returns true if a reply to CONFIG GET shows that every write is synced. */
bool rlk_server_info_syncs(const redisReply *reply);
/* Returns true if the server has a policy and a limit with which it can evict keys. */
bool rlk_server_info_evicts(const struct rlk_link *link);
/* Returns true if it may also have reached that limit. */
bool rlk_server_info_was_full(const struct rlk_link *link);
/* Returns true if there is a run_id, a replication ID or an uptime to recognize the process by. */
bool rlk_server_info_is_identified(const struct rlk_link *link);
/* Returns true if the server has reported a role other than master. */
bool rlk_server_info_is_no_master(const struct rlk_link *link);
/* Returns true if a later reply to INFO shows that the server has been a master since the login. */
bool rlk_server_info_has_stayed_master(const struct rlk_link *link, const redisReply *reply);
bool rlk_server_info_is_sentinel(const struct rlk_link *link);
bool rlk_server_info_is_cluster(const struct rlk_link *link);
bool rlk_server_info_durable(const struct rlk_link *link);
/* Returns true if the process has loaded everything that was synced to disk before it started. */
bool rlk_server_info_loaded_all(const struct rlk_link *link);
/* Returns NULL if it has, and otherwise the reason for doubt, worded for a restarted server. */
const char *rlk_server_info_loading_doubt(const struct rlk_link *link);
/* Returns the effective born. This is normally the incarnation's @born_us. If the incarnation
 * cannot reveal a restart, it is no earlier than the start of the process, if that is known. */
uint64_t rlk_server_info_born(const struct rlk_link *link, uint64_t born_us, uint64_t node_now_us);
/* Returns the reason why the client has no run_id for the server, or NULL if it has one. */
const char *rlk_server_info_unseen(const struct rlk_link *link);
/* Returns the error code for that reason, which is REDLOCK_NODE_ERROR_NOPERM_INFO if only the
 * permission for INFO is missing, or else @otherwise. */
enum redlock_node_error rlk_server_info_unseen_code(const struct rlk_link *link,
						    enum redlock_node_error otherwise);
/* Returns what such a client may miss, for use in messages. Without an uptime, it may miss restarts
 * from an old copy of the data as well as failovers. */
const char *rlk_server_info_unnoticed(const struct rlk_link *link);

#endif
