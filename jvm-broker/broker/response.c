// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/response.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/http.h>
#include <event2/http_struct.h>
#include <stdlib.h>

#include "jvm-broker/broker/access.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/http_admission.h"

struct watch {
	struct keel_http_response response;
	void (*ended)(void *arg);
	void *arg;
};

static void watch_on_ended(struct keel_http_response *response, bool sent)
{
	struct watch *watch = KEEL_CONTAINER_OF(response, struct watch, response);

	watch->ended(watch->arg);
	free(watch);
}

bool response_watch(struct evhttp_request *request, void (*ended)(void *arg), void *arg)
{
	struct watch *watch = malloc(sizeof(*watch));

	if (!watch)
		return false;
	*watch = (struct watch){ .response.ended = watch_on_ended, .ended = ended, .arg = arg };
	if (keel_http_response_follow(&watch->response, request))
		return true;
	free(watch);
	return false;
}

/* RFC 9110 15.2 has clients skip every 1xx, but Python and older JDKs skip only 100. */
void response_send_interim(struct evhttp_request *request)
{
	static const char interim[] = "HTTP/1.1 100 Continue\r\n\r\n";
	struct evhttp_connection *connection = evhttp_request_get_connection(request);
	struct bufferevent *stream;
	bufferevent_data_cb on_read;
	bufferevent_event_cb on_event;
	void *arg;

	/* HTTP/1.0 has no interim responses, and not every proxy expects one. */
	if (!connection || !request->minor || access_is_forwarded(evhttp_request_get_input_headers(request)))
		return;
	stream = evhttp_connection_get_bufferevent(connection);
	if (evbuffer_get_length(bufferevent_get_output(stream)))
		return;
	/* On a reused connection, libevent would take this write for the end of the response. It sets the callback again. */
	bufferevent_getcb(stream, &on_read, NULL, &on_event, &arg);
	bufferevent_setcb(stream, on_read, NULL, on_event, arg);
	if (!bufferevent_write(stream, interim, sizeof(interim) - 1))
		bufferevent_enable(stream, EV_WRITE);
}
