/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The routes of outbound mail. Each is a stored setting of the cluster, whose value is a JSON object. No I/O. */
#ifndef PORCUPINED_NODE_ROUTE_H
#define PORCUPINED_NODE_ROUTE_H

#include <jansson.h>
#include <stdbool.h>
#include <sys/socket.h>

#include "tools/lib/keel/buffer.h"

#define ROUTE_PREFIX "route."
#define ROUTE_TO ROUTE_PREFIX "to."     /* and the recipient's domain, "*.DOMAIN" or "*" */
#define ROUTE_FROM ROUTE_PREFIX "from." /* and the sender's domain or "*.DOMAIN" */
#define ROUTE_NAME_SIZE 120
#define ROUTE_DOMAIN_MAX 100
#define ROUTE_SOURCES_MAX 64

enum route_tls { ROUTE_TLS_DEFAULT, ROUTE_TLS_MAY, ROUTE_TLS_REQUIRED, ROUTE_TLS_VERIFIED };

struct route {
	char name[ROUTE_NAME_SIZE]; /* of the stored setting */
	char hop[272];              /* for smarthost_parse(); "": the recipient's MX records */
	enum route_tls tls;
	bool implicit_tls;
	char user[320], password[512];    /* "": no login */
	sa_family_t family;               /* of the servers to use; AF_UNSPEC: both */
	struct sockaddr_storage *sources; /* of all nodes */
	size_t n_sources;
};

/* A zeroed one is empty. */
struct routes {
	struct route *rows; /* by name */
	size_t n;
};

/* route.c */
/* Returns the route with that name, or NULL. */
const struct route *routes_get(const struct routes *routes, const char *name);
/* Returns the route of a message between two domains in any spelling, each of which may be NULL; or NULL. */
const struct route *routes_select(const struct routes *routes, const char *recipient, const char *sender);

/* route_parse.c */
bool route_is_name(const char *name);
/* Returns NULL for ROUTE_TLS_DEFAULT. */
const char *route_tls_name(enum route_tls tls);
/* Builds the name for a domain or pattern as typed. Returns 0, or -EINVAL with the cause. */
int route_name_build(const char *domain, bool sender, char name[ROUTE_NAME_SIZE], struct keel_buffer *error);
/* Returns 0, or -errno with the cause, which never quotes the password. The route needs route_exit() in both cases. */
int route_parse(const char *name, const char *value, struct route *route, struct keel_buffer *error);
void route_exit(struct route *route);
/* The same without a result. */
int route_check(const char *name, const char *value, struct keel_buffer *error);
/* Takes the valid routes of the stored settings, which may be NULL. Returns 0 or -ENOMEM. */
int routes_init(struct routes *routes, json_t *stored);
void routes_exit(struct routes *routes);

#endif
