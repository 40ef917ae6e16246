// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/net/forwarded.h"
#include "porcupined/front/net/http.h"

#include <arpa/inet.h>
#include <errno.h>
#include <event2/bufferevent.h>
#include <event2/http.h>
#include <event2/keyvalq_struct.h>
#include <stdlib.h>
#include <strings.h>

#include "porcupined/front/net/proxy.h"
#include "porcupined/node/metrics.h"
#include "porcupined/node/node.h"
#include "porcupined/node/origin.h"
#include "porcupined/node/tls.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/http.h"
#include "tools/lib/keel/http_admission.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/web.h"

#define SERVERS_MAX 12
#define FORWARDED_LINES_MAX 8
#define CONSOLE_SHARE 4 /* it has one in so many connections */

struct node_http {
	struct keel_http_admission *admission;
	struct keel_http_admission *console_admission;
	size_t total_max;
	struct server {
		struct node *node;
		struct evhttp *http;
		bool tls;
		bool is_console;
	} servers[SERVERS_MAX];
	unsigned server_count;
};

static bool address_is_local(const struct in6_addr *address)
{
	if (IN6_IS_ADDR_V4MAPPED(address))
		return address->s6_addr[12] == IN_LOOPBACKNET;
	return IN6_IS_ADDR_LOOPBACK(address) || IN6_IS_ADDR_UNSPECIFIED(address);
}

/* A proxy that names no client for the connection stands for all of them. */
static bool client_identify(void *arg, struct in6_addr *address)
{
	const struct rules *rules = ((const struct node *)arg)->rules;
	bool exempt;

	if (!rules) /* a restart has failed */
		return false;
	exempt = rules->exempt_loopback && address_is_local(address);
	exempt |= origin_is_trusted(rules, address) || rules_is_proxy(rules, address);
	*address = keel_networks_client(address, &rules->nat64);
	return exempt;
}

static enum keel_http_preamble_result preamble_parse(const uint8_t *data, size_t len, size_t *size,
						     struct in6_addr *client)
{
	struct proxy_header header;
	const enum proxy_result result = proxy_header_parse(data, len, &header);

	if (result == PROXY_INCOMPLETE)
		return KEEL_HTTP_PREAMBLE_PARTIAL;
	if (result == PROXY_INVALID)
		return proxy_header_begins(data, len) ? KEEL_HTTP_PREAMBLE_INVALID : KEEL_HTTP_PREAMBLE_DONE;
	*size = header.size;
	if (header.client.any.sa_family != AF_UNSPEC)
		*client = keel_networks_address(&header.client.any);
	return KEEL_HTTP_PREAMBLE_DONE;
}

static keel_http_preamble_parse_fn *preamble_find(void *arg, const struct in6_addr *peer)
{
	const struct rules *rules = ((const struct node *)arg)->rules;

	return rules && keel_networks_contain(&rules->web_proxies, peer) ? preamble_parse : NULL;
}

/*
 * A balancer for mail may pass the web ports' TLS through as it is, so that no limit can tell its clients apart. Health
 * checks name no client either, but they post nothing.
 */
static void balancer_check(const struct rules *rules, struct evhttp_request *request, const struct in6_addr *peer)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 600 };
	char address[INET6_ADDRSTRLEN] = "";

	if (evhttp_request_get_command(request) != EVHTTP_REQ_POST || !keel_networks_contain(&rules->proxies, peer))
		return;
	keel_count(&node_metric.unnamed_clients);
	inet_ntop(AF_INET6, peer, address, sizeof(address));
	keel_log_limited(&limit, KEEL_LOG_WARNING, "a balancer has not named its web client", "balancer", address,
			 NULL);
}

struct sockaddr_in6 node_http_client(const struct node *node, struct evhttp_request *request)
{
	struct sockaddr_in6 client = { .sin6_family = AF_INET6, .sin6_addr = keel_http_request_client(request) };
	const char *lines[FORWARDED_LINES_MAX];
	const struct evkeyval *field = evhttp_request_get_input_headers(request)->tqh_first;
	size_t n = 0;

	/* Only the last lines count, since the client may have sent any number. */
	for (; field; field = field->next.tqe_next)
		if (!strcasecmp(field->key, "X-Forwarded-For"))
			lines[n++ % FORWARDED_LINES_MAX] = field->value;
	if (!n && keel_networks_contain(&node->rules->web_proxies, &client.sin6_addr))
		balancer_check(node->rules, request, &client.sin6_addr);
	for (size_t i = 1; i <= n && i <= FORWARDED_LINES_MAX; i++)
		if (!forwarded_follow(lines[(n - i) % FORWARDED_LINES_MAX], &node->rules->web_proxies,
				      &client.sin6_addr))
			break;
	return client;
}

