#include "driver_protocol.h"

#include <stdio.h>

void driver_wait(const char *moment)
{
	char answer[8];

	puts(moment);
	fflush(stdout);
	if (!fgets(answer, sizeof(answer), stdin)) {
		return; /* Running without bench.py, for example under a profiler. */
	}
}

/* The array @per_mille is terminated by 0. */
static void print_ranks(const char *step, const struct histogram *histogram,
			const unsigned *per_mille)
{
	for (; histogram->count > 0 && *per_mille > 0; per_mille++) {
		printf("\"%s_p%u_us\": %.6g, ", step,
		       *per_mille % 10 == 0 ? *per_mille / 10 : *per_mille,
		       histogram_percentile_us(histogram, *per_mille / 10.0));
	}
}

void driver_print_percentiles(const char *step, const struct histogram *histogram)
{
	static const unsigned per_mille[] = {500, 990, 999, 0};

	print_ranks(step, histogram, per_mille);
}

void driver_print_distribution(const char *step, const struct histogram *histogram)
{
	static const unsigned per_mille[] = {10,  100, 250, 500, 650, 750, 850, 900,
					     950, 970, 980, 990, 995, 998, 999, 0};

	print_ranks(step, histogram, per_mille);
}
