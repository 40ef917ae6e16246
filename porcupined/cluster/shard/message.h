/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The messages that carry a member's requests to the leader, and those that confirm its reads. */
#ifndef PORCUPINED_CLUSTER_SHARD_MESSAGE_H
#define PORCUPINED_CLUSTER_SHARD_MESSAGE_H

#include "tools/lib/keel/buffer.h"

#define SHARD_DATA_MAX (256u << 10)

/* The values are sent to peers. */
enum shard_message_type {
	SHARD_DATA = 1, /* bytes of the stream, from 'offset' on */
	SHARD_ACK = 2,  /* the leader has the stream up to 'offset' */
	/* These two need node version 7. 'session' and 'offset' name a round of the member that reads. */
	SHARD_READ = 3,
	SHARD_READ_RESULT = 4, /* the sender's term; a leader adds its read index and the ids of its voters */
};

/* A member has one stream for each term and session. The session rises with every start of the member. */
struct shard_message {
	enum shard_message_type type;
	uint64_t group;
	uint64_t from;
	uint64_t to;
	uint64_t term;
	uint64_t session;
	uint64_t offset;
	const void *data;
	size_t len;
};

static inline bool shard_message_is_read(const struct shard_message *message)
{
	return message->type == SHARD_READ || message->type == SHARD_READ_RESULT;
}

/* Returns 0 or out->failed. */
int shard_message_encode(const struct shard_message *message, struct keel_buffer *out);
/* Returns false if the encoding is malformed. The message's data points into the input. */
bool shard_message_decode(struct shard_message *message, const void *data, size_t len);

#endif
