/* server.h - a node: its keys, its clock, what it answers, and what becomes of it. For sim.h. */
#ifndef REDLOCK_TEST_SERVER_H
#define REDLOCK_TEST_SERVER_H

/* The ticket of a waiting client, and what the judge wants to know of it. */
struct sim_place {
	char token[RLK_TOKEN_LEN];
	unsigned caller; /* Index of its client. */
	uint32_t name;
	uint8_t part; /* Which of its lock's resources it is for. */
	struct rlk_ticket ticket;
	uint64_t joined_us; /* By the world's time. */
	uint32_t ttl_ms;    /* Of what it wants. */
	bool stray;	    /* It came when its connection had ended. */
	bool shared;	    /* Of a reader. */
	unsigned copies;    /* It stands for this many more tickets of a planted crowd... */
	uint64_t gone_us;   /* ...which is subscribed until then. 0: it is a client's. */
};

#define SIM_PLACES 16

/* One of the readers that share a key. */
struct sim_reader {
	size_t token_len;
	char token[RLK_TOKEN_MAX];
	uint64_t ends_ms; /* By the node's clock. */
};

#define SIM_READERS 12

/* The note that a revocation has deleted a job's record. */
struct sim_deletion {
	char lease_id[RLK_LEASE_ID_LEN];
	uint64_t dies_ms;
};

#define SIM_DELETIONS 4

/* The helper keys of a lock, as bits. */
enum sim_helper {
	SIM_LINE = 1,
	SIM_MARKER = 2,
	SIM_READER_SET = 4,
	SIM_FENCE = 8,
	SIM_HELPERS = 15
};

struct sim_key {
	struct sim_place line[SIM_PLACES]; /* First come first. */
	unsigned places;
	unsigned removed;		     /* Dead tickets, by the current script. */
	uint64_t line_dies_ms, wait_dies_ms; /* And of the key that tells of it. */
	uint64_t due_ms;		     /* The value of that key; 0: it is empty. */
	bool was_notified;		     /* That value has half a millisecond more. */
	bool is_unmarked; /* Other data kept that key from being set, so the waiters poll. */
	size_t name_len, token_len;
	char name[SIM_NAME_MAX];
	char token[RLK_TOKEN_MAX];
	uint64_t dies_ms; /* By the node's clock; 0: no key. */
	bool stray;	  /* Set by a command of a connection that had gone. */
	uint64_t fence;	  /* Highest fencing token of the name; 0: none. Lives on. */
	struct sim_deletion deletions[SIM_DELETIONS];
	unsigned reader_count;
	struct sim_reader readers[SIM_READERS];
	unsigned other_data;	 /* The helper keys in which an application has its data... */
	uint64_t other_until_us; /* ...until it deletes them, by the world's time. */
};

/* A process, up to its next promotion from replica to master. */
struct sim_life {
	unsigned server, process, promotion;
};

#define SIM_LIVES 8

/* The key with ":ran" behind that of the incarnation. */
struct sim_record {
	char run_id[RLK_RUN_ID_MAX];
	uint64_t born_us;
	struct rlk_history history;
};

/* What takes the place of that record after an eviction. */
struct sim_evictions {
	unsigned server, process;
	uint64_t count;
	struct rlk_evictions times;
};

/* The key with ":term" behind that of the incarnation. */
struct sim_term {
	char run_id[RLK_RUN_ID_MAX];
	uint64_t born_us, epoch, since_us;
	bool admitted;
};

/* What a node knows; what of it survives a crash is the crash's business. */
struct sim_data {
	struct sim_key keys[SIM_KEYS_MAX];
	char incarnation[RLK_RUN_ID_MAX]; /* Run id of the process that was born at... */
	uint64_t born_us;
	bool synced;				 /* Every write was, then. */
	struct sim_life first, lives[SIM_LIVES]; /* The last ones are listed, of... */
	unsigned listed, life_count;
	unsigned database; /* In which the list began. */
	struct sim_record record;
	struct sim_evictions evictions;
	uint64_t busy_until_us; /* By the records of its clients, no lease lasts longer; or 0. */
	struct sim_term term;
	struct sim_notices notices;
};

/* What a client was told at its last log-in; number 0: nothing. */
struct sim_seen {
	struct sim_life first, last;
	unsigned number, database;
};

