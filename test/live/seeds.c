/* seeds.c - see its header. */
#define _GNU_SOURCE /* program_invocation_name */
#include "seeds.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define DEFAULT_SEEDS 40

/* ---- Inside the process of a seed ------------------------------------------------------------ */

static _Thread_local uint64_t generator;

void draw_from(uint64_t seed)
{
	generator = seed;
}

/* SplitMix64, which gives unrelated sequences for consecutive seeds. */
unsigned draw(unsigned below)
{
	uint64_t bits = generator += UINT64_C(0x9e3779b97f4a7c15);

	bits = (bits ^ bits >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	bits = (bits ^ bits >> 27) * UINT64_C(0x94d049bb133111eb);
	return (unsigned)((bits ^ bits >> 31) % below);
}

bool one_in(unsigned count)
{
	return draw(count) == 0;
}

void note(const char *format, ...)
{
	char line[256];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(line, sizeof line, format, args);
	va_end(args);
	(void)fprintf(stderr, "%05" PRIu64 " %s\n", uv_hrtime() / 1000000 % 100000, line);
}

void breach(const char *file, int line, const char *rule)
{
	note("%s:%d: broken rule: %s", file, line, rule);
	_exit(EXIT_FAILURE);
}

/* ---- Running the seeds ----------------------------------------------------------------------- */

static void (*play)(void);

static uint64_t setting(const char *name, uint64_t fallback)
{
	const char *text = getenv(name);
	char *end = NULL;
	uint64_t value = text != NULL ? strtoull(text, &end, 10) : fallback;

	ck_assert_msg(value > 0 && value <= UINT32_MAX && (end == NULL || *end == '\0'),
		      "%s: expected a number from 1 to %u", name, UINT32_MAX);
	return value;
}

/* Returns the wait status. The reports of the sanitizers go to @log too. */
static int play_in_child(uint64_t seed, FILE *log)
{
	int status = 0;
	pid_t child = fork();

	if (child == 0) {
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
		(void)dup2(fileno(log), STDERR_FILENO);
		(void)signal(SIGALRM, SIG_DFL);
		(void)alarm(RIG_CASE_SECONDS);
		draw_from(seed);
		play();
		exit(EXIT_SUCCESS); /* LeakSanitizer runs now. */
	}
	ck_assert_int_gt(child, 0);
	ck_assert_int_eq(waitpid(child, &status, 0), child);
	return status;
}

static void run_seed(uint64_t seed)
{
	FILE *log = tmpfile();
	char line[256];
	int status;

	ck_assert_ptr_nonnull(log);
	status = play_in_child(seed, log);
	rewind(log);
	while (status != 0 && fgets(line, sizeof line, log) != NULL) {
		(void)fputs(line, stderr);
	}
	(void)fclose(log);
	ck_assert_msg(status == 0,
		      "seed %" PRIu64 " %s; replay it with: RANDOM_SEED=%" PRIu64
		      " RANDOM_SEEDS=1 RANDOM_REPEAT=100 %s",
		      seed, WIFSIGNALED(status) && WTERMSIG(status) == SIGALRM ? "hung" : "failed",
		      seed, program_invocation_name);
}

START_TEST(every_seed_keeps_the_rules)
{
	uint64_t first = setting("RANDOM_SEED", 1), count = setting("RANDOM_SEEDS", DEFAULT_SEEDS);
	uint64_t repeat = setting("RANDOM_REPEAT", 1);

	for (uint64_t run = 0; run < count * repeat; run++) {
		run_seed(first + run / repeat);
		for (size_t i = 0; i < rig.servers.count; i++) {
			ck_assert_int_eq(kill(rig.servers.at[i].pid, SIGCONT), 0);
		}
		rig_do("CLIENT KILL TYPE normal"); /* Their commands may still be waiting. */
		rig_do("FLUSHALL");
	}
}
END_TEST

int seeds_main(const char *name, SFun setup, void (*play_seed)(void))
{
	Suite *suite = suite_create(name);
	TCase *tcase = rig_case(suite, "seeds", setup);

	play = play_seed;
	tcase_set_timeout(tcase, 0); /* Each seed has its own limit. */
	tcase_add_test(tcase, every_seed_keeps_the_rules);
	return rig_run(suite);
}
