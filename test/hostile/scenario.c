/* scenario.c - open, acquire, extend, release, close, and look at every report on the way. */
#include "scenario.h"

#include <stdio.h>
#include <string.h>

/* Hostile servers may cost this much memory, and no more. Sanitizers keep what was freed. */
#if defined(__SANITIZE_ADDRESS__)
#define PEAK_MAX ((size_t)700 << 20)
#else
#define PEAK_MAX ((size_t)96 << 20)
#endif
/* A node is given this long; less where it is sure to be silent. */
#define PATIENT_MS 5000
#define HUNG_MS 300

struct meeting {
	const struct hostility *hostility;
	size_t reals, hostiles;
	bool asks_owner, looked, settled;
	bool busy; /* The machine was: a real node had no time to answer. */
};

static char scene[160];

static void check_text(const struct hostility *hostility, const char *text, const char *token)
{
	ck_assert_msg(!strstr(text, PASSWORD), "%s: the password in: %s", scene, text);
	ck_assert_msg(token[0] == '\0' || !strstr(text, token), "%s: the token in: %s", scene,
		      text);
	for (const char *at = text; *at; at++) {
		ck_assert_msg((unsigned char)*at >= ' ', "%s: a control character in: %s", scene,
			      text);
	}
	ck_assert_msg(hostility->says ? strstr(text, hostility->says) != NULL : text[0] == '\0',
		      "%s: \"%s\" is not in: \"%s\"", scene, hostility->says, text);
}

/* ---- Before it is asked anything ------------------------------------------------------------- */

static bool is_up(const struct redlock_node_status *node)
{
	return node->state == REDLOCK_NODE_UP && node->guard_ms == 0;
}

/* Where the hostile node has to end up. */
static bool is_settled(const struct hostility *hostility, const struct redlock_node_status *node)
{
	return hostility->stage == LOGGING_IN ? node->state == REDLOCK_NODE_DOWN
	       : hostility->stage == BARRED   ? node->state == REDLOCK_NODE_BARRED
					      : is_up(node);
}

static void on_look(struct redlock_client *of, int status,
		    const struct redlock_inspection *inspection, void *data)
{
	struct meeting *meeting = data;
	const struct hostility *hostility = meeting->hostility;

	(void)of;
	ck_assert_int_eq(status, REDLOCK_OK);
	meeting->looked = meeting->settled = true;
	for (size_t i = 0; i < inspection->node_count; i++) {
		const struct redlock_node_status *node = &inspection->nodes[i];

		assert_code_fits(inspection->error_codes[i], node->error);
		meeting->settled &= i < meeting->reals ? is_up(node) : is_settled(hostility, node);
		if (i < meeting->reals) {
			continue;
		}
		if (is_settled(hostility, node) && hostility->stage <= BARRED) {
			check_text(hostility, node->error, "");
		}
		ck_assert_msg(!meeting->asks_owner ||
				      node->answered == (hostility->vote == REDLOCK_VOTE_GRANTED),
			      "%s: answered: %d", scene, node->answered);
	}
}

static void look(struct meeting *meeting, const char *name)
{
	meeting->looked = false;
	meeting->asks_owner = name != NULL;
	ck_assert_int_eq(redlock_inspect(client, name, name ? strlen(name) : 0, on_look, meeting),
			 REDLOCK_OK);
	loop_wait(&rig.loop, &meeting->looked);
}

static bool all_settled(void *meeting)
{
	look(meeting, NULL);
	return ((struct meeting *)meeting)->settled;
}

/* ---- Reports --------------------------------------------------------------------------------- */

/* A real node grants, unless it is not waited for, or only for a moment since the others have
 * decided; or it wants another fencing token first. */
static void check_real(const struct meeting *meeting, const struct redlock_node_report *node,
		       bool most)
{
	bool refused = most && meeting->hostility->stage == FENCING &&
		       strcmp(node->error, "refused the fencing token") == 0;
	bool unheard = (node->vote == REDLOCK_VOTE_NONE &&
			(most || meeting->hostility->vote == REDLOCK_VOTE_GRANTED)) ||
		       (node->vote == REDLOCK_VOTE_TIMED_OUT && most);

	ck_assert_msg(node->vote == REDLOCK_VOTE_GRANTED || refused || unheard,
		      "%s: a real node voted %s: %s", scene, redlock_vote_name(node->vote),
		      node->error);
}

/* The report of the operation that meets the hostility. */
static void check_report(const struct meeting *meeting, const struct outcome *outcome)
{
	const struct hostility *hostility = meeting->hostility;
	enum redlock_vote vote = hostility->stage == LOGGING_IN ? REDLOCK_VOTE_UNREACHABLE
				 : hostility->stage == BARRED	? REDLOCK_VOTE_ERROR
								: hostility->vote;
	bool most = meeting->hostiles > meeting->reals;

	for (size_t i = 0; i < meeting->hostiles; i++) {
		const struct redlock_node_report *node = &outcome->nodes[meeting->reals + i];

		/* Decided without it; or the lease is lost, and what was missing is not set again.
		 */
		if ((node->vote == REDLOCK_VOTE_MISSING && (!most || vote == REDLOCK_VOTE_HELD)) ||
		    (node->vote == REDLOCK_VOTE_NONE && (!most || vote == REDLOCK_VOTE_GRANTED))) {
			continue;
		}
		/* If this process runs late, the timeout waits for it, but the check for a dead
		 * connection does not. */
		if (vote == REDLOCK_VOTE_TIMED_OUT && node->vote == REDLOCK_VOTE_UNREACHABLE &&
		    strstr(node->error, "answers only on other connections") != NULL) {
			continue;
		}
		/* A second attempt, with another fencing token, may find it gone; and what is
		 * barred is looked at again now and then. */
		ck_assert_msg(
			node->vote == vote ||
				((hostility->stage == FENCING || hostility->stage == BARRED) &&
				 node->vote == REDLOCK_VOTE_UNREACHABLE),
			"%s: voted %s: %s", scene, redlock_vote_name(node->vote), node->error);
		check_text(hostility, node->error, fakes[i]->token);
	}
	for (size_t i = 0; i < meeting->reals; i++) {
		check_real(meeting, &outcome->nodes[i], most);
	}
}

