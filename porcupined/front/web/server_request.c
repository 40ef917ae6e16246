// SPDX-License-Identifier: GPL-2.0-or-later
/* The life of a request: the main thread reads and answers it, and a thread of the pool renders the page. */
#include <event2/buffer.h>
#include <stdlib.h>

#include "porcupined/cluster/member/member.h"
#include "porcupined/front/net/http.h"
#include "porcupined/front/web/api/api.h"
#include "porcupined/front/web/dashboard/history.h"
#include "porcupined/front/web/login/login.h"
#include "porcupined/front/web/server_state.h"
#include "porcupined/front/web/view/view.h"
#include "tools/lib/keel/http.h"
#include "tools/lib/keel/http_admission.h"
#include "tools/lib/keel/log.h"

#define REQUESTS_MAX 128
#define CLIENT_REQUESTS_MAX 16
#define ANSWER_SECONDS 600
/* The prefix keeps other hosts of the domain from setting them. */
#define CONSOLE_COOKIE "__Host-porcupine_console"
#define PORTAL_COOKIE "__Host-porcupine_portal"
#define FLOW_COOKIE "__Host-porcupine_openid"

struct server_request {
	LIST_ENTRY(server_request) link;
	struct console_server *server;
	struct keel_worker_job job;
	struct keel_web_visit web;
	const struct page_route *route;
	struct history *history;
	char node_name[CLUSTER_NAME_SIZE]; /* a reload may change the original */
	struct exchange exchange;
};

static const char *server_cookie_name(const struct console_server *server)
{
	return server->is_portal ? PORTAL_COOKIE : CONSOLE_COOKIE;
}

/* libevent's timeout also runs while the client waits for the answer. */
static void timeout_set(struct evhttp_request *http, int seconds)
{
	struct evhttp_connection *connection = evhttp_request_get_connection(http);

	if (connection)
		evhttp_connection_set_timeout(connection, seconds);
}

static void header_add(const struct server_request *request, const char *name, const char *value)
{
	evhttp_add_header(evhttp_request_get_output_headers(request->web.request), name, value);
}

/* With SameSite=Strict, a link from another site and the return from the provider would come without the cookie. */
static void cookie_send(const struct server_request *request, const char *name, const char *value)
{
	char received[EXCHANGE_COOKIE_SIZE], field[EXCHANGE_COOKIE_SIZE + 128];

	keel_web_cookie_get(&request->web, name, received, sizeof(received));
	if (!strcmp(received, value))
		return;
	snprintf(field, sizeof(field), "%s=%s; Path=/; HttpOnly; SameSite=Lax; Secure%s", name, value,
		 *value ? "" : "; Max-Age=0");
	header_add(request, "Set-Cookie", field);
}

static void request_free(struct server_request *request)
{
	struct visit *visit = &request->exchange.visit;

	json_decref(visit->fields);
	keel_buffer_free(&visit->body);
	keel_buffer_free(&visit->location);
	web_client_exit(&request->exchange.client);
	keel_web_visit_exit(&request->web);
	free(request->history);
	free(request);
}

/* libevent keeps the request of a client that has gone until this reply. */
static void request_answer(struct server_request *request)
{
	struct visit *visit = &request->exchange.visit;
	struct evhttp_request *http = request->web.request;
	char field[256];

	timeout_set(http, SERVER_IDLE_SECONDS);
	cookie_send(request, server_cookie_name(request->server), request->exchange.cookie);
	cookie_send(request, FLOW_COOKIE, request->exchange.flow_cookie);
	header_add(request, "Referrer-Policy", "same-origin");
	if (visit->filename) {
		snprintf(field, sizeof(field), "attachment; filename=\"%s\"", visit->filename);
		header_add(request, "Content-Disposition", field);
	}
	if (visit->body.failed || visit->location.failed)
		keel_http_reply(http, HTTP_INTERNAL, "text/plain", "", 0);
	else if (visit->location.len)
		keel_web_redirect(&request->web, keel_buffer_text(&visit->location));
	else if (visit->type)
		keel_http_reply(http, visit->status, visit->type, visit->body.data, visit->body.len);
	else
		keel_web_reply(http, visit->status, &visit->body);
	request_free(request);
}

