/* SPDX-License-Identifier: GPL-2.0-or-later */
/* upstream.routes: the repositories that may be asked for the files of a Maven group. Pure. */
#ifndef JVM_BROKER_BROKER_ROUTE_H
#define JVM_BROKER_BROKER_ROUTE_H

#include "jvm-broker/broker/path.h"

struct upstream_route {
	char prefix[PATH_MOST + 1]; /* "com/example/"; "" for the group *, which stands for all others */
	size_t source;              /* index of the repository */
};

/* Sets the prefix from "GROUP REPOSITORY". Returns the repository in the text, or NULL if the text is malformed. */
const char *route_parse(const char *text, struct upstream_route *route);
/* Of the routes that match the path, those with the longest group decide. Without one, every repository is allowed. */
bool routes_allow(const struct upstream_route *routes, size_t n, const char *path, size_t source);
/* Does any route match the path? */
bool routes_cover(const struct upstream_route *routes, size_t n, const char *path);

#endif
