/* grace.c - how long a closing client waits for its pending releases.
 *
 * The nodes get one node timeout, which runs only while the client listens (timers.h). That is too
 * short for a new connection to a distant server, and servers close idle connections without the
 * client noticing until it sends the release. So if the lock would otherwise stay taken, such nodes
 * get a connect timeout and another node timeout. A minority or a hung server never does. */
#include "grace.h"

#include "../attempt.h"
#include "../base/list.h"
#include "../core.h"
#include "../validity.h"

static bool is_owed(const struct rlk_node *node)
{
	return node->state != RLK_DOWN && rlk_debts_unanswered(node) > 0;
}

/* Returns true if the node's connection has only just ended, and not because it was silent. */
static bool is_coming_back(const struct rlk_node *node)
{
	const struct rlk_core *core = node->core;
	uint64_t login_us = rlk_us(core->config.connect_timeout_ms);

	return node->counts.downs > 0 &&
	       rlk_later(node->lost_us, login_us) >= core->grace.begun_us &&
	       (node->state == RLK_UP
			? !node->suspect
			: rlk_plain_code(node->error.code) != REDLOCK_NODE_ERROR_NO_ANSWER);
}

/* Returns true if a quorum of free nodes depends on new connections, and they can provide it. */
static bool needs_new_connections(const struct rlk_core *core)
{
	uint32_t released = 0, coming = 0;

	for (unsigned i = 0; i < core->node_count; i++) {
		const struct rlk_node *node = &core->nodes[i];
		bool owed = is_owed(node);

		released |= (uint32_t)(!owed && node->state != RLK_DOWN) << i;
		coming |= (uint32_t)(owed && is_coming_back(node)) << i;
	}
	return !rlk_lists_agree(&core->lists, released) &&
	       rlk_lists_agree(&core->lists, released | coming);
}

/* On a slow loop, each step is one turn, and a login needs more of them than an answer. */
static uint32_t step_us(const struct rlk_core *core)
{
	const struct rlk_config *config = &core->config;

	for (unsigned i = 0; i < core->node_count; i++) {
		if (core->nodes[i].state == RLK_CONNECTING && is_owed(&core->nodes[i])) {
			return core->grace.is_prolonged
				       ? rlk_connect_step_us(core)
				       : rlk_step_us(config->node_timeout_ms, RLK_LOGIN_STEPS);
		}
	}
	return rlk_step_us(config->node_timeout_ms, RLK_ANSWER_STEPS);
}

static void begin_step(struct rlk_core *core, uint64_t from_us)
{
	struct rlk_grace *grace = &core->grace;

	grace->step_us = (uint32_t)rlk_min_us(step_us(core), grace->left_us);
	grace->left_us -= grace->step_us;
	rlk_timer_set(&core->timers, &grace->timer, rlk_later(from_us, grace->step_us));
}

static void on_step_over(struct rlk_timer *timer, uint64_t now_us)
{
	struct rlk_core *core = RLK_CONTAINER_OF(timer, struct rlk_core, grace.timer);
	struct rlk_grace *grace = &core->grace;
	uint64_t timeout_us = rlk_us(core->config.node_timeout_ms);
	uint64_t flushed_us = rlk_nodes_flushed_us(core, grace->begun_us);
	uint64_t end_us =
		timer->at_us + rlk_timers_excuse(&core->timers, timer->at_us - grace->step_us,
						 grace->step_us, now_us);

	if (grace->is_prolonged) {
		grace->left_us = needs_new_connections(core) ? grace->left_us : 0;
	} else if (flushed_us > grace->begun_us) { /* The timeout starts when the releases leave. */
		grace->begun_us = end_us = flushed_us;
		grace->left_us = timeout_us;
	} else if (grace->left_us == 0 && needs_new_connections(core)) {
		grace->is_prolonged = true;
		grace->left_us = rlk_us(core->config.connect_timeout_ms) + timeout_us;
	}
	if (grace->left_us > 0) {
		begin_step(core, end_us);
	}
}

void rlk_grace_begin(struct rlk_core *core)
{
	struct rlk_grace *grace = &core->grace;

	grace->timer.fire = on_step_over;
	grace->begun_us = rlk_now(core);
	grace->left_us = rlk_us(core->config.node_timeout_ms);
	grace->is_prolonged = false;
	begin_step(core, grace->begun_us);
}

bool rlk_grace_waits(const struct rlk_core *core)
{
	return core->grace.timer.armed && rlk_core_owed(core) > 0;
}
