/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Second copies of the map and the credentials. No peer can replace those: without them a node neither knows its peers
 * nor is admitted. The copies are not synced, and may be outdated. 'store' is the store's path.
 */
#ifndef PORCUPINED_CLUSTER_MEMBER_SPARE_H
#define PORCUPINED_CLUSTER_MEMBER_SPARE_H

#include "porcupined/cluster/member/files.h"

/* Follows the durable write of that encoded map. */
void member_spare_map_write(const char *store, const struct keel_buffer *map);
/* Replaces a damaged or outdated file with its intact counterpart, in either direction. No other writer may run. */
void member_spares_reconcile(const char *store);
/* The same for the credentials alone. A replaced CA key must not stay in the spare. */
void member_spare_keys_reconcile(const char *store);

#endif
