/* workload.h - the parameters of a measurement, and the workloads that keep cycles in flight. */
#ifndef BENCH_WORKLOAD_H
#define BENCH_WORKLOAD_H

#include <redlock/redlock.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "timed_run.h"

#define NODES_MAX REDLOCK_NODES_MAX
#define IN_FLIGHT_MAX 100000
#define RATE_MAX 1000000 /* An hour of it fits into one bucket of a histogram. */
#define PROCESSES_MAX 128
#define WAITERS_MAX 512
#define ACCOUNTS_MAX PROCESSES_MAX /* A ring has a process for each. */
#define NAMES_MAX 8
#define WHY_MAX 256

/* Names of the resources; all of one length, and the contenders never meet. */
#define RESOURCE_NAME_FORMAT "bench:%c:%07u"
#define RESOURCE_NAME_MAX 24
#define NAME_BYTES_MAX 400

/* Which accounts a waiter requests. */
enum pattern {
	PATTERN_RANDOM, /* Others each time. */
	PATTERN_RING,	/* Waiter n: account n and those that follow it. */
	PATTERN_BESIDE	/* The first waiter as in the ring; each other one only account n. */
};

/* What a cycle of the library does. */
enum step {
	STEP_LOCK,  /* Acquires and releases. */
	STEP_PEEK,  /* Finds that a lock is free. */
	STEP_EXTEND /* Extends a lease that was acquired beforehand. */
};

/* Who else wants the locks of the cycles. */
enum rivals {
	RIVALS_NONE,
	RIVALS_IN_CLIENT,   /* There is one more caller, and all want the same lock. */
	RIVALS_OTHER_CLIENT /* For each caller, one of a second client wants the same lock. */
};

struct plan {
	const char *const *urls; /* As for redlock_client_new(). They may contain passwords. */
	size_t node_count;	 /* Length of urls, including the "|" between two lists. */
	const struct redlock_options *settings; /* Key format, credentials and TLS files. */
	uint32_t absent;			/* So many nodes are unavailable from the start. */
	uint32_t ttl_ms;
	uint32_t node_timeout_ms;
	uint32_t in_flight;
	uint32_t rate;	 /* Cycles to start per second; 0: a closed loop. See timed_run.h. */
	uint32_t others; /* Other locks of the client, for those contenders that have them. */
	uint32_t warmup; /* Cycles before the clock starts; each in flight has two at least. */
	uint32_t cycles; /* 0: by time. */
	uint32_t ms;
	uint32_t silent;      /* So many nodes do not answer meanwhile. */
	uint32_t interval_ms; /* Tell the slowest cycle of each; 0: do not. */
	uint32_t settle_us;   /* See epoll_delay.h. All is done in one process then. */
	/* Of those that all want one resource. */
	uint32_t processes;
	uint32_t waiters; /* In all processes together. */
	uint32_t hold_ms;
	uint32_t think_min_ms; /* After a release, before it wants the lock again. */
	uint32_t think_max_ms;
	uint32_t ramp_ms; /* How long they compete before the measurement begins. */
	/* The kind of lock that the library's cycles and waiters use. */
	uint32_t permits;     /* 0: the resource is a lock, not a semaphore. */
	uint32_t fence;	      /* 1: the lock has fencing tokens. */
	uint32_t readers;     /* This many of the locks are readers. */
	uint32_t shared;      /* 1: all of them are. */
	uint32_t extra_names; /* Each lock also covers this many other resources. */
	uint32_t name_bytes;  /* Names are padded to this length. */
	uint32_t fixed;	      /* 1: leases are not renewed. */
	uint32_t step;
	uint32_t rivals;
	/* The servers, which decide what the check behind the votes consists of. */
	uint32_t durable; /* 1: they sync every write. */
	uint32_t major;	  /* Their major version. */
	/* Of those that want some of several accounts. */
	uint32_t accounts; /* 0: there is only the one resource. */
	uint32_t names;	   /* Accounts per request. */
	uint32_t pattern;
	uint32_t sorted; /* 1: a lock for each name, instead of one for all. For PATTERN_RANDOM. */
};

/* How one contender is opened, put under load and closed. open() returns NULL with the reason in
 * @why. */
struct workload {
	const char *name;
	int kind; /* Passed to open(). */
	void *(*open)(int kind, const struct plan *plan, char *why, size_t why_len);
	void (*run)(void *self, struct run *run);
	void (*close)(void *self);
};

/* Bare sockets. A cycle is SET NX PX to all nodes, decided at the vote that makes a quorum, and
 * EVALSHA of what the library's release does when no client waits, decided likewise. With the
 * restart guard, each write of votes ends with the library's check, and they count after its reply.
 */
extern const struct workload workload_baseline;

/* The same without the check. */
extern const struct workload workload_unchecked;

/* The same sockets; a cycle is a PING to all, decided at the reply that makes a quorum. */
extern const struct workload workload_ping;

/* The library's asynchronous API. */
extern const struct workload workload_library;

/* The blocking API, with a thread for each cycle in flight. It only counts the cycles. */
extern const struct workload workload_blocking;

/* Each acquire waits until it is granted, whatever happens to the nodes. */
extern const struct workload workload_library_patient;

/* The client holds many other locks meanwhile; or as many wait for another client. */
extern const struct workload workload_library_held;
extern const struct workload workload_library_waiting;

/* They wait, and the client does nothing else. */
extern const struct workload workload_library_idle;

#endif
