/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The secured JVMs among the descendants of the first. They connect to a socket in the abstract namespace, whose name
 * the gate passes on in the environment (DvmChildren.java). Such a socket needs no writable directory, leaves
 * nothing behind, and is beyond Java's API. For the event loop's thread.
 */
#ifndef DVM_RUN_CHILDREN_H
#define DVM_RUN_CHILDREN_H

#include "tools/dvm-run/channel.h"

#define CHILDREN_VARIABLE "DVM_RUN_SOCKET"

struct children;

/* The table is borrowed: each new JVM gets its current content. Returns 0 or -errno. */
int children_start(struct event_base *base, const struct keel_buffer *table, struct channel_sink sink,
		   struct children **out);
const char *children_socket(const struct children *children);
/* Whether any JVM has ever connected. */
bool children_admitted(const struct children *children);
/* Sends the table, which has changed, to every JVM. */
void children_update(struct children *children);
void children_signal(const struct children *children, int signal);
/* Delivers the records that have arrived, and returns the number of JVMs that still run. */
size_t children_drain(struct children *children);
/* Frees this process's copy of the object, after a fork(). */
void children_abandon(struct children *children);
/* Delivers the last records, stops the JVMs that still run, and frees the object, which may be NULL. */
void children_stop(struct children *children);

#endif
