/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The wire format between nodes: length-prefixed, versioned frames on a reliable, authenticated byte stream. No I/O.
 * Documentation/abi/cluster.md describes the layout.
 */
#ifndef PORCUPINED_CLUSTER_TRANSPORT_CORE_FRAME_H
#define PORCUPINED_CLUSTER_TRANSPORT_CORE_FRAME_H

#include "porcupined/cluster/raft/message.h"

#define PEER_VERSION 1
#define PEER_HEADER_SIZE 8
/* The largest valid body is an append with the most entries and the most data. */
#define PEER_BODY_MAX (REPLICA_COMMAND_MAX + REPLICA_BATCH_MAX * 13 + 58)
/* A relay frame has a sender, a recipient and flags, and then another frame. */
#define PEER_RELAY_HEADER_SIZE 17
#define PEER_RELAY_MAX (PEER_RELAY_HEADER_SIZE + PEER_HEADER_SIZE + PEER_BODY_MAX)

/* X(name, text) */
#define PEER_RESULTS(X) \
	X(OK, "valid frame") \
	X(INCOMPLETE, "incomplete frame") \
	X(BAD_MAGIC, "not a frame of the peer protocol") \
	X(BAD_VERSION, "unsupported version of the peer protocol") \
	X(BAD_TYPE, "unknown frame type") \
	X(TOO_LARGE, "frame exceeds the size limit") \
	X(MALFORMED, "frame body does not match its type or length") \
	X(INVALID, "Raft message has impossible values")

enum peer_result {
#define X(name, text) PEER_##name,
	PEER_RESULTS(X)
#undef X
};

/* The frames besides those of enum replica_message_type. The receiver decodes their bodies. */
enum peer_type {
	PEER_HELLO = 16,
	PEER_REFUSAL = 17,
	PEER_SHARD = 18,
	PEER_STATUS = 19,
	PEER_MAP = 20,
	PEER_LOCK = 21,
	PEER_LOCK_RESULT = 22,
	PEER_COPY = 23,
	PEER_JOIN = 24,
	PEER_PEM = 25,
	PEER_QUERY = 26,
	PEER_ANSWER = 27,
	PEER_MAIL = 28,
	PEER_ROOT = 29,
	PEER_VIEW = 30,
	PEER_CHANGE = 31,
	PEER_RELAY = 32,
	PEER_TALLY = 33,
};

struct peer_frame {
	size_t size;     /* header included; after PEER_INCOMPLETE, the bytes needed for the next attempt */
	uint8_t version; /* as received, for the report of PEER_BAD_VERSION */
	uint8_t type;
	const uint8_t *body; /* points into the input */
	size_t len;
	struct replica_message message;                  /* if the type is below PEER_HELLO */
	struct replica_entry entries[REPLICA_BATCH_MAX]; /* of 'message'; their data points into the input */
};

/* Appends one frame. Returns 0, -EINVAL (the message is not valid; nothing is appended) or out->failed. */
int peer_frame_encode(struct keel_buffer *out, const struct replica_message *message);
/* Appends a header and returns its offset. After the body, peer_frame_end() returns 0 or out->failed. */
size_t peer_frame_begin(struct keel_buffer *out, unsigned type);
int peer_frame_end(struct keel_buffer *out, size_t start);
/*
 * Decodes the frame at the start of 'data'. A bad header is refused without waiting for the body. After any result but
 * PEER_OK and PEER_INCOMPLETE the stream is unusable.
 */
enum peer_result peer_frame_decode(struct peer_frame *frame, const void *data, size_t len);
const char *peer_result_text(enum peer_result result);

#endif