bool node_http_was_secure(const struct node *node, struct evhttp_request *request)
{
	const struct in6_addr peer = keel_http_request_client(request);
	const char *scheme = evhttp_find_header(evhttp_request_get_input_headers(request), "X-Forwarded-Proto");

	if (!node->rules || !keel_networks_contain(&node->rules->web_proxies, &peer))
		return false;
	return scheme && !strcasecmp(scheme, "https");
}

static void closure_report(void *arg, enum keel_http_closure why, const char *address)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };
	static const struct {
		_Atomic uint64_t *counter;
		const char *limit;
	} closures[] = {
		[KEEL_HTTP_CLOSED_SHARE] = { &node_metric.closed_address, "limits.connections_per_address" },
		[KEEL_HTTP_CLOSED_FULL] = { &node_metric.closed_full, "descriptors for HTTP" },
		[KEEL_HTTP_CLOSED_SLOW] = { &node_metric.closed_slow, "limits.least_rate" },
	};

	keel_count(closures[why].counter);
	keel_log_limited(&limit, KEEL_LOG_WARNING, "closed an HTTP connection", "client", address, "limit",
			 closures[why].limit, NULL);
}

static bool console_has_reserve(const struct node *node)
{
	return node->dashboard && node->portal;
}

static struct bufferevent *stream_alloc(struct event_base *base, void *arg)
{
	const struct server *server = arg;
	const struct rules *rules = server->node->rules;
	struct bufferevent *stream;

	if (server->tls)
		stream = keel_web_stream_alloc(base, rules && rules->tls ? tls_session(rules->tls, -1) : NULL);
	else
		stream = keel_http_bound(bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE));
	if (server->is_console)
		keel_http_bound_raise(stream);
	if (server->is_console && console_has_reserve(server->node))
		return keel_http_admission_watch(server->node->http->console_admission, server->http, stream);
	return keel_http_admission_watch(server->node->http->admission, server->http, stream);
}

struct evhttp *node_http_new(struct node *node, int seconds, bool tls)
{
	struct evhttp *http = keel_http_new(node->base, seconds);
	struct server *server;

	if (!http)
		return NULL;
	keel_assert(node->http->server_count < SERVERS_MAX);
	server = &node->http->servers[node->http->server_count++];
	*server = (struct server){ node, http, tls };
	evhttp_set_bevcb(http, stream_alloc, server);
	return http;
}

struct evhttp *node_http_new_console(struct node *node, int seconds)
{
	struct evhttp *http = node_http_new(node, seconds, true);

	if (!http)
		return NULL;
	node->http->servers[node->http->server_count - 1].is_console = true;
	evhttp_set_max_body_size(http, KEEL_HTTP_BODY_LARGE);
	return http;
}

void node_http_configure(struct node *node)
{
	const struct node_settings *settings = node->settings;
	const size_t reserved = console_has_reserve(node) ? node->http->total_max / CONSOLE_SHARE : 0;
	struct keel_http_limits limits = {
		.total_max = node->http->total_max - reserved,
		.client_max = settings->connections_per_address,
		.rate = { settings->least_rate, settings->rate_grace * 1000 },
		.oldest_yields = true,
	};

	keel_http_admission_configure(node->http->admission, &limits);
	limits.total_max = reserved ?: 1;
	keel_http_admission_configure(node->http->console_admission, &limits);
}

int node_http_init(struct node *node, size_t total_max)
{
	const struct keel_http_policy policy = { client_identify, closure_report, node, preamble_find };

	node->http = calloc(1, sizeof(*node->http));
	if (!node->http)
		return -ENOMEM;
	node->http->total_max = total_max;
	node->http->admission = keel_http_admission_alloc(node->base, &policy);
	node->http->console_admission = keel_http_admission_alloc(node->base, &policy);
	return node->http->admission && node->http->console_admission ? 0 : -ENOMEM;
}

void node_http_exit(struct node *node)
{
	if (!node->http)
		return;
	keel_http_admission_free(&node->http->admission);
	keel_http_admission_free(&node->http->console_admission);
	free(keel_take(node->http));
}
