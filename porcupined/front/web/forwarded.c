// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/forwarded.h"

#include <stdio.h>

/* Some proxies add the port. Returns "::" for anything else, such as "unknown". */
static struct in6_addr entry_parse(const char *entry, size_t len)
{
	char text[INET6_ADDRSTRLEN + 16], *start = text, *colon;

	if (len >= sizeof(text))
		return in6addr_any;
	snprintf(text, sizeof(text), "%.*s", (int)len, entry);
	start += strspn(start, " \t[");
	start[strcspn(start, " \t]")] = '\0';
	colon = strchr(start, ':');
	if (colon && colon == strrchr(start, ':'))
		*colon = '\0';
	return keel_networks_address_parse(start);
}

bool forwarded_follow(const char *list, const struct keel_networks *proxies, struct in6_addr *client)
{
	const char *end = list + strlen(list);

	while (keel_networks_contain(proxies, client)) {
		const char *comma = memrchr(list, ',', (size_t)(end - list));
		const char *entry = comma ? comma + 1 : list;
		const struct in6_addr address = entry_parse(entry, (size_t)(end - entry));

		if (IN6_IS_ADDR_UNSPECIFIED(&address))
			return false;
		*client = address;
		if (!comma)
			return true;
		end = comma;
	}
	return false;
}
