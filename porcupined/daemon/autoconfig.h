/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Serves the settings for mail clients and the MTA-STS policy, by HTTP and HTTPS. Main thread. */
#ifndef PORCUPINED_DAEMON_AUTOCONFIG_H
#define PORCUPINED_DAEMON_AUTOCONFIG_H

#include "porcupined/node/node.h"

/* Binds autoconfig.https_listen, unless another server has its port. Returns 0, or -errno with error. */
int autoconfig_bind_https(const struct node *node, struct keel_buffer *error);
/* Serves that socket and node->autoconfig_fd. Returns 0 or -ENOMEM. */
int autoconfig_start(struct node *node);
void autoconfig_stop(struct node *node);
/* Returns 0 if there is none. */
unsigned autoconfig_https_port(void);

#endif
