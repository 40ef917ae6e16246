// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/outbound/relay_route.h"

#include <errno.h>
#include <event2/bufferevent.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

const char *relay_next_hop(const struct relay *r)
{
	if (!r->route)
		return r->o->smarthost;
	return *r->route->hop ? r->route->hop : NULL;
}

enum queue_tls relay_tls(const struct relay *r)
{
	static const enum queue_tls policies[] = {
		[ROUTE_TLS_MAY] = QUEUE_TLS_MAY,
		[ROUTE_TLS_REQUIRED] = QUEUE_TLS_NEEDED,
		[ROUTE_TLS_VERIFIED] = QUEUE_TLS_VERIFIED,
	};

	return r->route && r->route->tls ? policies[r->route->tls] : r->rules->queue.tls;
}

struct tls_need relay_tls_need(const struct relay *r)
{
	return (struct tls_need){ (uint8_t)verification_strongest(&r->verification), (uint8_t)relay_tls(r) };
}

bool relay_meets_needs(const struct relay *r)
{
	for (size_t i = 0; i < r->n; i++)
		if (r->items[i]->need.policy > r->verification.demand || r->items[i]->need.level > relay_tls(r))
			return false;
	return true;
}

const char *relay_user(const struct relay *r)
{
	const char *user = r->route ? r->route->user : r->rules->queue.smarthost_user;

	return relay_next_hop(r) && *user ? user : NULL;
}

const char *relay_password(const struct relay *r)
{
	return r->route ? r->route->password : r->rules->queue.smarthost_password;
}

bool relay_has_implicit_tls(const struct relay *r)
{
	return r->route && r->route->implicit_tls;
}

/* Returns 0 or -errno. */
static int socket_bind(int fd, const struct route *route, const struct resolver_address *server)
{
	/* A port is then chosen for the server, so that connections to different servers can share it. */
	setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &(int){ 1 }, sizeof(int));
	for (size_t i = 0; i < route->n_sources; i++) {
		if (route->sources[i].ss_family != server->to.any.sa_family)
			continue;
		if (!bind(fd, (const struct sockaddr *)&route->sources[i], server->len))
			return 0;
		/* The other nodes' addresses are in the list too. */
		if (errno != EADDRNOTAVAIL)
			return -errno;
	}
	return -EADDRNOTAVAIL;
}

bool relay_bind(struct relay *r, char *why, size_t size)
{
	int fd, ret;

	if (!r->route || !r->route->n_sources)
		return true;
	fd = socket(r->address.to.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	ret = fd < 0 ? -errno : socket_bind(fd, r->route, &r->address);
	if (!ret && bufferevent_setfd(r->bev, fd))
		ret = -ENOMEM;
	if (!ret)
		return true;
	if (fd >= 0)
		close(fd);
	if (ret == -EADDRNOTAVAIL)
		snprintf(why, size, "%.100s has none of the route's source addresses: see porcupinectl route list",
			 r->rules->hostname);
	else
		snprintf(why, size, "cannot bind the route's source address: %s", strerror(-ret));
	return false;
}
