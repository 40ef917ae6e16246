/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/simulator/pending.h"

#include <signal.h>

#include "tests/simulator/schedule.h"

bool signal_is_ignored(const struct process *process, int signal)
{
	const uint64_t harmless = SIGNAL_BIT(SIGCHLD) | SIGNAL_BIT(SIGCONT) | SIGNAL_BIT(SIGURG) | SIGNAL_BIT(SIGWINCH);
	const void *handler = process->actions[signal].handler;

	return handler == SIG_IGN || (handler == SIG_DFL && harmless & SIGNAL_BIT(signal));
}

static struct thread *signal_find_receiver(const struct process *process, int signal)
{
	for (struct thread *each = world->threads; each < world->threads + world->thread_count; each++)
		if (each->process == process && !(each->blocked & SIGNAL_BIT(signal)))
			return each;
	return NULL;
}

void signal_post(struct process *process, struct thread *thread, int signal)
{
	uint64_t *pending = thread ? &thread->pending : &process->pending;
	struct thread *receiver = thread ? thread : signal_find_receiver(process, signal);

	if (!receiver || receiver->blocked & SIGNAL_BIT(signal)) {
		*pending |= SIGNAL_BIT(signal);
	} else if (receiver->awaited & SIGNAL_BIT(signal) || !signal_is_ignored(process, signal)) {
		*pending |= SIGNAL_BIT(signal);
		thread_wake(receiver, WAKE_SIGNAL);
	}
}
