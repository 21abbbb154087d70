/* args.h - what the command line and the settings of this machine ask for, read and checked. */
#ifndef CLI_ARGS_ARGS_H
#define CLI_ARGS_ARGS_H

#include <redlock/redlock.h>

#include "../../lib/parse/duration.h"
#include "../../lib/parse/node_list.h"
#include "../../lib/parse/option_table.h"
#include "../output/output.h"

struct args;

/* Groups of options; a verb takes those of its groups. */
enum option_group {
	OPTIONS_NONE = 0,     /* Options of the library that the command does not have. */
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
#define VERB_NAMES "run, lock, extend, unlock, status, list, revoke, admit, cluster or help"

struct verb {
	const char *name;
	int (*run)(struct args *args); /* Returns the exit code. */
	unsigned options;	       /* Groups of options it takes. */
	int operands_min;
	int operands_max;     /* -1: any number, none of them an option. */
	bool options_later;   /* Options may follow the first operand. */
	const char *operands; /* As named in messages. */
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
	uint64_t min_hold_ms;
	uint64_t max_hold_ms; /* 0: no limit. */
	uint64_t once_ms;     /* 0: not given. */
	bool kill_after_set;
	uint32_t kill_after_ms;
	bool single_child;
	bool fence;
	const char *also[REDLOCK_RESOURCES_MAX - 1]; /* Names to lock together with NAME. */
	unsigned also_count;
	bool shared;
	const char *shell_command;
	const char *stats;  /* File to keep statistics in, or NULL. */
	bool empty_command; /* "NAME --", and nothing behind it. */
	bool dashes_first;  /* "-- NAME". */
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
	/* The defaults, then the settings, then the command line. The credentials files are kept
	 * apart, because some verbs use only some of them. */
	struct redlock_options client;
	bool given[RLK_OPTION_COUNT]; /* On the command line. */
	bool vouches;		      /* The nodes were never used for locks. */
	unsigned permits;	      /* 0: not given, so a plain lock. */
	struct wait_args wait;
	struct run_args run;
	struct status_args status;
	struct cluster_args cluster;
	bool help;
	bool version;
	char **operands;
	int operand_count;
};

/* ---- Reading the command line: args.c -------------------------------------------------------- */

/* Read the command line. Returns 0, or reports what is wrong and returns CODE_USAGE. With help or
 * version set, the rest is not checked. @find_verb returns NULL for an unknown name. */
int args_read(struct args *args, int argc, char **argv,
	      const struct verb *(*find_verb)(const char *name));

/* Settle the nodes: --node, or --nodes-file, or the machine's settings. 0 or CODE_USAGE. */
int args_find_nodes(struct args *args);

/* How long to wait for a lock: -n, -w, or for ever. */
uint64_t args_wait_ms(const struct args *args);

void args_clear(struct args *args);

/* ---- Single options: options.c --------------------------------------------------------------- */

struct option {
	const char *name; /* Without the dashes. */
	char letter;	  /* Or '\0'. */
	bool takes_value;
	unsigned groups;
	/* The rest is for option_set(). */
	const char *(*read)(const struct option *option, struct args *args, char *value);
	enum rlk_option_id id; /* Of an option of the client. */
	size_t offset, size;   /* Of its member in struct args. */
	size_t given_offset;   /* Of a bool that is set with it, or 0. */
	uint64_t min, max;
	const char *expected; /* The error for a value that is empty or out of bounds. */
};

/* Both return false if there is no such option. */
bool option_by_name(struct option *option, const char *name, size_t length);
bool option_by_letter(struct option *option, char letter);

/* @value is NULL for an option that takes none. Returns NULL, or what is wrong with the value. */
const char *option_set(const struct option *option, struct args *args, char *value);

/* The groups of an option of the client. */
unsigned option_groups(enum rlk_option_id id);

/* ---- Settings, nodes and credentials files: settings.c --------------------------------------- */

/* Read the settings, unless the command line names nodes. args_find_nodes() reports errors. */
void settings_fill(struct args *args);
void settings_clear(struct args *args);
/* Read only the nodes of the settings again. On failure returns false, and @error says why. */
bool settings_read_nodes(struct rlk_node_list *nodes, struct redlock_error *error);

/* Is the option a text that comes from the settings file, and not from the command line? */
bool settings_have(const struct args *args, enum rlk_option_id id);

/* The file names in the form of redlock_options.credentials_file, to be freed; NULL: no files. */
char *credentials_names(const struct credentials_files *files);
/* A file with a password that every user of this machine may read, or NULL. */
const char *credentials_exposed(const struct args *args);

/* ---- The nodes of reports: nodes.c ----------------------------------------------------------- */

/* The distinct servers and groups of a list. They are numbered like credentials files: one that is
 * in both lists counts once. In reports, an entry with voters=3 is three nodes. */
struct entries {
	size_t count;
	char *urls[REDLOCK_NODES_MAX];
	bool is_tls[REDLOCK_NODES_MAX];
	size_t first_node[REDLOCK_NODES_MAX];
	size_t of_node[REDLOCK_NODES_MAX]; /* The entry of each node. */
};

/* Invalid URLs are left out. */
struct entries entries_of(const struct rlk_node_list *nodes);
/* Returns the entry of @url, or entries->count. */
size_t entries_find(const struct entries *entries, const char *url);
/* Are both URLs valid, and do they lead to one server or group? */
bool nodes_same(const char *url, const char *other);

#endif
