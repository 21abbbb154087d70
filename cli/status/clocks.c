/* clocks.c - does a node's clock run faster or slower than this machine's?
 *
 * A time daemon corrects a clock by its rate, chrony by up to 8 %. The node then drops its keys
 * sooner than the holders of the locks expect. The rate is seen in two readings of the clock. Each
 * is taken by a client of its own, since the library learns the time of a node when it logs in:
 *
 *     here    opened |---------- window ----------| survey ends
 *     there                  clock is read
 *
 * A reading is uncertain by the length of this window. Both windows are subtracted from the
 * difference, so a slow network or a busy machine hides a fast clock, and never makes one up. */
#include "clocks.h"

#include "../clock.h"
#include "../output/output.h"

#include <stdlib.h>

/* A smaller offset is corrected before a lease of 10 s has used up its allowance of 1 %. */
#define OFF_MS 100
#define ALLOWED 0.01
#define PAUSE_MS 400
/* A login takes several round trips, so a slower node gives no useful reading. */
#define RTT_MAX_US 10000

struct reading {
	bool taken;
	double opened_ms;
	double ended_ms;
	double ahead_ms; /* Ahead of CLI_CLOCK; may be too low by up to the window. */
};

static double read_ms(clockid_t clock)
{
	struct timespec now;
	clock_gettime(clock, &now);
	return (double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6;
}

static bool is_suspect(const struct survey_node *node)
{
	return survey_is_connected(node) && !(node->unseen & REDLOCK_UNSEEN_CLOCK) &&
	       llabs(node->clock_ahead_ms) >= OFF_MS && node->rtt_us <= RTT_MAX_US;
}

static struct reading read_clock(const struct args *args, size_t node)
{
	struct reading reading = {.opened_ms = read_ms(CLI_CLOCK)};
	struct args alone = *args;
	struct session session;
	struct survey *survey = malloc(sizeof *survey);
	alone.nodes = (struct rlk_node_list){.urls = {nodes_url(&args->nodes, node)}, .count = 1};
	if (args->credentials.count > 1) {
		alone.credentials.paths[0] = args->credentials.paths[node];
		alone.credentials.count = 1;
	}
	if (survey != NULL && session_open(&session, &alone) == 0) {
		survey_take(survey, &session, NULL);
		reading.ended_ms = read_ms(CLI_CLOCK);
		/* The library compares with the wall clock here, which may be set in between. */
		reading.ahead_ms = (double)survey->nodes[0].clock_ahead_ms +
				   read_ms(CLOCK_REALTIME) - reading.ended_ms;
		reading.taken = survey->status == 0 && survey_is_connected(&survey->nodes[0]);
		session_close(&session);
	}
	free(survey);
	return reading;
}

/* How much faster the node's clock runs, in percent; 0 if the rate may be within the allowance. */
static double compare(const struct reading *first, const struct reading *second)
{
	/* Each reading is rounded to a millisecond. */
	double least =
		second->ahead_ms - first->ahead_ms - (first->ended_ms - first->opened_ms) - 1;
	double most =
		second->ahead_ms - first->ahead_ms + (second->ended_ms - second->opened_ms) + 1;
	double longest = second->ended_ms - first->opened_ms;
	if (!first->taken || !second->taken ||
	    (least <= longest * ALLOWED && most >= -longest * ALLOWED)) {
		return 0;
	}
	return 100 * (second->ahead_ms - first->ahead_ms) / (second->opened_ms - first->opened_ms);
}

void clocks_compare(struct clocks *clocks, const struct args *args, const struct survey *survey)
{
	struct reading first[REDLOCK_NODES_MAX] = {0};
	bool any = false;
	*clocks = (struct clocks){0};
	for (size_t i = 0; i < survey->node_count; i++) {
		if (is_suspect(&survey->nodes[i])) {
			out_detail(NULL, "%s: its clock is off, and is read twice more",
				   survey->nodes[i].address);
			first[i] = read_clock(args, i);
			any = any || first[i].taken;
		}
	}
	if (any) {
		clock_sleep_ms(PAUSE_MS);
	}
	for (size_t i = 0; i < survey->node_count; i++) {
		if (first[i].taken) {
			struct reading second = read_clock(args, i);
			clocks->faster[i] = compare(&first[i], &second);
		}
	}
}
