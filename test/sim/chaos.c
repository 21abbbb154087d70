/* chaos.c - random schedules of users and trouble, each from a seed, under the judge's eyes.
 *
 *   --calm        calm schedules, in which a majority is always healthy: see calm.h
 *   --groups      schedules with Sentinel and Cluster: see chaos_groups.c
 *   --neighbors   schedules of clients whose settings differ: see chaos_neighbors.c
 *   --storms      schedules of one job, with many failures as it starts: see storm.c
 *   --seeds N     how many (SIM_SCHEDULES)
 *   --seed FIRST  the first one's seed (SIM_SEED); without --seeds, it is the only one
 *   --jobs J      in so many processes; as a rule, one for each processor
 *   --trace       tell all that happens (SIM_TRACE); nodes count from 0, but from 1 where the
 *                 library speaks
 *   --as-it-is    do not shrink the first schedule that fails
 *   --stop        stop at the first violation
 *   --lift NAME   break an assumption: clocks, data, addresses, agreement or witnesses */
#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "chaos_workers.h"

static const struct {
	const char *option;
	uint64_t default_seeds;
	uint64_t grants_percent; /* Schedules with fewer grants than this show too little. */
} modes[] = {
	[CHAOS_ORDINARY] = {"", 20000, 200},
	[CHAOS_CALM] = {" --calm", 4000, 200},
	[CHAOS_WITH_GROUPS] = {" --groups", 2000, 200},
	[CHAOS_STORMY] = {" --storms", 5000, 85},
	[CHAOS_NEIGHBORS] = {" --neighbors", 2000, 200},
};

const char *const chaos_troubles[] = {
#define CHAOS_TEXT(name, text) text,
	CHAOS_TROUBLES(CHAOS_TEXT)};

struct options {
	uint64_t seeds, first;
	unsigned jobs;
	bool trace, as_it_is, stops;
};

static const char *const assumptions[SIM_ASSUMPTIONS] = {"clocks", "data", "addresses", "agreement",
							 "witnesses"};

static double started_s;
static uint64_t wanted;

