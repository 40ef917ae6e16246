/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the verbs that block, on workers or on threads of their own. */
#ifndef PORCUPINED_DAEMON_ORDER_H
#define PORCUPINED_DAEMON_ORDER_H

#include "porcupined/admin/admin.h"
#include "porcupined/daemon/control.h"
#include "porcupined/node/node.h"

/* The caller of a command from the console or the API. It is freed when its call ends. */
struct remote {
	const struct principal *principal; /* NULL for the node itself */
	command_done_fn *done;
	void *arg;
};

/* Main thread. Ends the call, now or later. remote is NULL for the control socket. */
void order_start(struct node *node, const struct admin_verb *verb, json_t *request, struct keel_control_call *call,
		 struct remote *remote);

#endif
