// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/tunnel.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/bufferevent_ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

#include "porcupined/front/web/remote.h"
#include "porcupined/net/loop.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/http_admission.h"
#include "tools/lib/keel/log.h"

#define UNSENT_MAX (32u << 10) /* bytes in each direction, above which the sender is not read */
#define SILENCE_SECONDS 150    /* longer than the web server waits for PHP */
#define STALL_SECONDS 300      /* for which the client may read nothing */
#define NAME_OFFSET 5          /* RFC 6066 3: the list's length, then the type and length of its only name */
#define PAGE "The webmail does not answer. Your mail is safe, and mail apps still work. Try again in a few minutes.\n"

struct tunnel {
	struct bufferevent *client;
	struct bufferevent *server;       /* NULL once it has closed */
	bufferevent_event_cb owner_event; /* of the HTTP server, which frees the client */
	void *owner;
	bool has_reply;
};

static const struct timeval silence = { .tv_sec = SILENCE_SECONDS };
static struct loop *own_loop;

static void tunnel_free(struct tunnel *tunnel)
{
	const struct tunnel last = *tunnel;

	free(tunnel);
	if (last.server)
		bufferevent_free(last.server);
	bufferevent_setcb(last.client, NULL, NULL, last.owner_event, last.owner);
	last.owner_event(last.client, BEV_EVENT_READING | BEV_EVENT_EOF, last.owner);
}

static void page_send(const struct tunnel *tunnel, const char *why)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };

	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot pass a request to the webmail", "why", why, NULL);
	evbuffer_add_printf(bufferevent_get_output(tunnel->client),
			    "HTTP/1.1 503 Service Unavailable\r\nContent-Type: text/plain\r\nContent-Length: %zu\r\n"
			    "Cache-Control: no-store\r\nConnection: close\r\n\r\n" PAGE,
			    strlen(PAGE));
}

/* ---- both sides ---- */

static struct bufferevent *side_other(const struct tunnel *tunnel, const struct bufferevent *side)
{
	return side == tunnel->client ? tunnel->server : tunnel->client;
}

static void side_read(struct bufferevent *side, void *arg)
{
	struct tunnel *tunnel = arg;
	struct bufferevent *other = side_other(tunnel, side);

	if (!other) {
		evbuffer_drain(bufferevent_get_input(side), SIZE_MAX);
		return;
	}
	/* The web server is silent during an upload, so the client's bytes restart its timeout. */
	if (side == tunnel->client)
		bufferevent_set_timeouts(other, &silence, &silence);
	else
		tunnel->has_reply = true;
	keel_http_tunnel_note_use(tunnel->client);
	bufferevent_write_buffer(other, bufferevent_get_input(side));
	if (evbuffer_get_length(bufferevent_get_output(other)) > UNSENT_MAX)
		bufferevent_disable(side, EV_READ);
}

static void side_drained(struct bufferevent *side, void *tunnel)
{
	struct bufferevent *other = side_other(tunnel, side);

	if (other)
		bufferevent_enable(other, EV_READ);
	else if (!evbuffer_get_length(bufferevent_get_output(side)))
		tunnel_free(tunnel);
}

static void client_ended(struct bufferevent *client, short what, void *tunnel)
{
	if (!(what & BEV_EVENT_CONNECTED))
		tunnel_free(tunnel);
}

static void server_ended(struct bufferevent *server, short what, void *arg)
{
	struct tunnel *tunnel = arg;

	/* The web server has stopped reading an upload, and its refusal may still wait to be read. */
	if (what == (BEV_EVENT_WRITING | BEV_EVENT_ERROR))
		return;
	bufferevent_free(keel_take(tunnel->server));
	/* After a reply, this is the end of an idle connection, and a browser repeats a request that it has met. */
	if (!tunnel->has_reply)
		page_send(tunnel, what & BEV_EVENT_TIMEOUT ? "no answer in time" : "closed without an answer");
	bufferevent_enable(tunnel->client, EV_READ);
	side_drained(tunnel->client, tunnel);
}

/* ---- the start ---- */

/* Takes over the socket. Returns NULL, or the cause of a failure. */
static const char *server_attach(struct tunnel *tunnel, int socket)
{
	KEEL_AUTO_CLOSE int fd = socket;

	if (!keel_http_tunnel_admit(tunnel->client))
		return "too many connections";
	tunnel->server = bufferevent_socket_new(own_loop->base, fd, BEV_OPT_CLOSE_ON_FREE);
	if (!tunnel->server)
		return strerror(ENOMEM);
	(void)keel_take_fd(fd);
	bufferevent_setcb(tunnel->server, side_read, side_drained, server_ended, tunnel);
	bufferevent_set_timeouts(tunnel->server, &silence, &silence);
	bufferevent_enable(tunnel->server, EV_READ | EV_WRITE);
	return NULL;
}

/* A stream that is left to the HTTP server gets status 421. */
static void tunnel_start(struct bufferevent *stream)
{
	struct tunnel *tunnel = calloc(1, sizeof(*tunnel));
	const int fd = tunnel ? remote_webmail_open() : -ENXIO;
	const char *failure;

	if (fd == -ENXIO) {
		free(tunnel);
		return;
	}
	tunnel->client = stream;
	bufferevent_getcb(stream, NULL, NULL, &tunnel->owner_event, &tunnel->owner);
	bufferevent_setcb(stream, side_read, side_drained, client_ended, tunnel);
	bufferevent_set_timeouts(stream, NULL, &(struct timeval){ .tv_sec = STALL_SECONDS });
	bufferevent_enable(stream, EV_WRITE);
	failure = fd < 0 ? strerror(-fd) : server_attach(tunnel, fd);
	if (failure)
		page_send(tunnel, failure);
}

/*
 * Marks a connection that asks for the webmail. After a resumption in TLS 1.2, SSL_get_servername() does not return the
 * name that this connection has asked for.
 */
static int hello_receive(SSL *ssl, int *alert, void *arg)
{
	const unsigned char *names;
	char name[256] = "";
	size_t len;

	if (SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_server_name, &names, &len) && len > NAME_OFFSET)
		snprintf(name, sizeof(name), "%.*s", (int)(len - NAME_OFFSET), names + NAME_OFFSET);
	SSL_set_app_data(ssl, tunnel_has_name(own_loop->rules, name) ? own_loop : NULL);
	return SSL_CLIENT_HELLO_SUCCESS;
}

/* Runs after the handshake, and before the HTTP server sees the first byte. */
static void input_begin(struct evbuffer *input, const struct evbuffer_cb_info *change, void *stream)
{
	evbuffer_remove_cb(input, input_begin, stream);
	if (SSL_get_app_data(bufferevent_openssl_get_ssl(stream)))
		tunnel_start(stream);
}

bool tunnel_has_name(const struct rules *rules, const char *name)
{
	const size_t len = strlen(rules->webmail_host);

	if (!len || !name || strncasecmp(name, rules->webmail_host, len) != 0)
		return false;
	return !name[len] || !strcmp(name + len, ".");
}

void tunnel_watch(struct loop *loop, struct bufferevent *stream)
{
	own_loop = loop;
	if (!stream || !*loop->rules->webmail_host)
		return;
	SSL_CTX_set_client_hello_cb(SSL_get_SSL_CTX(bufferevent_openssl_get_ssl(stream)), hello_receive, NULL);
	evbuffer_add_cb(bufferevent_get_input(stream), input_begin, stream);
}
