// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/outbound/stream.h"

#include <errno.h>
#include <limits.h>
#include <openssl/err.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "tools/lib/keel/cleanup.h"

#define READ_SIZE SSL3_RT_MAX_PLAIN_LENGTH /* so no part of a record stays in OpenSSL, where no event announces it */
#define REST_MAX (64u << 10)               /* bytes that a server may have said before it closed */

/* Returns result if it is positive, else -EAGAIN or -EPIPE. */
static ssize_t tls_result(const struct stream *stream, int result, int other_wish, bool *needs_other)
{
	const int error = SSL_get_error(stream->ssl, result);

	*needs_other = error == other_wish;
	if (result > 0)
		return result;
	return error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE ? -EAGAIN : -EPIPE;
}

static ssize_t socket_result(ssize_t result)
{
	if (result > 0)
		return result;
	return result && (errno == EAGAIN || errno == EINTR) ? -EAGAIN : -EPIPE;
}

static ssize_t receive(struct stream *stream)
{
	uint8_t data[READ_SIZE];
	ssize_t n;

	ERR_clear_error();
	if (stream->ssl)
		n = tls_result(stream, SSL_read(stream->ssl, data, sizeof(data)), SSL_ERROR_WANT_WRITE,
			       &stream->read_needs_write);
	else
		n = socket_result(recv(stream->fd, data, sizeof(data), 0));
	return n > 0 && keel_buffer_append(&stream->in, data, (size_t)n) ? -ENOMEM : n;
}

bool stream_read(struct stream *stream)
{
	const ssize_t n = stream->has_ended ? -EAGAIN : receive(stream);

	if (n == -EAGAIN)
		return false;
	stream->has_ended = n < 0;
	return true;
}

static ssize_t transmit(struct stream *stream, size_t from)
{
	const uint8_t *data = stream->out.data + from;
	const size_t len = MIN(stream->out.len - from, INT_MAX);

	if (!stream->ssl)
		return socket_result(send(stream->fd, data, len, MSG_NOSIGNAL));
	ERR_clear_error();
	return tls_result(stream, SSL_write(stream->ssl, data, (int)len), SSL_ERROR_WANT_READ,
			  &stream->write_needs_read);
}

void stream_write(struct stream *stream)
{
	size_t sent = 0;
	ssize_t n = 0;

	if (stream->has_ended)
		return;
	while (sent < stream->out.len && (n = transmit(stream, sent)) > 0)
		sent += (size_t)n;
	keel_buffer_drop(&stream->out, sent);
	if (n != -EPIPE)
		return;
	/* A server that has had enough of a message says so, and closes. */
	while (stream->in.len < REST_MAX && receive(stream) > 0)
		continue;
	stream->has_ended = true;
}

int stream_handshake(struct stream *stream)
{
	ssize_t ret;

	ERR_clear_error();
	ret = tls_result(stream, SSL_connect(stream->ssl), SSL_ERROR_WANT_WRITE, &stream->read_needs_write);
	if (ret > 0)
		return 0;
	return ret == -EAGAIN ? -EAGAIN : -EPROTO;
}

short stream_events(const struct stream *stream, bool reads)
{
	short events = 0;

	if (stream->has_ended)
		return 0;
	if (reads)
		events |= stream->read_needs_write ? EV_WRITE : EV_READ;
	if (stream->out.len)
		events |= stream->write_needs_read ? EV_READ : EV_WRITE;
	return events;
}

void stream_close(struct stream *stream)
{
	SSL_free(keel_take(stream->ssl));
	keel_close_at(&stream->fd);
	keel_buffer_free(&stream->in);
	keel_buffer_free(&stream->out);
}
