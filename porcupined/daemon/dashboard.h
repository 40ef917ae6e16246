/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The listeners of the console and the portal, and the overview's measurements. Main thread only. */
#ifndef PORCUPINED_DAEMON_DASHBOARD_H
#define PORCUPINED_DAEMON_DASHBOARD_H

#include "porcupined/node/node.h"

/* Opens dashboard.listen, if it is set. Returns 0, or -errno with error. */
int dashboard_bind(struct node *node, struct keel_buffer *error);
/* Returns 0 or -errno. */
int dashboard_start(struct node *node);
/* For services_halt(): see console_server_cancel() and console_server_join(). */
void dashboard_cancel(struct node *node);
void dashboard_join(struct node *node);
/* Follows services_halt(), which completes the pending requests. */
void dashboard_free(struct node *node);
/* Returns 0 if there is no dashboard. */
unsigned dashboard_port(const struct node *node);

#endif
