/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A node is empty while it is in no cluster and has only the domain and the postmaster that it created itself. It may
 * be a member whose volume is not mounted, so it refuses no address and no login permanently.
 */
#ifndef PORCUPINED_ADMIN_EMPTY_H
#define PORCUPINED_ADMIN_EMPTY_H

#include "porcupined/node/node.h"

#define EMPTY_SUMMARY \
	"empty: this node has no cluster and no added domain or account; add a domain, join a cluster, or mount store.path"

/* Sets node->empty, before any session or order runs. Returns 0 or -errno. */
int empty_init(struct node *node, const char *hostname);
/* After an order, on its thread: clears node->empty once something was added. May block. */
void empty_review(struct node *node);

#endif
