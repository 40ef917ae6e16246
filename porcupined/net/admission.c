// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/net/admission.h"

#include <errno.h>

#include "porcupined/net/loop.h"
#include "porcupined/net/proxy.h"
#include "porcupined/node/trace/event.h"

void admission_report(const struct connection *c, const char *reason)
{
	trace_event(c->loop->node->trace, &(struct trace_event){ .kind = "refused",
								 .protocol = c->kind->name,
								 .client = *c->peer ? c->peer : "local",
								 .reason = reason });
}

/* A balancer's own loopback is not this host's: 'via_local' tells whether the socket's peer is on this host. */
static void client_identify(struct connection *c, const struct sockaddr *address, bool via_local)
{
	c->local = keel_endpoint_peer(address, c->peer, &c->key) && via_local;
	c->address = keel_networks_address(address);
	c->exempt = (c->local && c->rules->exempt_loopback) || keel_networks_contain(&c->rules->trusted, &c->address);
}

static enum admission client_count(struct connection *c, uint64_t per_address)
{
	struct limits *limits = c->loop->node->limits;

	c->slot = c->key;
	c->counted = limits_enter(limits, c->slot, c->rules->connections, c->exempt ? 0 : per_address);
	if (c->counted)
		return ADMISSION_GRANTED;
	admission_report(c, limits_sessions(limits) >= c->rules->connections
				    ? "too many connections (limits.connections)"
				    : "too many connections (limits.connections_per_address)");
	return ADMISSION_REFUSED;
}

enum admission admission_start(struct connection *c, const struct sockaddr *peer)
{
	client_identify(c, peer, true);
	if (!keel_networks_contain(&c->rules->proxies, &c->address))
		return client_count(c, c->rules->connections_per_address);
	return client_count(c, 0) == ADMISSION_GRANTED ? ADMISSION_PENDING : ADMISSION_FAILED;
}

/* Takes only the header's bytes from the socket: a TLS handshake may follow in the same segment. */
static enum proxy_result header_receive(struct connection *c, struct proxy_header *header)
{
	const size_t held = c->input.len;
	const ssize_t n = recv(c->fd, c->loop->input, PROXY_HEADER_MAX - held, MSG_PEEK);
	enum proxy_result result;
	size_t used;

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return PROXY_INCOMPLETE;
	if (n <= 0 || keel_buffer_append(&c->input, c->loop->input, (size_t)n))
		return PROXY_INVALID;
	result = proxy_header_parse(c->input.data, c->input.len, header);
	used = result == PROXY_OK ? header->size - held : (size_t)n;
	return recv(c->fd, c->loop->input, used, 0) == (ssize_t)used ? result : PROXY_INVALID;
}

enum admission admission_continue(struct connection *c)
{
	struct proxy_header header;

	switch (header_receive(c, &header)) {
	case PROXY_INCOMPLETE:
		return ADMISSION_PENDING;
	case PROXY_INVALID:
		if (c->input.len) /* a health check may connect and leave */
			admission_report(c, "invalid PROXY header from an address in proxy.networks");
		return ADMISSION_FAILED;
	case PROXY_OK:
		break;
	}
	keel_buffer_free(&c->input);
	if (header.client.any.sa_family == AF_UNSPEC) {
		c->address = in6addr_any; /* an unnamed client must not inherit the balancer's right to relay */
		return ADMISSION_GRANTED;
	}
	limits_leave(c->loop->node->limits, c->slot);
	client_identify(c, &header.client.any, c->local);
	return client_count(c, c->rules->connections_per_address);
}