/* What a log-in has found. */
struct sim_log_in {
	bool goes_on;	       /* born has not begun anew. */
	bool is_rewound;       /* The incarnation was deleted, or the data has gone back. */
	uint64_t was_us;       /* born before that; 0: there was none. */
	bool knew_another;     /* The client has logged in to another life here... */
	uint64_t heard_ago_us; /* ...and has last heard from it so long ago. */
};

/* What a process has counted. */
struct sim_statistics {
	uint64_t since_us; /* Its start, by the world's time. */
	unsigned log_ins, resets, replication, flushes, evictions;
	uint64_t commands;
};

/* What a server says of itself. */
struct sim_facts {
	const char *run_id;
	bool synced, loaded_all;
	struct sim_life life;
	unsigned database;
	uint64_t evictions;
	bool was_full;
};

/* An administrator's: how old the node may count as. */
struct sim_word_given {
	uint64_t life_us; /* The longest of a lease. */
	uint64_t age_us;  /* 0: only look. */
};

enum sim_admission { SIM_VOTES, SIM_USED, SIM_NEW, SIM_ADMITTED };

/* The owner to which a node has promised a resource, as the judge remembers it; by the node's
 * clock. */
struct sim_word {
	size_t token_len;
	char token[RLK_TOKEN_MAX];
	bool shared;	    /* To a reader. */
	unsigned since_run; /* Of the server: without a break. */
	uint64_t until_ms;  /* 0: it is none. */
	/* By then what was promised to others is over, of what it had forgotten when it gave this.
	 */
	uint64_t broken_until_us;
	bool in_breach; /* There was such a promise, and the server was replaced or restored. */
	bool revived;	/* It is for a released key that old data has brought back. */
};

/* One writer can make a server forget its promises to all readers. */
#define SIM_WORDS SIM_READERS

struct sim_promise {
	struct sim_word given[SIM_READERS];   /* The last one, or those to readers. */
	struct sim_word forgotten[SIM_WORDS]; /* Promises that the node has forgotten. */
	uint64_t fence;			      /* The highest that it has ever granted. */
};

enum sim_memory { SIM_KEEPS_ALL, SIM_FORGETS_ALL, SIM_FORGETS_SOME };

struct sim_server {
	unsigned index, runs;
	struct sim_group *group; /* NULL: it is independent. */
	unsigned slot, host;
	struct sim_clock clock;
	struct sim_data data, saved; /* saved: what SIM_FORGETS_SOME comes back with. */
	char run_id[RLK_RUN_ID_MAX];
	const char *barred;	     /* Told at log-in: why it must not vote. */
	unsigned process, promotion; /* Which of its processes; 0: it never was a replica. */
	unsigned past_process;	     /* The one before. */
	bool loaded_all;	     /* That was on disk when it started. */
	bool lost_unseen;	     /* No client has logged in since it lost synced data. */
	bool up, paused, durable;
	bool evicts, was_full; /* It can evict keys, and has been at that limit. */
	bool was_erased;       /* It has lost data while its process and its connections stayed. */
	unsigned backups;      /* Each has changed its replication ID. */
	uint64_t used_us;      /* When it last ran a client's command. */
	uint64_t erased_us;    /* It has lost what it granted until then, and kept running; or 0. */
	bool replica;	       /* It takes no writes. */
	bool mute;	       /* No client may subscribe there. */
	bool no_line;	       /* No client may wait in its queue. */
	bool no_scripts;       /* Its users have no right to them. */
	bool no_looks;	       /* Locks work, but the holder cannot be read. */
	bool is_local;	       /* Clients reach it by a loopback address. */
	bool counts_no_wakeups; /* As before Redis 7.2. */
	bool hides_commands;	/* Its statistics count none. */
	uint64_t lag_us;	/* Added to the latency, each way. */
	unsigned error_percent; /* Of commands that are answered with an error. */
	uint64_t failed_us;	/* When it last did so. */
	unsigned had_data;	/* The helper keys in which it has ever had other data. */
	unsigned asked[RLK_OP_TRY + 1];
	uint64_t published;  /* Notifications. */
	uint64_t probed;     /* Empty messages that had a receiver. */
	uint64_t started_us; /* By its clock. */
	struct sim_statistics statistics;
	uint64_t intact_us;	/* By its clock: its start, or the last loss that left a trace. */
	uint64_t replaced_us;	/* When it last lost data without a trace; 0: never. */
	uint64_t stepped_us;	/* When its clock was last set; 0: never. */
	uint64_t taken_over_us; /* When another process last took over its connections, or 0. */
	unsigned wipes, switches;
	uint64_t lost_us;			   /* When it last lost data; 0: never. */
	unsigned lost_run;			   /* Which of its runs ended so. */
	uint64_t vouched_us;			   /* It had lost nothing until then. */
	struct sim_promise promises[SIM_KEYS_MAX]; /* In the order of sim->resources. */
	struct sim_dice dice;
};

