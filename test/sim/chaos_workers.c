/* chaos_workers.c - plays schedules in processes of their own, each of which ends at a failure.
 *
 * A schedule depends on its seed alone, so it does not matter which process plays it. After a
 * failure, a new process goes on with the next seed. Each kind of failure is reported with its
 * smallest seed, even if another one failed first. */
#include "chaos_workers.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "calm.h"

#define STUCK_S 120
#define BLOCK 32
/* So many violations are printed as they occur, because a long run reports only at its end. */
#define REPORTED_MAX 10

enum chaos_mode chaos_mode;

void *chaos_share(size_t size)
{
	void *memory = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (memory == MAP_FAILED) {
		perror("mmap");
		exit(EXIT_FAILURE);
	}
	return memory;
}

/* ---- Failures -------------------------------------------------------------------------------- */

/* Of this process. */
static struct chaos_worker *at_work;

static _Noreturn void give_up(const char *kind, const char *text)
{
	struct chaos_failure *failure = &at_work->failure;

	failure->happened = true;
	failure->seed = at_work->seed;
	failure->at_us = sim == NULL ? 0 : sim_elapsed_us();
	snprintf(failure->kind, sizeof failure->kind, "%s", kind);
	snprintf(failure->text, sizeof failure->text, "%s", text);
	_exit(EXIT_FAILURE);
}

static void on_failed(const char *kind, const char *text)
{
	sim_note("FAILED: %s", text);
	give_up(kind, text);
}

static void on_signal(int number)
{
	give_up(number == SIGPROF ? "stuck" : "crashed",
		number == SIGPROF ? "it does not come to an end" : strsignal(number));
}

/* In the place of glibc's, which would not tell us what it was. */
#ifdef __GLIBC__
_Noreturn void __assert_fail(const char *what, const char *file, unsigned line, const char *where);

_Noreturn void __assert_fail(const char *what, const char *file, unsigned line, const char *where)
{
	char text[256];

	snprintf(text, sizeof text, "%s:%u: %s: assertion: %s", file, line, where, what);
	if (at_work == NULL) {
		fprintf(stderr, "%s\n", text);
		abort();
	}
	give_up(what, text);
}
#endif

/* ---- Sums ------------------------------------------------------------------------------------ */

/* Exact up to 64, then 32 to each doubling. */
static unsigned bucket_of(uint64_t value)
{
	unsigned doublings = 0;

	while (value >= 64) {
		value /= 2;
		doublings++;
	}
	return doublings * 32 + (unsigned)value;
}

static uint64_t value_of(unsigned bucket)
{
	unsigned doublings = bucket < 64 ? 0 : bucket / 32 - 1;
	return (uint64_t)(bucket - 32 * doublings) << doublings;
}

uint64_t chaos_median(const struct chaos_spread *spread)
{
	uint64_t all = 0, below = 0;
	unsigned i;

	for (i = 0; i < CHAOS_BUCKETS; i++) {
		all += spread->buckets[i];
	}
	for (i = 0; i < CHAOS_BUCKETS - 1; i++) {
		below += spread->buckets[i];
		if (2 * below >= all) {
			break;
		}
	}
	return value_of(i);
}

static void spread_add(struct chaos_spread *spread, const struct chaos_spread *more)
{
	unsigned i;

	for (i = 0; i < CHAOS_BUCKETS; i++) {
		spread->buckets[i] += more->buckets[i];
	}
}

static void tally_add(struct sim_tally *tally, const struct sim_tally *more)
{
	tally->grants += more->grants;
	tally->sets += more->sets;
	tally->handovers += more->handovers;
	tally->extends += more->extends;
	tally->repairs += more->repairs;
	tally->fences += more->fences;
	tally->foreign += more->foreign;
	tally->other_data += more->other_data;
	tally->reads += more->reads;
	tally->together += more->together;
	tally->changes += more->changes;
	tally->jobs += more->jobs;
	tally->records += more->records;
	tally->skips += more->skips;
	tally->adoptions += more->adoptions;
	tally->frees += more->frees;
	tally->drains += more->drains;
	tally->reviews += more->reviews;
	tally->early += more->early;
	tally->beside += more->beside;
	tally->hindered += more->hindered;
	tally->bound += more->bound;
	tally->failovers += more->failovers;
	tally->moved_slots += more->moved_slots;
	tally->partitions += more->partitions;
	tally->terms += more->terms;
	tally->admitted += more->admitted;
	tally->deposed += more->deposed;
	tally->carried += more->carried;
	tally->deferred += more->deferred;
	tally->unconfirmed += more->unconfirmed;
	tally->stand_ins += more->stand_ins;
	tally->by_hand += more->by_hand;
	tally->strangers += more->strangers;
	tally->continued += more->continued;
}

void chaos_sum_add(struct chaos_sum *sum, const struct chaos_sum *more)
{
	unsigned kind;

	sum->schedules += more->schedules;
	sum->events += more->events;
	sum->acts += more->acts;
	tally_add(&sum->tally, &more->tally);
	for (kind = 0; kind < CHAOS_TROUBLE_KINDS; kind++) {
		sum->struck[kind] += more->struck[kind];
	}
	spread_add(&sum->events_each, &more->events_each);
	spread_add(&sum->grants_each, &more->grants_each);
	spread_add(&sum->faults_each, &more->faults_each);
}

