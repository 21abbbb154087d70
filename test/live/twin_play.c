/* twin_play.c - the same happens to a real server and to a simulated node, one step after the
 * other. */
#include "../sim/message.h"
#include "twin.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define SECOND_US UINT64_C(1000000)
/* Servers read their clock once for a command. */
#define GRAIN_MS 10
/* More than that may be forgotten. */
#define LONG_AGO_US (SECOND_US * 86400 * 2)

/* ---- A new pair ------------------------------------------------------------------------------ */

static uint64_t wall_us(void)
{
	struct timespec now;

	ck_assert_int_eq(clock_gettime(CLOCK_REALTIME, &now), 0);
	return (uint64_t)now.tv_sec * SECOND_US + (uint64_t)now.tv_nsec / 1000;
}

/* Both servers have been remembering since then. */
static void log_in(uint64_t born_us)
{
	twin_log_in(born_us);
	twin.node->data.born_us = born_us + twin.aged_us;
}

/* With as many listeners as the real server has. */
static void begin(void)
{
	static struct sim_client clients[TWIN_LISTENERS];
	static struct sim_conn ears[TWIN_LISTENERS];

	sim_new(1, 0);
	sim->loose = sim->forgot = true; /* No lease is at stake. */
	twin.node = &sim->servers[0];
	twin.node->clock.base_us = twin.start_us = wall_us();
	twin.aged_us = twin.probed = 0;
	memcpy(twin.node->run_id, twin.run_id, sizeof twin.run_id);
	memcpy(twin.node->data.incarnation, twin.run_id, sizeof twin.run_id);
	twin_begin_anew(twin.start_us - LONG_AGO_US);
	log_in(twin.login.born_us);
	for (unsigned i = 0; i < TWIN_LISTENERS; i++) {
		redisReply *reply;
		while ((reply = twin_hear(i)) != NULL) { /* Of the pair before. */
			freeReplyObject(reply);
		}
		clients[i].index = i;
		ears[i] = (struct sim_conn){
			.client = &clients[i], .ear = true, .subscribed = true, .next = sim->conns};
		sim->conns = &ears[i];
	}
}

/* It is as late there as here. */
static void move_on(void)
{
	sim->now_us = SIM_START_US + wall_us() - twin.start_us;
}

static void end(void)
{
	struct sim_conn *conn;

	for (conn = sim->conns; conn != NULL; conn = conn->next) {
		sim_queue_flush(&conn->to_client);
	}
	sim->conns = NULL;
	sim_end();
}

/* ---- Differences ----------------------------------------------------------------------------- */

static int64_t elapsed_ms(void)
{
	return (int64_t)(wall_us() - twin.start_us) / 1000;
}

bool twin_is_near(int64_t a_ms, int64_t b_ms)
{
	return llabs(a_ms - b_ms) <= elapsed_ms() + GRAIN_MS;
}

bool twin_differs(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)vsnprintf(twin.difference, sizeof twin.difference, format, args);
	va_end(args);
	return false;
}

static bool left_alike(const struct rlk_answer *a, const struct rlk_answer *b)
{
	return (a->remaining_ms < 0) == (b->remaining_ms < 0) &&
	       twin_is_near(a->remaining_ms, b->remaining_ms);
}

static bool are_alike(const struct rlk_answer *a, const struct rlk_answer *b, enum rlk_op op)
{
	if (a->kind != b->kind || a->kind == RLK_ERROR) {
		return a->kind == b->kind;
	}
	if (op == RLK_OP_INSPECT || op == RLK_OP_REVOKE) {
		return a->in_line == b->in_line && a->held == b->held &&
		       (!a->held ||
			(a->text_len == b->text_len && memcmp(a->text, b->text, a->text_len) == 0 &&
			 left_alike(a, b)));
	}
	return a->passed == b->passed && a->foreign == b->foreign && a->rank == b->rank &&
	       a->reserved == b->reserved && a->shared == b->shared && a->part == b->part &&
	       twin_is_near((int64_t)a->fence / 1000, (int64_t)b->fence / 1000) &&
	       (a->kind == RLK_YES || left_alike(a, b));
}

