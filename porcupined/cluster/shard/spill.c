// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/shard/spill.h"

#include "porcupined/cluster/shard/state.h"

#define WRITE_MIN (1u << 20)

bool shard_spill_append(struct shard_spill *spill, const struct shard_spill_ops *ops, void *context, const void *data,
			size_t len)
{
	if (!ops || len < WRITE_MIN)
		return false;
	if (!spill->ops) {
		const int file = ops->open(context);

		if (file < 0)
			return false;
		*spill = (struct shard_spill){ .ops = ops, .file = file };
	}
	if (ops->write(spill->file, data, len, spill->start + spill->len))
		return false;
	spill->len += len;
	return true;
}

int shard_spill_peek(const struct shard_spill *spill, size_t len, struct keel_buffer *out)
{
	int err = keel_buffer_reserve(out, len);

	keel_assert(spill->ops && len <= spill->len);
	if (!err)
		err = spill->ops->read(spill->file, out->data + out->len, len, spill->start);
	if (!err)
		out->len += len;
	return err;
}

void shard_spill_consume(struct shard_spill *spill, size_t len)
{
	keel_assert(len <= spill->len);
	spill->start += len;
	spill->len -= len;
	if (spill->len || !spill->ops)
		return;
	spill->ops->close(spill->file);
	*spill = (struct shard_spill){ 0 };
}

int shard_spill_prepend(struct shard_spill *spill, struct keel_buffer *buffer)
{
	struct keel_buffer whole = { 0 };
	int err;

	if (!spill->len)
		return 0;
	err = shard_spill_peek(spill, spill->len, &whole);
	if (!err)
		err = keel_buffer_append(&whole, buffer->data, buffer->len);
	if (err) {
		keel_buffer_free(&whole);
		return err;
	}
	keel_buffer_free(buffer);
	*buffer = whole;
	shard_spill_clear(spill);
	return 0;
}

size_t shard_collected(const struct shard *shard)
{
	size_t bytes = shard->assembly.len;

	for (unsigned i = 0; i < REPLICA_MEMBERS_MAX; i++)
		bytes += shard_stream_len(&shard->intake.inboxes[i].stream);
	return bytes;
}

/* This member's own commands have been admitted against the limit. */
void shard_inbox_spill(struct shard *shard, struct shard_inbox *inbox)
{
	const size_t len = inbox->scanned - inbox->spill.len;

	if (inbox->origin == shard->id || inbox->scanned == inbox->ready)
		return;
	if (shard_spill_append(&inbox->spill, shard->options.spill, shard->options.context,
			       inbox->stream.buffer.data + inbox->stream.head, len))
		shard_stream_consume(&inbox->stream, len);
}

int shard_inbox_front(const struct shard_inbox *inbox, struct keel_buffer *scratch, const uint8_t **data, size_t *len)
{
	const size_t batch =
		REPLICA_COMMAND_MAX + REPLICA_BATCH_MAX * SHARD_LENGTH_SIZE + SHARD_PART_HEADER + SHARD_PART_DATA_MAX;
	int err;

	*len = inbox->ready;
	if (!inbox->spill.len) {
		*data = inbox->stream.buffer.data + inbox->stream.head;
		return 0;
	}
	if (*len > inbox->spill.len)
		*len = inbox->spill.len;
	err = shard_spill_peek(&inbox->spill, *len < batch ? *len : batch, scratch);
	*data = scratch->data;
	return err;
}

void shard_inbox_consume(struct shard_inbox *inbox, size_t len)
{
	inbox->ready -= len;
	inbox->scanned -= len;
	if (inbox->spill.len)
		shard_spill_consume(&inbox->spill, len);
	else
		shard_stream_consume(&inbox->stream, len);
}

void shard_assembly_spill(struct shard *shard)
{
	if (shard_spill_append(&shard->assembly_spill, shard->options.spill, shard->options.context,
			       shard->assembly.data, shard->assembly.len))
		keel_buffer_free(&shard->assembly);
}
