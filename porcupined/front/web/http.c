// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/http.h"

#include <arpa/inet.h>
#include <errno.h>
#include <event2/bufferevent.h>
#include <event2/keyvalq_struct.h>
#include <strings.h>
#include <unistd.h>

#include "porcupined/front/net/proxy.h"
#include "porcupined/front/web/forwarded.h"
#include "porcupined/front/web/inlet.h"
#include "porcupined/front/web/tunnel.h"
#include "porcupined/link/web.h"
#include "porcupined/node/metrics.h"
#include "porcupined/node/tls.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/http.h"
#include "tools/lib/keel/http_admission.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/web.h"

#define SERVERS_MAX 12
#define FORWARDED_LINES_MAX 8
#define ANSWER_SECONDS 600
#define PORTAL_BODY_MAX (128 << 10)
#define DRAIN_STEP_US 2000

/* For the ports that serve the same. */
struct server {
	unsigned services;
	bool tls;
	struct evhttp *http;
	struct inlet *inlet;
};

static struct {
	struct loop *loop;
	http_serve_fn *serve;
	struct keel_http_admission *admission;
	size_t connections_max;
	struct server servers[SERVERS_MAX];
	unsigned server_count;
	struct loop_wait drain;
	struct event *drain_timer;
} front;

/* ---- clients ---- */

static bool address_is_local(const struct in6_addr *address)
{
	if (IN6_IS_ADDR_V4MAPPED(address))
		return address->s6_addr[12] == IN_LOOPBACKNET;
	return IN6_IS_ADDR_LOOPBACK(address) || IN6_IS_ADDR_UNSPECIFIED(address);
}

/* A proxy that names no client for the connection stands for all of them. */
static bool client_identify(void *arg, struct in6_addr *address)
{
	const struct rules *rules = front.loop->rules;
	bool exempt;

	exempt = rules->settings.exempt_loopback && address_is_local(address);
	exempt |= origin_is_trusted(rules, address) || rules_is_proxy(rules, address);
	*address = keel_networks_client(address, &rules->nat64);
	return exempt;
}

static void unnamed_client_report(const struct in6_addr *balancer, const char *message)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 600 };
	char address[INET6_ADDRSTRLEN] = "";

	keel_count(&node_metric.unnamed_clients);
	inet_ntop(AF_INET6, balancer, address, sizeof(address));
	keel_log_limited(&limit, KEEL_LOG_WARNING, message, "balancer", address, NULL);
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

/* A balancer passes the client's bytes through. If its header were optional, the client could send one in its place. */
static enum keel_http_preamble_result preamble_require(const uint8_t *data, size_t len, size_t *size,
						       struct in6_addr *client)
{
	const enum keel_http_preamble_result result = preamble_parse(data, len, size, client);

	if (result != KEEL_HTTP_PREAMBLE_DONE || *size)
		return result;
	unnamed_client_report(client, "closed an HTTP connection: no PROXY header from an address in proxy.networks");
	return KEEL_HTTP_PREAMBLE_INVALID;
}

static bool server_is_for_monitors(const struct evhttp *http)
{
	for (const struct server *server = front.servers; server < front.servers + front.server_count; server++)
		if (server->http == http)
			return server->services == WEB_METRICS;
	return false;
}

static keel_http_preamble_parse_fn *preamble_find(void *arg, const struct evhttp *http, const struct in6_addr *peer)
{
	const struct rules *rules = front.loop->rules;

	if (keel_networks_contain(&rules->http_proxies, peer))
		return preamble_parse;
	if (!keel_networks_contain(&rules->web_proxies, peer))
		return NULL;
	/* That port has no logins, and monitors often share the balancer's network. */
	return server_is_for_monitors(http) ? preamble_parse : preamble_require;
}

/* Local programs connect from these addresses, and so does a web server on the same machine. */
static bool address_is_own(const struct in6_addr *address)
{
	if (IN6_IS_ADDR_V4MAPPED(address))
		return address->s6_addr32[3] == htonl(INADDR_LOOPBACK);
	return IN6_IS_ADDR_LOOPBACK(address);
}

/* No limit can tell the clients of such a proxy apart. Health checks name no client either, but they post nothing. */
static void balancer_check(const struct rules *rules, struct evhttp_request *request, const struct in6_addr *peer)
{
	if (evhttp_request_get_command(request) != EVHTTP_REQ_POST)
		return;
	if (address_is_own(peer) && !keel_networks_contain(&rules->proxies, peer))
		return;
	unnamed_client_report(peer, "a balancer has not named its web client");
}

static struct sockaddr_in6 client_follow(const struct rules *rules, struct evhttp_request *request)
{
	struct sockaddr_in6 client = { .sin6_family = AF_INET6, .sin6_addr = keel_http_request_client(request) };
	const char *lines[FORWARDED_LINES_MAX];
	const struct evkeyval *field = evhttp_request_get_input_headers(request)->tqh_first;
	size_t n = 0;

	/* Only the last lines count, since the client may have sent any number. */
	for (; field; field = field->next.tqe_next)
		if (!strcasecmp(field->key, "X-Forwarded-For"))
			lines[n++ % FORWARDED_LINES_MAX] = field->value;
	/* Behind a balancer that passes the bytes through, the field is the client's own. */
	for (size_t i = 1; i <= n && i <= FORWARDED_LINES_MAX; i++)
		if (!forwarded_follow(lines[(n - i) % FORWARDED_LINES_MAX], &rules->http_proxies, &client.sin6_addr))
			break;
	if (keel_networks_contain(&rules->web_proxies, &client.sin6_addr))
		balancer_check(rules, request, &client.sin6_addr);
	return client;
}

