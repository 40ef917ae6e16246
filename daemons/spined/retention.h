/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kernel empties a program array, and cancels a map's timers, when user space has no reference to the map left. The
 * maps of an unbounded handler are therefore pinned for as long as it is installed.
 */
#ifndef SPINED_RETENTION_H
#define SPINED_RETENTION_H

#include "daemons/spined/kernel.h"

/* Pins the maps of @program. Returns 0, or -errno with @error. */
int retention_add(int program, struct keel_buffer *error);

/*
 * Whether the extension, one of kernel_extensions(), has lost its pins and so the contents of a program array. If it
 * has lost only the pins, its maps are retained again.
 */
bool retention_is_lost(struct keel_netlink *kernel, const json_t *extension);

/* Removes this namespace's pins of programs that are not installed. */
void retention_prune(struct keel_netlink *kernel);

#endif
