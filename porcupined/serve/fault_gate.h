/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The store's index is a mapped file, so a look-up cannot be refused when its page is on the disk. A gate notices work
 * that was slow because of such a page fault, and then keeps optional work off its thread for a while.
 */
#ifndef PORCUPINED_SERVE_FAULT_GATE_H
#define PORCUPINED_SERVE_FAULT_GATE_H

#include <stdbool.h>
#include <stdint.h>

#define FAULT_GATE_SLOW_US 1000u
#define FAULT_GATE_CLOSED_US 10000000u

/* Belongs to one thread. A zeroed one is open. */
struct fault_gate {
	uint64_t opens; /* monotonic microseconds */
	long faults;    /* of the thread, at the last slow work */
};

static inline bool fault_gate_is_open(const struct fault_gate *gate, uint64_t now)
{
	return now >= gate->opens;
}

/* Reports work that ran on this thread between two monotonic times in microseconds. */
void fault_gate_report(struct fault_gate *gate, uint64_t start, uint64_t end);

#endif
