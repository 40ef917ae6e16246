/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Periodic passes over the accounts of the shards that this node leads. Each task has a thread. Leadership is a hint, so
 * two nodes may visit an account at once. See Documentation/design/retention.md.
 */
#ifndef PORCUPINED_DAEMON_SWEEP_H
#define PORCUPINED_DAEMON_SWEEP_H

#include "porcupined/node/node.h"

#define SWEEP_AGAIN 1

struct sweep_visit {
	struct node *node;
	const struct rules *rules; /* the newest; they enable the task */
	const struct store_account *account;
	struct store_usage usage; /* as far as this node's index has come */
};

struct sweep_task {
	const char *name;
	_Atomic uint64_t *passes, *failures;
	/* The milliseconds between a pass that took cpu_ms and the next; 0 if the task is off. */
	uint64_t (*rest_ms)(const struct rules *rules, uint64_t cpu_ms);
	/* Optional. Runs before the first pass after the task was off, or after a start of the services. */
	void (*reset)(void);
	/* May block. Returns 0, SWEEP_AGAIN for a further visit after a pause, or -errno. */
	int (*visit)(const struct sweep_visit *visit);
};

extern const struct sweep_task quota_warning_task, retention_task;

/* Main thread. Returns 0 or -errno; sweeps_stop() is required either way. */
int sweeps_start(struct node *node);
/* Main thread. The next visit has these rules. */
void sweeps_configure(struct rules *rules);
/* Main thread, after mail_stop(). Idempotent. */
void sweeps_stop(void);

#endif