struct http_client http_client_identify(struct evhttp_request *request)
{
	const struct rules *rules = front.loop->rules;
	const struct sockaddr_in6 address = client_follow(rules, request);
	struct bufferevent *stream = evhttp_connection_get_bufferevent(evhttp_request_get_connection(request));
	struct in6_addr counted = address.sin6_addr;

	return (struct http_client){ *inlet_ticket(bufferevent_getfd(stream)),
				     origin_identify(rules, (const struct sockaddr *)&address),
				     client_identify(NULL, &counted) };
}

bool http_was_secure(struct evhttp_request *request)
{
	const struct in6_addr peer = keel_http_request_client(request);
	const char *scheme = evhttp_find_header(evhttp_request_get_input_headers(request), "X-Forwarded-Proto");

	if (!keel_networks_contain(&front.loop->rules->http_proxies, &peer))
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

/* ---- replies ---- */

void http_answer_await(struct evhttp_request *request, bool is_awaited)
{
	struct evhttp_connection *connection = evhttp_request_get_connection(request);

	if (connection)
		evhttp_connection_set_timeout(connection, is_awaited ? ANSWER_SECONDS : HTTP_IDLE_SECONDS);
}

void http_text_reply(struct evhttp_request *request, int status, const char *text)
{
	keel_http_reply(request, status, "text/plain", text, strlen(text));
}

/* ---- servers ---- */

static struct bufferevent *stream_alloc(struct event_base *base, void *arg)
{
	const struct server *server = arg;
	struct tls *tls = front.loop->rules->tls;
	struct bufferevent *stream;

	if (server->tls)
		stream = keel_web_stream_alloc(base, tls ? tls_session(tls, -1) : NULL);
	else
		stream = keel_http_bound(bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE));
	if (server->tls && server->services == WEB_PUBLIC)
		tunnel_watch(front.loop, stream);
	if (server->services & WEB_CONSOLE)
		keel_http_bound_raise(stream);
	return keel_http_admission_watch(front.admission, server->http, stream);
}

static void request_receive(struct evhttp_request *request, void *server)
{
	keel_http_request_begin(request);
	front.serve(request, ((const struct server *)server)->services);
}

static bool server_open(struct server *server)
{
	if (!server->inlet)
		server->inlet = inlet_alloc();
	server->http = server->inlet ? keel_http_new(front.loop->base, HTTP_IDLE_SECONDS) : NULL;
	if (!server->http || !keel_http_add_socket(server->http, inlet_fd(server->inlet))) {
		keel_http_free(keel_take(server->http));
		return false;
	}
	evhttp_set_bevcb(server->http, stream_alloc, server);
	evhttp_set_gencb(server->http, request_receive, server);
	if (server->services & ~(WEB_METRICS | WEB_CHALLENGE))
		evhttp_set_allowed_methods(server->http, EVHTTP_REQ_GET | EVHTTP_REQ_HEAD | EVHTTP_REQ_POST);
	if (server->services & (WEB_PORTAL | WEB_REDIRECT))
		evhttp_set_max_body_size(server->http, PORTAL_BODY_MAX);
	if (server->services & WEB_CONSOLE)
		evhttp_set_max_body_size(server->http, KEEL_HTTP_BODY_LARGE);
	return true;
}

static struct server *server_find(unsigned services, bool tls)
{
	for (struct server *server = front.servers; server < front.servers + front.server_count; server++)
		if (server->services == services && server->tls == tls)
			return server;
	keel_assert(front.server_count < SERVERS_MAX);
	front.servers[front.server_count] = (struct server){ services, tls };
	return &front.servers[front.server_count++];
}

static void limits_follow(const struct rules *rules)
{
	const struct keel_http_limits limits = {
		.total_max = front.connections_max,
		.tunnels_max = (front.connections_max + 1) / 2, /* each has two descriptors */
		.client_max = rules->settings.connections_per_address,
		.rate = { rules->settings.least_rate, rules->settings.rate_grace * 1000 },
		.oldest_yields = true,
	};

	keel_http_admission_configure(front.admission, &limits);
}

void http_connection_add(const struct connection_arrival *arrival, unsigned services)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	struct server *server = server_find(services, arrival->secure);

	limits_follow(front.loop->rules);
	if (!server->http && !server_open(server))
		close(arrival->fd);
	else if (inlet_push(server->inlet, arrival->fd, &arrival->ticket))
		return;
	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot accept an HTTP connection", "why", strerror(errno), NULL);
}

/* ---- life ---- */

static void drain_review(evutil_socket_t fd, short what, void *arg)
{
	if (keel_http_admission_is_answering(front.admission))
		evtimer_add(front.drain_timer, &(struct timeval){ .tv_usec = DRAIN_STEP_US });
	else
		loop_one_less(front.loop);
}

static void drain_begin(struct loop_wait *wait)
{
	loop_wait_end(wait);
	drain_review(-1, 0, NULL);
}

int http_start(struct loop *loop, size_t connections_max, http_serve_fn *serve)
{
	const struct keel_http_policy policy = { client_identify, closure_report, NULL, preamble_find };

	front.loop = loop;
	front.serve = serve;
	front.connections_max = connections_max;
	front.admission = keel_http_admission_alloc(loop->base, &policy);
	front.drain_timer = evtimer_new(loop->base, drain_review, NULL);
	if (!front.admission || !front.drain_timer)
		return -ENOMEM;
	loop->connections++;
	loop_wait_begin(loop, &front.drain, drain_begin);
	return 0;
}
