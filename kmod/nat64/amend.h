/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Gives a customer edge's UDP datagrams the checksum that IPv6 needs, while they are whole. The stack fragments them
 * before the device sees them, and a checksum cannot be computed from one fragment.
 */
#ifndef OSNC_NAT64_AMEND_H
#define OSNC_NAT64_AMEND_H

#include "kmod/nat64/namespace.h"

/* With the namespace's lock held: registers the hook while the snapshot (NULL: no instance) has a customer edge. */
void nat64_amend_commit(struct nat64_net *nn, const struct nat64_snapshot *snapshot);

#endif
