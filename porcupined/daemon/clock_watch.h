/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A member's thread that gives the cluster's time to mail/calendar.h, and warns if this node's clock differs. */
#ifndef PORCUPINED_DAEMON_CLOCK_WATCH_H
#define PORCUPINED_DAEMON_CLOCK_WATCH_H

struct member;

/* Main thread. member is NULL on a lone node. Returns 0 or -errno. */
int clock_watch_start(struct member *member);
/* After member_halt(). */
void clock_watch_stop(void);

#endif
