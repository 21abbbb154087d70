/* succession.c - checks the term that a master has stored against what this client has seen.
 *
 * As a rule, each epoch has its own term. However, a running client can know better:
 *
 *   - Epochs repeat when Sentinels are reconfigured. A term has ended, whatever its epoch, if the
 *     client has seen another master since it began.
 *   - A Cluster raises a master's epoch when an unrelated slot arrives. The term continues if the
 *     client confirms the new epoch while the master's answers still count in the old one. No
 *     longer gap is safe, because another master renews leases from its first moment. */
#include "succession.h"

#include <string.h>

#include "../validity.h"
#include "group.h"

static bool is_in_cluster(const struct rlk_master *master)
{
	return master->server.id[0] != '\0';
}

static bool conflict(uint64_t process, uint64_t other)
{
	return process != 0 && other != 0 && process != other;
}

bool rlk_succession_confirm(struct rlk_node *node, const struct rlk_tally *tally, uint64_t now_us)
{
	struct rlk_term *term = &node->term;
	struct rlk_succession *known = &term->succession;
	const struct rlk_master *last = &term->group->masters[term->voter], *next = tally->master;
	bool is_other = !rlk_server_same(last, next) || conflict(term->process, next->process);
	bool is_new = is_other || next->epoch != last->epoch;

	if (is_other) {
		known->former_until_us = known->confirmed_until_us;
	}
	if (is_new) {
		known->continues = !is_other && is_in_cluster(next) && next->epoch > last->epoch &&
				   now_us < known->unbroken_until_us;
		known->unbroken_until_us = known->continues ? known->unbroken_until_us : 0;
	}
	known->confirmed_until_us = tally->trusted_until_us;
	return is_new;
}

/* Returns when the majority whose confirmation expires at @until_us was asked, by the master's
 * clock. It errs on the early side, so a term that began after that request never appears to be
 * older. */
static uint64_t asked_us(const struct rlk_node *node, const struct rlk_enrolment *found,
			 uint64_t until_us)
{
	uint64_t ago_us = rlk_until(rlk_now(node->core) + rlk_us(RLK_TRUST_MS), until_us);

	return rlk_until(found->node_now_us,
			 rlk_on_fast_clock_us(ago_us, node->core->config.drift_ppm));
}

bool rlk_succession_claim(struct rlk_node *node, const struct rlk_enrolment *found,
			  struct rlk_term_claim *claim)
{
	struct rlk_term *term = &node->term;
	const struct rlk_succession *known = &term->succession;
	const struct rlk_master *master = &term->group->masters[term->voter];
	uint64_t process = rlk_id_digest(found->run_id, strlen(found->run_id));

	if (conflict(process, master->process)) {
		return false;
	}
	term->process = process;
	*claim = (struct rlk_term_claim){.epoch = master->epoch};
	/* Only Sentinels can lower the epoch of a master that keeps its data. */
	if (!is_in_cluster(master)) {
		claim->stale_from_us = asked_us(node, found, known->confirmed_until_us);
	}
	if (known->former_until_us != 0) {
		claim->not_before_us = asked_us(node, found, known->former_until_us);
	} else if (conflict(process, known->process) && known->unbroken_until_us != 0) {
		/* The Sentinels have not told the two processes apart. */
		claim->not_before_us = asked_us(node, found, known->unbroken_until_us);
	}
	if (known->continues && known->process == process && known->born_us == found->born_us) {
		claim->since_us = known->since_us;
		claim->admitted = known->admitted;
	}
	return true;
}

void rlk_succession_logged_in(struct rlk_node *node, const struct rlk_enrolment *enrolment)
{
	struct rlk_term *term = &node->term;

	if (!enrolment->enrolled) {
		term->checked_until_us = RLK_NEVER; /* The node has no term and no vote. */
		return;
	}
	term->succession = (struct rlk_succession){
		.confirmed_until_us = term->succession.confirmed_until_us,
		.process = term->process,
		.born_us = enrolment->born_us,
		.since_us = enrolment->term_us,
		.admitted = enrolment->term_admitted,
	};
	rlk_term_checked(node, true);
	term->succession.unbroken_until_us = rlk_term_counts_until_us(term);
}
