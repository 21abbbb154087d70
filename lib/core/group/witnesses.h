/* witnesses.h - the servers that say which master a group has, and what a majority of them says. */
#ifndef RLK_WITNESSES_H
#define RLK_WITNESSES_H

#include "../hash.h"
#include "../lists.h"
#include "../node.h"

/* The largest group: the number of Sentinels, or of a Cluster's masters and replicas. */
#define RLK_GROUP_MAX 64
/* A witness has one entry for its address in the URL, and one for the address that it announces.
 * The rest is for addresses that are out of date. */
#define RLK_WITNESSES_MAX (3 * RLK_GROUP_MAX)
/* A Cluster can supply this many nodes, each with its own slot. */
#define RLK_VOTERS_MAX 3
#define RLK_HOST_MAX 256
#define RLK_WITNESS_ID_MAX 41

struct rlk_address {
	char host[RLK_HOST_MAX];
	unsigned port; /* 0: there is no address. */
};

/* A server, as a witness describes it. */
struct rlk_member {
	char id[RLK_WITNESS_ID_MAX];
	struct rlk_address address;
	/* If a Cluster announces both a name and an IP address: the one to try second. */
	char other_host[RLK_HOST_MAX];
	bool down; /* The witness considers it to have failed. */
};

/* A Cluster identifies a master by its ID. Sentinels leave that empty, and identify it by its
 * address. Without an address, there is no master. */
struct rlk_master {
	struct rlk_member server;
	uint64_t epoch;
	uint64_t process; /* The digest of the run_id that a Sentinel reports, or 0. */
};

/* One answer of a witness. */
struct rlk_testimony {
	char id[RLK_WITNESS_ID_MAX];
	unsigned total; /* The number of witnesses that it knows, including itself. */
	unsigned down;	/* How many of those it considers to have failed. */
	struct rlk_master masters[RLK_VOTERS_MAX];
	/* The first of those that are down, for messages. Some have no address, and so no entry. */
	char down_ids[8][RLK_WITNESS_ID_MAX];
};

/* What identifies a group: some of its witnesses, and the master of its first voter. */
struct rlk_roster {
	struct rlk_master master;
	unsigned count;
	uint64_t ids[RLK_GROUP_MAX]; /* Digests. */
};

struct rlk_witness {
	/* A listed witness has the ID of its last answer. Any other has the ID that was announced
	 * with its address, and must answer with it. */
	struct rlk_member member;
	bool listed;		     /* Its address is in the URL. */
	bool stranger;		     /* Its last answer was of another group: see strangers.c. */
	bool busy;		     /* It was asked, and has not answered yet. */
	bool in_use;		     /* The driver may have a connection to it. */
	unsigned failures;	     /* Since its last answer. */
	struct rlk_node_error error; /* The last of those. */
	uint64_t asked_us;	     /* The start of the last question, or RLK_NEVER. */
	uint64_t deadline_us;	     /* While it is busy. */
	struct rlk_testimony said;   /* Its last answer; all zero if there is none. */
	uint64_t vouches_until_us;   /* That answer counts until then. */
	/* The numbers of that answer, and of the last answer in which another witness named it. */
	uint64_t answer, named;
	struct rlk_roster roster; /* In the last answer at this address. Its own ID is the first. */
};

struct rlk_witnesses {
	struct rlk_cluster *cluster;
	size_t size;	   /* Of one entry, which the driver extends. */
	unsigned fewest;   /* The total is never below this. */
	unsigned reported; /* The highest total that still stands. */
	unsigned total;	   /* The number of which a master needs a majority. */
	uint64_t answers;  /* The number of answers so far. */
	unsigned count;
	struct rlk_witness *at[RLK_WITNESSES_MAX];

	/* strangers.c */
	struct rlk_roster own; /* The client's group. */
	bool settled;	       /* That group has confirmed a master. */
	bool disputed;	       /* The URL may stand for another group, so no master is confirmed. */
	uint64_t changed_us;   /* When the client came from another group, or 0. */
};

/* The master that most witnesses currently name. */
struct rlk_tally {
	const struct rlk_master *master; /* NULL: they name none. Lent until the next change. */
	unsigned agree;
	uint64_t trusted_until_us; /* 0 unless they are a majority. */
};

/* The digest of a witness's ID or of a run_id. It is 0 for an empty one. */
static inline uint64_t rlk_id_digest(const char *id, size_t len)
{
	return len > 0 ? rlk_hash(1, id, len) : 0;
}

bool rlk_address_same(const struct rlk_address *a, const struct rlk_address *b);
/* Is it the same server, whatever the epochs? */
bool rlk_server_same(const struct rlk_master *a, const struct rlk_master *b);
bool rlk_master_same(const struct rlk_master *a, const struct rlk_master *b);

static inline void rlk_roster_add(struct rlk_roster *roster, uint64_t id)
{
	if (roster->count < RLK_GROUP_MAX) {
		roster->ids[roster->count++] = id;
	}
}

static inline unsigned rlk_witnesses_needed(const struct rlk_witnesses *all)
{
	return rlk_quorum(all->total);
}

/* Replaces the addresses from the URL. Returns false, and keeps the old ones, without memory. */
bool rlk_witnesses_list(struct rlk_witnesses *all, const struct rlk_address *addresses,
			unsigned count);
/* Records an answer, which names the @count @others. Returns false if the answer is ignored,
 * because it is from another server than the one that was announced at this address. */
bool rlk_witnesses_note(struct rlk_witnesses *all, struct rlk_witness *witness,
			const struct rlk_testimony *said, const struct rlk_member *others,
			unsigned count);
/* That answer was of the client's group: its @count @others are to be asked too. */
void rlk_witnesses_adopt(struct rlk_witnesses *all, const struct rlk_member *others,
			 unsigned count);
struct rlk_tally rlk_witnesses_tally(const struct rlk_witnesses *all, unsigned voter,
				     uint64_t now_us);
/* Does @master itself report a later epoch for this voter? Only a Cluster's master is a witness. */
bool rlk_master_has_moved_on(const struct rlk_witnesses *all, const struct rlk_master *master,
			     unsigned voter, uint64_t now_us);
/* Updates the total, and forgets the answers of witnesses that an administrator has removed.
 * Returns an entry that is no longer needed, for rlk_witnesses_remove(), or NULL. */
struct rlk_witness *rlk_witnesses_review(struct rlk_witnesses *all, uint64_t now_us);
void rlk_witnesses_remove(struct rlk_witnesses *all, struct rlk_witness *witness);
/* Is this a second address of a witness that answers elsewhere? Then it need not be asked. */
bool rlk_witness_is_alias(const struct rlk_witnesses *all, const struct rlk_witness *witness);

/* Has it answered, and not as a spare server, which knows neither a master nor other servers? */
static inline bool rlk_witness_has_group(const struct rlk_witness *witness)
{
	return witness->roster.count > (witness->roster.master.server.address.port != 0 ? 0U : 1U);
}

/* Has it answered the last question that is over? */
static inline bool rlk_witness_answers(const struct rlk_witness *witness)
{
	return witness->said.total != 0 && witness->failures == 0;
}

#endif
