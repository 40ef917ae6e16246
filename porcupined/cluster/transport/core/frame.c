// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/transport/core/frame.h"

#include <errno.h>

#include "tools/lib/keel/cursor.h"

#define FRAME_MAGIC 0x50c9 /* starts neither a TLS record nor a text protocol */
#define FRAME_LENGTH_OFFSET 4

const char *peer_result_text(enum peer_result result)
{
	static const char *const texts[] = {
#define X(name, text) text,
		PEER_RESULTS(X)
#undef X
	};

	return texts[result];
}

static void append_encode(struct keel_buffer *out, const struct replica_append *append)
{
	keel_buffer_le64(out, append->previous_index);
	keel_buffer_le64(out, append->previous_term);
	keel_buffer_le64(out, append->commit);
	keel_buffer_le16(out, append->count);
	for (unsigned i = 0; i < append->count; i++) {
		const struct replica_entry *entry = &append->entries[i];

		keel_buffer_le64(out, entry->term);
		keel_buffer_putc(out, entry->type);
		keel_buffer_le32(out, entry->len);
		keel_buffer_append(out, entry->data, entry->len);
	}
}

static void body_encode(struct keel_buffer *out, const struct replica_message *message)
{
	keel_buffer_le64(out, message->group);
	keel_buffer_le64(out, message->from);
	keel_buffer_le64(out, message->to);
	keel_buffer_le64(out, message->term);
	switch (message->type) {
	case REPLICA_APPEND:
		append_encode(out, &message->append);
		break;
	case REPLICA_APPEND_RESULT:
		keel_buffer_le64(out, message->append_result.rejected);
		keel_buffer_le64(out, message->append_result.last_index);
		break;
	case REPLICA_VOTE:
		keel_buffer_le64(out, message->vote.last_index);
		keel_buffer_le64(out, message->vote.last_term);
		keel_buffer_putc(out, message->vote.pre_vote);
		keel_buffer_putc(out, message->vote.disrupt_leader);
		break;
	case REPLICA_VOTE_RESULT:
		keel_buffer_putc(out, message->vote_result.pre_vote);
		keel_buffer_putc(out, message->vote_result.granted);
		break;
	case REPLICA_SNAPSHOT:
		keel_buffer_le64(out, message->snapshot.index);
		keel_buffer_le64(out, message->snapshot.term);
		keel_buffer_le64(out, message->snapshot.configuration.index);
		replica_configuration_encode(&message->snapshot.configuration, out);
		break;
	case REPLICA_TIMEOUT_NOW:
		keel_buffer_le64(out, message->timeout_now.last_index);
		keel_buffer_le64(out, message->timeout_now.last_term);
		break;
	}
}

size_t peer_frame_begin(struct keel_buffer *out, unsigned type)
{
	const size_t start = out->len;

	keel_buffer_le16(out, FRAME_MAGIC);
	keel_buffer_putc(out, PEER_VERSION);
	keel_buffer_putc(out, (uint8_t)type);
	keel_buffer_le32(out, 0);
	return start;
}

int peer_frame_end(struct keel_buffer *out, size_t start)
{
	const uint32_t length = htole32(out->len - start - PEER_HEADER_SIZE);

	if (out->failed)
		out->len = start;
	else
		memcpy(out->data + start + FRAME_LENGTH_OFFSET, &length, sizeof(length));
	return out->failed;
}

int peer_frame_encode(struct keel_buffer *out, const struct replica_message *message)
{
	size_t start;

	if (!replica_message_valid(message))
		return -EINVAL;
	start = peer_frame_begin(out, message->type);
	body_encode(out, message);
	return peer_frame_end(out, start);
}

static bool flag_decode(struct keel_cursor *in, bool *flag)
{
	uint8_t value = keel_cursor_u8(in);

	*flag = value == 1;
	return value <= 1;
}

