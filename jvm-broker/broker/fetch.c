// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/fetch.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent_ssl.h>
#include <event2/event.h>
#include <event2/http.h>
#include <event2/http_struct.h>
#include <event2/keyvalq_struct.h>
#include <openssl/err.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"

#define REDIRECTS_MOST 5
#define URL_MOST 4096
#define HEADERS_MOST 65536 /* octets */

struct fetching {
	const struct fetch_options *options;
	struct event_base *base;
	int fd;
	uint64_t got;
	int error;               /* of writing, or -EFBIG */
	int status;              /* of the answer; 0 = none */
	char location[URL_MOST]; /* of a redirection */
	char validator[256];
	enum evhttp_request_error why;
};

static void free_base(struct event_base **base)
{
	if (*base)
		event_base_free(*base);
}

static void free_uri(struct evhttp_uri **uri)
{
	if (*uri)
		evhttp_uri_free(*uri);
}

static void free_connection(struct evhttp_connection **connection)
{
	if (*connection)
		evhttp_connection_free(*connection);
}

static void give_up(struct fetching *f, int error)
{
	f->error = f->error ?: error;
	event_base_loopbreak(f->base);
}

/* A part of the body; of answers other than 200 it is nothing that anybody wants. */
static void on_part(struct evhttp_request *request, void *arg)
{
	struct evbuffer *part = evhttp_request_get_input_buffer(request);
	struct fetching *f = arg;

	f->got += evbuffer_get_length(part);
	if (f->got > f->options->most) {
		give_up(f, -EFBIG);
		return;
	}
	while (evhttp_request_get_response_code(request) == HTTP_OK && evbuffer_get_length(part))
		if (evbuffer_write(part, f->fd) < 0 && errno != EINTR) {
			give_up(f, -errno);
			return;
		}
}

/* on_part() sees a chunk only when all of it is there. */
static void on_input(struct evbuffer *input, const struct evbuffer_cb_info *change, void *arg)
{
	struct fetching *f = arg;

	if (change->n_added && evbuffer_get_length(input) > f->options->most + HEADERS_MOST)
		give_up(f, -EFBIG);
}

static void on_error(enum evhttp_request_error why, void *arg)
{
	((struct fetching *)arg)->why = why;
}

static void on_done(struct evhttp_request *request, void *arg)
{
	struct fetching *f = arg;
	const char *etag, *modified, *location;

	event_base_loopbreak(f->base);
	if (!request)
		return;
	f->status = evhttp_request_get_response_code(request);
	etag = evhttp_find_header(evhttp_request_get_input_headers(request), "ETag");
	modified = evhttp_find_header(evhttp_request_get_input_headers(request), "Last-Modified");
	location = evhttp_find_header(evhttp_request_get_input_headers(request), "Location");
	if (etag || modified)
		snprintf(f->validator, sizeof(f->validator), "%c%s", etag ? 'E' : 'M', etag ?: modified);
	snprintf(f->location, sizeof(f->location), "%s", location ?: "");
}

/* NULL: out of memory */
static struct bufferevent *connect_to(struct fetching *f, const char *host, bool tls)
{
	struct bufferevent *stream;
	SSL *ssl;

	if (!tls)
		return bufferevent_socket_new(f->base, -1, BEV_OPT_CLOSE_ON_FREE);
	ssl = SSL_new(f->options->tls);
	if (!ssl || !SSL_set_tlsext_host_name(ssl, host) || !SSL_set1_host(ssl, host)) {
		SSL_free(ssl);
		return NULL;
	}
	stream = bufferevent_openssl_socket_new(f->base, -1, ssl, BUFFEREVENT_SSL_CONNECTING, BEV_OPT_CLOSE_ON_FREE);
	if (!stream)
		SSL_free(ssl);
	return stream;
}

static void add_headers(struct evhttp_request *request, const char *host, int port, const char *known)
{
	struct evkeyvalq *headers = evhttp_request_get_output_headers(request);
	char name[300];

	snprintf(name, sizeof(name), port < 0 ? "%s" : "%s:%d", host, port);
	evhttp_add_header(headers, "Host", name);
	evhttp_add_header(headers, "User-Agent", "jvm-broker/" OSNC_VERSION);
	evhttp_add_header(headers, "Connection", "close");
	if (*known)
		evhttp_add_header(headers, *known == 'E' ? "If-None-Match" : "If-Modified-Since", known + 1);
}

