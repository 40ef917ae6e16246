/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A TLS connection to another node, for a thread that may block. Functions that return int return 0, or -errno with
 * the cause in stream->error.
 */
#ifndef PORCUPINED_CLUSTER_TRANSPORT_STREAM_H
#define PORCUPINED_CLUSTER_TRANSPORT_STREAM_H

#include "porcupined/cluster/transport/credentials.h"
#include "porcupined/cluster/transport/core/frame.h"

#define PEER_ERROR_SIZE 320
#define PEER_ADDRESS_SIZE 264

/* X(name, ALPN protocol) */
#define PEER_SERVICES(X) \
	X(LINK, "porcupine-peer/1") \
	X(COPY, "porcupine-copy/1") \
	X(JOIN, "porcupine-join/1") \
	X(DEPARTURE, "porcupine-departure/1")

enum peer_service {
#define X(name, protocol) PEER_SERVICE_##name,
	PEER_SERVICES(X)
#undef X
};

struct peer_stream {
	int fd;
	SSL *ssl;
	int cancel;          /* borrowed: while it is readable, every wait ends with -ECANCELED; -1 for none */
	unsigned timeout_ms; /* for a handshake or a frame as a whole, and for each read or write */
	bool (*is_hopeless)(struct peer_stream *stream); /* optional: ends a wait early; asked every second */
	enum peer_service service;
	char address[PEER_ADDRESS_SIZE];
	char error[PEER_ERROR_SIZE];
};

/* The context of both ends. Without credentials it can only join. Returns NULL if they do not fit together. */
SSL_CTX *peer_context_new(const struct peer_credentials *credentials);
/* Splits "HOST:PORT" or "[IPV6]:PORT". Returns false for anything else. */
bool peer_address_split(const char *address, char host[PEER_ADDRESS_SIZE], unsigned *port);

void peer_stream_init(struct peer_stream *stream, int cancel, unsigned timeout_ms);
void peer_stream_close(struct peer_stream *stream);
/* Neither function judges the peer's certificate. accept() takes over 'fd'. */
int peer_stream_connect(struct peer_stream *stream, SSL_CTX *context, const char *address, enum peer_service service);
int peer_stream_accept(struct peer_stream *stream, SSL_CTX *context, int fd);
/* Requires a valid certificate of this cluster's CA, and gives the node that it names. */
int peer_stream_identify(struct peer_stream *stream, uint64_t *id, uint8_t key[PEER_DIGEST_SIZE]);
/* Its parts: whether another CA has issued the certificate; its id, and the key that the peer has proved to hold; its dates. */
bool peer_stream_is_foreign(const struct peer_stream *stream);
int peer_stream_claim(struct peer_stream *stream, uint64_t *id, uint8_t key[PEER_DIGEST_SIZE]);
int peer_stream_check_dates(struct peer_stream *stream);
/* For a node that has no CA yet: requires a certificate from a CA whose key's digest begins with 'pin'. */
int peer_stream_check_pin(struct peer_stream *stream, const uint8_t *pin, size_t len);

int peer_stream_write(struct peer_stream *stream, const void *data, size_t len);
int peer_stream_read(struct peer_stream *stream, void *data, size_t len);
int peer_stream_send(struct peer_stream *stream, enum peer_type type, const void *body, size_t len);
/*
 * Replaces 'frame' with the next frame, which must be of this type and, but for a map, at most 64 KiB. A refusal gives -EACCES with the
 * peer's text, or -EIDRM if the peer says that this node was removed.
 */
int peer_stream_receive(struct peer_stream *stream, unsigned type, struct keel_buffer *frame);
/* The same for a frame of any type and size, from a peer that is authorized. */
int peer_stream_receive_any(struct peer_stream *stream, unsigned *type, struct keel_buffer *frame);
/* Sends stream->error as a refusal. */
void peer_stream_refuse(struct peer_stream *stream, bool removed);
int peer_stream_fail(struct peer_stream *stream, int error, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

#endif
