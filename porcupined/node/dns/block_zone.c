// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/dns/block_zone.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define LABEL_LEN_MAX 63
#define KEY_LEN_MIN 16
#define LISTING_FIRST 0x7f000002u
#define LISTING_LAST 0x7f0000ffu

static unsigned labels_count(const char *name)
{
	unsigned n = 1;

	for (; *name; name++)
		n += *name == '.' && name[1];
	return n;
}

static bool zone_is_valid(const char *zone)
{
	size_t label = 0;

	for (const char *at = zone; *at; at++) {
		if (!isalnum((unsigned char)*at) && !strchr("-_.", *at))
			return false;
		if (*at == '.' && !label)
			return false;
		label = *at == '.' ? 0 : label + 1;
		if (label > LABEL_LEN_MAX)
			return false;
	}
	return labels_count(zone) > 1 && strlen(zone) <= BLOCK_ZONE_LEN_MAX;
}

int block_zones_check(char *const *zones, struct keel_buffer *error)
{
	for (unsigned i = 0; zones && zones[i]; i++) {
		if (i == BLOCK_ZONES_MAX) {
			keel_buffer_printf(error, "junk.block_lists: more than %d lists", BLOCK_ZONES_MAX);
			return -EINVAL;
		}
		if (zone_is_valid(zones[i]))
			continue;
		/* The entry may contain a key. */
		keel_buffer_printf(error,
				   "junk.block_lists: entry %u is not a domain of at most %d characters; "
				   "give the zone alone, without a weight or a filter",
				   i + 1, BLOCK_ZONE_LEN_MAX);
		return -EINVAL;
	}
	return 0;
}

const char *block_zone_public_name(const char *zone)
{
	const char *name = zone;

	if (labels_count(zone) > 3)
		name += strcspn(zone, ".") + 1;
	for (const char *at = name; labels_count(at) > 2;) {
		const size_t len = strcspn(at, ".");

		at += len + 1;
		if (len >= KEY_LEN_MIN)
			name = at;
	}
	return name;
}

void block_zone_query_format(const char *zone, const struct in6_addr *address, char out[BLOCK_QUERY_SIZE])
{
	const uint8_t *bytes = address->s6_addr;
	size_t len = 0;

	if (IN6_IS_ADDR_V4MAPPED(address))
		len = (size_t)snprintf(out, BLOCK_QUERY_SIZE, "%u.%u.%u.%u.", bytes[15], bytes[14], bytes[13],
				       bytes[12]);
	else
		for (int i = 15; i >= 0; i--)
			len += (size_t)snprintf(out + len, BLOCK_QUERY_SIZE - len, "%x.%x.", bytes[i] & 15,
						bytes[i] >> 4);
	snprintf(out + len, BLOCK_QUERY_SIZE - len, "%s", zone);
}

enum block_answer block_zone_answer_read(int result, const struct keel_buffer *records)
{
	if (result == -ENOENT || result == -ENODATA)
		return BLOCK_ABSENT;
	if (result)
		return BLOCK_UNANSWERED;
	/* Beside a listing, some lists return further codes. */
	for (size_t at = 0; at < records->len; at += strlen((const char *)records->data + at) + 1) {
		const uint32_t code = ntohl(inet_addr((const char *)records->data + at));

		if (code >= LISTING_FIRST && code <= LISTING_LAST)
			return BLOCK_LISTED;
	}
	return BLOCK_NONSENSE;
}
