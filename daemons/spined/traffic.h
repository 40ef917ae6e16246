/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The setting tenant.traffic: the packets to which each tenant's extensions are confined. */
#ifndef SPINED_TRAFFIC_H
#define SPINED_TRAFFIC_H

#include "daemons/spined/kernel.h"
#include "daemons/spined/match.h"
#include "daemons/spined/settings.h"

/* Checks the syntax of all entries. Returns 0, or -EINVAL with @error. */
int traffic_validate(const struct spined_settings *settings, struct keel_buffer *error);

/* Collects the classes of @owner; none if no entry names that user. Returns 0, or -EINVAL with @error. */
int traffic_lookup(const struct spined_settings *settings, uint32_t owner, struct match_list *list,
		   struct keel_buffer *error);

/* Whether an extension of kernel_extensions() has a packet handler. */
bool traffic_is_handled(const json_t *extension);

/*
 * Brings the installed extensions in line with the settings, and logs each change. An extension whose owner has no entry
 * loses its traffic.
 */
void traffic_enforce(const struct spined_settings *settings, struct keel_netlink *kernel);

#endif
