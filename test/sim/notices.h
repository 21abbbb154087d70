/* notices.h - the notices on a server, and a client's view of them. For sim.h. */
#ifndef REDLOCK_TEST_NOTICES_H
#define REDLOCK_TEST_NOTICES_H

#define SIM_NOTICES 20

struct sim_notice {
	uint64_t until_us; /* By the server's clock; 0: the entry is free. */
	/* The client's profile. Its lists are sets of addresses. */
	uint8_t lists[RLK_LISTS_MAX];
	uint32_t max_ttl_ms;
	uint32_t ttl_ms;
	uint16_t client;
	bool is_bound;
};

struct sim_notices {
	struct sim_notice at[SIM_NOTICES];
};

/* What an exchange has read. */
struct sim_notices_read {
	struct sim_notices notices;
	uint64_t server_us, received_us;
};

struct sim_conn;
struct sim_message;
struct sim_server;

/* The core's port. */
bool sim_notices_exchange(void *world, unsigned node, const struct rlk_own_notice *notice);
void sim_notices_arrive_at_server(struct sim_conn *conn, struct sim_server *server,
				  const struct sim_message *asked);
void sim_notices_arrive_at_client(struct sim_conn *conn, const struct sim_message *message);
/* Tell the core of its neighbors. Call when the client's lists have changed. */
void sim_notices_compare(struct sim_client *client);
/* Returns the kind of notice that a client with unchanged lists has on the server. */
enum rlk_notice_kind sim_notice_of(const struct sim_client *client, unsigned server);

#endif
