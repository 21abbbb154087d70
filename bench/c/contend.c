/* contend.c - start the processes that compete for one resource, and print their figures. */
#include "contend.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "child_process.h"
#include "clock.h"
#include "driver_protocol.h"

#define PATIENCE_MS 60000
#define HEAD_START_NS 20000000 /* All processes see the beginning before it comes. */
#define LOOK_NS 1000000

/* Fairness: 1 if all got the lock equally often, 1 / count if one of them got it each time. */
static double jain_index(const uint32_t *grants, uint32_t count)
{
	double sum = 0;
	double squares = 0;
	uint32_t i;

	for (i = 0; i < count; i++) {
		sum += grants[i];
		squares += (double)grants[i] * grants[i];
	}
	return squares > 0 ? sum * sum / (squares * count) : 0;
}

static void print_turns(const struct contend_shared *shared, const struct plan *plan)
{
	uint32_t i;

	printf("\"turns\": [");
	for (i = 0; i < plan->waiters; i++) {
		printf("%s%" PRIu32, i > 0 ? ", " : "", shared->grants[i]);
	}
	printf("], ");
}

static void print(const struct contend_shared *shared, const struct plan *plan)
{
	static struct contend_process sum;
	uint64_t overlaps = atomic_load(&shared->overlaps);
	uint64_t stale = atomic_load(&shared->stale_tokens);
	const char *worst = stale ? "A FENCING TOKEN DID NOT INCREASE" : sum.first_error;
	uint32_t i;

	for (i = 0; i < plan->processes; i++) {
		const struct contend_process *process = &shared->process[i];

		histogram_add_all(&sum.wait, &process->wait);
		histogram_add_all(&sum.handover, &process->handover);
		if (sum.errors == 0) {
			memcpy(sum.first_error, process->first_error, sizeof(sum.first_error));
		}
		sum.errors += process->errors;
		sum.held_ns += process->held_ns;
		if (process->wait_max_ns > sum.wait_max_ns) {
			sum.wait_max_ns = process->wait_max_ns;
		}
	}
	/* Two holders at once are worse than any error. */
	printf("{\"errors\": %" PRIu64 ", \"first_error\": \"%s\", \"cycles\": %" PRIu64
	       ", \"overlaps\": %" PRIu64 ", \"stale_tokens\": %" PRIu64 ", ",
	       overlaps + stale + sum.errors, overlaps ? "TWO HELD THE LOCK AT ONCE" : worst,
	       sum.wait.count, overlaps, stale);
	print_turns(shared, plan);
	printf("\"figures\": {");
	driver_print_percentiles("wait", &sum.wait);
	driver_print_percentiles("handover", &sum.handover);
	printf("\"wait_max_us\": %.6g, \"in_use\": %.6g, ", (double)sum.wait_max_ns / 1e3,
	       (double)sum.held_ns / (double)(plan->ms * NS_PER_MS));
	printf("\"jain\": %.6g, \"handovers_per_s\": %.6g}}\n",
	       jain_index(shared->grants, plan->waiters), (double)sum.wait.count * 1000 / plan->ms);
}

static void sleep_until(uint64_t until_ns)
{
	while (now_ns() < until_ns) {
		sleep_ns(LOOK_NS);
	}
}

/* All are connected when the nodes are stopped, and drain what those owe when they go on. A process
 * that cannot begin leaves the others waiting, but not for ever. */
static void let_them_contend(const struct plan *plan, struct contend_shared *shared)
{
	uint64_t give_up_ns = now_ns() + PATIENCE_MS * NS_PER_MS / 2;
	uint64_t begin_ns;

	while (atomic_load(&shared->ready) < plan->processes && now_ns() < give_up_ns) {
		sleep_ns(LOOK_NS);
	}
	if (plan->silent > 0) {
		driver_wait("hurt");
	}
	driver_wait("begin");
	begin_ns = now_ns() + HEAD_START_NS;
	atomic_store(&shared->begin_ns, begin_ns);
	sleep_until(begin_ns + plan->ramp_ms * NS_PER_MS);
	driver_wait("steady");
	sleep_until(begin_ns + (plan->ramp_ms + plan->ms) * NS_PER_MS);
	driver_wait("stop");
	if (plan->silent > 0) {
		driver_wait("heal");
	}
}

int contend(const struct plan *plan, bool (*play)(void *shared, void *data))
{
	struct contend_part parts[PROCESSES_MAX];
	pid_t pids[PROCESSES_MAX];
	uint64_t until_ns = now_ns() + (PATIENCE_MS + plan->ramp_ms + plan->ms) * NS_PER_MS;
	struct contend_shared *shared;
	struct shared_memory memory;
	uint32_t first = 0;
	uint32_t i;

	if (shared_memory_open(&memory, sizeof(*shared)) != 0) {
		return EXIT_FAILURE;
	}
	shared = memory.shared;
	for (i = 0; i < plan->processes; i++) {
		uint32_t count =
			plan->waiters / plan->processes + (i < plan->waiters % plan->processes);

		parts[i] = (struct contend_part){plan, i, first, count};
		first += count;
		pids[i] = child_fork(&memory, play, &parts[i]);
	}
	let_them_contend(plan, shared);
	for (i = 0; i < plan->processes; i++) {
		if (pids[i] < 0 || !child_await(pids[i], until_ns)) {
			fprintf(stderr, "%s\n",
				shared->process[i].why[0] ? shared->process[i].why
							  : "a process did not end well");
			return EXIT_FAILURE;
		}
	}
	driver_wait("end");
	print(shared, plan);
	return EXIT_SUCCESS;
}
