// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/net/web_ports.h"

#include <errno.h>
#include <event2/util.h>
#include <stdio.h>
#include <unistd.h>

#include "porcupined/net/listener.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/endpoint.h"
#include "tools/lib/keel/log.h"

#define AT(field) offsetof(struct node_settings, field)
#define PUBLIC(name, field, secure) \
	{ \
		name, "http", LINK_WEB, AT(field), secure \
	}
#define NO_PROTOCOL UINT8_MAX /* their connections are not sessions of net/capacity.h */

enum { PORT_HTTPS, PORT_HTTP };

/* A port whose address an earlier one has taken adds its services to that one. */
static const struct port_type {
	const char *setting;
	struct listener_kind kind;
	unsigned services;
	bool is_optional; /* another web server may have the port */
} types[] = {
	[PORT_HTTPS] = { "web.listen", PUBLIC("web", web_listen, true), WEB_PUBLIC, true },
	[PORT_HTTP] = { "web.http_listen", PUBLIC("web_http", web_http_listen, false), WEB_CHALLENGE | WEB_REDIRECT,
			true },
	{ "autoconfig.listen", PUBLIC("autoconfig", autoconfig_listen, false), WEB_FILES | WEB_CHALLENGE },
	{ "portal.listen", PUBLIC("portal", portal_listen, true), WEB_PORTAL },
	{ "unsubscribe.listen", PUBLIC("unsubscribe", unsubscribe_listen, true), WEB_UNSUBSCRIBE },
	{ "autoconfig.https_listen", PUBLIC("autoconfig_https", autoconfig_https_listen, true),
	  WEB_FILES | WEB_CHALLENGE, true },
};

static const struct listener_kind console_kind = { "dashboard", "http", LINK_CONSOLE };
static const struct listener_kind metrics_kind = { "metrics", "http", LINK_CONSOLE, .is_unannounced = true };
static const struct listener_kind challenge_kind = { "acme", "http", LINK_WEB, .is_unannounced = true };

static struct port {
	size_t listener; /* its index */
	struct keel_endpoint endpoint;
	unsigned number, services;
	bool has_socket, tls;
} ports[KEEL_COUNT(types)];

static size_t challenge_listener;

/* Takes over the socket, also after an error. */
static int listener_add(struct node *node, const struct listener_kind *kind, struct listener listener)
{
	int ret;

	listener.name = kind->name;
	listener.kind = kind;
	listener.protocol = NO_PROTOCOL;
	ret = listeners_add(node, &listener);
	if (ret && !listener.inherited)
		close(listener.fd);
	return ret;
}

static bool port_covers(const struct port *port, const struct keel_endpoint *endpoint)
{
	if (!port->has_socket || endpoint->address.any.sa_family == AF_UNIX)
		return false;
	if (!endpoint->address.in.sin_port || port->number != ntohs(endpoint->address.in.sin_port))
		return false;
	return port->endpoint.wildcard || !memcmp(&port->endpoint.address, &endpoint->address, endpoint->len);
}

static int port_bind(struct node *node, size_t index, struct keel_buffer *error)
{
	const struct port_type *type = &types[index];
	const char *address = *(char *const *)(const void *)((const char *)node->settings + type->kind.list);
	const bool tls = type->services == WEB_UNSUBSCRIBE ? node->settings->unsubscribe_tls : type->kind.secure;
	struct port port = { node->n_listeners, .has_socket = true, .services = type->services, .tls = tls };
	struct listener listener = { .services = (uint8_t)type->services, .secure = tls };
	char text[128];
	int ret;

	if (!*address || keel_endpoint_parse(address, &port.endpoint))
		return 0;
	/* Only the first two take in others: the rest serve no more than their settings say. */
	for (size_t i = PORT_HTTPS; i <= PORT_HTTP; i++) {
		if (ports[i].tls == tls && port_covers(&ports[i], &port.endpoint)) {
			ports[i].services |= type->services;
			node->listeners[ports[i].listener].services = (uint8_t)ports[i].services;
			ports[index].number = ports[i].number;
			return 0;
		}
	}
	ret = keel_endpoint_listen(address, &listener.fd, error);
	if (ret == -EADDRINUSE && type->is_optional) {
		keel_buffer_clear(error);
		snprintf(text, sizeof(text), "%s is in use: let that server forward the requests", type->setting);
		keel_log(KEEL_LOG_WARNING, text, "address", address, NULL);
		return 0;
	}
	if (ret)
		return ret;
	port.number = keel_endpoint_port(listener.fd);
	ports[index] = port;
	return listener_add(node, &type->kind, listener);
}

int web_bind(struct node *node, struct keel_buffer *error)
{
	for (size_t i = 0; i < KEEL_COUNT(types); i++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
		int ret;

		/* The server that has port 443 will want port 80 too. */
		if (i == PORT_HTTP && *node->settings->web_listen && !ports[PORT_HTTPS].has_socket)
			continue;
		ret = port_bind(node, i, &cause);
		if (ret) {
			keel_buffer_printf(error, "%s: %s", types[i].setting,
					   keel_buffer_text(&cause) ?: strerror(-ret));
			return ret;
		}
	}
	challenge_listener = node->n_listeners;
	return listener_add(node, &challenge_kind,
			    (struct listener){ .fd = -1, .services = WEB_CHALLENGE, .inherited = true });
}

int web_bind_console(struct node *node, struct keel_buffer *error)
{
	struct listener listener = { .services = WEB_CONSOLE, .secure = true };
	int ret;

	node->has_console = *node->settings->dashboard_listen;
	if (!node->has_console)
		return 0;
	ret = keel_endpoint_listen(node->settings->dashboard_listen, &listener.fd, error);
	return ret ? ret : listener_add(node, &console_kind, listener);
}

int web_bind_metrics(struct node *node, struct keel_buffer *error)
{
	struct listener listener = { .fd = keel_service_inherited(node->service, "metrics", 0),
				     .services = WEB_METRICS };
	int ret = 0;

	listener.inherited = listener.fd >= 0;
	if (!listener.inherited && !*node->settings->metrics_listen)
		return 0;
	if (listener.inherited)
		evutil_make_socket_nonblocking(listener.fd);
	else
		ret = keel_endpoint_listen(node->settings->metrics_listen, &listener.fd, error);
	return ret ? ret : listener_add(node, &metrics_kind, listener);
}

size_t web_challenge_set(struct node *node, int fd)
{
	node->listeners[challenge_listener].fd = fd;
	return challenge_listener;
}

bool web_has_address(const char *address)
{
	struct keel_endpoint endpoint;

	return !keel_endpoint_parse(address, &endpoint) && port_covers(&ports[PORT_HTTP], &endpoint);
}

bool web_has_portal(void)
{
	return web_port(WEB_PORTAL, true) || web_port(WEB_REDIRECT, false);
}

unsigned web_port(enum web_service service, bool tls)
{
	for (size_t i = 0; i < KEEL_COUNT(ports); i++)
		if (ports[i].services & service && ports[i].tls == tls)
			return ports[i].number;
	return 0;
}

unsigned web_https_port(void)
{
	return ports[PORT_HTTPS].number;
}

void web_ports_describe(json_t *described)
{
	if (web_port(WEB_FILES, true))
		json_object_set_new(described, "autoconfig_https", json_integer(web_port(WEB_FILES, true)));
	for (size_t i = 0; i < KEEL_COUNT(ports); i++)
		if (ports[i].number)
			json_object_set_new(described, types[i].kind.name, json_integer(ports[i].number));
}