/* What the operation must end with. */
static int due_status(const struct meeting *meeting, enum stage stage)
{
	enum stage at = meeting->hostility->stage;
	enum redlock_vote vote = meeting->hostility->vote;
	bool refuses = vote == REDLOCK_VOTE_HELD || vote == REDLOCK_VOTE_MISSING;
	bool meets = at <= BARRED || at == stage;

	if (meeting->hostiles <= meeting->reals || !meets || vote == REDLOCK_VOTE_GRANTED) {
		return REDLOCK_OK;
	}
	return !refuses					? REDLOCK_ENOQUORUM
	       : stage == ACQUIRING || stage == FENCING ? REDLOCK_EHELD
							: REDLOCK_ELOST;
}

static bool does(struct meeting *meeting, enum stage stage, int status,
		 const struct outcome *outcome)
{
	int due = due_status(meeting, stage);

	for (size_t i = 0; i < meeting->reals; i++) {
		meeting->busy |=
			outcome->nodes[i].vote == REDLOCK_VOTE_TIMED_OUT && due == REDLOCK_OK;
	}
	/* What went wrong before may have cost the connections. */
	if (meeting->busy || (stage == RELEASING && meeting->hostility->stage == EXTENDING &&
			      status == REDLOCK_ENOQUORUM && meeting->hostiles > meeting->reals)) {
		return false;
	}
	ck_assert_msg(status == due, "%s: %s instead of %s", scene, redlock_status_name(status),
		      redlock_status_name(due));
	if (meeting->hostility->stage <= BARRED || meeting->hostility->stage == stage) {
		check_report(meeting, outcome);
	}
	return status == REDLOCK_OK;
}

/* ---- One meeting ----------------------------------------------------------------------------- */

static void use(struct meeting *meeting)
{
	enum stage first = meeting->hostility->stage == FENCING ? FENCING : ACQUIRING;
	struct redlock_lock_options options;
	struct redlock_lock *lock;
	struct outcome outcome;

	redlock_lock_options_init(&options);
	options.fence = first == FENCING;
	lock = rig_lock_with(client, NAME, &options);
	if (does(meeting, first, acquire_sync(&rig.loop, lock, 0, &outcome), &outcome)) {
		(void)does(meeting, EXTENDING, extend_sync(&rig.loop, lock, &outcome), &outcome);
		ck_assert_msg(redlock_lock_held(lock) == (outcome.status != REDLOCK_ELOST),
			      "%s: wrong about whether it is held", scene);
	}
	if (redlock_lock_held(lock)) {
		(void)does(meeting, RELEASING, release_sync(&rig.loop, lock, &outcome), &outcome);
	}
	ck_assert(meeting->busy || !redlock_lock_held(lock));
	redlock_lock_free(lock);
	ck_assert_uint_eq(outcome.calls, 1);
}

static bool are_clean(void *meeting)
{
	size_t left = 0;

	for (size_t i = 0; i < ((struct meeting *)meeting)->reals; i++) {
		left += server_leftovers(&rig.servers.at[i]);
	}
	return left == 0;
}

static bool hangs(const struct hostility *hostility)
{
	return hostility->vote == REDLOCK_VOTE_TIMED_OUT ||
	       (hostility->stage == LOGGING_IN && strstr(hostility->says, "no answer"));
}

/* False if the machine was too busy for what this says. */
static bool meet_for(uint32_t patience_ms, const struct hostility *hostility, size_t reals,
		     size_t hostiles)
{
	struct meeting meeting = {.hostility = hostility, .reals = reals, .hostiles = hostiles};
	size_t peak_before = company_peak();

	(void)snprintf(scene, sizeof scene, "%s (%zu real, %zu hostile)", hostility->name, reals,
		       hostiles);
	rig.options.node_timeout_ms = rig.options.connect_timeout_ms = patience_ms;
	company_open(reals, hostiles, &hostility->cue);
	loop_until(&rig.loop, all_settled, &meeting, scene);
	use(&meeting);
	if (hostility->stage == LOOKING) {
		look(&meeting, NAME);
	}
	loop_until(&rig.loop, are_clean, &meeting, scene);
	company_end();
	ck_assert_msg(company_peak() - peak_before < PEAK_MAX, "%s: %zu MB of memory", scene,
		      (company_peak() - peak_before) >> 20);
	return !meeting.busy;
}

static void meet(const struct hostility *hostility, size_t reals, size_t hostiles)
{
	/* Tools that make everything slow have Check wait for longer, too. */
	bool is_slow = getenv("CK_TIMEOUT_MULTIPLIER") != NULL;
	uint32_t patience_ms = hangs(hostility) && !is_slow ? HUNG_MS : PATIENT_MS;

	while (!meet_for(patience_ms, hostility, reals, hostiles)) {
		patience_ms *= 2;
		ck_assert_msg(patience_ms < LOOP_DEADLINE_MS, "%s: a real node never answers",
			      hostility->name);
	}
}

void meet_all(const struct hostility *hostilities, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		meet(&hostilities[i], 3, 2);
		meet(&hostilities[i], 2, 3);
		if (!hangs(&hostilities[i])) {
			meet(&hostilities[i], 0, 1);
		}
	}
}
