/* random.h - seeded chance, for sim.h. */
#ifndef REDLOCK_TEST_RANDOM_H
#define REDLOCK_TEST_RANDOM_H

#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Splitmix64. Everything that is left to chance has dice of its own, so that one
 * thing less that happens does not change what the others roll. */
struct sim_dice {
	uint64_t state;
};

static inline uint64_t dice_roll(struct sim_dice *dice)
{
	uint64_t z = (dice->state += UINT64_C(0x9e3779b97f4a7c15));

	z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
	z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
	return z ^ (z >> 31);
}

/* Dice for the @which-th thing of all that has @seed. */
static inline struct sim_dice dice_for(uint64_t seed, uint64_t which)
{
	struct sim_dice dice = {seed};

	dice.state = dice_roll(&dice) ^ which * UINT64_C(0xd6e8feb86659fd93);
	dice.state = dice_roll(&dice);
	return dice;
}

/* The range is less than 2^52 wide: in microseconds, 142 years. */
static inline uint64_t dice_between(struct sim_dice *dice, uint64_t least, uint64_t most)
{
	uint64_t roll = dice_roll(dice) >> 16; /* 48 bits are plenty, and need no division. */
	uint64_t width = most - least + 1, part = 0;
	unsigned bit;

	if (most <= least) {
		return least;
	}
	assert(width <= UINT64_C(1) << 52);
	/* roll * width >> 48, without numbers of 128 bits: 32-bit machines have none. */
	for (bit = 0; bit < 48; bit += 12) {
		part = (part + (roll >> bit & 0xfff) * width) >> 12;
	}
	return least + part;
}

static inline bool dice_chance(struct sim_dice *dice, unsigned percent)
{
	return percent > 0 && dice_between(dice, 0, 99) < percent;
}

static inline uint32_t dice_pick(struct sim_dice *dice, const uint32_t *values, size_t count)
{
	return values[dice_between(dice, 0, count - 1)];
}

#define PICK(dice, ...)                                                                            \
	dice_pick((dice), (const uint32_t[]){__VA_ARGS__},                                         \
		  sizeof((const uint32_t[]){__VA_ARGS__}) / sizeof(uint32_t))

#endif
