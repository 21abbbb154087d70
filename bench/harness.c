#include "harness.h"

#include <stdio.h>

void harness_wait(const char *moment)
{
	char answer[8];

	puts(moment);
	fflush(stdout);
	if (!fgets(answer, sizeof(answer), stdin)) {
		return; /* No harness is there, as under a profiler. */
	}
}

void harness_percentiles(const char *step, const struct histogram *histogram)
{
	if (histogram->count > 0) {
		printf("\"%s_p50_us\": %.6g, \"%s_p99_us\": %.6g, \"%s_p999_us\": %.6g, ", step,
		       histogram_percentile_us(histogram, 50), step,
		       histogram_percentile_us(histogram, 99), step,
		       histogram_percentile_us(histogram, 99.9));
	}
}
