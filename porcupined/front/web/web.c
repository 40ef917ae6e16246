// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/web.h"

#include <errno.h>
#include <event2/http.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/front/delivery/list/list.h"
#include "porcupined/front/net/http.h"
#include "porcupined/front/web/autoconfig.h"
#include "porcupined/front/web/server.h"
#include "porcupined/keys/acme/acme.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/endpoint.h"
#include "tools/lib/keel/http.h"
#include "tools/lib/keel/log.h"

#define AT(field) offsetof(struct node_settings, field)
#define WEB_ALL (WEB_PORTAL | WEB_FILES | WEB_UNSUBSCRIBE | WEB_CHALLENGE)
#define CHALLENGE_PATH "/.well-known/acme-challenge/"
#define UNSUBSCRIBE_PATH "/unsubscribe/"
#define HOST_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-."
#define HTTPS_PORT 443
#define IDLE_SECONDS 30
#define PORTAL_BODY_MAX (128 << 10)

enum { LISTENER_HTTPS, LISTENER_HTTP };

/* A listener whose address an earlier one has taken adds its services to that one. */
static const struct web_listener_type {
	const char *setting, *name; /* the latter is for the log and the status */
	size_t offset;
	unsigned services;
	bool tls;
	bool is_optional; /* another web server may have the port */
} types[] = {
	[LISTENER_HTTPS] = { "web.listen", "web", AT(web_listen), WEB_ALL, true, true },
	[LISTENER_HTTP] = { "web.http_listen", "web_http", AT(web_http_listen), WEB_CHALLENGE | WEB_REDIRECT, false,
			    true },
	{ "autoconfig.listen", "autoconfig", AT(autoconfig_listen), WEB_FILES | WEB_CHALLENGE, false },
	{ "portal.listen", "portal", AT(portal_listen), WEB_PORTAL, true },
	{ "unsubscribe.listen", "unsubscribe", AT(unsubscribe_listen), WEB_UNSUBSCRIBE, true },
	{ "autoconfig.https_listen", "autoconfig_https", AT(autoconfig_https_listen), WEB_FILES | WEB_CHALLENGE, true,
	  true },
};

static struct web_listener {
	struct node *node; /* NULL: it has no socket */
	struct keel_endpoint endpoint;
	int fd; /* until http has taken it over */
	unsigned port, services;
	bool tls;
	struct evhttp *http;
} listeners[KEEL_COUNT(types)];

/* ---- requests ---- */

static void redirect_reply(struct evhttp_request *request)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer location = { 0 };
	const struct evhttp_uri *uri = evhttp_request_get_evhttp_uri(request);
	const char *host = evhttp_request_get_host(request) ?: "", *query = evhttp_uri_get_query(uri);
	const char *path = evhttp_uri_get_path(uri) ?: "";
	const unsigned port = listeners[LISTENER_HTTPS].port;
	static const char text[] = "Use https://.\n";

	if (!*host || host[strspn(host, *host == '[' ? HOST_CHARACTERS "[:]" : HOST_CHARACTERS)]) {
		keel_http_reply(request, HTTP_BADREQUEST, "text/plain", text, strlen(text));
		return;
	}
	keel_buffer_printf(&location, "https://%s", host);
	if (port && port != HTTPS_PORT)
		keel_buffer_printf(&location, ":%u", port);
	keel_buffer_printf(&location, "%s%s%s", *path == '/' ? path : "/", query ? "?" : "", query ?: "");
	/* Outlook follows only this status. */
	evhttp_add_header(evhttp_request_get_output_headers(request), "Location", keel_buffer_text(&location) ?: "/");
	keel_http_reply(request, HTTP_MOVETEMP, "text/plain", text, strlen(text));
}

static bool path_begins(const char *path, const char *prefix)
{
	return !strncmp(path, prefix, strlen(prefix));
}

/* Links that were sent for unsubscribe.listen have any path before their list's address. */
static bool path_unsubscribes(const char *path)
{
	return path_begins(path, UNSUBSCRIBE_PATH) || strchr(path, '@');
}

static void request_serve(struct evhttp_request *request, void *arg)
{
	const struct web_listener *listener = arg;
	const char *encoded = evhttp_uri_get_path(evhttp_request_get_evhttp_uri(request)) ?: "";
	KEEL_AUTO_FREE char *decoded = evhttp_uridecode(encoded, 0, NULL);
	const char *path = decoded ?: encoded;
	struct node *node = listener->node;
	unsigned services = listener->services;

	if (services & WEB_REDIRECT && node_http_was_secure(node, request))
		services = WEB_ALL;
	if (services & WEB_FILES && autoconfig_serve(request, path, node))
		return;
	if (services == WEB_UNSUBSCRIBE || (services & WEB_UNSUBSCRIBE && path_unsubscribes(path)))
		unsubscribe_serve(request, node);
	else if (services & WEB_CHALLENGE && path_begins(path, CHALLENGE_PATH))
		acme_challenge_reply(request, node);
	else if (services & WEB_REDIRECT)
		redirect_reply(request);
	else if (services & WEB_PORTAL && node->portal)
		console_server_serve(request, node->portal);
	else
		keel_http_reply(request, HTTP_NOTFOUND, "text/plain", "not found\n", strlen("not found\n"));
}

