/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The entry program: on each device that a device of kind spine stands on, it shows every packet to the extensions. Its link is pinned, so packets go their
 * way without spined; the pins are all that spined leaves behind.
 */
#ifndef SPINED_ENTRY_H
#define SPINED_ENTRY_H

#include "daemons/spined/link.h"

/* Attaches the program below the device, or puts the one of this build in the place of what is there, and locks it. 0 or -errno with error. */
int entry_attach(const struct link *link, struct keel_buffer *error);
bool entry_is_attached(const struct link *link);
/* Attaches the program below the named device if it is missing. Both return 0, or -errno with @error. */
int entry_require(const char *device, struct keel_buffer *error);
/* Lets entry_keep() detach the programs. After a failure, watch_settle() locks them again. */
int entry_unlock_all(struct keel_buffer *error);
/* Takes away the program below every device of this namespace but these n: packets pass by SPINE there. 0 or -errno with error. */
int entry_keep(const uint32_t *lower, size_t n, struct keel_buffer *error);

#endif
