/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers the callouts of SMTP sessions from a cache, or by a bounded number of probes. Outbound thread only. */
#ifndef PORCUPINED_QUEUE_RELAY_CALLOUTS_H
#define PORCUPINED_QUEUE_RELAY_CALLOUTS_H

#include "porcupined/node/callout.h"
#include "porcupined/queue/dispatch.h"

/* Returns NULL if out of memory. */
struct callouts *callouts_new(struct outbound *outbound);
/* After callouts_cancel() and the resolver's end. */
void callouts_free(struct callouts **callouts);
/* Any thread. */
void callouts_submit(struct callouts *callouts, struct callout *callout);
/* At least once a second: starts probes, and answers the callouts that need none or have waited too long. */
void callouts_run(struct callouts *callouts);
/* Once the outbound is draining: defers all recipients. */
void callouts_cancel(struct callouts *callouts);

#endif
