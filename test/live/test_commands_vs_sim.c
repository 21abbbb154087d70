/* test_commands_vs_sim.c - a real server answers every command as a node of the simulator does.
 *
 * The simulator proves the rules of the core on nodes of its own (test/sim/server*.c). Here a real
 * server gets random commands, in the bytes that the library sends, and a simulated node gets the
 * same ones: see twin.h. What a simulated node cannot have, such as keys of another type, follows
 * below.
 *
 * SCRIPT_SEQUENCES=5000 tries more sequences, SCRIPT_SEED=N begins with that one. */
#include "../sim/sim.h"
#include "twin.h"
#include "twin_scripts.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SEQUENCES 200
#define STEPS 60
/* Only a hang takes so long. */
#define SECONDS 300
/* Percent of the steps that are no command. */
#define EVENTS 15

static void set_up(void)
{
	rig_open(1, NULL);
	twin_open();
}

static void tear_down(void)
{
	twin_close();
	rig_close();
}

static unsigned number_of(const char *variable, unsigned otherwise)
{
	const char *text = getenv(variable);

	return text != NULL ? (unsigned)strtoul(text, NULL, 10) : otherwise;
}

/* ---- Random steps ---------------------------------------------------------------------------- */

static unsigned draw(struct sim_dice *dice, unsigned least, unsigned most)
{
	return (unsigned)dice_between(dice, least, most);
}

/* What a sequence is about: a few kinds of locks, often one name, and one owner more than the
 * others. So more of it has to do with what came before. */
struct theme {
	unsigned kinds; /* A bit for each. */
	unsigned names, owner;
	bool reads; /* Readers and plain writers, which mostly wait. */
};

/* Clients of every kind release to those in the queue: these are in half of the sequences. Where no
 * scripts may run, none are. */
static unsigned draw_kinds(struct sim_dice *dice, bool native)
{
	bool with_queue = !native && dice_chance(dice, 50);
	unsigned i, kinds = 1U << draw(dice, 0, TWIN_KINDS - 1);

	for (i = draw(dice, 0, 2); i > 0; i--) {
		kinds |= 1U << draw(dice, 0, TWIN_KINDS - 1);
	}
	for (i = 0; i < TWIN_KINDS; i++) {
		if (twin_kinds[i].queued) {
			kinds = with_queue ? kinds | 1U << i : kinds & ~(1U << i);
		}
	}
	return kinds != 0 ? kinds : 1;
}

static void draw_step(struct twin_step *step, struct sim_dice *dice, const struct theme *theme)
{
	const struct twin_kind *kind;
	unsigned least, most;

	do {
		step->kind = draw(dice, 0, TWIN_KINDS - 1);
	} while ((theme->kinds >> step->kind & 1) == 0);
	kind = &twin_kinds[step->kind];
	step->event = dice_chance(dice, EVENTS)
			      ? (enum twin_event)draw(dice, TWIN_IS_ASKED + 1, TWIN_EVENTS - 1)
			      : TWIN_IS_ASKED;
	step->op = kind->ops[draw(dice, 0, (unsigned)kind->op_count - 1)];
	least = kind->shared && !kind->queued ? TWIN_WAITERS : 0;
	most = kind->queued ? TWIN_WAITERS - 1 : TWIN_OWNERS - 1;
	if (theme->reads && kind->queued && dice_chance(dice, 50)) {
		step->op = RLK_OP_JOIN;
	}
	step->owner = dice_chance(dice, 50) ? least + theme->owner % (most + 1 - least)
					    : draw(dice, least, most);
	step->name = draw(dice, 0, theme->names - 1);
	step->ttl = draw(dice, 0, 2);
	step->login = dice_chance(dice, 70) ? TWIN_TO_THIS
					    : (enum twin_login)draw(dice, 0, TWIN_LOGINS - 1);
	step->fence = draw(dice, 0, 3);
	step->beside = draw(dice, 0, 2);
}

