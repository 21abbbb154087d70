/* judge_proof.h - the facts by which the steps of the proof are judged. For sim.h.
 *
 * A broken rule seldom gives two holders, because a rival has to profit from it at that moment. So
 * these judges note what the world has shown to each client, and require that it proves what the
 * client believes. Times are the world's, unless they are said to be a client's. */
#ifndef REDLOCK_TEST_JUDGE_PROOF_H
#define REDLOCK_TEST_JUDGE_PROOF_H

/* ---- judge_guard.c: from when the server of a connection may vote ---------------------------- */

struct sim_standing {
	uint64_t login_us;
	uint64_t early_us, ordinary_us;
	uint64_t switch_us;   /* The part of the guard that no admission ends. */
	uint64_t alone_us;    /* Until then, a former master may be trusted. */
	uint64_t fence_floor; /* A former master may have granted this fencing token. */
};

/* What a client found at its last login to an address. */
struct sim_acquaintance {
	uint64_t login_us; /* 0: there was none. */
	uint64_t left_us;  /* When it let go of that connection; 0: it still has it. */
	unsigned server;
	bool is_detour; /* The last login, which may have found a replica, reached another address's
			   server. */
	uint64_t born_us;
	uint64_t erased_us; /* The server's clock when a review last found that it had lost data. */
	uint64_t changed_us; /* When it last found another server, or other data. */
};

/* The server has run the login. */
void sim_guard_enrolled(struct sim_conn *conn, const struct rlk_enrolment *enrolment);
/* The core has got its result. */
void sim_guard_logged_in(const struct sim_conn *conn, const struct rlk_enrolment *enrolment);
/* The server has run a review. Returns the standing that the connection has if it stays. */
struct sim_standing sim_guard_reviewing(struct sim_conn *conn,
					const struct rlk_enrolment *enrolment);
/* The core has got that result, and has kept the connection. */
void sim_guard_reviewed(struct sim_conn *conn, const struct sim_message *message,
			uint64_t guard_was_until_us);
/* The core has got the result of a recheck. */
void sim_guard_rechecked(struct sim_conn *conn);
/* The client lets go of a connection. */
void sim_guard_closed(const struct sim_conn *conn);
/* Has an address of the client led to another address's server since then? */
bool sim_was_astray(const struct sim_client *client, uint64_t since_us);

/* ---- judge_groups.c: whom the witnesses have named ------------------------------------------- */

/* Call whenever an epoch begins, or a witness hears of one. */
void sim_groups_changed(struct sim_group *group);
/* Since when no other master than that of @epoch can be confirmed; 0: none ever could. */
uint64_t sim_groups_reign_us(const struct sim_group *group, uint64_t epoch);
/* A client reads an answer. */
void sim_groups_testified(struct sim_client *client, struct sim_group_link *link, unsigned machine,
			  const struct sim_testimony *said);
void sim_groups_term_written(const struct sim_conn *conn, const struct sim_term *was);
void sim_groups_turn(const struct sim_client *client);

/* ---- judge_votes.c: which grants a client has read ------------------------------------------- */

/* What a lease rests on. */
struct sim_basis {
	struct rlk_lists lists; /* Of places. */
	uint32_t servers;	/* Those whose grants last as long as the lease. */
};

#define SIM_LISTS_KEPT 8

/* Lists of places that a client has had, until that time on its clock. */
struct sim_past_lists {
	struct rlk_lists lists;
	uint64_t until_us;
};

/* The client uses these lists of places from now on. */
void sim_votes_lists(struct sim_client *client, const struct rlk_lists *lists);
void sim_votes_answered(const struct sim_conn *conn, const struct sim_message *message);
/* A review has ended. If it found an admission, that also covers the grants that it held back. */
void sim_votes_reviewed(const struct sim_conn *conn, const struct sim_standing *standing);
void sim_votes_release(const struct sim_conn *conn, const struct rlk_command *command);
/* The client lets go of a connection. Call before the core ends its requests. */
void sim_votes_closed(const struct sim_conn *conn);
/* The lock claims a lease until that time on its client's clock. Sets its basis. */
void sim_votes_prove(struct sim_lock *lock, uint64_t until_us);
/* The lock sends an extension. If it is still acquiring, the lease that it extends is proved. */
void sim_votes_extends(struct sim_lock *lock);
void sim_votes_free(struct sim_client *client);
/* Are these places a majority of each list? */
bool sim_is_quorum(const struct rlk_lists *lists, uint32_t places);
/* The places whose server this is, or can become in a failover. */
uint32_t sim_places_of(const struct sim_server *server);

/* The part of @ttl_ms that a client may rely on. This repeats the manual's formula, so that a
 * mistake in the core's does not affect the judge. */
uint64_t sim_validity_us(const struct sim_client *client, uint32_t ttl_ms);

#endif
