/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The node's three sockets and site.json in webmail.directory, which exist while it runs the webmail. Main thread. */
#ifndef PORCUPINED_DAEMON_WEBMAIL_H
#define PORCUPINED_DAEMON_WEBMAIL_H

#include "porcupined/net/listener.h"

/* After listeners_bind(), with its kinds: adds the listeners, without sockets. Returns 0 or -ENOMEM. */
int webmail_listeners_add(struct node *node, const struct listener_kind *kinds);
/* From now on, the files follow the settings and the directory. Returns 0 or -ENOMEM. */
int webmail_start(struct node *node);
/* Removes the files. Also due if the start has failed, or has not run. */
void webmail_stop(void);

#endif
