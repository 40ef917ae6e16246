/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The entry program: on each device that a device of kind spine stands on, it shows every packet to the extensions. Its link is pinned, so packets go their
 * way without spined; the pins are all that spined leaves behind.
 */
#ifndef SPINED_ENTRY_H
#define SPINED_ENTRY_H

#include "daemons/spined/link.h"

/* Attaches the program below the device, or puts the one of this build in the place of what is there. 0 or -errno with error. */
int entry_attach(const struct link *link, struct keel_buffer *error);
bool entry_is_attached(const struct link *link);
/* Takes away the program below every device of this namespace but these n: packets pass by SPINE there. 0 or -errno with error. */
int entry_keep(const uint32_t *lower, size_t n, struct keel_buffer *error);

#endif
