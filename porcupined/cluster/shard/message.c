// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/shard/message.h"

#include "porcupined/cluster/raft/message.h"
#include "tools/lib/keel/cursor.h"

int shard_message_encode(const struct shard_message *message, struct keel_buffer *out)
{
	keel_buffer_putc(out, message->type);
	keel_buffer_le64(out, message->group);
	keel_buffer_le64(out, message->from);
	keel_buffer_le64(out, message->to);
	keel_buffer_le64(out, message->term);
	keel_buffer_le64(out, message->session);
	keel_buffer_le64(out, message->offset);
	return keel_buffer_append(out, message->data, message->len);
}

/* An index, and at least one voter. */
static bool claim_is_valid(const struct shard_message *message)
{
	const size_t fields = message->len / sizeof(uint64_t);

	return message->term && message->len % sizeof(uint64_t) == 0 && fields >= 2 &&
	       fields <= 1 + REPLICA_MEMBERS_MAX;
}

bool shard_message_decode(struct shard_message *message, const void *data, size_t len)
{
	struct keel_cursor in;
	unsigned type;

	keel_cursor_init(&in, data, len);
	type = keel_cursor_u8(&in);
	if (type < SHARD_DATA || type > SHARD_READ_RESULT)
		return false;
	message->type = type;
	message->group = keel_cursor_le64(&in);
	message->from = keel_cursor_le64(&in);
	message->to = keel_cursor_le64(&in);
	message->term = keel_cursor_le64(&in);
	message->session = keel_cursor_le64(&in);
	message->offset = keel_cursor_le64(&in);
	message->len = keel_cursor_left(&in);
	message->data = keel_cursor_take(&in, message->len);
	if (!keel_cursor_ok(&in) || message->offset > REPLICA_NUMBER_MAX)
		return false;
	if (type == SHARD_DATA)
		return message->len && message->len <= SHARD_DATA_MAX;
	if (type == SHARD_READ_RESULT && message->len)
		return claim_is_valid(message);
	return !message->len;
}
