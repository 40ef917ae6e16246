/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stages of an incoming message that run its recipients' scripts: on the loop if they can, else on a worker. */
#ifndef PORCUPINED_FRONT_INBOUND_INCOMING_SCRIPT_H
#define PORCUPINED_FRONT_INBOUND_INCOMING_SCRIPT_H

#include "porcupined/front/delivery/filter.h"
#include "tools/lib/keel/worker.h"

struct incoming;

struct incoming_scripts {
	struct keel_worker_job job;
	struct incoming *in;
	struct filter filter;
	int error;
};

/* Before the commit. Sets in->scripts if there are any. */
bool incoming_scripts_run(struct incoming *in);
/* After it. */
bool incoming_scripts_remember(struct incoming *in);
void incoming_scripts_free(struct incoming_scripts **scripts);

#endif