#define SIM_PARTS_MAX 3

/* One of several resources. */
struct sim_part {
	size_t len;
	char name[SIM_NAME_MAX];
};

struct sim_command {
	enum rlk_op op;
	size_t name_len, token_len;
	char name[SIM_NAME_MAX];
	char token[RLK_TOKEN_MAX];
	uint32_t ttl_ms, longest_ms;
	uint64_t fence, born_us;
	uint64_t floor_from_us; /* If it is later, the fencing floor counts from this instead. */
	struct rlk_ticket ticket;
	unsigned caller;
	uint32_t hash;
	uint8_t part;			      /* Set by sim_command_part(). */
	unsigned part_count;		      /* 0: it is about the one resource above. */
	struct sim_part parts[SIM_PARTS_MAX]; /* Else these are named, one after the other. */
	bool stray;			      /* It came when its connection had ended. */
	bool shared;			      /* Of a reader. */
	bool is_stale;	      /* The server has lost data since the login or review before it. */
	bool supplied;	      /* The program may use the token again. */
	bool finished, stays; /* As in struct rlk_command. */
};

/* runs.c: let the keys that have the command's token say that its job is done. */
enum rlk_answer_kind sim_run_mark_done(struct sim_server *server,
				       const struct sim_command *command);

/* server_revoke.c */
void sim_revoke_execute(struct sim_server *server, const struct sim_command *command,
			struct rlk_answer *answer);
/* Is the command about a job's record that a revocation has deleted? */
bool sim_revoke_has_deleted(struct sim_server *server, const struct sim_command *command);
/* Does the key have the mark of the lease with this token, or of all readers? */
bool sim_key_is_mark_of(const struct sim_key *key, const char *token, size_t len, bool shared);

/* server_set.c: set the key, if it may be. */
void sim_server_set(struct sim_server *server, struct sim_key *key,
		    const struct sim_command *command, struct rlk_answer *answer);
/* RLK_SCRIPT_FENCED. @keys has one key for each resource of the command. */
void sim_server_set_fenced(const struct sim_server *server, struct sim_key *const *keys,
			   const struct sim_command *command, struct rlk_answer *answer);

/* server_native.c: without scripts. */
void sim_native_execute(const struct sim_server *server, struct sim_key *key,
			const struct sim_command *command, struct rlk_answer *answer);

/* server_other_data.c: an application's data under the names of helper keys. */
/* Put data into those of @helpers that do not exist, until then. Returns those. */
unsigned sim_plant_data(unsigned node, const char *resource, unsigned helpers, uint64_t until_us);
bool sim_key_has_data(const struct sim_key *key, enum sim_helper helper);
/* Fails if @command has written to a key with such data. */
void sim_judge_data(const struct sim_server *server, const struct sim_key *key,
		    const struct sim_command *command);
/* Fails unless other data can be the reason why @lock was refused. */
struct sim_lock;
void sim_judge_data_told(const struct sim_lock *lock);

/* server_several.c: commands for several resources. */
void sim_several_execute(struct sim_server *server, const struct sim_command *command,
			 struct rlk_answer *answer);
/* The same command for the @part-th of its resources alone: in @one, or as it is if it has no more.
 */
const struct sim_command *sim_command_part(const struct sim_command *command, unsigned part,
					   struct sim_command *one);
/* How many resources is it about? */
unsigned sim_command_parts(const struct sim_command *command);

/* server_queue.c: the queue for a key. */
void sim_line_leave(struct sim_key *key, const char *token);
/* Reserve the key for the first waiting client that is subscribed. Returns whether there was
 * one. */
bool sim_line_pass(struct sim_server *server, struct sim_key *key,
		   const struct sim_command *command);
