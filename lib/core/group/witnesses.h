/* witnesses.h - the servers that report a group's master, and the tally of their answers. */
#ifndef RLK_WITNESSES_H
#define RLK_WITNESSES_H

#include "../../util/address.h"
#include "../base/hash.h"
#include "../lists.h"
#include "../node/node.h"

/* A witness has one entry for its address in the URL, and one for the address that it announces.
 * The rest is for addresses that are out of date. */
#define RLK_WITNESSES_MAX (3 * RLK_GROUP_MAX)
#define RLK_WITNESS_ID_MAX 41

/* A server, as a witness describes it. */
struct rlk_member {
	char id[RLK_WITNESS_ID_MAX];
	struct rlk_address address;
	/* The host to try second, if a Cluster announces both a name and an IP address. */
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
	/* The IDs of the first few failed witnesses, for messages. Some of them have no address,
	 * and therefore no struct rlk_witness. */
	char down_ids[8][RLK_WITNESS_ID_MAX];
};

/* What identifies a group: some of its witnesses, and the master of its first voter. */
struct rlk_roster {
	struct rlk_master master;
	unsigned count;
	uint64_t ids[RLK_GROUP_MAX]; /* Digests of the witnesses' IDs. */
};

struct rlk_witness {
	/* A listed witness has the ID of its last answer. Any other has the ID that was announced
	 * with its address, and must answer with it. */
	struct rlk_member member;
	bool listed;		     /* Its address is in the URL. */
	bool stranger;		     /* Its last answer came from another group (strangers.c). */
	bool busy;		     /* It was asked, and has not answered yet. */
	bool in_use;		     /* The driver may have a connection to it. */
	unsigned failures;	     /* The number of failures since its last answer. */
	struct rlk_node_error error; /* The most recent failure. */
	uint64_t asked_us;	     /* When it was last asked, or RLK_NEVER. */
	uint64_t deadline_us;	     /* When the pending request times out. */
	struct rlk_testimony said;   /* Its last answer; all zero if there is none. */
	uint64_t vouches_until_us;   /* That answer counts until then. */
	/* The sequence numbers of that answer, and of the last answer in which another witness
	 * named this one. */
	uint64_t answer, named;
	/* The group according to the last answer at this address. Its own ID comes first. */
	struct rlk_roster roster;
};

struct rlk_witnesses {
	struct rlk_core *core;
	size_t size;	   /* The size of one entry, including the driver's members. */
	unsigned fewest;   /* The lower bound of total. */
	unsigned reported; /* The highest reported total that still applies. */
	unsigned total;	   /* A master needs a majority of this many witnesses. */
	uint64_t answers;  /* The number of answers so far. */
	unsigned count;
	struct rlk_witness *at[RLK_WITNESSES_MAX];

	/* These members are maintained by strangers.c. */
	struct rlk_roster own; /* The client's group. */
	bool settled;	       /* That group has confirmed a master. */
	bool disputed;	       /* The URL may stand for another group, so no master is confirmed. */
	uint64_t changed_us;   /* When the client switched from another group, or 0. */
};

/* The master that most witnesses currently name. */
struct rlk_tally {
	const struct rlk_master *master; /* NULL if none is named. Valid until the next change. */
	unsigned agree;
	uint64_t trusted_until_us; /* 0 unless a majority agrees. */
};

/* Returns the digest of a witness's ID or of a run_id, or 0 if the ID is empty. */
static inline uint64_t rlk_id_digest(const char *id, size_t len)
{
	return len > 0 ? rlk_hash(1, id, len) : 0;
}

bool rlk_address_same(const struct rlk_address *a, const struct rlk_address *b);
/* Returns true if @a and @b are the same server, regardless of their epochs. */
bool rlk_server_same(const struct rlk_master *a, const struct rlk_master *b);
bool rlk_master_same(const struct rlk_master *a, const struct rlk_master *b);
/* Returns true if a Sentinel's answer could stand for any server, and so does not count. */
bool rlk_master_is_vague(const struct rlk_master *master);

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

/* Replaces the addresses from the URL. If out of memory, keeps the old ones and returns false. */
bool rlk_witnesses_list(struct rlk_witnesses *all, const struct rlk_address *addresses,
			unsigned count);
/* Records an answer, which names the @count @others. Returns false if the answer is ignored,
 * because it is from another server than the one that was announced at this address. */
bool rlk_witnesses_note(struct rlk_witnesses *all, struct rlk_witness *witness,
			const struct rlk_testimony *said, const struct rlk_member *others,
			unsigned count);
/* Adds entries for the @count @others that a witness of the client's group has named. */
void rlk_witnesses_adopt(struct rlk_witnesses *all, const struct rlk_member *others,
			 unsigned count);
struct rlk_tally rlk_witnesses_tally(const struct rlk_witnesses *all, unsigned voter,
				     uint64_t now_us);
/* Returns true if @master itself reports a later epoch for this voter. That is possible only in a
 * Cluster, where the master is also a witness. */
bool rlk_master_has_moved_on(const struct rlk_witnesses *all, const struct rlk_master *master,
			     unsigned voter, uint64_t now_us);
/* Updates the total, and forgets the answers of witnesses that an administrator has removed.
 * Returns an entry that is no longer needed, for rlk_witnesses_remove(), or NULL. */
struct rlk_witness *rlk_witnesses_review(struct rlk_witnesses *all, uint64_t now_us);
void rlk_witnesses_remove(struct rlk_witnesses *all, struct rlk_witness *witness);
/* Returns true if this witness already answers at another address, and need not be asked. */
bool rlk_witness_is_alias(const struct rlk_witnesses *all, const struct rlk_witness *witness);

/* Returns true if the witness has named a master or another server, which a spare does not. */
static inline bool rlk_witness_has_group(const struct rlk_witness *witness)
{
	return witness->roster.count > (witness->roster.master.server.address.port != 0 ? 0U : 1U);
}

/* Returns true if the last completed request to the witness was answered. */
static inline bool rlk_witness_answers(const struct rlk_witness *witness)
{
	return witness->said.total != 0 && witness->failures == 0;
}

#endif