static double now_s(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static uint64_t number_of(const char *name, uint64_t fallback)
{
	const char *text = getenv(name);
	return text == NULL ? fallback : strtoull(text, NULL, 10);
}

static _Noreturn void usage(const char *program)
{
	fprintf(stderr,
		"usage: %s [--seeds N] [--seed FIRST] [--jobs J] [--trace] [--as-it-is] [--stop]\n"
		"  [--calm | --groups | --neighbors | --storms]\n"
		"  [--lift clocks|data|addresses|agreement|witnesses]\n",
		program);
	exit(2);
}

static void lift(const char *name, const char *program)
{
	for (unsigned i = 0; i < SIM_ASSUMPTIONS; i++) {
		if (strcmp(name, assumptions[i]) == 0) {
			sim_lifted |= 1U << i;
			return;
		}
	}
	usage(program);
}

static const struct option known[] = {
	{"seeds", required_argument, NULL, 'n'}, {"seed", required_argument, NULL, 's'},
	{"jobs", required_argument, NULL, 'j'},	 {"trace", no_argument, NULL, 't'},
	{"as-it-is", no_argument, NULL, 'a'},	 {"calm", no_argument, NULL, 'c'},
	{"groups", no_argument, NULL, 'g'},	 {"stop", no_argument, NULL, 'x'},
	{"lift", required_argument, NULL, 'l'},	 {"storms", no_argument, NULL, 'o'},
	{"neighbors", no_argument, NULL, 'b'},	 {0},
};

static struct options read_options(int argc, char **argv)
{
	long processors = sysconf(_SC_NPROCESSORS_ONLN);
	struct options options = {
		.seeds = number_of("SIM_SCHEDULES", 0),
		.first = number_of("SIM_SEED", 0),
		.jobs = processors < 1 ? 1 : (unsigned)processors,
	};
	int option;

	while ((option = getopt_long(argc, argv, "", known, NULL)) != -1) {
		switch (option) {
		case 'n':
			options.seeds = strtoull(optarg, NULL, 10);
			break;
		case 's':
			options.first = strtoull(optarg, NULL, 10);
			break;
		case 'j':
			options.jobs = (unsigned)strtoul(optarg, NULL, 10);
			break;
		case 't':
			options.trace = true;
			break;
		case 'a':
			options.as_it_is = true;
			break;
		case 'c':
			chaos_mode = CHAOS_CALM;
			break;
		case 'o':
			chaos_mode = CHAOS_STORMY;
			break;
		case 'b':
			chaos_mode = CHAOS_NEIGHBORS;
			break;
		case 'g':
			chaos_mode = CHAOS_WITH_GROUPS;
			break;
		case 'x':
			options.stops = true;
			break;
		case 'l':
			lift(optarg, argv[0]);
			break;
		default:
			usage(argv[0]);
		}
	}
	if (options.seeds == 0) {
		options.seeds = options.first == 0 ? modes[chaos_mode].default_seeds : 1;
	}
	options.jobs = options.jobs < 1 ? 1 : options.jobs;
	options.jobs = options.jobs > CHAOS_JOBS_MAX ? CHAOS_JOBS_MAX : options.jobs;
	if (options.seeds == 1) {
		options.jobs = 1;
	}
	return options;
}

/* A terminal gets one line that is rewritten, and a log gets a new line now and then. */
static void on_progress(const struct chaos_work *work)
{
	static double told_s;
	bool is_terminal = isatty(STDOUT_FILENO);
	uint64_t done = 0;
	unsigned i;

	if (now_s() - started_s < told_s + (is_terminal ? 0.5 : 30)) {
		return;
	}
	told_s = now_s() - started_s;
	for (i = 0; i < work->jobs; i++) {
		done += work->workers[i].sum.schedules;
	}
	printf("%" PRIu64 " of %" PRIu64 " schedules, %.0f/s, %" PRIu64 " violations%s", done,
	       wanted, (double)done / told_s, work->violations, is_terminal ? " \r" : "\n");
	fflush(stdout);
}

static void report_groups(const struct sim_tally *tally)
{
	printf("%" PRIu64 " failovers, %" PRIu64 " moved slots, %" PRIu64 " partitions; %" PRIu64
	       " terms, %" PRIu64 " admissions; %" PRIu64 " votes of deposed masters\n",
	       tally->failovers, tally->moved_slots, tally->partitions, tally->terms,
	       tally->admitted, tally->deposed);
	printf("%" PRIu64 " renewals carried over; %" PRIu64 " deferred answers, %" PRIu64
	       " failed confirmations; %" PRIu64 " answers of stand-ins\n",
	       tally->carried, tally->deferred, tally->unconfirmed, tally->stand_ins);
	printf("%" PRIu64 " changes by hand, %" PRIu64 " answers of strangers; %" PRIu64
	       " terms continued in a new epoch\n",
	       tally->by_hand, tally->strangers, tally->continued);
}

static bool reaches_groups(const struct sim_tally *tally)
{
	return tally->failovers > 0 && tally->moved_slots > 0 && tally->admitted > 0 &&
	       tally->deposed > 0 && tally->carried > 0 && tally->deferred > 0 &&
	       tally->stand_ins > 0 && tally->by_hand > 0 && tally->strangers > 0 &&
	       tally->continued > 0;
}

static void report(const struct chaos_sum *sum, const struct chaos_work *work)
{
	const struct sim_tally *tally = &sum->tally;
	double seconds = now_s() - started_s;
	unsigned kind;

	printf("%s%" PRIu64 " schedules, %" PRIu64 " events, %" PRIu64 " acts of users\n",
	       isatty(STDOUT_FILENO) ? "\r\033[K" : "", sum->schedules, sum->events, sum->acts);
	printf("%" PRIu64 " grants, %" PRIu64 " of them of several, %" PRIu64 " handovers, %" PRIu64
	       " extends, %" PRIu64 " repairs, %" PRIu64 " fencing tokens, %" PRIu64
	       " grants of readers, %" PRIu64 " of them beside others; %" PRIu64
	       " grants of another library; %" PRIu64 " changes of lists\n",
	       tally->grants, tally->sets, tally->handovers, tally->extends, tally->repairs,
	       tally->fences, tally->reads, tally->together, tally->foreign, tally->changes);
	printf("%" PRIu64 " jobs run, %" PRIu64 " recorded, %" PRIu64 " skipped; %" PRIu64
	       " failed adoptions; %" PRIu64 " locks reported free; %" PRIu64 " drains; %" PRIu64
	       " early grants and extends; %" PRIu64 " reviews; %" PRIu64
	       " refusals for other data\n",
	       tally->jobs, tally->records, tally->skips, tally->adoptions, tally->frees,
	       tally->drains, tally->early, tally->reviews, tally->other_data);
	if (chaos_mode == CHAOS_WITH_GROUPS) {
		report_groups(tally);
	}
	if (chaos_mode == CHAOS_NEIGHBORS) {
		printf("%" PRIu64 " grants beside a neighbor, %" PRIu64
		       " hindered acquires, %" PRIu64 " bound notices\n",
		       tally->beside, tally->hindered, tally->bound);
	}
	printf("faults:");
	for (kind = 0; kind < CHAOS_TROUBLE_KINDS; kind++) {
		printf("%s %" PRIu64 " %s", kind == 0 ? "" : ",", sum->struck[kind],
		       chaos_troubles[kind]);
	}
	printf("\nthe median schedule: %" PRIu64 " events, %" PRIu64 " grants, %" PRIu64
	       " faults\n",
	       chaos_median(&sum->events_each), chaos_median(&sum->grants_each),
	       chaos_median(&sum->faults_each));
	printf("%" PRIu64 " violations; %.1f s, %.0f schedules/s in %u process%s\n",
	       work->violations, seconds, (double)sum->schedules / seconds, work->jobs,
	       work->jobs == 1 ? "" : "es");
	for (kind = 0; kind < work->kind_count; kind++) {
		const struct chaos_failure *first = &work->kinds[kind].first;

		printf("%8" PRIu64 ", first in seed %" PRIu64 ": %s\n", work->kinds[kind].count,
		       first->seed, first->text);
	}
}

static void name_failure(FILE *to, const struct chaos_failure *failure)
{
	fprintf(to, "VIOLATION in seed %" PRIu64 " at %.3f ms: %s\n", failure->seed,
		(double)failure->at_us / 1000, failure->text);
	fprintf(to, "to see it: ./dev sim%s --seed %" PRIu64 " --trace", modes[chaos_mode].option,
		failure->seed);
	for (unsigned i = 0; i < SIM_ASSUMPTIONS; i++) {
		if (!sim_assumes((enum sim_assumption)i)) {
			fprintf(to, " --lift %s", assumptions[i]);
		}
	}
	fputc('\n', to);
}

int main(int argc, char **argv)
{
	struct options options = read_options(argc, argv);
	struct chaos_work *work = chaos_share(sizeof *work);
	const struct chaos_failure *failure;
	struct chaos_sum sum = {0};
	unsigned i;

	started_s = now_s();
	wanted = options.seeds;
	work->next = options.first == 0 ? 1 : options.first;
	work->limit = work->next + options.seeds;
	work->jobs = options.jobs;
	work->trace = options.trace;
	work->stops = options.stops;
	failure = chaos_work_all(work, on_progress);
	for (i = 0; i < options.jobs; i++) {
		chaos_sum_add(&sum, &work->workers[i].sum);
	}
	report(&sum, work);
	if (failure != NULL) {
		name_failure(stdout, failure);
		if (!options.as_it_is) {
			chaos_shrink(failure);
			/* Again, since CI shows only the last lines, and the story is long. */
			fflush(stdout);
			name_failure(stderr, failure);
		}
		return EXIT_FAILURE;
	}
	if (sum.schedules >= 100 &&
	    100 * sum.tally.grants < modes[chaos_mode].grants_percent * sum.schedules) {
		printf("too few grants\n");
		return EXIT_FAILURE;
	}
	if (chaos_mode == CHAOS_WITH_GROUPS && sum.schedules >= 1000 &&
	    !reaches_groups(&sum.tally)) {
		printf("some events of groups have never happened\n");
		return EXIT_FAILURE;
	}
	return EXIT_SUCCESS;
}