bool sim_line_has(const struct sim_key *key, const char *token);
unsigned sim_line_length(const struct sim_key *key);
/* @count clients join the queue on every node, and die together at @gone_us. */
void sim_line_plant(const char *name, unsigned count, bool shared, uint64_t gone_us);
/* The same on one node, for clients that began to wait at @since_us by the nodes' clocks. */
void sim_line_plant_at(struct sim_server *server, struct sim_key *key, uint64_t since_us,
		       unsigned count, bool shared, uint64_t gone_us);
/* The first ticket, or NULL. With @verify, a writer there is notified of when the key expires, and
 * is dropped if it is not subscribed. */
const struct sim_place *sim_line_first(const struct sim_server *server, struct sim_key *key,
				       bool verify);
/* Reserve the key for all readers in the queue, and notify those that have not sent @command. */
void sim_line_call_readers(const struct sim_server *server, struct sim_key *key,
			   const struct sim_command *command);
/* Empty the marker, and let it expire with the queue. */
void sim_line_reset_marker(struct sim_key *key);
/* Call after each command: the marker does not outlive the queue. */
void sim_line_update_marker(struct sim_key *key);
/* As sim_line_pass(), for a release. */
bool sim_line_release(struct sim_server *server, struct sim_key *key,
		      const struct sim_command *command);
void sim_line_join(struct sim_server *server, struct sim_key *key,
		   const struct sim_command *command, struct rlk_answer *answer);
uint64_t sim_server_left_ms(const struct sim_server *server, const struct sim_key *key);

/* server_shared.c: readers. */
void sim_shared_set(struct sim_server *server, struct sim_key *key,
		    const struct sim_command *command, struct rlk_answer *answer);
void sim_shared_extend(const struct sim_server *server, struct sim_key *key,
		       const struct sim_command *command, struct rlk_answer *answer);
void sim_shared_release(struct sim_server *server, struct sim_key *key,
			const struct sim_command *command, struct rlk_answer *answer);
/* Add a reader for at least @ms. Returns false if there is no room. */
bool sim_shared_add(const struct sim_server *server, struct sim_key *key, const char *token,
		    size_t len, uint32_t ms);
bool sim_key_is_shared(const struct sim_key *key);
/* Until when it is that one's, alone or with others, by the node's clock; 0: not at all. */
uint64_t sim_key_until_ms(const struct sim_key *key, const char *token, size_t len);

/* server.c */
struct sim_key *sim_key_find_or_make(struct sim_server *server, const char *name, size_t len);
bool sim_key_is(const struct sim_key *key, const char *token, size_t len);
void sim_key_set(const struct sim_server *server, struct sim_key *key, const char *token,
		 size_t len, uint32_t ttl_ms);
const char *sim_op_name(enum rlk_op op);
void sim_server_init(unsigned index);
/* A run id that it never had before. */
void sim_server_name_process(struct sim_server *server);
/* The run id that it had before, after a promotion. */
void sim_server_name_past_process(struct sim_server *server);
void sim_server_execute(struct sim_server *server, const struct sim_command *command,
			struct rlk_answer *answer);
/* The command has set what it is about: on a connection that had gone? */
void sim_server_note_stray(struct sim_server *server, const struct sim_command *command);
/* Does the live key that the command is about carry its token? */
bool sim_server_has(struct sim_server *server, const struct sim_command *command);
bool sim_server_durable(const struct sim_server *server);
/* The live key, or NULL. */
const struct sim_key *sim_key(unsigned node, const char *resource);
/* On how many nodes does the live key carry this token? */
unsigned sim_keys_with(const char *resource, const char *token, size_t token_len);
/* Put a key without a TTL there. A key that lasts longer than any TTL stands for that. */
void sim_plant_endless(unsigned node, const char *resource);
/* Make an answer about such a key say so. */
void sim_report_endless(struct rlk_answer *answer);
/* Put another owner's key there. */
void sim_plant(unsigned node, const char *resource, const char *token, uint32_t ttl_ms);

/* server_restart_guard.c: since when has it been remembering? */
/* Sets the times and the history in @enrolment. */
void sim_server_enrol(struct sim_server *server, struct sim_seen *seen, uint64_t heard_ago_us,
		      struct rlk_enrolment *enrolment);
