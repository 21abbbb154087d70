/* link.h - the connection to one node, from its URL to its next command. */
#ifndef RLK_LINK_H
#define RLK_LINK_H

#include "../core/cluster.h"
#include "credentials.h"
#include "io.h"
#include "liveness.h"
#include "mismatch.h"
#include "platform.h"
#include "server_error.h"
#include "subscribe.h"
#include "tls.h"
#include "url.h"
#include "wire.h"

#define RLK_WORD_MAX 64
#define RLK_GREETING_MAX 7
/* A run_id, numbers and a replication id. */
#define RLK_INCARNATION_MAX (2 * RLK_RUN_ID_MAX + 32)
#define RLK_SEEN_MAX 64
/* The hash tag that errors suggest for a Redis Cluster. It is the same for all clients, since those
 * with different key formats do not exclude each other. */
#define RLK_HASH_TAG "{redlock}"

/* What all links of a client share. */
struct rlk_links {
	struct rlk_ios ios;
	struct rlk_cluster *cluster;
	const struct redlock_allocator *allocator;
	struct rlk_wire wire;
	uint64_t came_us, came_read; /* When read number came_read took place. */
	struct rlk_tls tls;
	struct rlk_link *links;	       /* One for each node, in its order. */
	struct rlk_resolver *resolver; /* NULL: no name has been looked up. */
	struct rlk_credentials_source credentials;
	const char *client_name;
	const char *incarnation_key;
	struct rlk_others others;
	bool admits;		   /* REDLOCK_GUARD_NEW: the nodes were never used for locks. */
	bool refuses_unseen;	   /* options.refuse_unseen_failovers. */
	uint32_t unseen_failovers; /* As reports have it: a bit for each node. */
};

/* The state of a log-in. */
struct rlk_login {
	unsigned replies_due;
	bool greeted; /* The server has said something. */
	bool plain;   /* It has no HELLO. */
	bool named;   /* We are another user than the default one. */
	bool durable_aof, durable_always;
	bool pauses_sync;  /* Syncs nothing while it rewrites its file. */
	bool was_replica;  /* Its data may be a copy that lags behind. */
	bool has_replicas; /* Such copies are being made. */
	bool first_file;   /* The server still adds to the file that it has loaded. */
	bool has_refused;  /* The server has counted NOPERM: see facts.c. */
	bool preloads;	   /* It starts from a backup: preload-file. */
	char replication_id[RLK_RUN_ID_MAX];
	bool sees_config, has_info, has_uptime;
	/* admit.c: the node looks new, and waits for the others; it does not look new. */
	bool looks_new, not_new;
	const char *excluded; /* Why the votes of this node cannot be counted; or NULL. */
	char run_id[RLK_RUN_ID_MAX];
	uint64_t uptime_s; /* Of the server process; 0 without has_uptime. */
	/* While enrolling: born, the server's time and its history. Without scripts, whether the
	 * incarnation key was found, how often it was read, and its value. */
	uint64_t born_us, node_now_us;
	struct rlk_history history;
	bool found;
	unsigned looks;
	char was[RLK_INCARNATION_MAX];
	char excluded_text[RLK_NODE_ERROR_MAX];
	char no_select[RLK_NODE_ERROR_MAX]; /* The error of a server without SELECT; or empty. */
	char tag_shard[RLK_NODE_ERROR_MAX]; /* The shard that has RLK_HASH_TAG; empty if unknown. */
};

struct rlk_link {
	struct rlk_links *all;
	struct rlk_node *node;
	struct rlk_url url;
	const char *credentials_file; /* In place of those in the URL; or NULL. */
	redisAsyncContext *ac;
	struct rlk_trial trial;	 /* Beside ac. */
	struct rlk_tls_peer tls; /* Of ac. */
	struct rlk_listener listener;
	struct rlk_lookup *lookup; /* Under way, or over and not used yet. */
	bool resolving;		   /* This attempt to connect waits for it. */
	bool recalled;		   /* The addresses are from an earlier look-up. */
	char addresses[RLK_ADDRESSES_MAX][RLK_ADDRESS_MAX];
	unsigned address_count, address; /* The next to try; ac has the one before. */
	bool hurried;			 /* That address has a short timeout. */
	bool left_one, second_time;	 /* One ran out of it; now is the second pass. */
	struct rlk_timer patience;	 /* For one address, login included. */
	bool failed;			 /* The alarm is to try the next address. */
	struct rlk_login login;
	struct redlock_credentials credentials; /* Until the node has answered them. */
	struct rlk_wire_node wire_node;
	char incarnation[RLK_INCARNATION_MAX]; /* As wire_node has it. */
	char seen[RLK_SEEN_MAX]; /* The life of the server's data at the last log-in. */
	struct rlk_found_others found;
	char product[RLK_WORD_MAX], version[RLK_WORD_MAX], role[RLK_WORD_MAX];
	char mode[RLK_WORD_MAX], eviction[RLK_WORD_MAX];
	char lacks[RLK_RIGHTS_MAX]; /* Rights that were found missing since it logged in. */
	char error[RLK_NODE_ERROR_MAX];
};

