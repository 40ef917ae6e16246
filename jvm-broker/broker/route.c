// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/route.h"

#include <ctype.h>
#include <string.h>

#define BLANKS " \t"

const char *route_parse(const char *text, struct upstream_route *route)
{
	const char *group = text + strspn(text, BLANKS);
	size_t len = strcspn(group, BLANKS);
	const char *repository = group + len + strspn(group + len, BLANKS);

	if (len == 1 && *group == '*' && *repository) {
		route->prefix[0] = '\0';
		return repository;
	}
	/* "com.example.*" and "com/example/" mean "com.example". */
	if (len > 1 && group[len - 1] == '*' && strchr("./", group[len - 2]))
		len--;
	if (len && strchr("./", group[len - 1]))
		len--;
	if (!len || len >= PATH_MOST || !*repository)
		return NULL;
	for (size_t i = 0; i < len; i++) {
		const bool separator = strchr("./", group[i]);

		if (!separator && !isalnum((unsigned char)group[i]) && !strchr("-_", group[i]))
			return NULL;
		route->prefix[i] = group[i];
		if (separator)
			route->prefix[i] = '/';
	}
	memcpy(route->prefix + len, "/", sizeof("/"));
	return *route->prefix == '/' || strstr(route->prefix, "//") ? NULL : repository;
}

/* Another case, or the dots of an Ivy layout, would disclose the same name. */
static bool route_matches(const struct upstream_route *route, const char *path)
{
	for (const char *c = route->prefix; *c; c++, path++)
		if (tolower((unsigned char)*c) != tolower(*path == '.' ? '/' : (unsigned char)*path))
			return false;
	return true;
}

bool routes_allow(const struct upstream_route *routes, size_t n, const char *path, size_t source)
{
	size_t longest = 0;
	bool allowed = !routes_cover(routes, n, path);

	for (size_t i = 0; i < n; i++) {
		const size_t len = strlen(routes[i].prefix);

		if (len < longest || !route_matches(&routes[i], path))
			continue;
		allowed = routes[i].source == source || (len == longest && allowed);
		longest = len;
	}
	return allowed;
}

bool routes_cover(const struct upstream_route *routes, size_t n, const char *path)
{
	for (size_t i = 0; i < n; i++)
		if (route_matches(&routes[i], path))
			return true;
	return false;
}
