/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns Jool's pool4, which has entries per protocol, into one that load accepts. */
#ifndef NAT64CTL_IMPORT_POOL4_H
#define NAT64CTL_IMPORT_POOL4_H

#include "tools/nat64ctl/import/import.h"

#define IMPORT_POOL4_DEFAULT_FIRST 61001 /* Jool's ports for an entry without any, and for an empty pool4 */

/* Adds an entry, merged with those of the same prefix and mark that it overlaps. Returns 0 or -ENOMEM. */
int import_pool4_add(struct entries *pool4, const struct pool4_entry *entry);
/* Adds the entries of both protocols to pool4, and notes those that only one had. Returns 0 or -ENOMEM. */
int import_pool4_unite(struct import *import, const struct entries *tcp, const struct entries *udp,
		       struct entries *pool4);
/* Removes overlaps, adds what the static BIB entries need, and prints both tables. Returns 0 or -errno with error. */
int import_pool4_print(struct import *import, struct entries *pool4, const struct entries *bib,
		       struct keel_buffer *error);

#endif
