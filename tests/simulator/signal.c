/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The calls about signals. A handler runs when its thread returns from a system call. */
#include <errno.h>

#include "tests/simulator/call.h"
#include "tests/simulator/pending.h"
#include "tests/simulator/schedule.h"

/* Removes the lowest pending signal of the set, and returns it or 0. */
static int signal_take(uint64_t set)
{
	const int signal = __builtin_ffsll((long long)((self->pending | self->process->pending) & set));

	if (!signal)
		return 0;
	if (self->pending & SIGNAL_BIT(signal))
		self->pending &= ~SIGNAL_BIT(signal);
	else
		self->process->pending &= ~SIGNAL_BIT(signal);
	return signal;
}

static _Noreturn void signal_die(int signal)
{
	/* The real handler of trap.c reports a crash. */
	if (SIGNAL_BIT(signal) & SIGNALS_OF_CRASHES)
		KERNEL(tgkill, self->process->pid, self->tid, signal);
	trap_action_set(signal, SIG_DFL);
	process_end(self->process, signal);
	world_fail("signal %d has not ended the process", signal);
}

bool signal_deliver(ucontext_t *context)
{
	const uint64_t blocked = self->blocked;
	bool restarts = true;
	int signal;

	while ((signal = signal_take(~blocked))) {
		const struct signal_action action = self->process->actions[signal];
		void (*handler)(int, siginfo_t *, void *) = action.handler;

		if (signal_is_ignored(self->process, signal))
			continue;
		if (action.handler == SIG_DFL)
			signal_die(signal);
		if (action.flags & SA_RESETHAND)
			self->process->actions[signal].handler = SIG_DFL;
		if (!(action.flags & SA_RESTART))
			restarts = false;
		self->blocked |= action.mask | (action.flags & SA_NODEFER ? 0 : SIGNAL_BIT(signal));
		handler(signal, &(siginfo_t){ .si_signo = signal }, context);
		self->blocked = blocked;
	}
	return restarts;
}

long call_sigaction(struct call *call)
{
	const struct signal_action *wanted = POINTER(1);
	struct signal_action *old = POINTER(2), previous;
	const int signal = INTEGER(0);

	if (signal < 1 || signal > SIGNALS)
		return -EINVAL;
	if (wanted && (signal == SIGKILL || signal == SIGSTOP))
		return -EINVAL;
	previous = self->process->actions[signal];
	if (wanted)
		self->process->actions[signal] = *wanted;
	if (old)
		*old = previous;
	return 0;
}

long call_sigprocmask(struct call *call)
{
	const uint64_t *set = POINTER(1), previous = self->blocked;
	uint64_t *old = POINTER(2);

	if (set && INTEGER(0) == SIG_BLOCK)
		self->blocked |= *set;
	else if (set && INTEGER(0) == SIG_UNBLOCK)
		self->blocked &= ~*set;
	else if (set)
		self->blocked = *set;
	if (old)
		*old = previous;
	return 0;
}

long call_sigpending(struct call *call)
{
	*(uint64_t *)POINTER(0) = self->pending | self->process->pending;
	return 0;
}

long call_pause(struct call *call)
{
	thread_wait(THREAD_SLEEPING, NEVER);
	return -EINTR;
}

long call_sigsuspend(struct call *call)
{
	const uint64_t blocked = self->blocked;

	self->blocked = *(const uint64_t *)POINTER(0);
	thread_wait(THREAD_SLEEPING, NEVER);
	signal_deliver(call->context);
	self->blocked = blocked;
	return -EINTR;
}

long call_sigtimedwait(struct call *call)
{
	const uint64_t set = *(const uint64_t *)POINTER(0), blocked = self->blocked;
	siginfo_t *info = POINTER(1);
	enum wake_cause cause;
	int signal;

	self->blocked &= ~set;
	self->awaited = set;
	cause = thread_wait(THREAD_SLEEPING, deadline_after(POINTER(2)));
	self->awaited = 0;
	self->blocked = blocked;
	signal = signal_take(set);
	if (!signal)
		return cause == WAKE_TIMEOUT ? -EAGAIN : -EINTR;
	if (info)
		*info = (siginfo_t){ .si_signo = signal };
	return signal;
}

static long signal_send(struct process *process, struct thread *thread, int signal)
{
	if (signal < 0 || signal > SIGNALS)
		return -EINVAL;
	if (!process)
		return -ESRCH;
	if (!signal || process->state == PROCESS_ZOMBIE)
		return 0;
	if (signal == SIGSTOP || signal == SIGCONT)
		process->stopped = signal == SIGSTOP;
	if (signal == SIGKILL)
		process_end(process, signal);
	else if (signal != SIGSTOP)
		signal_post(process, thread, signal);
	if (self->process->stopped)
		thread_wait(THREAD_READY, world->now);
	return 0;
}

long call_kill(struct call *call)
{
	if (INTEGER(0) <= 1)
		call_refuse(call, "target", INTEGER(0));
	return signal_send(process_find(INTEGER(0)), NULL, INTEGER(1));
}

long call_tgkill(struct call *call)
{
	for (struct thread *each = world->threads; each < world->threads + world->thread_count; each++)
		if (each->process && each->tid == INTEGER(1))
			return signal_send(each->process, each, INTEGER(2));
	return -ESRCH;
}