/* ---- listeners ---- */

static bool listener_covers(const struct web_listener *listener, const struct keel_endpoint *endpoint)
{
	if (!listener->node || endpoint->address.any.sa_family == AF_UNIX)
		return false;
	if (!endpoint->address.in.sin_port || listener->port != ntohs(endpoint->address.in.sin_port))
		return false;
	return listener->endpoint.wildcard || !memcmp(&listener->endpoint.address, &endpoint->address, endpoint->len);
}

static int listener_bind(struct node *node, size_t index, struct keel_buffer *error)
{
	const struct web_listener_type *type = &types[index];
	const char *address = *(char *const *)(const void *)((const char *)node->settings + type->offset);
	const bool tls = type->services == WEB_UNSUBSCRIBE ? node->settings->unsubscribe_tls : type->tls;
	struct web_listener listener = { node, .services = type->services, .tls = tls };
	char text[128];
	int ret;

	if (!*address || keel_endpoint_parse(address, &listener.endpoint))
		return 0;
	/* Only the new listeners take in others: the rest serve no more than they did. */
	for (size_t i = LISTENER_HTTPS; i <= LISTENER_HTTP; i++) {
		if (listeners[i].tls == tls && listener_covers(&listeners[i], &listener.endpoint)) {
			listeners[i].services |= type->services;
			listeners[index].port = listeners[i].port;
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
	listener.port = keel_endpoint_port(listener.fd);
	listeners[index] = listener;
	return 0;
}

int web_bind(struct node *node, struct keel_buffer *error)
{
	const struct node_settings *settings = node->settings;

	for (size_t i = 0; i < KEEL_COUNT(types); i++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
		int ret;

		/* The server that has port 443 will want port 80 too. */
		if (i == LISTENER_HTTP && *settings->web_listen && !listeners[LISTENER_HTTPS].node)
			continue;
		ret = listener_bind(node, i, &cause);
		if (ret) {
			keel_buffer_printf(error, "%s: %s", types[i].setting,
					   keel_buffer_text(&cause) ?: strerror(-ret));
			return ret;
		}
	}
	if (!*settings->web_listen && !*settings->web_http_listen && !*settings->portal_listen)
		return 0;
	node->portal = console_server_alloc_portal(node);
	return node->portal ? 0 : -ENOMEM;
}

int web_start(void)
{
	for (struct web_listener *listener = listeners; listener < listeners + KEEL_COUNT(listeners); listener++) {
		if (!listener->node)
			continue;
		listener->http = node_http_new(listener->node, IDLE_SECONDS, listener->tls);
		if (!listener->http || !keel_http_add_socket(listener->http, listener->fd))
			return -ENOMEM;
		listener->fd = -1;
		if (listener->services & (WEB_PORTAL | WEB_REDIRECT))
			evhttp_set_max_body_size(listener->http, PORTAL_BODY_MAX);
		evhttp_set_allowed_methods(listener->http, EVHTTP_REQ_GET | EVHTTP_REQ_HEAD | EVHTTP_REQ_POST);
		evhttp_set_gencb(listener->http, request_serve, listener);
		keel_log(KEEL_LOG_NOTICE, "listening", "protocol", types[listener - listeners].name, "port",
			 KEEL_N(listener->port), NULL);
	}
	return 0;
}

void web_stop(void)
{
	for (struct web_listener *listener = listeners; listener < listeners + KEEL_COUNT(listeners); listener++) {
		keel_http_free(listener->http);
		if (listener->node)
			keel_close_at(&listener->fd);
		*listener = (struct web_listener){ 0 };
	}
}

bool web_has_address(const char *address)
{
	struct keel_endpoint endpoint;

	return !keel_endpoint_parse(address, &endpoint) && listener_covers(&listeners[LISTENER_HTTP], &endpoint);
}

unsigned web_port(enum web_service service, bool tls)
{
	for (size_t i = 0; i < KEEL_COUNT(listeners); i++)
		if (listeners[i].services & service && listeners[i].tls == tls)
			return listeners[i].port;
	return 0;
}

void web_ports_describe(json_t *ports)
{
	if (web_port(WEB_FILES, true))
		json_object_set_new(ports, "autoconfig_https", json_integer(web_port(WEB_FILES, true)));
	for (size_t i = 0; i < KEEL_COUNT(listeners); i++)
		if (listeners[i].port)
			json_object_set_new(ports, types[i].name, json_integer(listeners[i].port));
}