static bool append_decode(struct keel_cursor *in, struct replica_append *append, struct replica_entry *entries)
{
	append->previous_index = keel_cursor_le64(in);
	append->previous_term = keel_cursor_le64(in);
	append->commit = keel_cursor_le64(in);
	append->count = keel_cursor_le16(in);
	append->entries = entries;
	if (append->count > REPLICA_BATCH_MAX)
		return false;
	for (unsigned i = 0; i < append->count; i++) {
		entries[i].term = keel_cursor_le64(in);
		entries[i].type = keel_cursor_u8(in);
		entries[i].len = keel_cursor_le32(in);
		entries[i].data = keel_cursor_take(in, entries[i].len);
	}
	return true;
}

static bool snapshot_decode(struct keel_cursor *in, struct replica_snapshot *snapshot)
{
	uint64_t configuration_index;
	size_t len;

	snapshot->index = keel_cursor_le64(in);
	snapshot->term = keel_cursor_le64(in);
	configuration_index = keel_cursor_le64(in);
	len = keel_cursor_left(in);
	if (!replica_configuration_decode(&snapshot->configuration, keel_cursor_take(in, len), len))
		return false;
	snapshot->configuration.index = configuration_index;
	return true;
}

static bool body_decode(struct keel_cursor *in, struct replica_message *message, struct replica_entry *entries)
{
	message->group = keel_cursor_le64(in);
	message->from = keel_cursor_le64(in);
	message->to = keel_cursor_le64(in);
	message->term = keel_cursor_le64(in);
	switch (message->type) {
	case REPLICA_APPEND:
		return append_decode(in, &message->append, entries);
	case REPLICA_APPEND_RESULT:
		message->append_result.rejected = keel_cursor_le64(in);
		message->append_result.last_index = keel_cursor_le64(in);
		return true;
	case REPLICA_VOTE:
		message->vote.last_index = keel_cursor_le64(in);
		message->vote.last_term = keel_cursor_le64(in);
		return flag_decode(in, &message->vote.pre_vote) && flag_decode(in, &message->vote.disrupt_leader);
	case REPLICA_VOTE_RESULT:
		return flag_decode(in, &message->vote_result.pre_vote) &&
		       flag_decode(in, &message->vote_result.granted);
	case REPLICA_SNAPSHOT:
		return snapshot_decode(in, &message->snapshot);
	case REPLICA_TIMEOUT_NOW:
		message->timeout_now.last_index = keel_cursor_le64(in);
		message->timeout_now.last_term = keel_cursor_le64(in);
		return true;
	}
	return false;
}

enum peer_result peer_frame_decode(struct peer_frame *frame, const void *data, size_t len)
{
	struct keel_cursor in;
	uint32_t length;
	uint8_t type;

	frame->size = PEER_HEADER_SIZE;
	if (len < PEER_HEADER_SIZE)
		return PEER_INCOMPLETE;
	keel_cursor_init(&in, data, len);
	if (keel_cursor_le16(&in) != FRAME_MAGIC)
		return PEER_BAD_MAGIC;
	frame->version = keel_cursor_u8(&in);
	type = keel_cursor_u8(&in);
	length = keel_cursor_le32(&in);
	if (frame->version != PEER_VERSION)
		return PEER_BAD_VERSION;
	if (type < REPLICA_APPEND || (type > REPLICA_TIMEOUT_NOW && type < PEER_HELLO) || type > PEER_TALLY)
		return PEER_BAD_TYPE;
	if (length > (type == PEER_RELAY ? PEER_RELAY_MAX : PEER_BODY_MAX))
		return PEER_TOO_LARGE;
	frame->size += length;
	if (len < frame->size)
		return PEER_INCOMPLETE;

	frame->type = type;
	frame->body = in.at;
	frame->len = length;
	if (type >= PEER_HELLO)
		return PEER_OK;
	keel_cursor_init(&in, in.at, length);
	frame->message = (struct replica_message){ .type = type };
	if (!body_decode(&in, &frame->message, frame->entries) || !keel_cursor_ok(&in) || keel_cursor_left(&in))
		return PEER_MALFORMED;
	return replica_message_valid(&frame->message) ? PEER_OK : PEER_INVALID;
}
