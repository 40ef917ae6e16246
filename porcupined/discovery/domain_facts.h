/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describes this node and its machine for zone_check(). Main thread. */
#ifndef PORCUPINED_DISCOVERY_DOMAIN_FACTS_H
#define PORCUPINED_DISCOVERY_DOMAIN_FACTS_H

#include "porcupined/admin/domain/zone/zone.h"

struct node;

/* facts is zeroed. */
void domain_facts_init(struct zone_facts *facts, const struct node *node, const char *domain);
void domain_facts_exit(struct zone_facts *facts);

#endif
