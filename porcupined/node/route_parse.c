// SPDX-License-Identifier: GPL-2.0-or-later
/* The stored form of a route, and its validation. */
#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/mail/value/address.h"
#include "porcupined/node/route.h"
#include "porcupined/node/smarthost.h"
#include "tools/lib/keel/cleanup.h"

#define SUBMISSIONS_PORT 465

static const char *const tls_names[] = {
	[ROUTE_TLS_MAY] = "opportunistic",
	[ROUTE_TLS_REQUIRED] = "required",
	[ROUTE_TLS_VERIFIED] = "verified",
};

#define REFUSE(error, ...) (keel_buffer_printf(error, __VA_ARGS__), -EINVAL)

const char *route_tls_name(enum route_tls tls)
{
	return tls_names[tls];
}

bool route_is_name(const char *name)
{
	return !strncmp(name, ROUTE_TO, strlen(ROUTE_TO)) || !strncmp(name, ROUTE_FROM, strlen(ROUTE_FROM));
}

int route_name_build(const char *domain, bool sender, char name[ROUTE_NAME_SIZE], struct keel_buffer *error)
{
	const bool any = !strcmp(domain, "*"), below = !strncmp(domain, "*.", 2);
	char canonical[256] = "*";

	if (any && sender)
		return REFUSE(error, "the route * applies to all senders already: omit --sender");
	if (!any && address_domain(below ? domain + 2 : domain, canonical))
		return REFUSE(error, "%s is not a domain, *.DOMAIN or *", domain);
	if (strlen(canonical) > ROUTE_DOMAIN_MAX)
		return REFUSE(error, "%s is longer than %d bytes", domain, ROUTE_DOMAIN_MAX);
	snprintf(name, ROUTE_NAME_SIZE, "%s%s%.100s", sender ? ROUTE_FROM : ROUTE_TO, below ? "*." : "", canonical);
	return 0;
}

static int text_copy(char *out, size_t size, const char *text, const char *what, struct keel_buffer *error)
{
	if (strlen(text) >= size)
		return REFUSE(error, "the %s is longer than %zu bytes", what, size - 1);
	for (const char *at = text; *at; at++)
		if ((unsigned char)*at < ' ' && *at != '\t')
			return REFUSE(error, "the %s has a control character", what);
	memcpy(out, text, strlen(text) + 1);
	return 0;
}

static int family_require(struct route *route, sa_family_t family, const char *what, struct keel_buffer *error)
{
	if (route->family && route->family != family)
		return REFUSE(error, "%s is not an IPv%d address, as the rest of the route requires", what,
			      route->family == AF_INET ? 4 : 6);
	return 0;
}

static int family_parse(struct route *route, const char *text, struct keel_buffer *error)
{
	if (!strcmp(text, "ipv4"))
		route->family = AF_INET;
	else if (!strcmp(text, "ipv6"))
		route->family = AF_INET6;
	else if (*text)
		return REFUSE(error, "the family %s is not ipv4 or ipv6", text);
	return 0;
}

static bool source_parse(const char *text, struct sockaddr_storage *out)
{
	out->ss_family = strchr(text, ':') ? AF_INET6 : AF_INET;
	if (out->ss_family == AF_INET)
		return inet_pton(AF_INET, text, &((struct sockaddr_in *)out)->sin_addr) == 1;
	return inet_pton(AF_INET6, text, &((struct sockaddr_in6 *)out)->sin6_addr) == 1;
}

/* Sources of one family exclude the other, whose mail would leave from an address that nobody has chosen. */
static int sources_parse(struct route *route, json_t *list, struct keel_buffer *error)
{
	bool mixed = false;
	json_t *value;
	size_t i;

	if (list && !json_is_array(list))
		return REFUSE(error, "\"sources\" is not an array");
	if (json_array_size(list) > ROUTE_SOURCES_MAX)
		return REFUSE(error, "a route has at most %d source addresses", ROUTE_SOURCES_MAX);
	if (!json_array_size(list))
		return 0;
	route->sources = calloc(json_array_size(list), sizeof(*route->sources));
	if (!route->sources)
		return -ENOMEM;
	json_array_foreach(list, i, value) {
		const char *text = json_is_string(value) ? json_string_value(value) : "";

		if (!source_parse(text, &route->sources[i]))
			return REFUSE(error, "the source \"%s\" is not an IP address", text);
		if (family_require(route, route->sources[i].ss_family, text, error))
			return -EINVAL;
		mixed |= route->sources[i].ss_family != route->sources[0].ss_family;
		route->n_sources++;
	}
	if (!mixed)
		route->family = route->sources[0].ss_family;
	return 0;
}

