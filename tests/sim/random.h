/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The simulator's only source of chance: SplitMix64. */
#ifndef TESTS_SIM_RANDOM_H
#define TESTS_SIM_RANDOM_H

#include <stdbool.h>
#include <stdint.h>

static inline uint64_t random_next(uint64_t *state)
{
	uint64_t z = *state += UINT64_C(0x9e3779b97f4a7c15);

	z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
	return z ^ z >> 31;
}

/* From 'low' to 'high', both included. Draw once per statement: compilers order arguments differently. */
static inline unsigned random_range(uint64_t *state, unsigned low, unsigned high)
{
	return low + (unsigned)(random_next(state) % ((uint64_t)high - low + 1));
}

static inline bool random_permille(uint64_t *state, unsigned permille)
{
	return permille && random_next(state) % 1000 < permille;
}

#endif
