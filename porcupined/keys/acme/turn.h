/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which node repeats a failed order. The cause may be the node, such as its route to the authority, so the nodes take
 * turns. 'tried' is an array of the nodes whose orders have failed, the latest last, or NULL.
 */
#ifndef PORCUPINED_KEYS_ACME_TURN_H
#define PORCUPINED_KEYS_ACME_TURN_H

#include <jansson.h>
#include <stdint.h>

#define ACME_TURNS_MAX 16

/* Returns the seconds for which the node lets others go first. */
int64_t acme_turn_delay(const json_t *tried, const char *node);
/* Returns a new array that ends with the node. Beyond ACME_TURNS_MAX, the earliest is dropped. */
json_t *acme_turn_record(const json_t *tried, const char *node);

#endif
