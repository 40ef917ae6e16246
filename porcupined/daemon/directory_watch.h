/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A thread that probes the directory's servers and, on the node that sends the queue, synchronizes. Main thread. */
#ifndef PORCUPINED_DAEMON_DIRECTORY_WATCH_H
#define PORCUPINED_DAEMON_DIRECTORY_WATCH_H

#include "porcupined/node/node.h"

/* Passes node->rules to node->directory. The thread starts once they name a server. Logs a failure. */
void directory_watch_configure(struct node *node);
/* Follows directory_halt() and mail_stop(), which end the thread's requests. */
void directory_watch_stop(void);

#endif
