/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The store's index is a mapped file, so a look-up cannot be refused when its page is on the disk. A gate notices work
 * that was slow because of such a page fault, and then keeps optional work off its thread for a while.
 */
#ifndef PORCUPINED_MAIL_FAULT_GATE_H
#define PORCUPINED_MAIL_FAULT_GATE_H

#include <stdbool.h>
#include <stdint.h>

#define FAULT_GATE_SLOW_US 1000u
#define FAULT_GATE_SAMPLE_US 10000u /* a fault this long before slow work may be taken for its cause */
#define FAULT_GATE_CLOSED_US 10000000u

/* Belongs to one thread. A zeroed one is open. Times are monotonic microseconds. */
struct fault_gate {
	uint64_t opens;
	uint64_t sampled; /* when faults was read */
	long faults;      /* of the thread */
};

/* Returns whether work may start now. If so, fault_gate_leave() follows it. */
bool fault_gate_enter(struct fault_gate *gate, uint64_t now);
void fault_gate_leave(struct fault_gate *gate, uint64_t start, uint64_t now);

#endif
