/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describes the running node as a struct site: the verb "domain.dns" and the autoconfiguration server. Main thread. */
#ifndef PORCUPINED_DAEMON_DISCOVERY_H
#define PORCUPINED_DAEMON_DISCOVERY_H

#include "porcupined/node/node.h"

/* Serves node->autoconfig_fd, if there is one. Returns 0 or -ENOMEM. */
int discovery_start(struct node *node);
void discovery_stop(struct node *node);
void discovery_dns_run(struct keel_control_call *call, json_t *request, void *node);

#endif
