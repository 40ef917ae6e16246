// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/transport/link.h"

#include <event2/event.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"

#define OUTPUT_MAX (32u << 20)
#define READ_SIZE (64u << 10)
#define READ_BURST (1u << 20) /* bytes after which other connections and timers get their turn */
#define BUFFER_KEPT (512u << 10)
#define CORK_BYTES ((size_t)2 * SSL3_RT_MAX_PLAIN_LENGTH)

struct peer_link {
	SSL *ssl;
	int fd;
	struct event *readable, *writable, *buffered;
	const struct peer_link_ops *ops;
	void *arg;
	struct keel_buffer input, output;
	size_t written; /* bytes of the output that are sent */
	bool blocked;   /* the socket takes no more */
	struct peer_frame frame;
};

/* After a failed read or write: whether the link goes on. If not, it has been freed. */
static bool link_continues(struct peer_link *link)
{
	const int error = SSL_get_error(link->ssl, 0);

	if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE)
		return true;
	ERR_clear_error();
	link->ops->close(link->arg, error == SSL_ERROR_SSL ? "TLS failed" : "the connection closed", false);
	return false;
}

/* Returns NULL, or the reason for refusing the input. */
static const char *link_deliver(struct peer_link *link)
{
	enum peer_result result;
	size_t at = 0;

	while ((result = peer_frame_decode(&link->frame, link->input.data + at, link->input.len - at)) == PEER_OK) {
		const char *why = link->ops->frame(link->arg, &link->frame);

		if (why)
			return why;
		at += link->frame.size;
	}
	if (at)
		keel_buffer_drop(&link->input, at);
	if (!link->input.len && link->input.cap > BUFFER_KEPT)
		keel_buffer_free(&link->input);
	return result == PEER_INCOMPLETE ? NULL : peer_result_text(result);
}

static void link_on_readable(evutil_socket_t fd, short what, void *arg)
{
	struct peer_link *link = arg;
	size_t total = 0, len;

	do {
		const char *why;

		if (keel_buffer_reserve(&link->input, READ_SIZE)) {
			link->ops->close(link->arg, "out of memory", false);
			return;
		}
		if (!SSL_read_ex(link->ssl, link->input.data + link->input.len, READ_SIZE, &len)) {
			link_continues(link);
			return;
		}
		link->input.len += len;
		total += len;
		why = link_deliver(link);
		if (why) {
			link->ops->close(link->arg, why, true);
			return;
		}
		/* OpenSSL reads ahead, and the socket does not report what it has buffered. */
	} while (SSL_has_pending(link->ssl) && total < READ_BURST);
	if (SSL_has_pending(link->ssl))
		event_add(link->buffered, &(struct timeval){ 0 });
}

static void link_cork(const struct peer_link *link, int on)
{
	setsockopt(link->fd, IPPROTO_TCP, TCP_CORK, &on, sizeof(on));
}

void peer_link_flush(struct peer_link *link)
{
	/* OpenSSL writes each record apart, and each would be a packet and a wake-up of the peer. */
	const bool corks = !link->blocked && peer_link_backlog(link) > CORK_BYTES;
	struct keel_buffer *output = &link->output;
	size_t len;

	if (output->failed) {
		link->ops->close(link->arg, "out of memory", false);
		return;
	}
	if (corks)
		link_cork(link, 1);
	while (!link->blocked && link->written < output->len) {
		if (SSL_write_ex(link->ssl, output->data + link->written, output->len - link->written, &len))
			link->written += len;
		else if (link_continues(link))
			link->blocked = !event_add(link->writable, NULL);
		else
			return;
	}
	if (corks)
		link_cork(link, 0);
	if (link->written && link->written >= output->len - link->written) {
		keel_buffer_drop(output, link->written);
		link->written = 0;
	}
	if (!output->len && output->cap > BUFFER_KEPT)
		keel_buffer_free(output);
}

static void link_on_writable(evutil_socket_t fd, short what, void *arg)
{
	struct peer_link *link = arg;

	link->blocked = false;
	peer_link_flush(link);
}

size_t peer_link_backlog(const struct peer_link *link)
{
	return link->output.len - link->written;
}

struct keel_buffer *peer_link_output(struct peer_link *link)
{
	return link && peer_link_backlog(link) < OUTPUT_MAX ? &link->output : NULL;
}

struct peer_link *peer_link_new(struct event_base *base, struct peer_stream *stream, const struct peer_link_ops *ops,
				void *arg)
{
	struct peer_link *link = calloc(1, sizeof(*link));

	if (!link)
		return NULL;
	link->ssl = keel_take(stream->ssl);
	link->fd = keel_take_fd(stream->fd);
	link->ops = ops;
	link->arg = arg;
	link->readable = event_new(base, link->fd, EV_READ | EV_PERSIST, link_on_readable, link);
	link->writable = event_new(base, link->fd, EV_WRITE, link_on_writable, link);
	link->buffered = evtimer_new(base, link_on_readable, link);
	/* The stream may have read ahead. */
	if (!link->readable || !link->writable || !link->buffered || event_add(link->readable, NULL) ||
	    event_add(link->buffered, &(struct timeval){ 0 })) {
		peer_link_free(link);
		return NULL;
	}
	return link;
}

void peer_link_free(struct peer_link *link)
{
	if (!link)
		return;
	if (link->readable)
		event_free(link->readable);
	if (link->writable)
		event_free(link->writable);
	if (link->buffered)
		event_free(link->buffered);
	SSL_free(link->ssl);
	keel_close_at(&link->fd);
	keel_buffer_free(&link->input);
	keel_buffer_free(&link->output);
	free(link);
}
