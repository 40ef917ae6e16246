/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The size of the mail and the space that it takes, for one node and for the site. No call reads a file. */
#ifndef PORCUPINED_JOBS_OVERVIEW_STORAGE_H
#define PORCUPINED_JOBS_OVERVIEW_STORAGE_H

#include <jansson.h>

#include "porcupined/node/node.h"

/*
 * Sets the keys of STORE_SPACE_FIELDS in 'sums', unless a store of this node has not measured itself yet. Appends a row
 * for each measured store to 'shards', which may be NULL.
 */
void storage_report(const struct node *node, json_t *sums, json_t *shards);
/* Takes the rows of all nodes, and counts each bucket's mail once. Returns a new object, or NULL. */
json_t *storage_describe(const json_t *shards);

#endif
