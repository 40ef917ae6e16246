/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINED_DAEMON_REVIEW_H
#define PORCUPINED_DAEMON_REVIEW_H

struct node;

/* After a change of the directory: ends the sessions whose login is no longer valid. Main thread. */
void review_start(struct node *node);
/* The same from any thread. Does nothing on a member, which notices the change by itself. */
void review_request(struct node *node);

#endif
