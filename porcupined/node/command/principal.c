// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/command/principal.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

static const char *const names[] = {
	[ROLE_NONE] = "none",
	[ROLE_USER] = "user",
	[ROLE_READ_ONLY] = "read-only",
	[ROLE_HELP_DESK] = "help-desk",
	[ROLE_DOMAIN_ADMINISTRATOR] = "domain-administrator",
	[ROLE_ADMINISTRATOR] = "administrator",
};

const char *role_name(enum role role)
{
	return names[role];
}

enum role role_find(const char *name)
{
	for (enum role role = ROLE_READ_ONLY; name && role <= ROLE_ADMINISTRATOR; role++)
		if (!strcasecmp(names[role], name))
			return role;
	return ROLE_NONE;
}

bool principal_has_domain(const struct principal *principal, const char *domain)
{
	for (const char *at = principal->domains; *at; at += strspn(at, " ")) {
		const size_t len = strcspn(at, " ");

		if (strlen(domain) == len && !memcmp(at, domain, len))
			return true;
		at += len;
	}
	return !*principal->domains;
}

bool principal_decode(const json_t *row, struct principal *out)
{
	const json_t *domains = json_object_get(row, "domains");
	size_t len = 0;

	out->role = ROLE_NONE;
	*out->domains = '\0';
	if (!json_is_array(domains))
		return false;
	for (size_t i = 0; i < json_array_size(domains); i++) {
		const char *domain = json_string_value(json_array_get(domains, i));

		if (!domain || !*domain)
			return false;
		len += (size_t)snprintf(out->domains + len, sizeof(out->domains) - len, "%s%s", i ? " " : "", domain);
		if (len >= sizeof(out->domains))
			return false;
	}
	out->role = role_find(json_string_value(json_object_get(row, "role")));
	return out->role != ROLE_NONE;
}
