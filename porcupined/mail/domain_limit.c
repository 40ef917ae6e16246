// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/domain_limit.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "tools/lib/keel/number.h"

bool domain_limit_is_name(const char *name)
{
	return !strncmp(name, DOMAIN_LIMIT_PREFIX, strlen(DOMAIN_LIMIT_PREFIX));
}

bool domain_limit_name(const char *domain, char out[DOMAIN_LIMIT_NAME_SIZE])
{
	return snprintf(out, DOMAIN_LIMIT_NAME_SIZE, DOMAIN_LIMIT_PREFIX "%s", domain) < DOMAIN_LIMIT_NAME_SIZE;
}

bool domain_limit_parse(const char *value, struct domain_limit *out)
{
	char copy[DOMAIN_LIMIT_VALUE_SIZE], *rest = copy;

	if (snprintf(copy, sizeof(copy), "%s", value) >= (int)sizeof(copy))
		return false;
	for (enum domain_bound bound = 0; bound < DOMAIN_BOUNDS; bound++) {
		const char *number = strsep(&rest, " ");

		if (!number || keel_number_parse(number, KEEL_DECIMAL, INT64_MAX, &out->bounds[bound]))
			return false;
	}
	return true;
}

void domain_limit_format(const struct domain_limit *limit, char out[DOMAIN_LIMIT_VALUE_SIZE])
{
	snprintf(out, DOMAIN_LIMIT_VALUE_SIZE, "%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64,
		 limit->bounds[DOMAIN_ACCOUNTS], limit->bounds[DOMAIN_STORAGE], limit->bounds[DOMAIN_PER_HOUR],
		 limit->bounds[DOMAIN_PER_DAY]);
}
