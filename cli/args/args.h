/* args.h */
#ifndef CLI_ARGS_ARGS_H
#define CLI_ARGS_ARGS_H

#include "../../lib/text/duration.h"
#include "../../lib/text/node_list.h"
#include "../output/output.h"
#include <redlock/redlock.h>
#include <stdbool.h>
#include <stdint.h>

/* nodes.h - lists of nodes as the command line has them. */

/* Blot out what may be a password in a list of URLs. Done to the program's own
 * arguments once they are copied, so that `ps` does not go on showing it. */
void nodes_blot(char *list);

/* Do two URLs lead to one server, as far as the text tells? */
bool nodes_same(const char *url, const char *other);
/* The URL of the node that has this index in reports: there, a server of both lists is one node. */
char *nodes_url(const struct rlk_node_list *nodes, size_t index);

/* values.h - numbers and durations as people write them; pure. */

/* No duration may be longer: a thousand years, so that sums never overflow. */
#define VALUE_DURATION_MAX_MS UINT64_C(31622400000000)

/* Both return NULL and set the value, or return what is wrong with @text. */
static inline const char *value_duration(const char *text, uint64_t max_ms, uint64_t *ms)
{
	return rlk_duration(text, max_ms, ms);
}
const char *value_number(const char *text, uint64_t max, uint64_t *number);

/* args.h - the command line, read and checked. */

struct args;

/* Groups of options; a verb takes those of its groups. */
enum option_group {
	OPTIONS_OUTPUT = 1,   /* --json -v -q --help --version */
	OPTIONS_NODES = 2,    /* Where the servers are, and how to treat them. */
	OPTIONS_TTL = 4,      /* --ttl */
	OPTIONS_WAIT = 8,     /* -n -w --quorum-wait */
	OPTIONS_RUN = 16,     /* What only run has. */
	OPTIONS_CLUSTER = 32, /* --nodes --dir --port --server */
	OPTIONS_STATUS = 64,  /* --watch --permits --free */
	OPTIONS_TRUST = 128,  /* How far to trust nodes and other clients. */
	OPTIONS_EVERYWHERE = OPTIONS_OUTPUT | OPTIONS_NODES
};

/* As messages have them. */
#define VERB_NAMES "run, lock, extend, unlock, status, admit, cluster or help"

struct verb {
	const char *name;
	int (*run)(struct args *args); /* Returns the exit code. */
	unsigned options;	       /* Groups of options it takes. */
	int operands_min;
	int operands_max;     /* -1: any number, none of them an option. */
	bool options_later;   /* Options may follow the first operand. */
	const char *operands; /* As named in messages. */
};

/* What to do with nodes whose restarts and failovers may go unnoticed. */
enum unseen {
	UNSEEN_TELL,   /* Let them vote, and say so. */
	UNSEEN_ACCEPT, /* Let them vote. */
	UNSEEN_REFUSE
};

/* With user and password: one for all nodes, or one for each, in their order. */
struct credentials_files {
	const char *paths[REDLOCK_NODES_MAX];
	size_t count;
	char *names; /* Owns the paths if they come from the settings. */
};

/* How run and lock wait for the lock. */
struct wait_args {
	bool never; /* --no-wait */
	bool limit_set;
	uint64_t limit_ms;
	uint64_t quorum_ms; /* 0: not given. */
	bool quiet_if_held; /* Say nothing if another owner has the lock. */
};

struct run_args {
	int held_code;
	bool held_code_set;
	uint64_t min_hold_ms;
	uint64_t once_ms; /* 0: not given. */
	bool kill_after_set;
	uint32_t kill_after_ms;
	bool fence;
	const char *also[REDLOCK_RESOURCES_MAX - 1]; /* Names to lock together with NAME. */
	unsigned also_count;
	bool shared;
	const char *shell_command;
	const char *stats;  /* File to keep statistics in, or NULL. */
	bool empty_command; /* "NAME --", and nothing behind it. */
};

struct status_args {
	bool watch;
	bool free; /* The exit code says whether NAME is free. */
};

struct cluster_args {
	unsigned nodes; /* 0: not given. */
	unsigned port;	/* 0: not given. */
	const char *dir;
	const char *server;
};

struct args {
	const struct verb *verb;
	struct out_manner manner;
	struct rlk_node_list nodes;
	const char *nodes_file;
	struct redlock_settings *settings;   /* Of this machine; NULL: not read. */
	struct redlock_error settings_error; /* Why the settings were not read. */
	struct credentials_files credentials;
	const char *key_format; /* NULL: the library's. */
	const char *tls_ca;
	const char *tls_cert;
	const char *tls_key;
	uint32_t node_timeout_ms; /* 0: the library's. */
	uint32_t max_ttl_ms;
	uint32_t ttl_ms;
	bool ttl_set;
	bool no_restart_guard;
	bool node_may_change; /* Another server may take over a node's address. */
	enum unseen unseen_failovers;
	enum redlock_mismatch mismatch;
	bool mismatch_set;
	bool vouches;	  /* The nodes were never used for locks. */
	unsigned permits; /* 0: not given, so a plain lock. */
	struct wait_args wait;
	struct run_args run;
	struct status_args status;
	struct cluster_args cluster;
	bool help;
	bool version;
	char **operands;
	int operand_count;
};

/* Find a verb; NULL if there is none of that name. */
const struct verb *verb_find(const char *name);

/* Read the command line. Returns 0, or CODE_USAGE when something is wrong with
 * it (and has been said). With help or version set, the rest is not checked. */
int args_read(struct args *args, int argc, char **argv);

/* Settle the nodes: --node, or --nodes-file, or the machine's settings. 0 or CODE_USAGE. */
int args_find_nodes(struct args *args);

/* How long to wait for a lock: -n, -w, or for ever. */
uint64_t args_wait_ms(const struct args *args);

void args_clear(struct args *args);

/* options.h - every option: its names, where it belongs, how it is stored. */

struct option {
	const char *name; /* Without the dashes. */
	char letter;	  /* Or '\0'. */
	bool takes_value;
	unsigned group;
	/* Returns NULL, or what is wrong with the value. */
	const char *(*store)(struct args *args, char *value);
};

const struct option *option_by_name(const char *name, size_t length);
const struct option *option_by_letter(char letter);

/* credentials.h - the files with user and password for the nodes. */

/* The file names in the form of redlock_options.credentials_file, to be freed; NULL: no files. */
char *credentials_names(const struct credentials_files *files);

/* A file with a password that every user of this machine may read, or NULL. */
const char *credentials_exposed(const struct args *args);

/* settings.h - the settings of this machine, for what the command line leaves open. */

/* Read the settings, unless the command line names nodes. args_find_nodes() reports errors. */
void settings_fill(struct args *args);
void settings_clear(struct args *args);
/* Read only the nodes of the settings again. On failure returns false, and @error says why. */
bool settings_read_nodes(struct rlk_node_list *nodes, struct redlock_error *error);

/* Does this pointer come from the settings file, and not from the command line? */
bool settings_have(const struct args *args, const char *text);
/* Where the nodes were named, in words. */
const char *settings_nodes_from(const struct args *args);

#endif
