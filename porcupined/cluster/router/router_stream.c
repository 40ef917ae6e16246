// SPDX-License-Identifier: GPL-2.0-or-later
/* Cuts a message at a local replica into parts. */
#include "porcupined/cluster/router/router_state.h"
#include "porcupined/mail/fault_gate.h"
#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/store.h"
#include "tools/lib/keel/clock.h"

#define FIRST_PART_SIZE (ROUTER_PART_SIZE - 4096) /* many reads want only the header */
#define LATER_PART_SIZE (512u << 10)
#define OTHERS_MAX (512u << 10)

static int message_open(struct mail_replica *replica, const struct mail_part *part, uint64_t lsn,
			struct mail_read *read)
{
	*read = (struct mail_read){
		{ .nowait = part->read.call.nowait, .op = MAIL_OP_READ_OPEN, .bucket = part->read.call.bucket },
		part->read.account,
		part->read.mailbox,
		lsn,
		part->read.extent
	};
	return router_replica_start(replica, &read->call);
}

/* Leaves len at 0 only at the end of the body. */
static int message_fill(struct mail_read *read)
{
	if (!read->len)
		mail_read_next(read);
	return read->call.error;
}

static size_t stream_take(struct router_stream *stream, uint64_t wanted, const uint8_t **data)
{
	const size_t n = stream->read.len < wanted ? stream->read.len : (size_t)wanted;

	*data = stream->read.data;
	stream->read.data += n;
	stream->read.len -= n;
	stream->offset += n;
	return n;
}

/* The earlier parts came from a replica whose checksum was never reached, so they are compared here. */
static int stream_open(struct router_stream *stream, const struct mail_part *part)
{
	int ret = message_open(stream->replica, part, part->read.lsn, &stream->read);
	uint32_t crc = 0;

	stream->offset = 0;
	while (!ret && stream->offset < part->offset) {
		const uint8_t *data;
		size_t n;

		ret = message_fill(&stream->read);
		if (ret || !stream->read.len)
			return ret ? ret : -EBADMSG;
		n = stream_take(stream, part->offset - stream->offset, &data);
		crc = crc32c(crc, data, n);
	}
	return ret ? ret : crc == part->crc ? 0 : -EBADMSG;
}

/* Returns false if the message is too large or cannot be read; its own read will find out why. */
static bool other_append(struct mail_replica *replica, const struct mail_part *part, uint64_t lsn)
{
	struct codec c = codec_writer(part->others);
	const size_t start = part->others->len;
	struct mail_read read;
	bool whole = !message_open(replica, part, lsn, &read) && !message_fill(&read) && start + read.len <= OTHERS_MAX;

	if (whole) {
		request_code_whole(&c, &read);
		whole = mail_read_next(&read) == MAIL_DONE && !read.len && codec_ok(&c);
	}
	if (!whole)
		*part->others = (struct keel_buffer){ part->others->data, start, part->others->cap };
	mail_read_close(&read);
	return whole;
}

int router_stream_read(struct router_stream *stream, struct mail_part *part)
{
	const size_t size = part->offset ? LATER_PART_SIZE : FIRST_PART_SIZE;
	int ret = 0;

	if (stream->offset != part->offset)
		mail_read_close(&stream->read);
	if (!stream->read.reader)
		ret = stream_open(stream, part);
	while (!ret && !(ret = message_fill(&stream->read)) && stream->read.len && part->data->len < size) {
		const uint8_t *data;
		const size_t n = stream_take(stream, size - part->data->len, &data);

		ret = keel_buffer_append(part->data, data, n);
	}
	part->reference = ret == -ENOLINK && !part->offset;
	if (ret && !part->reference)
		return ret;
	part->read.body = stream->read.body;
	part->read.return_path = stream->read.return_path;
	part->read.delivered_to = stream->read.delivered_to;
	part->last = !stream->read.len;
	for (size_t i = 0; part->others && i < part->n_ahead && other_append(stream->replica, part, part->ahead[i]);)
		i++;
	return 0;
}

static bool small_message_read(struct router_stream *stream, struct mail_part *part)
{
	struct store_message message;
	int ret = store_message_find(stream->replica->store, &part->read.mailbox, part->read.lsn, &message);

	if (ret || message.size > FIRST_PART_SIZE)
		return false;
	part->read.call.nowait = true;
	ret = router_stream_read(stream, part);
	part->read.call.nowait = stream->read.call.nowait = false;
	if (ret) {
		mail_read_close(&stream->read);
		keel_buffer_clear(part->data);
	}
	return !ret;
}

bool router_stream_try(struct router_stream *stream, struct mail_part *part)
{
	static _Thread_local struct fault_gate gate;
	const uint64_t start = keel_clock_us(CLOCK_MONOTONIC);
	const bool is_single = !part->offset && !part->n_ahead && !stream->read.reader;
	bool is_done;

	if (!is_single || !fault_gate_enter(&gate, start))
		return false;
	is_done = small_message_read(stream, part);
	fault_gate_leave(&gate, start, keel_clock_us(CLOCK_MONOTONIC));
	return is_done;
}

void router_stream_close(struct router *router, struct router_stream *stream)
{
	mail_read_close(&stream->read);
	if (stream->replica)
		router->host->replica_put(router->host, stream->replica);
	*stream = (struct router_stream){ 0 };
}
