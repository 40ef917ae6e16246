/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_SIM_CLUSTER_CHAOS_H
#define TESTS_SIM_CLUSTER_CHAOS_H

#include "tests/sim/cluster/world.h"

/* Runs the random scenario of a seed. The caller reads the world's violation and counters, and frees it. */
struct world *chaos_run(uint64_t seed, bool tracing);

#endif
