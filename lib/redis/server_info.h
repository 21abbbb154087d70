/* server_info.h - what the replies to HELLO, INFO and CONFIG GET reveal about a server. */
#ifndef RLK_REDIS_SERVER_INFO_H
#define RLK_REDIS_SERVER_INFO_H

#include "../core/node.h"
#include "wire.h"

struct rlk_link;

#define RLK_WORD_MAX 64

/* What a server stated about itself at the last login. */
struct rlk_server_info {
	char product[RLK_WORD_MAX], version[RLK_WORD_MAX], role[RLK_WORD_MAX];
	char mode[RLK_WORD_MAX], eviction[RLK_WORD_MAX];
	bool durable_aof, durable_always;
	bool pauses_sync;  /* no-appendfsync-on-rewrite is enabled. */
	bool was_replica;  /* It was promoted, so its data may be an outdated copy. */
	bool has_replicas; /* Replicas are connected to it. */
	bool first_file;   /* It has not rewritten its append-only file since it started. */
	bool has_refused;  /* INFO counts a NOPERM error. See note_start() in server_info.c. */
	bool preloads;	   /* preload-file is set, so it starts from a backup. */
	char replication_id[RLK_RUN_ID_MAX];
	bool sees_config, has_info, has_uptime;
	char run_id[RLK_RUN_ID_MAX];
	uint64_t uptime_s; /* The uptime of the server process, or 0 unless has_uptime is set. */
};

/* These parse the replies to HELLO, INFO and CONFIG GET into link->server. */
void rlk_server_info_hello(struct rlk_link *link, const redisReply *reply);
void rlk_server_info_info(struct rlk_link *link, const redisReply *reply);
void rlk_server_info_config(struct rlk_link *link, const redisReply *reply);
/* Returns true if the server has reported a role other than master. */
bool rlk_server_info_is_no_master(const struct rlk_link *link);
/* Returns true if a later reply to INFO shows that the server has been a master since the login. */
bool rlk_server_info_has_stayed_master(const struct rlk_link *link, const redisReply *reply);
bool rlk_server_info_is_sentinel(const struct rlk_link *link);
bool rlk_server_info_is_cluster(const struct rlk_link *link);
bool rlk_server_info_durable(const struct rlk_link *link);
/* Returns true if the process has loaded everything that was synced to disk before it started. */
bool rlk_server_info_loaded_all(const struct rlk_link *link);
/* Returns the effective born. This is normally the incarnation's @born_us. If the incarnation
 * cannot reveal a restart, it is no earlier than the start of the process, if that is known. */
uint64_t rlk_server_info_born(const struct rlk_link *link, uint64_t born_us, uint64_t node_now_us);
/* Returns the reason why the client cannot identify the server process, or NULL if it can. */
const char *rlk_server_info_unseen(const struct rlk_link *link);
/* Returns the error code for that reason, which is REDLOCK_NODE_ERROR_NOPERM_INFO if only the
 * permission for INFO is missing, or else @otherwise. */
enum redlock_node_error rlk_server_info_unseen_code(const struct rlk_link *link,
						    enum redlock_node_error otherwise);
/* Returns what such a client may miss, for use in messages. Without an uptime, it may miss restarts
 * from an old copy of the data as well as failovers. */
const char *rlk_server_info_unnoticed(const struct rlk_link *link);

#endif
