/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Pending signals. They are virtual: the kernel sees only those that end a process. */
#pragma once

#include "tests/simulator/world.h"

#define SIGNAL_BIT(signal) (UINT64_C(1) << ((signal)-1))
#define SIGNALS_OF_CRASHES \
	(SIGNAL_BIT(SIGSEGV) | SIGNAL_BIT(SIGBUS) | SIGNAL_BIT(SIGILL) | SIGNAL_BIT(SIGFPE) | SIGNAL_BIT(SIGABRT))

bool signal_is_ignored(const struct process *process, int signal);
/* Makes the signal pending for the thread or, if that is NULL, for any thread of the process. */
void signal_post(struct process *process, struct thread *thread, int signal);
