/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The thread that completes interrupted renames, and restores lost links. See Documentation/design/rename.md. */
#ifndef PORCUPINED_DAEMON_RENAME_WATCH_H
#define PORCUPINED_DAEMON_RENAME_WATCH_H

#include "porcupined/node/node.h"

/* Returns 0 or -errno. */
int rename_watch_start(struct node *node);
/* After mail_stop(). */
void rename_watch_stop(void);

#endif
