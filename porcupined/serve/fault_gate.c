// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/serve/fault_gate.h"

#include <sys/resource.h>

void fault_gate_report(struct fault_gate *gate, uint64_t start, uint64_t end)
{
	struct rusage usage;

	if (end - start < FAULT_GATE_SLOW_US || getrusage(RUSAGE_THREAD, &usage))
		return;
	/* Without a fault the thread was preempted, which a worker would be, too. */
	if (usage.ru_majflt != gate->faults)
		gate->opens = end + FAULT_GATE_CLOSED_US;
	gate->faults = usage.ru_majflt;
}