static void note(struct chaos_sum *sum)
{
	uint64_t faults = 0;
	unsigned kind;

	sum->events += sim->event_count;
	sum->acts += chaos->acts;
	tally_add(&sum->tally, &sim->tally);
	for (kind = 0; kind < CHAOS_TROUBLE_KINDS; kind++) {
		sum->struck[kind] += chaos->struck[kind];
		faults += chaos->struck[kind];
	}
	sum->events_each.buckets[bucket_of(sim->event_count)]++;
	sum->grants_each.buckets[bucket_of(sim->tally.grants)]++;
	sum->faults_each.buckets[bucket_of(faults)]++;
}

/* ---- Work ------------------------------------------------------------------------------------ */

void chaos_work_one(struct chaos_worker *worker, uint64_t seed, struct tape *tape, bool trace)
{
	struct chaos schedule = {.tape = tape, .groups = chaos_mode == CHAOS_WITH_GROUPS};

	at_work = worker;
	chaos = &schedule;
	sim_failed = on_failed;
	if (trace) {
		setenv("SIM_TRACE", "1", 1);
	}
	worker->seed = seed;
	worker->sum.schedules++;
	signal(SIGABRT, on_signal);
	signal(SIGSEGV, on_signal);
	signal(SIGPROF, on_signal);
	if (chaos_mode == CHAOS_CALM) {
		calm_play(seed);
	} else if (chaos_mode == CHAOS_STORMY) {
		storm_play(seed);
	} else if (chaos_mode == CHAOS_NEIGHBORS) {
		chaos_neighbors_play(seed);
	} else {
		chaos_play(seed);
	}
	note(&worker->sum);
	sim_end();
	chaos_faults_free();
}

/* Of processor time: neither a busy machine nor one that sleeps is to be blamed on the schedule. */
void chaos_work_within(unsigned seconds)
{
	const struct itimerval timer = {.it_value.tv_sec = (time_t)seconds};

	setitimer(ITIMER_PROF, &timer, NULL);
}

static void work(struct chaos_work *work, struct chaos_worker *worker)
{
	for (;;) {
		chaos_work_within(STUCK_S);
		while (worker->next < worker->end) {
			if (worker->next >= atomic_load(&work->limit)) {
				return;
			}
			chaos_work_one(worker, worker->next++, NULL, work->trace);
		}
		worker->next = atomic_fetch_add(&work->next, BLOCK);
		worker->end = worker->next + BLOCK;
	}
}

static pid_t start(struct chaos_work *all, struct chaos_worker *worker)
{
	pid_t pid;

	worker->failure.happened = false;
	fflush(NULL);
	pid = fork();
	if (pid < 0) {
		perror("fork");
		exit(EXIT_FAILURE);
	}
	if (pid == 0) {
		work(all, worker);
		exit(EXIT_SUCCESS); /* Where leaks are looked for, this is the moment. */
	}
	return pid;
}

bool chaos_work_over(struct chaos_worker *worker, int status)
{
	struct chaos_failure *failure = &worker->failure;

	if (status != 0 && !failure->happened) {
		*failure = (struct chaos_failure){.happened = true, .seed = worker->seed};
		snprintf(failure->kind, sizeof failure->kind, "died");
		snprintf(failure->text, sizeof failure->text, "it died with status %d", status);
	}
	return failure->happened;
}

/* If the table is full, its last entry counts all further kinds. */
static void count(struct chaos_work *work, const struct chaos_failure *failure)
{
	struct chaos_kind *kind = work->kinds;

	while (kind < &work->kinds[CHAOS_KINDS_MAX - 1] && kind->count > 0 &&
	       strcmp(kind->first.kind, failure->kind) != 0) {
		kind++;
	}
	if (kind->count == 0 || failure->seed < kind->first.seed) {
		kind->first = *failure;
	}
	work->kind_count += kind->count++ == 0;
	if (work->violations++ < REPORTED_MAX) {
		printf("seed %" PRIu64 ": %s\n", failure->seed, failure->text);
	}
	if (work->stops && failure->seed < atomic_load(&work->limit)) {
		atomic_store(&work->limit, failure->seed);
	}
}

/* Returns the process that does the worker's job from now on, or 0 if it is done. */
static pid_t tend(struct chaos_work *all, struct chaos_worker *worker, pid_t pid)
{
	int status = 0;

	if (pid == 0 || waitpid(pid, &status, WNOHANG) == 0) {
		return pid;
	}
	if (!chaos_work_over(worker, status)) {
		return 0;
	}
	count(all, &worker->failure);
	return worker->next < atomic_load(&all->limit) ? start(all, worker) : 0;
}

const struct chaos_failure *chaos_work_all(struct chaos_work *all,
					   void (*progress)(const struct chaos_work *work))
{
	const struct timespec moment = {.tv_nsec = 2000000};
	const struct chaos_failure *first = NULL, *failure;
	pid_t pids[CHAOS_JOBS_MAX] = {0};
	unsigned i, running = all->jobs;

	for (i = 0; i < all->jobs; i++) {
		pids[i] = start(all, &all->workers[i]);
	}
	while (running > 0) {
		nanosleep(&moment, NULL);
		for (running = i = 0; i < all->jobs; i++) {
			pids[i] = tend(all, &all->workers[i], pids[i]);
			running += pids[i] != 0;
		}
		progress(all);
	}
	for (i = 0; i < all->kind_count; i++) {
		failure = &all->kinds[i].first;
		if (first == NULL || failure->seed < first->seed) {
			first = failure;
		}
	}
	return first;
}
