/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the modules of the policy's signers again whenever a module is installed. Main thread only. */
#ifndef POLICYD_REBUILD_H
#define POLICYD_REBUILD_H

#include <event2/event.h>
#include <jansson.h>

struct rebuild_watch;

/* found borrows an object like that of signers_resolve(). Returns 0 or -errno. */
int rebuild_watch_start(struct event_base *base, void (*found)(json_t *signers, void *arg), void *arg,
			struct rebuild_watch **out);
/* Takes a reference to the active policy's signers. A search that is running starts again. */
void rebuild_watch_set(struct rebuild_watch *watch, json_t *signers);
void rebuild_watch_stop(struct rebuild_watch **watch);

#endif
