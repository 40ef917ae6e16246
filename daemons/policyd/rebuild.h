/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Notices that depmod(8) has indexed the running kernel's modules, as it does after each rebuild. Main thread only. */
#ifndef POLICYD_REBUILD_H
#define POLICYD_REBUILD_H

#include <event2/event.h>

struct rebuild_watch;

/* Returns 0 or -errno. */
int rebuild_watch_start(struct event_base *base, void (*indexed)(void *arg), void *arg, struct rebuild_watch **out);
void rebuild_watch_stop(struct rebuild_watch **watch);

#endif