/* connect.c: the core's ports that make and end connections. */
void rlk_link_init(struct rlk_link *link, struct rlk_links *all, struct rlk_node *node);
/* Point the link to a new server, or to its first one. It must not be connected. */
void rlk_link_move(struct rlk_link *link, struct rlk_links *all, struct rlk_node *node,
		   const struct rlk_url *url);
void rlk_link_connect(struct rlk_link *link);
void rlk_link_disconnect(struct rlk_link *link);
/* End all look-ups, and close the resolver's handle on the loop. */
void rlk_links_close(struct rlk_links *all);

/* link.c: the core's port that sends a command, and what else goes over the connection. */
void rlk_link_send(struct rlk_link *link, struct rlk_request *request);
/* The callback of its commands that ask for a list of connections. */
void rlk_link_heard_list(redisAsyncContext *ac, void *reply, void *data);
/* Send the bytes in all->wire; @cb as hiredis has it. */
void rlk_link_write(struct rlk_link *link, redisCallbackFn *cb, void *data);
/* The same, and wipe the bytes afterwards. */
void rlk_link_write_secret(struct rlk_link *link, redisCallbackFn *cb, void *data);
/* A question of the login. Without @lens its arguments are texts. */
void rlk_link_ask(struct rlk_link *link, redisCallbackFn *cb, int argc, const char *const *argv,
		  const size_t *lens);
/* Call first in the callback of such a question. Returns the link, or NULL if the reply is of no
 * use any more. */
struct rlk_link *rlk_link_answered(redisAsyncContext *ac, const redisReply *reply);
/* The server refuses for now: give up this login. */
void rlk_link_refused(struct rlk_link *link, const redisReply *reply);
/* This connection, or this address, is of no use. connect.c tries the next one, from a timer. */
void rlk_link_fail(struct rlk_link *link, const char *why);
/* Close the connection, and the one of the notifications with it. Not from a connect or disconnect
 * callback of hiredis. */
void rlk_link_close(struct rlk_link *link);
/* The connection of a node that was up is gone. The core decides when to connect again. */
void rlk_link_lost(struct rlk_link *link, const char *why);
/* What the look-up finds is of no use any more. */
void rlk_link_forget_lookup(struct rlk_link *link);

/* tell.c: write the server's text to @out, without secrets. The next two functions also put the
 * missing right in front of an error, and note it in link->lacks. */
void rlk_tell(const struct rlk_link *link, char *out, size_t size, const char *text, size_t len);
/* @script: what was run, or RLK_SCRIPTS. */
void rlk_tell_refusal(struct rlk_link *link, char *out, size_t size, const redisReply *error,
		      enum rlk_script_id script);
/* In answer to @command. */
void rlk_tell_error(struct rlk_link *link, char *out, size_t size, const char *text, size_t len,
		    const struct rlk_command *command);
/* Only note the missing right. */
void rlk_tell_nobody(struct rlk_link *link, const redisReply *error, enum rlk_script_id script);
/* Does the key format put all keys into one slot of a Redis Cluster, whatever their names? */
bool rlk_tell_has_tag(const struct rlk_link *link);
/* If @error is MOVED, write the address that it names to @out, as it would be in a URL. Otherwise,
 * or if that is no address, @out is empty. It is for messages only: nothing connects to it. */
void rlk_tell_shard(const struct rlk_link *link, char out[RLK_NODE_ERROR_MAX],
		    const redisReply *error);

