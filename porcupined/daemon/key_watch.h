/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The thread that keeps node->keyring current, and activates pending DKIM keys when DNS shows them. */
#ifndef PORCUPINED_DAEMON_KEY_WATCH_H
#define PORCUPINED_DAEMON_KEY_WATCH_H

#include "porcupined/node/node.h"

/* Sets node->keyring; before the outbound thread and the loops start. Returns 0 or -errno. */
int key_watch_init(struct node *node);
/* After the outbound thread has started. Returns 0 or -errno. */
int key_watch_start(struct node *node);
/* Any thread but an event loop: a verb may have changed the keys. */
void key_watch_notify(struct node *node);
/* After mail_stop(), and before the outbound thread halts. */
void key_watch_stop(struct node *node);
void key_watch_exit(struct node *node);

#endif
