// SPDX-License-Identifier: GPL-2.0-or-later
/* The choice of a route. */
#include "porcupined/node/route.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/mail/value/address.h"

static int name_compare(const void *name, const void *route)
{
	return strcmp(name, ((const struct route *)route)->name);
}

const struct route *routes_get(const struct routes *routes, const char *name)
{
	return routes->n ? bsearch(name, routes->rows, routes->n, sizeof(*routes->rows), name_compare) : NULL;
}

/* The domain itself wins, then the pattern of its nearest parent. */
static const struct route *routes_match(const struct routes *routes, const char *prefix, const char *given)
{
	char domain[256], name[sizeof(ROUTE_FROM "*") + sizeof(domain)];
	const struct route *route;

	if (!given || address_domain(given, domain))
		return NULL;
	snprintf(name, sizeof(name), "%s%s", prefix, domain);
	route = routes_get(routes, name);
	for (const char *dot = strchr(domain, '.'); dot && !route; dot = strchr(dot + 1, '.')) {
		snprintf(name, sizeof(name), "%s*%s", prefix, dot);
		route = routes_get(routes, name);
	}
	return route;
}

const struct route *routes_select(const struct routes *routes, const char *recipient, const char *sender)
{
	const struct route *route;

	if (!routes->n)
		return NULL;
	route = routes_match(routes, ROUTE_TO, recipient);
	if (!route)
		route = routes_match(routes, ROUTE_FROM, sender);
	if (!route)
		route = routes_get(routes, ROUTE_TO "*");
	return route;
}