/* One request. 0 with f->status, or -errno. */
static int ask(struct fetching *f, const char *url, const char *known)
{
	KEEL_CLEANUP(free_base) struct event_base *base = event_base_new();
	KEEL_CLEANUP(free_uri) struct evhttp_uri *uri = evhttp_uri_parse(url);
	KEEL_CLEANUP(free_connection) struct evhttp_connection *connection = NULL;
	const char *host = uri ? evhttp_uri_get_host(uri) : NULL, *path, *scheme;
	struct evhttp_request *request;
	struct bufferevent *stream;
	char target[URL_MOST];
	bool tls;
	int port;

	if (!base || !host || !*host)
		return base ? -EINVAL : -ENOMEM;
	f->base = base;
	f->status = 0;
	scheme = evhttp_uri_get_scheme(uri) ?: "";
	tls = !strcasecmp(scheme, "https");
	port = evhttp_uri_get_port(uri);
	path = evhttp_uri_get_path(uri);
	snprintf(target, sizeof(target), "%s%s%s", path && *path ? path : "/", evhttp_uri_get_query(uri) ? "?" : "",
		 evhttp_uri_get_query(uri) ?: "");
	stream = connect_to(f, host, tls);
	if (stream)
		connection = evhttp_connection_base_bufferevent_new(base, NULL, stream, host,
								    (unsigned short)(port >= 0 ? port
										     : tls     ? 443
											       : 80));
	request = connection ? evhttp_request_new(on_done, f) : NULL;
	if (!request)
		return -ENOMEM;
	evhttp_connection_set_timeout(connection, (int)f->options->timeout);
	evhttp_connection_set_max_headers_size(connection, HEADERS_MOST);
	evbuffer_add_cb(bufferevent_get_input(stream), on_input, f);
	evhttp_request_set_chunked_cb(request, on_part);
	evhttp_request_set_error_cb(request, on_error);
	add_headers(request, host, port, known);
	if (evhttp_make_request(connection, request, EVHTTP_REQ_GET, target))
		return -EHOSTUNREACH;
	event_base_dispatch(base);
	return f->error;
}

static bool is_redirection(int status)
{
	return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

/* From a page to where it leads; never from HTTPS to HTTP. */
static int follow(const struct fetching *f, char url[URL_MOST])
{
	char origin[URL_MOST];
	const char *host = strstr(url, "://") + 3;

	if (f->location[0] == '/' && f->location[1] != '/') {
		snprintf(origin, sizeof(origin), "%.*s", (int)(host - url + (ptrdiff_t)strcspn(host, "/")), url);
		return snprintf(url, URL_MOST, "%s%s", origin, f->location) < URL_MOST ? 0 : -EPROTO;
	}
	if (strncasecmp(f->location, "https://", 8) &&
	    (strncasecmp(f->location, "http://", 7) || !strncasecmp(url, "https://", 8)))
		return -EPROTO;
	snprintf(url, URL_MOST, "%s", f->location);
	return 0;
}

static int judge(const struct fetching *f, const char *url, struct keel_buffer *error)
{
	const unsigned long tls = ERR_peek_last_error();
	int ret = -EPROTO;

	if (f->status == HTTP_OK)
		return 0;
	if (f->status == HTTP_NOTMODIFIED)
		return 1;
	if (f->status == HTTP_NOTFOUND || f->status == 410)
		return -ENOENT;
	if (!f->status) {
		ret = f->why == EVREQ_HTTP_TIMEOUT ? -ETIMEDOUT : -EHOSTUNREACH;
		keel_buffer_printf(error, "%s: %s%s%s", url,
				   ret == -ETIMEDOUT ? "it says nothing" : "there is no whole answer", tls ? ": " : "",
				   tls ? ERR_reason_error_string(tls) ?: "" : "");
	} else {
		keel_buffer_printf(error, "%s: it answers %d", url, f->status);
	}
	return ret;
}

int fetch(const struct fetch_options *options, const char *from, char *validator, size_t room, int fd,
	  struct keel_buffer *error)
{
	struct fetching f = { .options = options, .fd = fd, .why = EVREQ_HTTP_EOF };
	char url[URL_MOST];
	int ret = snprintf(url, sizeof(url), "%s", from) < URL_MOST ? 0 : -ENAMETOOLONG;

	ERR_clear_error();
	for (unsigned i = 0; i <= REDIRECTS_MOST && !ret; i++) {
		f.got = 0;
		ret = ask(&f, url, validator);
		if (ret || !is_redirection(f.status))
			break;
		ret = follow(&f, url);
	}
	if (ret == -EFBIG)
		keel_buffer_printf(error, "%s: it is larger than limits.file_size", url);
	else if (ret)
		keel_buffer_printf(error, "%s: %s", url, strerror(-ret));
	else
		ret = judge(&f, url, error);
	if (!ret)
		snprintf(validator, room, "%s", f.validator);
	ERR_clear_error();
	return ret;
}