static void draw_sequence(struct twin_step steps[STEPS], struct sim_dice dice, bool native)
{
	struct theme theme = {.kinds = draw_kinds(&dice, native)};

	theme.names = draw(&dice, 1, TWIN_NAMES);
	theme.owner = draw(&dice, 0, TWIN_OWNERS - 1);
	theme.reads = !native && dice_chance(&dice, 30);
	for (unsigned i = 0; i < TWIN_KINDS && theme.reads; i++) {
		const struct twin_kind *kind = &twin_kinds[i];
		bool fits = kind->shared || (kind->queued && !kind->fenced);

		theme.kinds = fits ? theme.kinds | 1U << i : theme.kinds & ~(1U << i);
	}
	for (size_t i = 0; i < STEPS; i++) {
		draw_step(&steps[i], &dice, &theme);
		/* As in draw_kinds(): a release without a script ignores the queue. */
		if (native && steps[i].event == TWIN_GETS_DEAD) {
			steps[i].event = TWIN_IS_ASKED;
		}
	}
}

/* ---- A difference ---------------------------------------------------------------------------- */

/* Leave out each step without which they still differ. Returns how many are left. */
static size_t shorten(struct twin_step *steps, size_t count, bool native)
{
	struct twin_step fewer[STEPS];
	size_t i, done;

	for (i = 0; i < count;) {
		memcpy(fewer, steps, i * sizeof *steps);
		memcpy(&fewer[i], &steps[i + 1], (count - i - 1) * sizeof *steps);
		if (twin_play(fewer, count - 1, native, &done) != NULL) {
			memcpy(steps, fewer, done * sizeof *steps);
			count = done;
			i = 0; /* What was needed before may not be so any more. */
		} else {
			i++;
		}
	}
	return count;
}

static void tell_step(const struct twin_step *step)
{
	static const char *const events[TWIN_EVENTS] = {
		[TWIN_GROWS_OLDER] = "a minute passes",
		[TWIN_LOSES_KEY] = "loses the key of",
		[TWIN_GETS_STRANGER] = "another program sets the key of",
		[TWIN_FORGETS_TOKENS] = "forgets the fencing token of",
		[TWIN_COMES_BACK] = "restarts with its data",
		[TWIN_GETS_DATA] = "an application uses, or stops using, a helper key of",
		[TWIN_GETS_DEAD] = "clients die in the queue of",
	};
	static const char *const logins[TWIN_LOGINS] = {
		[TWIN_TO_THIS] = "",
		[TWIN_UNTOLD] = ", not told its age",
	};
	const struct twin_kind *kind = &twin_kinds[step->kind];

	if (step->event != TWIN_IS_ASKED) {
		(void)printf("\t%s %s\n", events[step->event], twin_names[step->name]);
		return;
	}
	(void)printf("\towner %u: %s %s (%s), TTL %u ms", step->owner, sim_op_name(step->op),
		     kind->several ? "all" : twin_names[step->name], kind->name,
		     TWIN_TTL_MS + step->ttl * TWIN_AGE_MS);
	if (kind->fenced) {
		(void)printf(", fencing token %u at bound %u", step->beside, step->fence);
	}
	(void)printf("%s\n", kind->fenced ? logins[step->login] : "");
}

static void tell(struct twin_step *steps, size_t count, bool native, unsigned seed)
{
	const char *difference;
	size_t done;

	count = shorten(steps, count, native);
	difference = twin_play(steps, count, native, &done);
	(void)printf("seed %u, in short:\n", seed);
	for (size_t i = 0; i < count; i++) {
		tell_step(&steps[i]);
	}
	(void)fflush(stdout);
	ck_abort_msg("seed %u: %s", seed, difference != NULL ? difference : "not the second time");
}

/* By scripts; without a right to them; and while a monitoring tool has subscribed to every channel.
 */
enum { BY_SCRIPTS, NATIVELY, WATCHED, WAYS };

