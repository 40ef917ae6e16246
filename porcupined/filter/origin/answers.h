/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A table of DNS answers. Pure code reads it, and enters the queries that it lacks for the caller to answer.
 *
 * The table is an object. A key is "TYPE name", and its value one of:
 *   null      the check needs this answer
 *   false     there is no answer, or none yet
 *   an array  the records, as resolver_records() formats them; empty if there are none
 * The type ZONE_NAME has one record unless the name does not exist at all (RFC 8020).
 */
#ifndef PORCUPINED_FILTER_ORIGIN_ANSWERS_H
#define PORCUPINED_FILTER_ORIGIN_ANSWERS_H

#include <jansson.h>
#include <stdbool.h>
#include <string.h>

#define ZONE_NAME "NAME"
#define ZONE_DOMAIN_MAX 253
#define ZONE_NAME_SIZE 400 /* a domain with any of our prefixes */

/* Whether the table has a query for the caller to answer. */
bool zone_has_queries(json_t *answers);
/* Whether DNS can express the name without escapes. */
bool zone_name_is_valid(const char *name);
/* Whether the name is the domain or below it. Both are in lower case. */
bool zone_name_is_within(const char *name, const char *domain);
/* Whether other sites cannot reach the address. */
bool zone_address_is_private(const char *address);

#define ZONE_EACH(array, text)                                                                                         \
	for (size_t text##_index = 0; ((text) = json_string_value(json_array_get(array, text##_index))); text##_index++)

/* NULL means that DNS has not answered. */
/* The array stays the table's. */
json_t *zone_lookup(json_t *answers, const char *type, const char *name);
/* Both return a new array: the A and AAAA records; the TXT records that 'matches' accepts. */
json_t *zone_lookup_addresses(json_t *answers, const char *name);
json_t *zone_lookup_texts(json_t *answers, const char *name, bool (*matches)(const char *text));
bool zone_contains(json_t *texts, const char *text);
bool zone_intersects(json_t *texts, json_t *others);
/* The host of an MX or SRV record; "" for the root. */
const char *zone_record_host(const char *record);

#endif
