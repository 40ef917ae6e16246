/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The connection to another mail server, with or without TLS. No call waits. */
#ifndef PORCUPINED_FRONT_OUTBOUND_STREAM_H
#define PORCUPINED_FRONT_OUTBOUND_STREAM_H

#include <event2/event.h>
#include <openssl/ssl.h>

#include "tools/lib/keel/buffer.h"

/* Zeroed, but for fd. */
struct stream {
	int fd;
	SSL *ssl; /* owned */
	struct keel_buffer in, out;
	bool has_ended;
	bool read_needs_write, write_needs_read; /* TLS waits for the other direction */
};

/* Reads once. Returns whether there is new input, or the end. */
bool stream_read(struct stream *stream);
/* Writes what the socket takes. After a failure, in has all that the server has said, and the stream has ended. */
void stream_write(struct stream *stream);
/* Returns 0, -EAGAIN, or -EPROTO with the cause in OpenSSL's queue of errors. */
int stream_handshake(struct stream *stream);
/* The events to wait for. */
short stream_events(const struct stream *stream, bool reads);
void stream_close(struct stream *stream);

#endif
