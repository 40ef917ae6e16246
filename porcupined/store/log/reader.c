/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reading a message body, or an extent of it. The bytes that were asked for are verified before the first is given; a
 * damaged body comes from another replica.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/uio.h>

#include "porcupined/store/log/unpack.h"
#include "porcupined/store/replica/donor.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"

#define READ_SMALL (8u << 10) /* bytes of a payload that a partial read loads at once */
#define OPEN_ATTEMPTS 8
#define VERIFIED_SECONDS 2 /* for which a large body is not verified again: clients fetch it in many parts */

static _Atomic uint64_t read_count;

struct store_reader {
	struct store *store;
	struct segment *segment; /* pinned; NULL if its file cannot be opened */
	struct index_body body;
	struct store_id id;
	struct unpacker unpacker;
	int fd;                    /* one of the segment's */
	struct keel_buffer window; /* bytes of the record */
	uint64_t window_start;     /* from the record's header on */
	const char *why;           /* the cause of -EBADMSG, unless it is a checksum */
	bool may_block;            /* in the current call */
	bool verified;
	bool damaged;   /* the local copy is */
	bool fetched;   /* the window has the whole payload, from a peer */
	char strings[]; /* return path NUL delivered to NUL */
};

static int read_entry(struct store *store, const struct store_message *m, struct store_reader **out)
{
	struct index_entry_key key = index_entry_key(&m->mailbox, m->lsn);
	struct index_entry row;
	struct store_reader *reader;
	struct index_entry_texts texts;
	MDB_txn *txn = index_read(&store->index);
	int r;

	if (!txn)
		return -EAGAIN;
	r = index_entry_get(&store->index, txn, &key, &row, &texts);
	reader = r ? NULL : calloc(1, sizeof(*reader) + row.return_path_len + row.delivered_to_len + 2);
	if (!r && !reader)
		r = -ENOMEM;
	if (!r) {
		reader->store = store;
		reader->id = row.body;
		memcpy(reader->strings, texts.return_path.at, row.return_path_len);
		memcpy(reader->strings + row.return_path_len + 1, texts.delivered_to.at, row.delivered_to_len);
		r = index_get(&store->index, txn, INDEX_BODY, &row.body, sizeof(row.body), &reader->body,
			      sizeof(reader->body), NULL, NULL);
		if (r == -ENOENT)
			r = -EBADMSG; /* its record was damaged */
	}
	index_read_end(&store->index, &txn);
	if (r) {
		free(reader);
		return r;
	}
	*out = reader;
	return 0;
}

static int payload_load(void *arg, uint32_t offset, size_t n, const uint8_t **data);

static struct store_reader *reader_prepare(struct store_reader *r)
{
	r->fd = r->segment ? r->segment->fd : -1;
	r->unpacker = (struct unpacker){ .flags = r->body.flags,
					 .length = r->body.length,
					 .raw = r->body.raw,
					 .crc = r->body.crc,
					 .load = payload_load,
					 .arg = r };
	return r;
}

int store_reader_open(struct store *store, const struct store_message *message, struct store_reader **out)
{
	keel_count(&read_count);
	for (int attempt = 1;; attempt++) {
		struct store_reader *reader;
		int r = read_entry(store, message, &reader);

		if (r)
			return r;
		reader->segment = segment_pin(&store->segments, reader->body.segment);
		r = reader->segment ? 0 : -errno;
		/* Compaction may move the body between the look-up and the pin. */
		if (r == -ENOENT && attempt < OPEN_ATTEMPTS) {
			store_reader_free(&reader);
			continue;
		}
		if ((r == -ENOENT || r == -EIO) && store->config.peers)
			r = 0;
		if (r == -ENOENT || r == -EIO || record_octets(reader->body.length) < 0)
			r = -EBADMSG;
		if (r)
			store_reader_free(&reader);
		else
			*out = reader_prepare(reader);
		return r;
	}
}

void store_reader_narrow(struct store_reader *r, struct message_extent extent)
{
	keel_assert(!r->unpacker.position.has_begun);
	r->unpacker.extent = extent;
	if (!r->segment || extent.kind == MESSAGE_EXTENT_WHOLE)
		return;
	/* A long range, or a large body without frames, is read in order and gains from read-ahead. */
	if (!unpack_is_long(&r->unpacker))
		r->fd = segment_random_fd(&r->store->segments, r->segment);
}

uint64_t store_read_count(void)
{
	return read_count;
}

void store_reader_free(struct store_reader **reader)
{
	struct store_reader *r = keel_take(*reader);

	if (!r)
		return;
	if (r->segment)
		segment_unpin(&r->store->segments, r->segment);
	unpack_exit(&r->unpacker);
	keel_buffer_free(&r->window);
	free(r);
}

const struct store_id *store_reader_body(const struct store_reader *r)
{
	return &r->id;
}

const char *store_reader_return_path(const struct store_reader *r)
{
	return r->strings;
}

const char *store_reader_delivered_to(const struct store_reader *r)
{
	return r->strings + strlen(r->strings) + 1;
}

static int damaged(struct store_reader *r, const char *why)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };
	struct keel_log_number offset;

	r->damaged = true;
	/* On a replica the repair counts it, a moment later. */
	if (!r->store->config.peers)
		keel_count(&store_metric.damaged);
	segment_suspect(&r->store->segments, r->body.segment);
	keel_log_limited(&limit, KEEL_LOG_ERROR, "store: damaged message", "why", why, "segment",
			 KEEL_N(r->body.segment), "offset", keel_log_number(&offset, (int64_t)r->body.offset), NULL);
	return -EBADMSG;
}