static int hop_parse(struct route *route, const char *text, struct keel_buffer *error)
{
	const bool bare = *text != '[' && !strchr(text, ':');
	struct smarthost host;

	if (!*text)
		return 0;
	snprintf(route->hop, sizeof(route->hop), "%s%s", text, bare ? ":25" : "");
	/* "2001:db8::1:25" could be read in two ways. */
	if (strlen(text) + strlen(":25") >= sizeof(route->hop) || !smarthost_parse(route->hop, &host) ||
	    (*text != '[' && strchr(text, ':') != strrchr(text, ':')))
		return REFUSE(error, "the next hop %s is not HOST, HOST:PORT, [ADDRESS] or [ADDRESS]:PORT", text);
	snprintf(route->hop, sizeof(route->hop), "%s:%hu", host.name, (unsigned short)host.port);
	route->implicit_tls |= host.port == SUBMISSIONS_PORT;
	if (*host.name != '[')
		return 0;
	return family_require(route, strchr(host.name, ':') ? AF_INET6 : AF_INET, host.name, error);
}

static int tls_parse(struct route *route, const char *text, struct keel_buffer *error)
{
	for (enum route_tls tls = ROUTE_TLS_MAY; tls <= ROUTE_TLS_VERIFIED; tls++)
		if (!strcmp(text, tls_names[tls]))
			route->tls = tls;
	if (*text && !route->tls)
		return REFUSE(error, "the TLS policy %s is not opportunistic, required or verified", text);
	if (route->implicit_tls && route->tls == ROUTE_TLS_MAY)
		return REFUSE(error, "implicit TLS cannot be opportunistic: use required or verified");
	if (!route->tls && (route->implicit_tls || *route->user))
		route->tls = ROUTE_TLS_VERIFIED;
	return 0;
}

static int route_validate(const struct route *route, bool unknown_users, struct keel_buffer *error)
{
	if (!*route->user != !*route->password)
		return REFUSE(error, "a login needs both a user and a password");
	if (*route->hop)
		return 0;
	if (*route->user)
		return REFUSE(error, "a login needs a next hop, or every MX would get the password");
	if (route->implicit_tls || unknown_users)
		return REFUSE(error, "%s needs a next hop", unknown_users ? "--unknown-users" : "--implicit-tls");
	return 0;
}

int route_parse(const char *name, const char *value, struct route *route, struct keel_buffer *error)
{
	json_auto_t *object = json_loads(value, 0, NULL);
	const char *hop = "", *tls = "", *user = "", *password = "", *family = "";
	int implicit_tls = 0, unknown_users = 0, ret;
	json_t *sources = NULL;

	*route = (struct route){ 0 };
	/* A member of a later release may be a demand that this one would not meet. */
	if (json_unpack(object, "{s?s, s?s, s?b, s?s, s?s, s?s, s?o, s?b !}", "hop", &hop, "tls", &tls, "implicit_tls",
			&implicit_tls, "user", &user, "password", &password, "family", &family, "sources", &sources,
			"unknown_users", &unknown_users))
		return REFUSE(error, "the route is malformed, or from a later release");
	route->implicit_tls = implicit_tls;
	ret = text_copy(route->name, sizeof(route->name), name, "name", error);
	if (!ret)
		ret = text_copy(route->user, sizeof(route->user), user, "user", error);
	if (!ret)
		ret = text_copy(route->password, sizeof(route->password), password, "password", error);
	if (!ret)
		ret = family_parse(route, family, error);
	if (!ret)
		ret = sources_parse(route, sources, error);
	if (!ret)
		ret = hop_parse(route, hop, error);
	if (!ret)
		ret = tls_parse(route, tls, error);
	if (!ret)
		ret = route_validate(route, unknown_users, error);
	return ret;
}

void route_exit(struct route *route)
{
	free(route->sources);
	explicit_bzero(route, sizeof(*route));
}

int route_check(const char *name, const char *value, struct keel_buffer *error)
{
	KEEL_CLEANUP(route_exit) struct route route = { 0 };

	return route_parse(name, value, &route, error);
}

static int route_compare(const void *a, const void *b)
{
	return strcmp(((const struct route *)a)->name, ((const struct route *)b)->name);
}

int routes_init(struct routes *routes, json_t *stored)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	const char *name;
	json_t *value;
	size_t n = 0;

	*routes = (struct routes){ 0 };
	json_object_foreach(stored, name, value)
		n += route_is_name(name);
	if (!n)
		return 0;
	routes->rows = calloc(n, sizeof(*routes->rows));
	if (!routes->rows)
		return -ENOMEM;
	json_object_foreach(stored, name, value) {
		int ret;

		if (!route_is_name(name))
			continue;
		ret = route_parse(name, json_string_value(value), &routes->rows[routes->n], &why);
		/* The node's configuration reports an invalid route. */
		if (ret)
			route_exit(&routes->rows[routes->n]);
		else
			routes->n++;
		if (ret == -ENOMEM)
			return ret;
	}
	qsort(routes->rows, routes->n, sizeof(*routes->rows), route_compare);
	return 0;
}

void routes_exit(struct routes *routes)
{
	for (size_t i = 0; i < routes->n; i++)
		route_exit(&routes->rows[i]);
	free(routes->rows);
	*routes = (struct routes){ 0 };
}
