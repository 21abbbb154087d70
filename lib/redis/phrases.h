/* phrases.h - the phrases by which redlock_next_step() recognizes the library's node errors.
 *
 * That function receives only a message. The messages are built from these macros, so it keeps
 * working when a phrase is reworded. All other code must test an error's code instead. The one
 * exception is the phrase for an announced address, in text/unreachable.h. */
#ifndef RLK_REDIS_PHRASES_H
#define RLK_REDIS_PHRASES_H

#define RLK_PHRASE_IN_USE "in use, as the lock"
#define RLK_PHRASE_WRONG_SHARD "in this cluster, the key format"
#define RLK_PHRASE_NO_HASH_TAG "a cluster needs a hash tag"
#define RLK_PHRASE_SENTINEL "is a Sentinel"
#define RLK_PHRASE_NO_CREDENTIALS "no credentials"
#define RLK_PHRASE_LACKS "lacks the permission "
#define RLK_PHRASE_NOPERM_INFO "no permission for INFO"
#define RLK_PHRASE_UNSEEN_FAILOVER "go unnoticed"
#define RLK_PHRASE_NO_RUN_ID "distinguished from another server"
#define RLK_PHRASE_SCRIPT_INFO "INFO in scripts"
#define RLK_PHRASE_REMOTE "a single remote server"
#define RLK_PHRASE_PARTIAL "once all nodes are available"
#define RLK_PHRASE_RESTARTED "restarted "
#define RLK_PHRASE_NODE_VOTES "node, votes in"
#define RLK_PHRASE_SERVER_VOTES "server, votes in"
#define RLK_PHRASE_REPLICA "is a replica"
#define RLK_PHRASE_NOT_MASTER "is not a master"
#define RLK_PHRASE_GARNET "is Garnet"
#define RLK_PHRASE_UNEXPECTED "unexpected reply"
#define RLK_PHRASE_RESOLVE "cannot resolve"
#define RLK_PHRASE_NO_TLS "no TLS on that port"
#define RLK_PHRASE_NO_HANDSHAKE "TLS: no answer to the handshake: perhaps " RLK_PHRASE_NO_TLS
#define RLK_PHRASE_TLS_VERSION "no TLS 1.2"
#define RLK_PHRASE_CERT_WANTED "asks for a client certificate"
#define RLK_PHRASE_CERT_REJECTED "does not accept the client certificate"
#define RLK_PHRASE_EXPIRED "has expired"
#define RLK_PHRASE_NOT_YET "not yet valid"
#define RLK_PHRASE_CERT_NEEDS "certificate needs subjectAltName="
#define RLK_PHRASE_CERT_NAME "certificate is for"
#define RLK_PHRASE_UNKNOWN_CA "unknown CA"
#define RLK_PHRASE_SELF_SIGNED "self-signed"
#define RLK_PHRASE_CONNECTING "not connected yet"
#define RLK_PHRASE_SHORT_TTL "ms allows only"
#define RLK_PHRASE_OTHER_GROUP "belongs to another group"
#define RLK_PHRASE_UNCONFIRMED "is confirmed by"
#define RLK_PHRASE_GROUP_SIZE "the largest supported group has"
#define RLK_PHRASE_NOT_WITNESS "does not answer as a "
#define RLK_PHRASE_SENTINEL_AUTH "login to the Sentinel failed"
#define RLK_PHRASE_SLOT "the slot of the locks is unavailable"
#define RLK_PHRASE_MASTER_VOTES "master, votes in"

/* lib/core writes these two without this header. The live tests notice if they differ, since they
 * compare the next steps by code and by text for every report. */
#define RLK_PHRASE_DUPLICATE "same server"
#define RLK_PHRASE_NO_ANSWER "no answer"

#endif
