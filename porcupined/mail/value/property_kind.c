// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/value/property_kind.h"

#include <string.h>

const struct property_kind property_kinds[PROPERTY_KIND_COUNT] = {
#define X(name, of, text, rule, ...) \
	{ .key = (text), \
	  .key_len = sizeof(text) - 1, \
	  .id = PROPERTY_KIND_##name, \
	  .owner = PROPERTY_OF_##of, \
	  .restore = PROPERTY_RESTORE_##rule, \
	  __VA_ARGS__ },
	PROPERTY_KINDS(X)
#undef X
};

static bool kind_has_key(const struct property_kind *kind, const char *key, size_t len)
{
	if (len < kind->key_len || (len > kind->key_len && !property_kind_is_prefix(kind)))
		return false;
	return !memcmp(key, kind->key, kind->key_len);
}

const struct property_kind *property_kind_find_n(enum property_owner owner, const char *key, size_t len)
{
	const struct property_kind *found = NULL;

	for (const struct property_kind *kind = property_kinds; kind < property_kinds + PROPERTY_KIND_COUNT; kind++)
		if (kind->owner == owner && kind_has_key(kind, key, len) && (!found || kind->key_len > found->key_len))
			found = kind;
	return found;
}

const struct property_kind *property_kind_find(enum property_owner owner, const char *key)
{
	return property_kind_find_n(owner, key, strlen(key));
}

bool property_may_read(enum property_front front, enum property_owner owner, const char *key)
{
	const size_t len = strlen(key);
	const struct property_kind *kind = property_kind_find_n(owner, key, len);

	if (!kind || !(kind->readers & front))
		return false;
	for (kind = property_kinds; kind < property_kinds + PROPERTY_KIND_COUNT; kind++)
		if (kind->owner == owner && !(kind->readers & front) && !strncmp(kind->key, key, len))
			return false;
	return true;
}

bool property_may_write(enum property_front front, enum property_owner owner, const char *key)
{
	const struct property_kind *kind = property_kind_find(owner, key);

	return kind && kind->writers & front;
}
