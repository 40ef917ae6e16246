/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The results of this node's latest domain checks, for the console's list of domains. Main thread. */
#ifndef PORCUPINED_DISCOVERY_DOMAIN_STATE_H
#define PORCUPINED_DISCOVERY_DOMAIN_STATE_H

#include "porcupined/node/node.h"

/* Remembers a report of zone_check(). */
void domain_state_note(const char *domain, const json_t *report);
/* Whether the domain is only the name of a node, and so needs no records. */
bool domain_state_is_host(const struct node *node, const char *domain);

#endif
