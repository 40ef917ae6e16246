/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The address that stands in for the postmaster. A member looks it up on a worker, since other nodes may have to answer. */
#ifndef PORCUPINED_ADMIN_POSTMASTER_H
#define PORCUPINED_ADMIN_POSTMASTER_H

#include "porcupined/node/node.h"

/* Completes new rules. On a member this never fails, and a look-up follows. */
int postmaster_fill(struct node *node, struct rules *rules);
/* On a member: starts a look-up, which calls changed() if the rules are out of date. Repeats by node->refresh. */
void postmaster_review(struct node *node, int (*changed)(struct node *node));

#endif
