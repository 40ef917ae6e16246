/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Gives UDP datagrams the checksum that IPv6 needs while they are whole, for a customer edge and for a stateful instance
 * without hooks. The stack fragments them before the device sees them, and one fragment does not give the checksum.
 */
#ifndef OSNC_NAT64_AMEND_H
#define OSNC_NAT64_AMEND_H

#include "kmod/nat64/namespace.h"

/* With the namespace's lock held: registers the hook while the snapshot (NULL: no instance) has such an instance. */
void nat64_amend_commit(struct nat64_net *nn, const struct nat64_snapshot *snapshot);

#endif
