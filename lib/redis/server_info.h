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
	bool pauses_sync;  /* Syncs nothing while it rewrites its file. */
	bool was_replica;  /* Its data may be a copy that lags behind. */
	bool has_replicas; /* Such copies are being made. */
	bool first_file;   /* The server still adds to the file that it has loaded. */
	bool has_refused;  /* The server has counted NOPERM: see server_info.c. */
	bool preloads;	   /* It starts from a backup: preload-file. */
	char replication_id[RLK_RUN_ID_MAX];
	bool sees_config, has_info, has_uptime;
	char run_id[RLK_RUN_ID_MAX];
	uint64_t uptime_s; /* Of the server process; 0 without has_uptime. */
};

/* Note what the replies to HELLO, INFO and CONFIG GET say. */
void rlk_server_info_hello(struct rlk_link *link, const redisReply *reply);
void rlk_server_info_info(struct rlk_link *link, const redisReply *reply);
void rlk_server_info_config(struct rlk_link *link, const redisReply *reply);
/* Has the server stated a role, and another one than master? */
bool rlk_server_info_is_no_master(const struct rlk_link *link);
/* Does this later reply to INFO show that it has been a master ever since the login? */
bool rlk_server_info_has_stayed_master(const struct rlk_link *link, const redisReply *reply);
bool rlk_server_info_is_sentinel(const struct rlk_link *link);
bool rlk_server_info_is_cluster(const struct rlk_link *link);
bool rlk_server_info_durable(const struct rlk_link *link);
/* Has the process loaded all that was written before it started, if all of that was synced? */
bool rlk_server_info_loaded_all(const struct rlk_link *link);
/* The born that counts: that of the incarnation, @born_us, or the start of the process if the
 * incarnation cannot show a restart. */
uint64_t rlk_server_info_born(const struct rlk_link *link, uint64_t born_us, uint64_t node_now_us);
/* Why the client cannot see which server process answers, or NULL if it can. */
const char *rlk_server_info_unseen(const struct rlk_link *link);
/* The code of an error that gives this reason: REDLOCK_NODE_ERROR_NOPERM_INFO if that permission is
 * all that is missing, else @otherwise. */
enum redlock_node_error rlk_server_info_unseen_code(const struct rlk_link *link,
						    enum redlock_node_error otherwise);
/* What it may then miss: failovers; without an uptime, also restarts from an old copy. */
const char *rlk_server_info_unnoticed(const struct rlk_link *link);

#endif