/* dial.c: connect to the current address, and say why a connection has ended. */

/* Begin to connect; the caller sets the callbacks and the data of the context, which @tls must
 * outlive. NULL: it has failed, and @why has the reason. */
redisAsyncContext *rlk_dial(struct rlk_link *link, const struct rlk_io_use *use,
			    struct rlk_tls_peer *tls, char *why, size_t size);
/* Call in the connect callback. False: the connection has failed, and @why has the reason. */
bool rlk_dial_done(struct rlk_link *link, const redisAsyncContext *ac, int status,
		   struct rlk_tls_peer *tls, char *why, size_t size);
/* Call in the disconnect callback: writes the reason to @why. */
void rlk_dial_lost(const struct rlk_link *link, const redisAsyncContext *ac,
		   const struct rlk_tls_peer *tls, bool logged_in, char *why, size_t size);
/* The reason for a connection that has timed out; @ac may be NULL. */
const char *rlk_dial_silence(const redisAsyncContext *ac, const struct rlk_tls_peer *tls);

/* greet.c: the first command of a log-in. Both functions fill @argv, and return the count. */
int rlk_greet_hello(const struct redlock_credentials *credentials, const char *client_name,
		    const char *argv[RLK_GREETING_MAX]);
/* Where there is no HELLO. 0: nothing needs to be said. */
int rlk_greet_auth(const struct redlock_credentials *credentials,
		   const char *argv[RLK_GREETING_MAX]);
/* Does the reply to HELLO say that the server has no such command? */
bool rlk_greet_is_unknown(const redisReply *reply);

/* facts.c: note what the replies to HELLO, INFO and CONFIG GET say. */
void rlk_facts_hello(struct rlk_link *link, const redisReply *reply);
void rlk_facts_info(struct rlk_link *link, const redisReply *reply);
void rlk_facts_config(struct rlk_link *link, const redisReply *reply);
/* Has the server stated a role, and another one than master? */
bool rlk_facts_is_no_master(const struct rlk_link *link);
bool rlk_facts_is_sentinel(const struct rlk_link *link);
bool rlk_facts_is_cluster(const struct rlk_link *link);
bool rlk_facts_durable(const struct rlk_link *link);
/* Has the process loaded all that was written before it started, if all of that was synced? */
bool rlk_facts_loaded_all(const struct rlk_link *link);
/* The born that counts: that of the incarnation, @born_us, or the start of the process if the
 * incarnation cannot show a restart. */
uint64_t rlk_facts_born(const struct rlk_link *link, uint64_t born_us, uint64_t node_now_us);
/* Why the client cannot see which server process answers, or NULL if it can. */
const char *rlk_facts_unseen(const struct rlk_link *link);
/* What it may then miss: failovers; without an uptime, also restarts from an old copy. */
const char *rlk_facts_unnoticed(const struct rlk_link *link);

/* login.c: from a fresh connection to rlk_node_up() or rlk_link_fail(). */
void rlk_login_start(struct rlk_link *link);

/* enrol_script.c: ask a node since when it has kept its data. Ends in rlk_enrol_end(). */
void rlk_enrol_by_script(struct rlk_link *link);
/* Run a script with RLK_TEXT_JUDGE; @more: @count more arguments, three at most. */
void rlk_enrol_ask(struct rlk_link *link, redisCallbackFn *cb, const char *text,
		   const char *const *more, int count);
/* Go on with the reply of such a script: {born, node time[, life[, came, lines of other
 * clients][, history]]}. */
void rlk_enrol_told(struct rlk_link *link, const redisReply *reply);

/* enrol_native.c: find out the incarnation of a node where this user may run no scripts. If that is
 * impossible, login.excluded stays as it is. Ends in rlk_enrol_end(). */
void rlk_enrol_native(struct rlk_link *link);
/* admit.c: have the node vote at once if all nodes of the list look new. */
void rlk_admit(struct rlk_link *link);
/* Does this node look new, and wait for other nodes of the list? */
bool rlk_admit_waits(const struct rlk_link *link);

/* Does the error say what the server is doing, and not what it allows? */
bool rlk_enrol_may_pass(const char *error);
/* Tell the core. @born_us: 0 if no incarnation is known. */
void rlk_enrol_end(struct rlk_link *link, uint64_t born_us, uint64_t node_now_us);

#endif