START_TEST(a_real_server_answers_like_a_simulated_node)
{
	unsigned first = number_of("SCRIPT_SEED", 0);
	unsigned end = first + number_of("SCRIPT_SEQUENCES", SEQUENCES);
	struct twin_step steps[STEPS];
	bool native = _i == NATIVELY;
	size_t done;

	twin_listen(_i == WATCHED);
	for (unsigned seed = first; seed < end; seed++) {
		if (native && !server_sets_if_equal(&rig.servers.at[0])) {
			break;
		}
		draw_sequence(steps, dice_for(seed, (unsigned)_i), native);
		if (twin_play(steps, STEPS, native, &done) != NULL) {
			tell(steps, done, native, seed);
		}
	}
	if (!native && end - first >= SEQUENCES) {
		twin_assert_compared(twin.server, TWIN_COMMANDS);
	}
}
END_TEST

/* ---- What a simulated node does not have ----------------------------------------------------- */

/* Keys of another type, and keys that live for ever or for ages: Lua writes large numbers in
 * another way, unless it is told. */
static const struct {
	const char *set;
	int64_t left_ms;
} oddities[] = {
	{"HSET " NAME " field value", -1},
	{"SET " NAME " x", -1},
	{"SET " NAME " x PX 200000000000000", INT64_C(199999999900000)},
};

START_TEST(whatever_another_program_keeps_there_is_another_owners)
{
	int64_t left_ms = oddities[_i].left_ms;

	for (size_t i = 0; i < TWIN_KINDS * COUNT(twin_kinds[0].ops); i++) {
		const struct twin_kind *kind = &twin_kinds[i / COUNT(kind->ops)];
		struct rlk_command command =
			twin_command(kind, kind->ops[i % COUNT(kind->ops)], 0, 0);
		struct rlk_answer answer;
		redisReply *reply;

		if (command.op == RLK_OP_INSPECT) {
			continue; /* It has no vote. */
		}
		twin_begin_anew(1);
		server_do(twin.server, oddities[_i].set);
		if (command.several && command.op == RLK_OP_RELEASE) {
			server_do(twin.server, "SET " OTHER " %s", command.token);
		}
		reply = twin_ask(&command, false, &answer);
		ck_assert_int_eq(answer.kind,
				 command.op == RLK_OP_REMAINING || command.op == RLK_OP_REVOKE
					 ? RLK_VALUE
					 : RLK_NO);
		ck_assert(!answer.held);
		ck_assert(left_ms < 0 ? answer.remaining_ms == -1
				      : command.op != RLK_OP_JOIN || answer.remaining_ms > left_ms);
		freeReplyObject(reply);
		ck_assert_int_eq(server_number(twin.server, "EXISTS " NAME), 1);
		ck_assert_int_eq(server_number(twin.server, "EXISTS " OTHER),
				 command.several && command.op == RLK_OP_JOIN);
		/* No client would delete this queue, if its own died. */
		ck_assert(_i > 0 || server_has(twin.server, NAME ":line", NULL));
	}
}
END_TEST

static void add(Suite *suite, const char *name, const TTest *test, int runs, int seconds)
{
	TCase *one = tcase_create(name);

	tcase_set_timeout(one, seconds);
	tcase_add_checked_fixture(one, set_up, tear_down);
	tcase_add_loop_test(one, test, 0, runs);
	suite_add_tcase(suite, one);
}

int main(void)
{
	Suite *suite = suite_create("script");

	add(suite, "a_real_server_answers_like_a_simulated_node",
	    a_real_server_answers_like_a_simulated_node, WAYS,
	    SECONDS + (int)number_of("SCRIPT_SEQUENCES", 0));
	add(suite, "whatever_another_program_keeps_there_is_another_owners",
	    whatever_another_program_keeps_there_is_another_owners, COUNT(oddities), SECONDS);
	return rig_run(suite);
}
