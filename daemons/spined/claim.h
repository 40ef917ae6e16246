/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which entry of restore.extensions an installed extension belongs to. Two entries, or a tenant, may want one name. */
#ifndef SPINED_CLAIM_H
#define SPINED_CLAIM_H

#include "daemons/spined/kernel.h"

/* Records in @entry that the extension @name is its own. */
void claim_record(json_t *entry, const char *name);

/* @entry has found an extension @name installed, and takes that for its own. Returns 0, or -errno with @error. */
int claim_existing(struct keel_netlink *kernel, const json_t *entries, json_t *entry, const char *name,
		   struct keel_buffer *error);

/* Whether the extension @name on the device of @entry is that of another of the @entries, or will be. */
bool claim_is_foreign(const json_t *entries, const json_t *entry, const char *name);

#endif
