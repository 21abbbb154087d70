/* seeds.h - runs a random test once for each seed, until one fails.
 *
 * Each seed runs in its own process, so that a crash, a hang or a leak is blamed on the right one.
 * test/README.md describes the environment variables that choose the seeds. */
#ifndef REDLOCK_TEST_SEEDS_H
#define REDLOCK_TEST_SEEDS_H

#include <stdbool.h>
#include <stdint.h>

#include "rig.h"

/* Call @play_seed for each seed, on the servers that @setup starts. Returns the exit status. */
int seeds_main(const char *name, SFun setup, void (*play_seed)(void));

/* Seed the generator of a new thread. */
void draw_from(uint64_t seed);
unsigned draw(unsigned below);
bool one_in(unsigned count);
#define DRAW_OF(values) ((values)[draw(COUNT(values))])

/* Add a line to the log that is printed if the seed fails. */
__attribute__((format(printf, 1, 2))) void note(const char *format, ...);

/* Unlike ck_assert(), this costs nothing if @condition holds, and orders no threads. */
#define EXPECT(condition, rule) ((condition) ? (void)0 : breach(__FILE__, __LINE__, rule))
_Noreturn void breach(const char *file, int line, const char *rule);

#endif