bool sim_may_vouch(unsigned new);
struct sim_facts sim_server_facts(const struct sim_server *server);
/* @facts: what the server said of itself at the log-in, which may be long ago. */
enum sim_admission sim_server_admit(struct sim_server *server, const struct sim_facts *facts,
				    struct sim_seen *seen, const struct sim_word_given *word);
/* Returns false if born has begun anew. */
bool sim_data_enrol(struct sim_data *data, const struct sim_facts *facts, struct sim_seen *seen,
		    uint64_t now_us);
/* It does so from now on, and clients know. */
void sim_sync_writes(unsigned node);
enum sim_admission sim_data_admit(struct sim_data *data, const struct sim_facts *facts,
				  struct sim_seen *seen, const struct sim_word_given *word,
				  uint64_t now_us);

/* server_history.c: nodes that look old. */
/* The process has started @ago_us ago. */
void sim_statistics_begin(struct sim_server *server, uint64_t ago_us);
struct rlk_history sim_server_history(struct sim_server *server, const struct sim_log_in *log_in);
/* It has run for long, and no client has logged in yet. */
void sim_never_used(unsigned node);
/* A server that has run for @age_us takes its address, and its connections break. */
void sim_replace(unsigned node, enum sim_memory memory, uint64_t age_us);
/* The same, where that server was a replica, and only its statistics still show it. */
void sim_replace_by_replica(unsigned node, enum sim_memory memory, uint64_t age_us);
/* It restarts, and its clock is set right at once. */
void sim_restart_with_clock_behind(unsigned node, enum sim_memory memory, uint64_t by_us);
/* A server that has been in use for long takes its address. With @back, that is the one from before
 * the last switch, if there was one. */
void sim_switch(unsigned node, bool back);
enum sim_wipe {
	SIM_FLUSH,
	SIM_FLUSH_AND_RESET, /* Of its statistics. */
	SIM_EVICTION,
	SIM_DELETION, /* Of the locks and the incarnation, by hand. */
	SIM_WIPES
};
/* It loses all locks, while no client is connected. */
void sim_wipe(unsigned node, enum sim_wipe how);

/* server_erasure.c: no connection breaks. */
struct rlk_reading sim_server_reading(const struct sim_server *server);
/* Call for every command of a client, and after its login. */
void sim_server_note_client(struct sim_server *server);
/* Does the count of evictions differ from the recorded one? */
bool sim_data_has_evicted(const struct sim_data *data, const struct sim_facts *facts);
/* @goes_on: born has not begun anew. */
struct rlk_evictions sim_data_note_evictions(struct sim_data *data, const struct sim_facts *facts,
					     bool goes_on, uint64_t now_us);
void sim_flush(unsigned node);
/* It gets the data of another database that clients have used. With @was_here, they did so under
 * this database's number, before an earlier swap. */
void sim_swap(unsigned node, bool was_here);
/* @what is a set of these. Without any, it evicts only the keys of other programs. */
enum { SIM_EVICTS_LOCKS = 1, SIM_EVICTS_FENCES = 2, SIM_EVICTS_RECORDS = 4 };
void sim_evict(unsigned node, unsigned what);
void sim_reset_statistics(unsigned node);
void sim_back_up(unsigned node);

/* server_lifecycle.c */
/* The process goes on, without its data and its connections. */
void sim_lose_data(unsigned node);
void sim_end_connections(unsigned node, bool quietly);
void sim_save(unsigned node);
/* Crash. Connections end at once; @quietly: without a word to the other side. */
void sim_stop(unsigned node, enum sim_memory memory, bool quietly);
void sim_start(unsigned node);
/* Another process takes its place, and no connection breaks. */
void sim_take_over(unsigned node, enum sim_memory memory);
/* And back: that one has copied the data meanwhile, and is a master again. */
void sim_hand_back(unsigned node, enum sim_memory memory);
/* Does the command write, which a replica refuses? */
bool sim_server_writes(struct sim_server *server, const struct sim_command *command);
/* It is a replica from now on. No connection breaks. */
void sim_demote(unsigned node);
/* It is a master again, with what it has copied meanwhile. No connection breaks. */
void sim_promote(unsigned node, enum sim_memory memory);
/* The same, as docs/operations.md has it: its connections are closed first. */
void sim_promote_anew(unsigned node, enum sim_memory memory);
void sim_pause(unsigned node);
/* Set the node's clock. */
void sim_set_clock(unsigned node, int64_t by_us);
void sim_resume(unsigned node);

#endif
