// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/http.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/http.h>
#include <event2/listener.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "tools/lib/keel/http_admission.h"
#include "tools/lib/keel/log.h"

#define HEADERS_MOST 16384 /* octets */
#define BODY_MOST 65536
#define UNREAD_MOST (4 * BODY_MOST)
#define PAUSE_USEC 200000

/* A listener that has stopped accepting for PAUSE_USEC. */
struct http_pause {
	LIST_ENTRY(http_pause) link;
	struct evhttp *http;
	struct evconnlistener *listener;
	struct event *timer;
};

/* Global because evhttp occupies the listener's only callback argument. */
static LIST_HEAD(, http_pause) http_pauses = LIST_HEAD_INITIALIZER(http_pauses);

/* libevent's own limits cover neither the line that begins a chunk, nor what is sent while a request waits for its answer. */
static void on_input(struct evbuffer *input, const struct evbuffer_cb_info *change, void *stream)
{
	if (change->n_added && evbuffer_get_length(input) > UNREAD_MOST)
		bufferevent_trigger_event(stream, BEV_EVENT_READING | BEV_EVENT_ERROR, BEV_TRIG_DEFER_CALLBACKS);
}

struct bufferevent *keel_http_bound(struct bufferevent *stream)
{
	if (stream)
		evbuffer_add_cb(bufferevent_get_input(stream), on_input, stream);
	return stream;
}

static void on_large_input(struct evbuffer *input, const struct evbuffer_cb_info *change, void *stream)
{
	if (evbuffer_get_length(input) > KEEL_HTTP_BODY_LARGE + UNREAD_MOST)
		on_input(input, change, stream);
}

void keel_http_bound_raise(struct bufferevent *stream)
{
	if (stream && evbuffer_add_cb(bufferevent_get_input(stream), on_large_input, stream))
		evbuffer_remove_cb(bufferevent_get_input(stream), on_input, stream);
}

static struct bufferevent *new_stream(struct event_base *base, void *arg)
{
	return keel_http_bound(bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE));
}

void keel_http_reply(struct evhttp_request *request, int status, const char *type, const void *body, size_t len)
{
	struct evkeyvalq *headers = evhttp_request_get_output_headers(request);
	char length[24];

	keel_http_request_begin(request);
	/* libevent 2.1 sends the body of a reply to HEAD, and omits its Content-Length (RFC 9110 9.3.2). */
	if (evhttp_request_get_command(request) != EVHTTP_REQ_HEAD &&
	    evbuffer_add(evhttp_request_get_output_buffer(request), body, len)) {
		status = HTTP_INTERNAL;
		len = 0;
	}
	snprintf(length, sizeof(length), "%zu", len);
	evhttp_add_header(headers, "Content-Type", type);
	evhttp_add_header(headers, "Content-Length", length);
	evhttp_send_reply(request, status, NULL, NULL);
}

static void http_reply_not_found(struct evhttp_request *request, void *arg)
{
	static const char body[] = "not found\n";

	keel_http_reply(request, HTTP_NOTFOUND, "text/plain", body, sizeof(body) - 1);
}

static void http_pause_free(struct http_pause *pause)
{
	LIST_REMOVE(pause, link);
	event_free(pause->timer);
	free(pause);
}

static void http_pause_end(evutil_socket_t fd, short what, void *arg)
{
	struct http_pause *pause = arg;

	evconnlistener_enable(pause->listener);
	http_pause_free(pause);
}

/* listener NULL: those of every listener of the server. */
static void http_pause_cancel(const struct evhttp *http, const struct evconnlistener *listener)
{
	for (struct http_pause *pause = LIST_FIRST(&http_pauses), *next; pause; pause = next) {
		next = LIST_NEXT(pause, link);
		if (pause->http == http && (!listener || pause->listener == listener))
			http_pause_free(pause);
	}
}

/* accept() has failed for lack of descriptors or memory. The socket stays readable, so an immediate retry would spin. */
static void http_pause_begin(struct evconnlistener *listener, void *http)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	const struct timeval delay = { .tv_usec = PAUSE_USEC };
	struct http_pause *pause;

	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot accept an HTTP connection", "why", strerror(errno), NULL);
	pause = malloc(sizeof(*pause));
	if (!pause)
		return;
	*pause = (struct http_pause){ .http = http, .listener = listener };
	pause->timer = evtimer_new(evconnlistener_get_base(listener), http_pause_end, pause);
	if (!pause->timer) {
		free(pause);
		return;
	}
	LIST_INSERT_HEAD(&http_pauses, pause, link);
	if (evtimer_add(pause->timer, &delay))
		http_pause_free(pause);
	else
		evconnlistener_disable(listener);
}

struct evhttp_bound_socket *keel_http_add_socket(struct evhttp *http, int fd)
{
	struct evhttp_bound_socket *socket = evhttp_accept_socket_with_handle(http, fd);

	/* Accepted sockets inherit this. TLS sends header and body apart, and the body must not wait for a delayed ACK. */
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
	if (socket)
		evconnlistener_set_error_cb(evhttp_bound_socket_get_listener(socket), http_pause_begin);
	return socket;
}

void keel_http_remove_socket(struct evhttp *http, struct evhttp_bound_socket *socket)
{
	http_pause_cancel(http, evhttp_bound_socket_get_listener(socket));
	evhttp_del_accept_socket(http, socket);
}

void keel_http_free(struct evhttp *http)
{
	if (!http)
		return;
	http_pause_cancel(http, NULL);
	keel_http_admission_forget(http);
	evhttp_free(http);
}

struct evhttp *keel_http_new(struct event_base *base, int seconds)
{
	struct evhttp *http = evhttp_new(base);

	if (!http)
		return NULL;
	evhttp_set_allowed_methods(http, EVHTTP_REQ_GET | EVHTTP_REQ_HEAD);
	evhttp_set_max_headers_size(http, HEADERS_MOST);
	evhttp_set_max_body_size(http, BODY_MOST);
	evhttp_set_timeout(http, seconds);
	evhttp_set_bevcb(http, new_stream, NULL);
	evhttp_set_gencb(http, http_reply_not_found, NULL);
	return http;
}