static void request_run(struct keel_worker_job *job)
{
	struct server_request *request = KEEL_CONTAINER_OF(job, struct server_request, job);
	const struct console_server *server = request->server;

	if (server->cancelled) {
		login_show_error(&request->exchange, HTTP_SERVUNAVAIL,
				 "The server is restarting. Nothing has changed; try again shortly.");
		return;
	}
	/* A spare thread takes this one's place, so that a command or a shard that hangs blocks no other visitor. */
	keel_worker_wait_begin();
	login_serve(&request->exchange, request->route);
	keel_worker_wait_end();
}

static void request_done(struct keel_worker_job *job)
{
	struct server_request *request = KEEL_CONTAINER_OF(job, struct server_request, job);

	LIST_REMOVE(request, link);
	request_answer(request);
}

/* Unlike the limits on connections, these also count the requests of clients that have gone. */
static bool request_admit(const struct server_request *request)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };
	const struct connection *client = &request->exchange.client.connection;
	const struct server_request *other;
	unsigned all = 0, own = 0;

	LIST_FOREACH(other, &request->server->requests, link)
	{
		/* The dashboard's password must work while the requests of accounts wait for the store. */
		if (other->exchange.visit.overview_only != request->exchange.visit.overview_only)
			continue;
		all++;
		own += other->exchange.client.connection.key == client->key;
	}
	if (all < REQUESTS_MAX && (client->exempt || own < CLIENT_REQUESTS_MAX))
		return true;
	keel_log_limited(&limit, KEEL_LOG_WARNING, "too many web requests in flight", "protocol", client->kind->name,
			 "client", client->peer, "of_client", KEEL_N(own), "total", KEEL_N(all), NULL);
	return false;
}

static bool request_copy_history(struct server_request *request)
{
	if (!request->server->history || strcmp(request->web.path, "/") != 0)
		return true;
	request->history = malloc(sizeof(*request->history));
	if (!request->history)
		return false;
	*request->history = *request->server->history;
	request->exchange.visit.history = request->history;
	return true;
}

static void request_submit(struct server_request *request)
{
	struct console_server *server = request->server;

	request->job = (struct keel_worker_job){ .run = request_run,
						 .done = request_done,
						 .back = server->node->box,
						 .owner = request->exchange.client.connection.key };
	LIST_INSERT_HEAD(&server->requests, request, link);
	keel_worker_submit(server->pool, KEEL_WORKER_QUICK, &request->job);
}

static bool request_read_fields(struct server_request *request)
{
	const char *query = evhttp_uri_get_query(evhttp_request_get_evhttp_uri(request->web.request)) ?: "";
	struct evbuffer *body = evhttp_request_get_input_buffer(request->web.request);
	const char *form = (const char *)evbuffer_pullup(body, -1) ?: "";

	if (!exchange_add_fields(&request->exchange, query, strlen(query)))
		return false;
	return !request->web.post || exchange_add_fields(&request->exchange, form, evbuffer_get_length(body));
}

/* Sets the token of forms. Returns false if there is no cookie to derive it from. */
static bool request_identify(struct server_request *request)
{
	struct exchange *exchange = &request->exchange;
	const char *secret = exchange->cookie;

	exchange->visit.overview_only = overview_login_is_valid(exchange->visit.node, &request->web);
	if (exchange->visit.overview_only)
		secret = request->web.cookie;
	if (strlen(secret) < KEEL_WEB_COOKIE_SIZE - 1) {
		/* A form of another site comes without the cookie, and must not replace it. */
		if (request->web.post)
			return false;
		keel_web_secret_generate(exchange->cookie);
	}
	exchange_derive("form", secret, request->web.token);
	return true;
}

static bool request_is_own(struct server_request *request)
{
	if (!request_identify(request))
		return false;
	return !request->web.post ||
	       keel_web_token_is_own(&request->web, visit_field(&request->exchange.visit, "token"));
}

