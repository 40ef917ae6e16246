/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The core's side of the web fronts: their ports, and the answers to their requests. Main thread. */
#ifndef PORCUPINED_DAEMON_WEB_WEB_H
#define PORCUPINED_DAEMON_WEB_WEB_H

#include "porcupined/net/web_ports.h"

/* After the first start of the services. Each front starts with its first client. Returns 0 or -errno. */
int web_start(struct node *node);
/* An acme_listener_fn. */
int web_challenge_listen(struct node *node, int fd);

/* These are due after an error of the start too. */

/* The services are about to halt: calls that have not begun are refused. */
void web_cancel(struct node *node);
/* After the loops and the mail interface have stopped: ends the calls that use them. */
void web_join(struct node *node);
/* After services_halt(): lets the fronts send their last answers, and ends them. */
void web_stop(struct node *node);
void web_free(struct node *node);

#endif
