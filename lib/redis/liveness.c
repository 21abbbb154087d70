/* liveness.c - distinguishes a dead connection from an unresponsive server.
 *
 * A connection can die silently, while the program or its machine is suspended, or because a
 * firewall or a load balancer has dropped it. Only a new connection can distinguish that from a
 * slow server. So PING is sent on a second connection if the first command after a long pause has
 * no reply within a few round trips, or any other command has none shortly after the node timeout.
 *   - If the old connection answers after all, the new one is closed.
 *   - If only the new one answers, the old one is dropped, and the node reconnects immediately. The
 *     core then releases whatever the unanswered commands may have set.
 *   - If neither answers, the server is hung or down. The new connection is closed, and there is no
 *     further check until the server has replied, so that many clients do not add to its load.
 *
 * PING needs no login, because NOAUTH also counts as an answer. */
#include "liveness.h"

#include <stddef.h>
#include <string.h>

#include "../core/validity.h"
#include "dial.h"
#include "link.h"

/* The longest that a healthy server takes to reply, in addition to two round trips. The node
 * timeout may be just as short. */
#define REPLY_WAIT_US 50000
/* Allows time to read a reply that has already arrived on the old connection. */
#define GRACE_US 1000

static struct rlk_link *link_of(struct rlk_liveness *check)
{
	return RLK_CONTAINER_OF(check, struct rlk_link, liveness);
}

static void set_timer(struct rlk_liveness *check, uint64_t us)
{
	struct rlk_cluster *cluster = link_of(check)->all->cluster;

	rlk_timer_set(&cluster->timers, &check->next, rlk_later(rlk_now(cluster), us));
}

void rlk_liveness_begin(struct rlk_link *link)
{
	struct rlk_liveness *check = &link->liveness;

	if (check->state == RLK_LIVENESS_NONE) {
		check->state = RLK_LIVENESS_WAITS;
		set_timer(check, REPLY_WAIT_US + 2 * (uint64_t)link->node->rtt_us);
	}
}

static void hang_up(struct rlk_liveness *check)
{
	redisAsyncContext *ac = check->ac;

	check->ac = NULL;
	if (ac != NULL) {
		ac->data = NULL;
		redisAsyncFree(ac);
	}
}

void rlk_liveness_end(struct rlk_link *link)
{
	rlk_timer_stop(&link->all->cluster->timers, &link->liveness.next);
	hang_up(&link->liveness);
	link->liveness.state = RLK_LIVENESS_NONE;
}

/* ---- The new connection ---------------------------------------------------------------------- */

/* A server that is full or busy replies with another error, and the old connection is then kept. */
static bool would_serve(const redisReply *reply)
{
	return reply->type == REDIS_REPLY_STATUS ||
	       (reply->type == REDIS_REPLY_ERROR && (rlk_wire_is_error(reply->str, "NOAUTH") ||
						     rlk_wire_is_error(reply->str, "NOPERM")));
}

static void on_pong(redisAsyncContext *ac, void *r, void *data)
{
	struct rlk_liveness *check = ac->data;
	const redisReply *reply = r;

	(void)data;
	if (check != NULL && reply != NULL) {
		check->state = would_serve(reply) ? RLK_LIVENESS_ANSWERED : RLK_LIVENESS_ASKS;
		set_timer(check, GRACE_US);
	}
}

static void on_ready(redisAsyncContext *ac)
{
	static const char ping[] = "*1\r\n$4\r\nPING\r\n";

	if (ac->data != NULL && !rlk_io_command(ac, on_pong, NULL, ping, sizeof ping - 1)) {
		set_timer(ac->data, 0);
	}
}

static void on_connect(const redisAsyncContext *ac, int status)
{
	struct rlk_liveness *check = ac->data;
	struct rlk_node_error why;

	if (check == NULL) {
		return;
	}
	if (status != REDIS_OK) {
		check->ac = NULL; /* hiredis frees it. */
	}
	if (!rlk_dial_done(rlk_target_of(link_of(check)), ac, status, &check->tls, &why)) {
		set_timer(check, 0);
	}
}

static void on_disconnect(const redisAsyncContext *ac, int status)
{
	struct rlk_liveness *check = ac->data;

	(void)status;
	if (check != NULL) {
		check->ac = NULL;    /* hiredis frees it. */
		set_timer(check, 0); /* A reply that was already received still counts. */
	}
}

static bool dial(struct rlk_link *link)
{
	static const struct rlk_io_use use = {.ready = on_ready};
	struct rlk_liveness *check = &link->liveness;
	struct rlk_node_error why;

	check->ac = rlk_dial(rlk_target_of(link), &use, &check->tls, &why);
	if (check->ac == NULL) {
		return false;
	}
	check->ac->data = check;
	redisAsyncSetDisconnectCallback(check->ac, on_disconnect);
	redisAsyncSetConnectCallback(check->ac, on_connect);
	return true;
}

/* ---- The timer ------------------------------------------------------------------------------- */

static void on_timer(struct rlk_timer *timer, uint64_t now_us)
{
	struct rlk_liveness *check = RLK_CONTAINER_OF(timer, struct rlk_liveness, next);
	struct rlk_link *link = link_of(check);
	enum rlk_liveness_state state = check->state;

	(void)now_us;
	if (state == RLK_LIVENESS_WAITS && dial(link)) {
		check->state = RLK_LIVENESS_ASKS;
		set_timer(check, rlk_us(link->all->cluster->config.connect_timeout_ms));
		return;
	}
	hang_up(check);
	check->state = RLK_LIVENESS_IN_VAIN;
	if (state == RLK_LIVENESS_ANSWERED) {
		check->vanished(link);
	}
}

void rlk_liveness_init(struct rlk_liveness *check, void (*vanished)(struct rlk_link *link))
{
	check->next.fire = on_timer;
	check->vanished = vanished;
}
