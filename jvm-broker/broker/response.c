// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/response.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/http.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "jvm-broker/broker/access.h"
#include "jvm-broker/broker/cache.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/http_admission.h"

#define SMALL 65536 /* octets: what is smaller is read, not mapped */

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

/*
 * Gradle gives up after 30 silent seconds. Others must get none, in spite of RFC 9110 15.2: Node's fetch fails at the
 * first, and java.net.http.HttpClient at the ninth.
 */
static bool request_needs_interim(struct evhttp_request *request)
{
	const char *agent = evhttp_find_header(evhttp_request_get_input_headers(request), "User-Agent");

	return agent && !strncmp(agent, "Gradle/", strlen("Gradle/"));
}

void response_send_interim(struct evhttp_request *request)
{
	static const char interim[] = "HTTP/1.1 100 Continue\r\n\r\n";
	struct evhttp_connection *connection = evhttp_request_get_connection(request);
	struct bufferevent *stream;
	bufferevent_data_cb on_read;
	bufferevent_event_cb on_event;
	void *arg;

	/* HTTP/1.0 has no interim responses, and not every proxy expects one. */
	if (!connection || !request_needs_interim(request) || access_is_forwarded(request))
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

const char *response_type(const char *name)
{
	static const struct {
		const char *suffix, *type;
	} types[] = { { ".jar", "application/java-archive" },
		      { ".pom", "text/xml" },
		      { ".xml", "text/xml" },
		      { ".attestation", "application/json" },
		      { ".p7s", "application/pkcs7-signature" },
		      { ".pem", "application/x-pem-file" } };
	const char *dot = strrchr(name, '.');

	for (size_t i = 0; dot && i < KEEL_COUNT(types); i++)
		if (!strcmp(dot, types[i].suffix))
			return types[i].type;
	return "application/octet-stream";
}

int response_add_object(struct evbuffer *body, struct cached *object)
{
	struct evbuffer_iovec room;
	int fd;

	if (!object->size)
		return 0;
	if (object->size >= SMALL) {
		fd = keel_take_fd(object->fd);
		if (!evbuffer_add_file(body, fd, 0, (off_t)object->size))
			return 0;
		close(fd);
		return -ENOMEM;
	}
	if (evbuffer_reserve_space(body, (ssize_t)object->size, &room, 1) != 1 ||
	    pread(object->fd, room.iov_base, object->size, 0) != (ssize_t)object->size)
		return -EIO;
	room.iov_len = object->size;
	return evbuffer_commit_space(body, &room, 1);
}

/* Update tools take the age of a release from this header. RFC 9110 8.8.2.1 forbids a date in the future. */
void response_add_modified(struct evhttp_request *request, uint64_t modified)
{
	const time_t now = time(NULL), date = modified < (uint64_t)now ? (time_t)modified : now;
	char text[32];
	struct tm parts;

	if (!modified || !gmtime_r(&date, &parts))
		return;
	evutil_date_rfc1123(text, sizeof(text), &parts);
	evhttp_add_header(evhttp_request_get_output_headers(request), "Last-Modified", text);
}