static int read_fail(struct store_reader *r, const char *why)
{
	r->why = why;
	return -EBADMSG;
}

/* Where a read that needs the record's bytes up to 'end' stops: the rest of a block costs nothing. */
static uint64_t window_end(const struct store_reader *r, uint64_t end)
{
	const uint64_t record_end = RECORD_HEADER + (uint64_t)r->body.length;

	if (r->body.length <= (unpack_is_partial(&r->unpacker) ? READ_SMALL : UNPACK_AT_ONCE))
		return record_end;
	return MIN(segment_block_floor(r->body.offset + end + SEGMENT_BLOCK - 1) - r->body.offset, record_end);
}

static int window_fill(struct store_reader *r, size_t needed, size_t wanted)
{
	struct keel_buffer *window = &r->window;

	if (keel_buffer_reserve(window, wanted - window->len))
		return -ENOMEM;
	while (window->len < needed) {
		const struct iovec iov = { window->data + window->len, wanted - window->len };
		const off_t at = (off_t)(r->body.offset + r->window_start + window->len);
		const ssize_t got = preadv2(r->fd, &iov, 1, at, r->may_block ? 0 : RWF_NOWAIT);

		if (got < 0 && errno == EINTR)
			continue;
		if (got < 0 && errno == EOPNOTSUPP && !r->may_block)
			return -EAGAIN;
		if (got < 0 && errno == EIO)
			return read_fail(r, "I/O error");
		if (got < 0)
			return -errno;
		if (!got)
			return read_fail(r, "end of file");
		window->len += (size_t)got;
	}
	return 0;
}

static int record_load(struct store_reader *r, uint64_t start, size_t n, const uint8_t **data)
{
	if (start < r->window_start || start + n > r->window_start + r->window.len) {
		int ret;

		keel_assert(!r->fetched);
		/* A read that would have blocked goes on where it has stopped. */
		if (start != r->window_start)
			keel_buffer_clear(&r->window);
		r->window_start = start;
		ret = window_fill(r, n, window_end(r, start + n) - start);
		if (ret)
			return ret;
	}
	*data = r->window.data + (start - r->window_start);
	return 0;
}

static int payload_load(void *arg, uint32_t offset, size_t n, const uint8_t **data)
{
	return record_load(arg, RECORD_HEADER + (uint64_t)offset, n, data);
}

/* Reads a body once ahead, because a caller may use its first bytes and never reach the checksum. */
static int payload_verify(struct store_reader *r)
{
	const uint64_t period = keel_clock_ms(CLOCK_MONOTONIC) / 1000 / VERIFIED_SECONDS;
	const uint64_t stamp = period << 40 ^ r->body.offset;
	int ret;

	/* Passing over the bytes before a range would hold up an event loop. */
	if (!r->may_block && r->unpacker.extent.from)
		return -EAGAIN;
	if (r->segment->verified == stamp)
		return 0;
	if (!r->may_block)
		return -EAGAIN;
	ret = unpack_verify_payload(&r->unpacker);
	if (!ret)
		r->segment->verified = stamp;
	return ret;
}

/* A table and its frames would also be intact if a misdirected write had put another message's here. */
static int frames_verify(struct store_reader *r)
{
	const uint8_t *header;
	struct record record;
	const int ret = record_load(r, 0, RECORD_HEADER, &header);

	if (ret && ret != -EBADMSG)
		return ret;
	if (ret || record_decode(header, r->segment->salt, &record) || record.payload_crc != r->body.crc)
		return payload_verify(r);
	if (!unpack_is_long(&r->unpacker))
		return 0;
	return r->may_block ? unpack_verify_range(&r->unpacker) : -EAGAIN;
}

static int body_verify(struct store_reader *r)
{
	if (unpack_is_partial(&r->unpacker))
		return frames_verify(r);
	return unpack_is_long(&r->unpacker) ? payload_verify(r) : 0;
}

static ssize_t local_next(struct store_reader *r, const uint8_t **data)
{
	ssize_t n;

	if (!r->segment)
		return damaged(r, "its file cannot be opened");
	n = r->verified ? 0 : body_verify(r);
	r->verified = !n;
	if (r->verified)
		n = unpack_next(&r->unpacker, data);
	return n == -EBADMSG ? damaged(r, r->why ?: "checksum") : n;
}

/* The segment is repaired later, by its own checksums: a write must not depend on the index. */
static int body_fetch(struct store_reader *r)
{
	const struct record record = { .type = RECORD_BODY,
				       .lsn = r->body.lsn,
				       .length = r->body.length,
				       .payload_crc = r->body.crc,
				       .object = r->id };
	const int error = donor_payload_fetch(r->store->config.peers, &record, &r->window);

	if (error)
		return error == -ENOENT ? -EBADMSG : error;
	/* The damage has appeared during this read, and the caller has some of it. */
	if (!unpack_agrees(&r->unpacker, r->window.data))
		return -EAGAIN;
	r->window_start = RECORD_HEADER;
	r->fetched = true;
	return 0;
}

static ssize_t fetched_next(struct store_reader *r, const uint8_t **data)
{
	if (!r->fetched) {
		const int error = r->may_block ? body_fetch(r) : -EAGAIN;

		if (error)
			return error;
	}
	return unpack_next(&r->unpacker, data);
}

ssize_t store_reader_next(struct store_reader *r, bool may_block, const uint8_t **data)
{
	ssize_t n = -EBADMSG;

	if (store_body_is_reference(&r->id))
		return -ENOLINK;
	r->may_block = may_block;
	if (!r->damaged)
		n = local_next(r, data);
	return r->damaged && r->store->config.peers ? fetched_next(r, data) : n;
}
