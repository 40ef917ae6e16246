/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The names and answers of DNS block lists (RFC 5782). No I/O. */
#ifndef PORCUPINED_NODE_DNS_BLOCK_ZONE_H
#define PORCUPINED_NODE_DNS_BLOCK_ZONE_H

#include <netinet/in.h>

#include "tools/lib/keel/buffer.h"

#define BLOCK_ZONES_MAX 8
#define BLOCK_ZONE_LEN_MAX 189 /* leaves space for an IPv6 address */
#define BLOCK_QUERY_SIZE 254
/* A front's query of this type has an address for its name. The record is the public name of a list that has it. */
#define BLOCK_ZONE_TYPE "LISTED"

enum block_answer { BLOCK_UNANSWERED, BLOCK_ABSENT, BLOCK_LISTED, BLOCK_NONSENSE };

/* Validates junk.block_lists. Returns 0, or -EINVAL with a message. */
int block_zones_check(char *const *zones, struct keel_buffer *error);
/* Returns the end of the zone's name, without the labels that may be a subscriber's key. */
const char *block_zone_public_name(const char *zone);
/* An IPv4 address is in its mapped form. */
void block_zone_query_format(const char *zone, const struct in6_addr *address, char out[BLOCK_QUERY_SIZE]);
/* result, records: of resolver_records() for the type A. */
enum block_answer block_zone_answer_read(int result, const struct keel_buffer *records);

#endif
