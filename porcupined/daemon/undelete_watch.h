/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The thread that erases kept mail when its time is over, and earlier when this node's disk fills up. */
#ifndef PORCUPINED_DAEMON_UNDELETE_WATCH_H
#define PORCUPINED_DAEMON_UNDELETE_WATCH_H

#include "porcupined/node/node.h"

/* Both are for the main thread. Returns 0 or -errno. */
int undelete_watch_start(struct node *node);
/* Follows mail_stop(). Does nothing unless the thread has started. */
void undelete_watch_stop(void);

#endif
