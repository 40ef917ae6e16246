/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The node's DNS block lists. They are in the core, since a zone's name may contain a key. A list is used only while it
 * passes the tests of RFC 5782 5. Everything but block_lists_problems() belongs to the thread of one event base.
 */
#ifndef PORCUPINED_NODE_DNS_BLOCK_LISTS_H
#define PORCUPINED_NODE_DNS_BLOCK_LISTS_H

#include <jansson.h>

#include "porcupined/node/dns/resolver.h"

/* servers: queue.dns. Returns 0 or -ENOMEM. */
int block_lists_init(struct event_base *base, char *const *servers);
void block_lists_exit(void);
/* Once a second: adopts junk.block_lists, and starts the tests that are due. */
void block_lists_tick(char *const *zones);
/* done() runs within 2 s, perhaps at once: with the public name of a list that has the address, or with -ENODATA. */
void block_lists_search(const char *address, resolver_texts_fn done, void *arg);
/* Ends all searches. */
void block_lists_cancel(void);
/* Returns a new object with the cause for each list that is off, by its public name. */
json_t *block_lists_problems(void);

#endif
