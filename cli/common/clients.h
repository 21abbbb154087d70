/* clients.h - the clients that hold a resource, and those that wait for it. */
#ifndef CLI_CLIENTS_H
#define CLI_CLIENTS_H

#include "../output/json.h"
#include "session.h"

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
	char token[64];
	char host[256];
	char user[128];
	char purpose[256];
	char unknown[256]; /* Why the four above are not known, or "". */
};

struct clients {
	bool done;
	int status;
	size_t listed;
	size_t readers, permits, waiting;
	int64_t permit_ms; /* Until the first permit is free at the latest; -1: none is taken. */
	struct client_shown at[CLIENTS_MAX];
};

/* Ask all nodes, and run the loop until they have answered or will not. */
void clients_take(struct clients *clients, struct session *session, const char *name);

/* "report.sh, process 4711 of bob on web1"; or why that is not known. */
void clients_name(const struct redlock_client_info *info, char *text, size_t size);
/* One line for each. */
void clients_print(const struct clients *clients);
/* The members "clients", "readers" and "permits". */
void clients_json(struct json *json, const struct clients *clients);

#endif