/* Has the simulated node, too, notified the client of this? */
static bool was_notified(struct sim_queue *calls, const char *text)
{
	const struct rlk_notification *expected;
	struct rlk_notification told = {0};
	bool alike;

	if (calls->first == NULL) {
		return twin_differs("only the server notifies: '%s'", text);
	}
	expected = &calls->first->call;
	told.yours = text[0] == 'y';
	ck_assert_int_ge(sscanf(text + 1, "%8" SCNx32 "%*1[01r]%7" SCNx32 "%" SCNu32, &told.name,
				&told.seq, &told.in_ms),
			 2);
	told.part = text[9] == '1';
	alike = told.yours == expected->yours && told.part == expected->part &&
		told.name == expected->name && told.seq == expected->seq &&
		twin_is_near(told.in_ms, expected->in_ms);
	if (!alike) {
		return twin_differs("the server notifies '%s', the simulated node '%c%08" PRIx32
				    "%08" PRIx32 "%" PRIu32 "'",
				    text, expected->yours ? 'y' : 'n', expected->name,
				    expected->seq, expected->in_ms);
	}
	sim_message_free(sim_queue_pop(calls));
	return true;
}

static bool has_heard_the_same(struct sim_conn *conn)
{
	bool alike = true;
	redisReply *reply;

	while ((reply = twin_hear(conn->client->index)) != NULL) {
		if (reply->element[2]->len == 0) {
			twin.probed++;
		} else {
			alike = alike && was_notified(&conn->to_client, reply->element[2]->str);
		}
		freeReplyObject(reply);
	}
	if (alike && conn->to_client.first != NULL) {
		return twin_differs("only the simulated node notifies client %u",
				    conn->client->index);
	}
	return alike;
}

/* ---- Steps ----------------------------------------------------------------------------------- */

/* What the simulated node remembers is what the real one does, to the microsecond. */
static uint64_t remembered(const char *name)
{
	redisReply *reply = server_command(twin.server, "GET %s:fence", name);
	uint64_t known = reply->str != NULL ? strtoull(reply->str, NULL, 10) : 0;

	freeReplyObject(reply);
	sim_key_find_or_make(twin.node, name, strlen(name))->fence =
		known > 0 ? known + twin.aged_us : 0;
	return known;
}

/* At the bounds that a node sets to fencing tokens; those that move with its clock are passed by
 * seconds. */
static uint64_t fence_of(const struct twin_step *step, const char *name)
{
	uint64_t known = remembered(name), most_us = wall_us() + RLK_FENCE_DELTA_US;

	switch (step->fence) {
	case 0:
		return (known > 0 ? known : most_us - 5 * SECOND_US) + step->beside - 1;
	case 1:
		return twin.login.born_us + RLK_FENCE_DELTA_US + step->beside - 1;
	case 2:
		return most_us - RLK_FENCE_TTL_MS * 1000 + 5 * SECOND_US * step->beside -
		       5 * SECOND_US;
	default:
		return most_us + 5 * SECOND_US * step->beside - 6 * SECOND_US;
	}
}

/* A simulated node never forgets a fencing token. A real one has to remember it for a day, from
 * each grant and renewal on. */
static bool is_remembered_for_long(const char *name)
{
	int64_t left_ms = server_number(twin.server, "PTTL %s:fence", name);

	return left_ms == -2 || twin_is_near(left_ms, RLK_FENCE_TTL_MS) ||
	       twin_differs("the fencing token of %s lives for %" PRId64 " ms", name, left_ms);
}