/* Returns true if the pool must serve it. Otherwise its reply is ready. */
static bool request_screen(struct server_request *request)
{
	struct exchange *exchange = &request->exchange;
	struct visit *visit = &exchange->visit;
	const bool logs_in = visit->post && !strcmp(visit->path, "/login");

	if (!request->route)
		login_show_error(exchange, HTTP_NOTFOUND, "This page does not exist.");
	else if (!request_read_fields(request))
		login_show_error(exchange, HTTP_BADREQUEST,
				 "The form has too many fields, or one that is not text in UTF-8.");
	else if (!request_is_own(request))
		login_show_error(exchange, HTTP_FORBIDDEN,
				 "The form has expired or came from another site. This site needs cookies.");
	else if (logs_in && !visit->is_portal && !*visit_field(visit, "user"))
		overview_login_submit(exchange, &request->web);
	else if (!visit->post && !strcmp(visit->path, "/login"))
		login_show(exchange, HTTP_OK, NULL);
	else if (!request_admit(request) || !request_copy_history(request))
		login_show_error(exchange, HTTP_SERVUNAVAIL,
				 "The server has too many requests. Nothing has changed; try again shortly.");
	else
		return true;
	return false;
}

/* A logout ends the session of the dashboard's password, and so does the start of an account's login. */
static void request_leave_overview(struct server_request *request)
{
	struct exchange *exchange = &request->exchange;

	if (!exchange->visit.overview_only || !login_route_is_public(request->route))
		return;
	keel_web_logout(&request->web);
	if (!*exchange->cookie)
		keel_web_secret_generate(exchange->cookie);
	request_identify(request);
}

static struct oauth_provider *server_provider(struct console_server *server)
{
	const struct oauth_config *config = &server->node->rules->oauth.config;

	if (!*config->issuer || !*config->web_client_id)
		return NULL;
	if (!server->provider)
		server->provider = oauth_provider_new();
	return server->provider;
}

static void request_init(struct server_request *request, struct console_server *server, struct evhttp_request *http)
{
	const char *host = evhttp_find_header(evhttp_request_get_input_headers(http), "Host");
	const struct sockaddr_in6 client = node_http_client(server->node, http);
	struct exchange *exchange = &request->exchange;

	request->server = server;
	memcpy(request->node_name, server->node->member_options->name, sizeof(request->node_name));
	keel_web_visit_init_bare(&request->web, server->web, http);
	web_client_init(&exchange->client, server->node, server->is_portal, (const struct sockaddr *)&client);
	exchange->visit = (struct visit){ .node = server->node,
					  .is_portal = server->is_portal,
					  .post = request->web.post,
					  .rules = exchange->client.connection.rules,
					  .node_name = request->node_name,
					  .path = request->web.path,
					  .token = request->web.token,
					  .fields = json_object(),
					  .status = HTTP_OK };
	exchange->provider = server_provider(server);
	snprintf(exchange->host, sizeof(exchange->host), "%s", host ?: "");
	keel_web_cookie_get(&request->web, server_cookie_name(server), exchange->cookie, sizeof(exchange->cookie));
	keel_web_cookie_get(&request->web, FLOW_COOKIE, exchange->flow_cookie, sizeof(exchange->flow_cookie));
	request->route = login_route_find(&exchange->visit);
}

static void page_serve(struct console_server *server, struct evhttp_request *http)
{
	static const char unavailable[] = "The server is stopping or out of memory. Try again shortly.\n";
	struct server_request *request = NULL;

	if (!server->node->stopping && !server->node->broken)
		request = calloc(1, sizeof(*request));
	if (!request) {
		keel_http_reply(http, HTTP_SERVUNAVAIL, "text/plain", unavailable, sizeof(unavailable) - 1);
		return;
	}
	request_init(request, server, http);
	if (!request_screen(request)) {
		request_answer(request);
		return;
	}
	request_leave_overview(request);
	timeout_set(http, ANSWER_SECONDS);
	request_submit(request);
}

void console_server_serve(struct evhttp_request *http, void *arg)
{
	struct console_server *server = arg;
	const char *path = evhttp_uri_get_path(evhttp_request_get_evhttp_uri(http)) ?: "";

	keel_http_request_begin(http);
	if (!server->is_portal && !strncmp(path, "/api/", strlen("/api/"))) {
		timeout_set(http, ANSWER_SECONDS);
		api_serve(server->node, http);
	} else if (!strcmp(path, VIEW_STYLE_PATH)) {
		keel_http_reply(http, HTTP_OK, "text/css", view_style, strlen(view_style));
	} else {
		page_serve(server, http);
	}
}
