// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/fault_gate.h"

#include <sys/resource.h>

/* Returns whether the thread has had a major fault since the last sample. */
static bool gate_sample(struct fault_gate *gate, uint64_t now)
{
	const long before = gate->faults;
	struct rusage usage;

	if (!getrusage(RUSAGE_THREAD, &usage))
		gate->faults = usage.ru_majflt;
	gate->sampled = now;
	return gate->faults != before;
}

bool fault_gate_enter(struct fault_gate *gate, uint64_t now)
{
	if (now < gate->opens)
		return false;
	/* A sample before all work would add a system call to each command. */
	if (now - gate->sampled >= FAULT_GATE_SAMPLE_US)
		gate_sample(gate, now);
	return true;
}

void fault_gate_leave(struct fault_gate *gate, uint64_t start, uint64_t now)
{
	/* Without a fault the thread was preempted, which a worker would be, too. */
	if (now - start >= FAULT_GATE_SLOW_US && gate_sample(gate, now))
		gate->opens = now + FAULT_GATE_CLOSED_US;
}
