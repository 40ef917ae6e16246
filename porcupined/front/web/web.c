// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/web.h"

#include <errno.h>

#include "porcupined/front/web/api/api.h"
#include "porcupined/front/web/autoconfig.h"
#include "porcupined/front/web/command.h"
#include "porcupined/front/web/http.h"
#include "porcupined/front/web/remote.h"
#include "porcupined/front/web/server.h"
#include "porcupined/front/web/tunnel.h"
#include "porcupined/front/web/unsubscribe.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/http.h"

#define CHALLENGE_PATH "/.well-known/acme-challenge/"
#define UNSUBSCRIBE_PATH "/unsubscribe/"
#define HOST_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-."
#define HTTPS_PORT 443
#define HTTP_MISDIRECTED 421
#define BASE64URL "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
#define CHALLENGE_TOKEN_MAX 255
#define NOT_FOUND "not found\n"

static struct loop *own_loop;
static struct web_setup setup;

void web_origin_append(struct keel_buffer *url, const char *host)
{
	keel_buffer_printf(url, "https://%s", host);
	if (setup.https_port && setup.https_port != HTTPS_PORT)
		keel_buffer_printf(url, ":%u", setup.https_port);
}

static void redirect_reply(struct evhttp_request *request)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer location = { 0 };
	const struct evhttp_uri *uri = evhttp_request_get_evhttp_uri(request);
	const char *host = evhttp_request_get_host(request) ?: "", *query = evhttp_uri_get_query(uri);
	const char *path = evhttp_uri_get_path(uri) ?: "";
	static const char text[] = "Use https://.\n";

	if (!*host || host[strspn(host, *host == '[' ? HOST_CHARACTERS "[:]" : HOST_CHARACTERS)]) {
		http_text_reply(request, HTTP_BADREQUEST, text);
		return;
	}
	web_origin_append(&location, host);
	keel_buffer_printf(&location, "%s%s%s", *path == '/' ? path : "/", query ? "?" : "", query ?: "");
	/* Outlook follows only this status. */
	evhttp_add_header(evhttp_request_get_output_headers(request), "Location", keel_buffer_text(&location) ?: "/");
	http_text_reply(request, HTTP_MOVETEMP, text);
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

/* RFC 8555 8.3. The answer is of use only to the site's own account, so any token gets one. */
static void challenge_reply(struct evhttp_request *request, const char *token)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer thumbprint = { 0 }, answer = { 0 };
	const size_t len = strspn(token, BASE64URL);
	int ret = -ENOENT;

	if (len && len <= CHALLENGE_TOKEN_MAX && !token[len])
		ret = remote_thumbprint_read(&thumbprint);
	if (!ret)
		ret = keel_buffer_printf(&answer, "%s.%s", token, keel_buffer_text(&thumbprint) ?: "");
	if (ret == -ENOENT)
		http_text_reply(request, HTTP_NOTFOUND, NOT_FOUND);
	else
		keel_http_reply(request, ret ? HTTP_INTERNAL : HTTP_OK, "text/plain", answer.data, answer.len);
}

static void metrics_reply(struct evhttp_request *request)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	if (remote_metrics_read(&text))
		http_text_reply(request, HTTP_INTERNAL, "");
	else
		keel_http_reply(request, HTTP_OK, "text/plain; version=0.0.4", text.data, text.len);
}

static void health_reply(struct evhttp_request *request, enum remote_health check)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	bool is_healthy;

	if (remote_health_read(check, &text, &is_healthy))
		http_text_reply(request, HTTP_SERVUNAVAIL, "the node is stopping or out of memory\n");
	else
		keel_http_reply(request, is_healthy ? HTTP_OK : HTTP_SERVUNAVAIL, "text/plain", text.data, text.len);
}

static void request_serve(struct evhttp_request *request, unsigned services)
{
	const char *encoded = evhttp_uri_get_path(evhttp_request_get_evhttp_uri(request)) ?: "";
	KEEL_AUTO_FREE char *decoded = evhttp_uridecode(encoded, 0, NULL);
	const char *path = decoded ?: encoded;

	if (services & WEB_REDIRECT && http_was_secure(request))
		services = WEB_PUBLIC;
	/* Cookies ignore ports, so no page may share the webmail's name. The name's certificate needs the challenge. */
	if (tunnel_has_name(own_loop->rules, evhttp_request_get_host(request))) {
		services &= path_begins(path, CHALLENGE_PATH) ? WEB_CHALLENGE : WEB_REDIRECT;
		if (!services) {
			http_text_reply(request, HTTP_MISDIRECTED, "This port does not serve the webmail.\n");
			return;
		}
	}
	if (services & WEB_FILES && autoconfig_serve(request, path))
		return;
	if (services == WEB_UNSUBSCRIBE || (services & WEB_UNSUBSCRIBE && path_unsubscribes(path)))
		unsubscribe_serve(request, own_loop);
	else if (services & WEB_CHALLENGE && path_begins(path, CHALLENGE_PATH))
		challenge_reply(request, path + strlen(CHALLENGE_PATH));
	else if (services & WEB_REDIRECT)
		redirect_reply(request);
	else if (services & WEB_CONSOLE && path_begins(encoded, "/api/"))
		api_serve(request, own_loop);
	else if (services & (WEB_PORTAL | WEB_CONSOLE))
		server_serve(request);
	else if (services & WEB_METRICS && !strcmp(path, "/metrics"))
		metrics_reply(request);
	else if (services & WEB_METRICS && !strcmp(path, "/health"))
		health_reply(request, REMOTE_HEALTH_NODE);
	else if (services & WEB_METRICS && !strcmp(path, "/health/receiving"))
		health_reply(request, REMOTE_HEALTH_RECEIVING);
	else
		http_text_reply(request, HTTP_NOTFOUND, NOT_FOUND);
}

int web_front_start(struct loop *loop, bool is_portal)
{
	int ret;

	own_loop = loop;
	remote_setup_read(&setup, &console_commands);
	ret = server_start(loop, is_portal, setup.overview_cookie);
	return ret ? ret : http_start(loop, setup.connections_max, request_serve);
}
