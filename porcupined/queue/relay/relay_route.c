// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/queue/relay/relay_route.h"
#include "tools/lib/keel/cleanup.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "tools/lib/keel/endpoint.h"

const char *relay_next_hop(const struct relay *r)
{
	if (!r->route)
		return r->o->smarthost;
	return *r->route->hop ? r->route->hop : NULL;
}

enum queue_tls route_tls_policy(const struct route *route, const struct rules *rules)
{
	static const enum queue_tls policies[] = {
		[ROUTE_TLS_MAY] = QUEUE_TLS_MAY,
		[ROUTE_TLS_REQUIRED] = QUEUE_TLS_NEEDED,
		[ROUTE_TLS_VERIFIED] = QUEUE_TLS_VERIFIED,
	};

	return route && route->tls ? policies[route->tls] : rules->queue.tls;
}

enum queue_tls relay_tls(const struct relay *r)
{
	return route_tls_policy(r->route, r->rules);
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

bool route_is_peer(void *mail, const char *name)
{
	return mail_has_node(mail, name);
}

struct session_opening route_opening(const struct outbound *o, const struct route *route, const struct rules *rules,
				     const struct hosts *hosts, const struct resolver_address *server)
{
	const enum queue_tls policy = route_tls_policy(route, rules);
	const char *user = route ? route->user : rules->queue.smarthost_user;
	const bool has_hop = route ? *route->hop != '\0' : o->smarthost != NULL;
	const bool logs_in = has_hop && *user;
	char peer[KEEL_ENDPOINT_TEXT];
	uint64_t key;
	const bool loopback = keel_endpoint_peer(&server->to.any, peer, &key);
	struct session_opening opening = {
		.config = { .hostname = rules->hostname,
			    .tls_needed = policy != QUEUE_TLS_MAY || (logs_in && !loopback),
			    .implicit_tls = route && route->implicit_tls,
			    .user = logs_in ? user : NULL,
			    .password = route ? route->password : rules->queue.smarthost_password },
		.host = hosts->name,
		.timeout = rules->queue.timeout,
		.proof = policy == QUEUE_TLS_VERIFIED ? SESSION_PROOF_NAME : SESSION_PROOF_NONE,
	};

	memcpy(&opening.address, &server->to, server->len);
	return opening;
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

int route_socket(const struct route *route, const struct rules *rules, const struct resolver_address *server, char *why,
		 size_t size)
{
	KEEL_AUTO_CLOSE int fd = socket(server->to.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int ret = fd < 0 ? -errno : 0;

	*why = '\0';
	if (!route || !route->n_sources)
		return ret ? ret : keel_take_fd(fd);
	if (!ret)
		ret = socket_bind(fd, route, server);
	if (ret == -EADDRNOTAVAIL)
		snprintf(why, size, "%.100s has none of the route's source addresses: see porcupinectl route list",
			 rules->hostname);
	else if (ret)
		snprintf(why, size, "cannot bind the route's source address: %s", strerror(-ret));
	return ret ? ret : keel_take_fd(fd);
}