static bool answer_alike(const struct twin_step *step, bool native)
{
	const struct twin_kind *kind = &twin_kinds[step->kind];
	struct sim_command asked = {.op = step->op};
	struct rlk_command command = twin_command(kind, step->op, step->owner, step->name);
	uint64_t born_us = twin.login.born_us;
	struct rlk_answer expected, answer;
	redisReply *reply;
	bool alike;

	command.ttl_ms = TWIN_TTL_MS + step->ttl * TWIN_AGE_MS;
	command.longest_ms = TWIN_TTL_MS + 2 * TWIN_AGE_MS;
	if (kind->several && kind->fenced) {
		(void)remembered(twin_names[1 - step->name]);
	}
	command.fence = kind->fenced ? fence_of(step, twin_names[step->name]) : 0;
	command.ticket.only = (uint8_t)(kind->several ? step->beside : 0);
	sim_command_fill(&asked, &command, step->owner);
	asked.fence += kind->fenced ? twin.aged_us : 0;
	asked.born_us = born_us + twin.aged_us;
	if (native && kind->is_plain && command.op == RLK_OP_EXTEND) {
		asked.ttl_ms = command.longest_ms; /* It cannot look how long the key lives. */
	}
	if (kind->fenced && step->login == TWIN_UNTOLD) {
		asked.born_us = twin.login.born_us = 0;
	}
	move_on();
	sim_server_execute(twin.node, &asked, &expected);
	expected.fence -= expected.fence > 0 ? twin.aged_us : 0;
	twin_plant_data(step->ttl + step->beside);
	reply = twin_ask(&command, native, &answer);
	twin.login.born_us = born_us;
	alike = are_alike(&answer, &expected, command.op);
	freeReplyObject(reply);
	if (!twin_has_kept_data()) {
		return false;
	}
	if (alike && answer.kind == RLK_YES && kind->fenced && rlk_is_vote(command.op)) {
		return is_remembered_for_long(twin_names[step->name]);
	}
	return alike || twin_differs("the server answers %d, %" PRId64 " ms, %" PRIu64
				     "; the simulated node %d, %" PRId64 " ms, %" PRIu64,
				     answer.kind, answer.remaining_ms, answer.fence, expected.kind,
				     expected.remaining_ms, expected.fence);
}

static void happen(const struct twin_step *step)
{
	/* The last two look like a token of this library by their length, or by their letters. */
	static const char *const strangers[] = {STRANGER, "0123456789abcdef0123456789abcdef",
						"ghijk"};
	/* Around the limits of the scripts. */
	static const unsigned crowds[] = {1, 3, 127, 499, 1100};
	const char *stranger = strangers[step->beside];
	const char *name = twin_names[step->name];
	struct sim_key *key = sim_key_find_or_make(twin.node, name, strlen(name));

	switch (step->event) {
	case TWIN_GROWS_OLDER:
		twin_grow_older();
		break;
	case TWIN_LOSES_KEY:
		server_do(twin.server, "DEL %s", name);
		key->dies_ms = 0;
		break;
	case TWIN_GETS_STRANGER:
		server_do(twin.server, "SET %s %s PX %d", name, stranger, TWIN_TTL_MS);
		sim_plant(0, name, stranger, TWIN_TTL_MS);
		break;
	case TWIN_FORGETS_TOKENS:
		server_do(twin.server, "DEL %s:fence", name);
		key->fence = 0;
		break;
	case TWIN_GETS_DATA:
		sim_plant_data(0, name, 1U << step->fence, step->ttl > 0 ? RLK_NEVER : 0);
		break;
	case TWIN_GETS_DEAD:
		twin_plant_dead(name, step->fence + 1, crowds[step->beside + step->ttl],
				twin_kinds[step->kind].shared);
		break;
	default: /* TWIN_COMES_BACK */
		log_in(wall_us());
		break;
	}
}

static bool go_alike(const struct twin_step *step, bool native)
{
	bool alike = true;

	move_on();
	if (step->event == TWIN_IS_ASKED) {
		alike = answer_alike(step, native);
	} else {
		happen(step);
	}
	for (unsigned i = 0; i < TWIN_NAMES && alike; i++) {
		alike = twin_has_same_keys(twin_names[i]);
	}
	for (struct sim_conn *conn = sim->conns; conn != NULL && alike; conn = conn->next) {
		alike = has_heard_the_same(conn);
	}
	if (alike && twin.probed != twin.node->probed) {
		return twin_differs("the server has sent %" PRIu64
				    " probes, the simulated node %" PRIu64,
				    twin.probed, twin.node->probed);
	}
	return alike;
}

const char *twin_play(const struct twin_step *steps, size_t count, bool native, size_t *done)
{
	bool alike;

	do { /* If the machine was too busy for the times to tell anything, again. */
		alike = true;
		begin();
		for (*done = 0; *done < count && alike; ++*done) {
			alike = go_alike(&steps[*done], native);
		}
		end();
	} while (elapsed_ms() > TWIN_SLACK_MS);
	return alike ? NULL : twin.difference;
}
