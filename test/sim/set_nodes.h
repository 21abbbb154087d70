/* set_nodes.h - clients that change their lists of nodes while they run. For sim.h. */
#ifndef REDLOCK_TEST_SET_NODES_H
#define REDLOCK_TEST_SET_NODES_H

/* Lists, as sets of servers. */
struct rlk_lists sim_lists(uint32_t first, uint32_t second);
/* A new client gets the lists of the world. */
void sim_move_begin(struct sim_client *client);
void sim_client_start(struct sim_client *client);
/* Begin to change the lists. False: they do not fit to the present ones, or it is closed. */
bool sim_move(struct sim_client *client, uint32_t first, uint32_t second);
/* The same, by the client's own numbers of nodes that it has. */
void sim_move_nodes(struct sim_client *client, const struct rlk_lists *lists);
/* It has another node, in no list yet. Returns its number. */
unsigned sim_add_node(struct sim_client *client, unsigned server);
/* Has the node left, or has another got its place less than a TTL ago? The client has forgotten the
 * keys that late commands set there; they expire by themselves. */
bool sim_node_has_left(const struct sim_client *client, unsigned node);
/* Are the new nodes ready? Called when the loop turns. */
void sim_move_look(struct sim_client *client);
/* The lists of servers that these lists of the client's nodes stand for. */
struct rlk_lists sim_servers_of(const struct sim_client *client, const struct rlk_lists *nodes);
/* The check of "redlock status": run with the servers @ours, does it name a client that has the
 * servers @theirs? */
bool sim_status_names(const struct rlk_lists *ours, const struct rlk_lists *theirs);
/* Does a client that acquires locks report the other one, or refuse to work beside it? */
bool sim_client_objects(const struct rlk_lists *ours, const struct rlk_lists *theirs);
/* When every lease that was granted before @since_us has expired. */
uint64_t sim_leases_over_us(uint64_t since_us);

/* judge_change.c */
/* Returns the number of the change. */
unsigned sim_judge_change_begun(struct sim_client *client, const struct rlk_lists *nodes);
void sim_judge_change_over(struct sim_client *client, unsigned number, int status);
/* The client's loop has turned. */
void sim_judge_change_turn(struct sim_client *client);
/* All servers have been well for longer than any guard or lease lasts. */
void sim_judge_change_calm(const struct sim_client *client);

#endif
