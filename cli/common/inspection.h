/* inspection.h - asks the nodes about themselves, a resource and its clients.
 *
 * What the library passes to a callback is valid only while it runs, so the answers are copied. */
#ifndef CLI_COMMON_INSPECTION_H
#define CLI_COMMON_INSPECTION_H

#include "../output/output.h"
#include "majority.h"
#include "session.h"

/* ---- Nodes ----------------------------------------------------------------------------------- */

#define OWNER_REVOKED "revoked" /* Shown as the owner of such a lease. */

/* The library's answer about a node, and what follows from it. */
struct inspection_node {
	/* Without the owner: any client that knows the token can release the lock. */
	const struct redlock_node_status *status;
	const struct redlock_group_status *group; /* NULL for a single server. */
	enum redlock_node_error error_code;
	uint64_t early_ms; /* It votes early: what is left of its restart guard. Else 0. */
	bool can_vote;
	char owner_shown[48]; /* Empty unless the node has the key. */
};

/* What the library concludes from the answers about a resource. */
enum verdict { VERDICT_NONE, VERDICT_HELD, VERDICT_NOT_HELD };

/* Initialize this struct to zero, and pass it to inspection_clear() at the end. */
struct inspection {
	struct redlock_inspection *copy; /* Owns what the nodes point to. All texts are escaped. */
	const char *exposed; /* A file with a password that every user may read, or NULL. */
	bool done;
	int status;
	size_t node_count;
	size_t quorum;
	struct majority majority;
	enum verdict verdict;
	uint32_t holder_nodes; /* With the key of the holder, or of the most common owner. */
	int64_t remaining_ms;  /* Of the holder's lease; -1: no holder, or no expiry. */
	uint64_t early_ms;     /* For how long some votes are still early; 0: none is. */
	struct inspection_node nodes[REDLOCK_NODES_MAX];
	/* Sets of nodes, as in majority.h. */
	uint32_t voters;      /* Grant locks now. */
	uint32_t answered;    /* Answered about the resource. */
	uint32_t empty;	      /* Answered, and have no key. */
	uint32_t guarded;     /* Answered, and are in their restart guard. */
	uint32_t other_data;  /* Have the key in use for something else. */
	uint32_t refused;     /* Are up, and answered with an error instead of the key. */
	const char *mismatch; /* How other clients' settings differ: a line for each. */
};

/* Ask all nodes, and run the loop until they have answered or will not.
 * @name may be NULL. */
void inspection_take(struct inspection *inspection, struct session *session, const char *name);
/* Like inspection_take(), but also waits for slow witnesses. */
void inspection_take_with_witnesses(struct inspection *inspection, struct session *session,
				    const char *name);
void inspection_clear(struct inspection *inspection);

/* Does the library call one of the slots of the semaphore @name free? Runs the loop. */
bool inspection_has_free_permit(struct session *session, const char *name, unsigned permits);

/* Is @owner the value of a revoked lease? */
bool is_revoked_token(const char *owner, size_t length);
/* Is @owner the value that stands for the readers of a shared lock? */
bool is_readers_token(const char *owner, size_t length);

/* While clients move from a master's own URL to that of its group, one of the two nodes votes for
 * both. Returns the other node of such a pair, or NULL. */
const struct inspection_node *inspection_twin(const struct inspection *inspection,
					      const struct inspection_node *node);
/* Returns the number of witnesses with the error @code. @group may be NULL. */
size_t count_witnesses(const struct redlock_group_status *group, enum redlock_node_error code);
/* Has the node completed the login? */
bool inspection_is_connected(const struct inspection_node *node);
/* How many clients wait in the resource's queue: the largest count of any node. -1: too few nodes
 * have a queue, or votes are early, and so clients poll. */
int32_t inspection_in_line(const struct inspection *inspection);
/* Do enough nodes of each list grant locks now? */
bool inspection_has_quorum(const struct inspection *inspection);

/* The node's state in JSON. Programs compare these values, so they never change. */
const char *inspection_state(const struct inspection_node *node);
/* The node's state for people. */
const char *inspection_state_text(const struct inspection_node *node);

/* "redis 7.0.15", or "-" while unknown. */
const char *inspection_server(const struct inspection_node *node, char *text, size_t size);

/* ---- Clients that hold a resource, or wait for it -------------------------------------------- */

/* More than people read; the counts include the rest. */
#define CLIENTS_MAX 32

struct client_shown {
	enum redlock_role role;
	unsigned slot;
	size_t nodes;
	int64_t remaining_ms;
	int64_t asked_ms;
	uint32_t lease;
	uint32_t pid;
	char host[256];
	char user[128];
	char purpose[256];
	char unknown[256]; /* Why the four above are not known, or "". */
};

struct clients {
	bool done;
	size_t listed;
	size_t readers, permits, waiting;
	int64_t permit_ms; /* Until the first permit is free at the latest; -1: none is taken. */
	struct client_shown at[CLIENTS_MAX];
};

/* Ask all nodes, and run the loop until they have answered or will not. */
void clients_take(struct clients *clients, struct session *session, const char *name);

/* Returns a copy of @from whose texts are escaped. */
struct client_shown client_shown(const struct redlock_client_info *from);
/* "report.sh, process 4711 of bob on web1"; or why that is not known. */
void client_name(const struct client_shown *client, char *text, size_t size);
/* Format the time of day, and include the date unless it is today. */
void clients_time(int64_t unix_ms, char *text, size_t size);
/* One client as the object @key. */
void client_json(struct json *json, const char *key, const struct client_shown *client);
/* One line for each. */
void clients_print(const struct clients *clients);
/* The members "clients", "readers" and "permits". */
void clients_json(struct json *json, const struct clients *clients);

#endif
