/* erasure.h - the guard for a server that has lost data while it kept running. */
#ifndef RLK_ERASURE_H
#define RLK_ERASURE_H

#include "../ports.h"

struct rlk_enrolment;
struct rlk_node;

enum rlk_erased {
	RLK_ERASED_BY_FLUSH,
	RLK_ERASED_BY_EVICTION,
	RLK_ERASED_AS_REPLICA,
	RLK_ERASED_UNCOUNTED
};

/* What a login learns about evictions. The times are on the server's clock, or 0. */
struct rlk_evictions {
	uint64_t noticed_us; /* When a client last found that the count had changed. */
	uint64_t harmful_us; /* The same, but while a lease may have been valid. */
	bool unrecorded;     /* The server cannot store those times, so each login has new ones. */
	bool was_full;	     /* Its memory has been at a limit above which it evicts keys. */
};

/* What a client remembers across connections to the same server. */
struct rlk_erasure {
	uint64_t process, born_us, count; /* Of the last login or review. */
	struct rlk_evictions evictions;
	uint64_t seen_us;  /* The server's clock at a loss that only this client has seen, or 0. */
	uint64_t until_us; /* The end of the guard, on our clock, or 0. */
	uint64_t restart_until_us; /* The end of the guard that its login has found. */
	enum rlk_erased cause;
};

/* What a review has found to be different. */
struct rlk_changes {
	uint64_t since_us; /* Nothing had changed by then, on our clock. */
	bool born;
	bool master; /* It has been a replica, or may be another process. */
	bool evictions;
	bool statistics; /* They were reset. */
};

/* Call after rlk_guard_set(), at every login. */
void rlk_erasure_logged_in(struct rlk_node *node, const struct rlk_enrolment *enrolment,
			   uint64_t now_us);
/* Call when a review has found the process of the login. Starts a guard if data was lost. */
void rlk_erasure_reviewed(struct rlk_node *node, const struct rlk_enrolment *enrolment,
			  const struct rlk_changes *changes, uint64_t now_us);

#endif
