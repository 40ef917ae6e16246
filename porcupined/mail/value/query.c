// SPDX-License-Identifier: GPL-2.0-or-later
/* The meaning of a query. Pure. */
#include "porcupined/mail/value/query.h"

#include <string.h>

#include "porcupined/mail/value/kept.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/sha256.h"

#define INTERNAL_DOMAIN "!" /* of the outbound queue's account */

const char *query_name_domain(const char *name)
{
	const char *at = strrchr(name, '@');

	return at ? at + 1 : name;
}

uint16_t query_name_bucket(const char *name)
{
	uint8_t digest[EVP_MAX_MD_SIZE];
	const int done = EVP_Digest(name, strlen(name), digest, NULL, keel_sha256(), NULL);

	keel_assert(done);
	return (uint16_t)(digest[0] << 4 | digest[1] >> 4);
}

unsigned query_account_sets(const char *name, uint32_t flags, uint16_t bucket)
{
	unsigned sets = 1u << (flags & STORE_ACCOUNT_LIST ? STORE_SET_LISTS : STORE_SET_USERS);

	if (kept_account_is_name(name))
		return 1u << STORE_SET_REMOVED;
	if (!strcmp(query_name_domain(name), INTERNAL_DOMAIN))
		return 0;
	if (flags & STORE_ACCOUNT_MASTER)
		sets |= 1u << STORE_SET_MASTERS;
	if (flags & STORE_ACCOUNT_GRANTS)
		sets |= 1u << STORE_SET_GRANTEES;
	if (bucket != query_name_bucket(name))
		sets |= 1u << STORE_SET_LINKED;
	return sets;
}

const char *query_name_position(const char *name, char buffer[STORE_ADDRESS_MAX])
{
	if (!kept_account_is_name(name) || strlen(name) <= KEPT_STAMP_LENGTH)
		return name;
	snprintf(buffer, STORE_ADDRESS_MAX, "%s %.*s", name + 1 + KEPT_STAMP_LENGTH, KEPT_STAMP_LENGTH, name + 1);
	return buffer;
}

bool query_matches(const struct store_query *query, const char *name)
{
	char buffer[STORE_ADDRESS_MAX];
	const char *position = query_name_position(name, buffer);

	if (query_is_naming(query))
		return true;
	if (query->domain && strcmp(query_name_domain(name), query->domain) != 0)
		return false;
	if (query->prefix && strncmp(position, query->prefix, strlen(query->prefix)) != 0)
		return false;
	return !query->after || strcmp(position, query->after) > 0;
}
