// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The input is what an HTTP client sends, through a socket, to a server that reads it as the dashboard, the console and
 * the repository do. No input may pass for a session, for a form of the server's own, or for a user of the repository.
 */
#include <errno.h>
#include <event2/buffer.h>
#include <event2/event.h>
#include <event2/http.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

#include "jvm-broker/broker/access.h"
#include "jvm-broker/broker/digest.h"
#include "porcupined/front/web/login/exchange.h"
#include "tools/lib/keel/http.h"
#include "tools/lib/keel/web.h"

#define INPUT_MAX 65536 /* fits the socket's buffer */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct {
	struct event_base *base;
	struct evhttp *http;
	struct keel_web *web;
	struct access access;
	struct sockaddr_un address;
	socklen_t address_len;
} server;

static void require(bool condition)
{
	if (!condition)
		abort();
}

/* The mail console and the portal have their own parser of forms, and longer cookies. */
static void exchange_read(struct evhttp_request *request)
{
	const char *query = evhttp_uri_get_query(evhttp_request_get_evhttp_uri(request)) ?: "", *name;
	struct evbuffer *body = evhttp_request_get_input_buffer(request);
	struct exchange exchange = { .visit.fields = json_object() };
	struct keel_web_visit visit;
	json_t *value;

	keel_web_visit_init_bare(&visit, server.web, request);
	keel_web_cookie_get(&visit, "session", exchange.cookie, sizeof(exchange.cookie));
	exchange_add_fields(&exchange, query, strlen(query));
	exchange_add_fields(&exchange, (const char *)evbuffer_pullup(body, -1) ?: "", evbuffer_get_length(body));
	json_object_foreach(exchange.visit.fields, name, value)
		require(strlen(visit_field(&exchange.visit, name)) == json_string_length(value));
	json_decref(exchange.visit.fields);
	keel_web_visit_exit(&visit);
}

static void request_serve(struct evhttp_request *request, void *arg)
{
	char hash[KEEL_WEB_DIGEST_SIZE];
	struct keel_web_visit visit;

	exchange_read(request);
	keel_web_visit_init(&visit, server.web, request);
	require(!visit.user && !keel_web_form_is_own(&visit));
	require(!access_admits(&server.access, "192.0.2.1", request));
	keel_web_password_hash(keel_web_field(&visit, "password"), hash);
	keel_web_visit_exit(&visit);
	keel_http_reply(request, HTTP_OK, "text/plain", "", 0);
}

/* Binding only the family gives the socket a unique abstract name. */
static void server_start(void)
{
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
	const uint8_t credential[DIGEST_SHA256_LEN] = { 0 };

	signal(SIGPIPE, SIG_IGN);
	server.address.sun_family = AF_UNIX;
	server.address_len = sizeof(server.address);
	require(!bind(fd, (struct sockaddr *)&server.address, sizeof(sa_family_t)) && !listen(fd, 1));
	require(!getsockname(fd, (struct sockaddr *)&server.address, &server.address_len));
	server.base = event_base_new();
	server.http = keel_http_new(server.base, 3600);
	server.web = keel_web_alloc("session", true);
	keel_buffer_append(&server.access.credentials, credential, sizeof(credential));
	require(server.http && server.web && keel_http_add_socket(server.http, fd));
	evhttp_set_allowed_methods(server.http, EVHTTP_REQ_GET | EVHTTP_REQ_HEAD | EVHTTP_REQ_POST);
	evhttp_set_gencb(server.http, request_serve, NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const int fd = socket(AF_UNIX, SOCK_STREAM, 0);
	char reply[4096];
	ssize_t n;

	if (!server.base)
		server_start();
	require(!connect(fd, (struct sockaddr *)&server.address, server.address_len));
	require(write(fd, data, size < INPUT_MAX ? size : INPUT_MAX) >= 0 && !shutdown(fd, SHUT_WR));
	/* The server must close the connection, or the input times out. */
	do {
		event_base_loop(server.base, EVLOOP_NONBLOCK);
		n = recv(fd, reply, sizeof(reply), MSG_DONTWAIT);
	} while (n > 0 || (n < 0 && errno == EAGAIN));
	close(fd);
	return 0;
}
