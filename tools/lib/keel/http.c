// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/http.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/http.h>

#define HEADERS_MOST 16384 /* octets */
#define BODY_MOST 65536
#define UNREAD_MOST (4 * BODY_MOST)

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

static struct bufferevent *new_stream(struct event_base *base, void *arg)
{
	return keel_http_bound(bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE));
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
	return http;
}
