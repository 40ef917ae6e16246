/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the devices whose packets miss an extension, attaches them again if it can, and keeps the record. */
#ifndef SPINED_BYPASS_H
#define SPINED_BYPASS_H

#include <jansson.h>

#include "daemons/spined/link.h"
#include "tools/lib/keel/netlink.h"

/* With @renew it also replaces attached entry programs, which may be an older build's. 0, or -errno with @error. */
int bypass_check(bool renew, struct keel_buffer *error);
/* Finds the extensions whose program arrays were emptied while spined was not running. 0, or -errno with @error. */
int bypass_check_maps(struct keel_netlink *kernel, struct keel_buffer *error);
void bypass_exit(void);

/* Why the last check could not attach this device, which has extensions; otherwise NULL. Valid until the next check. */
const char *bypass_reason(const struct link *link);
/* Returns a new string if a stock loader's rules for this device's index would match nothing; otherwise NULL. */
json_t *bypass_index_warning(const struct link *link);
/* Adds "bypassed", "bypasses", "last_bypass", "unpinned", "unpinned_why" and "warnings" to @status. */
void bypass_describe(json_t *status);

#endif
