/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The keeper is a copy of dvm-run that stays in the background when the first JVM leaves programs running. The caller
 * of dvm-run gets the exit status at once, and a detached JVM still gets its policy, also one that starts later.
 */
#ifndef DVM_RUN_KEEPER_H
#define DVM_RUN_KEEPER_H

#include <event2/event.h>
#include <poll.h>
#include <stdbool.h>
#include <sys/types.h>

#define KEEPER_ORPHANS_MAX 256

/* The descendants whose parents have exited. Any of them may yet start a JVM. */
struct keeper {
	struct pollfd orphans[KEEPER_ORPHANS_MAX]; /* pidfds */
	size_t n;
};

/* Whether this process, a subreaper, has a running child. Reaps the others. */
bool keeper_is_needed(void);
/* As fork(), for a process with one thread, but returns -errno. Only the new process has a keeper to exit. */
pid_t keeper_fork(struct keeper *keeper, struct event_base *base);
bool keeper_has_orphans(struct keeper *keeper);
void keeper_exit(struct keeper *keeper);

#endif
