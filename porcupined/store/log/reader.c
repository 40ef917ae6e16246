/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reading a message body. It is verified before its first byte is given; a damaged one comes from another replica. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <zstd.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/replica/donor.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"

#define READ_WHOLE (1u << 20)
#define READ_CHUNK (256u << 10)
#define OPEN_ATTEMPTS 8
#define VERIFIED_SECONDS 2 /* for which a large body is not verified again: clients fetch it in many parts */

static _Atomic uint64_t read_count;

struct store_reader {
	struct store *store;
	struct segment *segment; /* pinned; NULL if its file cannot be opened */
	struct index_body body;
	struct store_id id;
	uint64_t at; /* octets of the stored payload given or read */
	uint32_t crc;
	bool ended;
	bool damaged;   /* the local copy is */
	bool fetched;   /* memory has the whole body, from a peer */
	uint64_t given; /* bytes of the body */
	uint32_t given_crc;
	uint8_t *memory;
	size_t have;    /* octets of the current chunk read so far */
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
			*out = reader;
		return r;
	}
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
	free(r->memory);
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

/* Fills memory with n octets of the payload from r->at on. */
static int fill(struct store_reader *r, size_t n, bool may_block)
{
	while (r->have < n) {
		struct iovec iov = { r->memory + r->have, n - r->have };
		off_t at = (off_t)(r->body.offset + RECORD_HEADER + r->at + r->have);
		ssize_t got = preadv2(r->segment->fd, &iov, 1, at, may_block ? 0 : RWF_NOWAIT);

		if (got < 0 && errno == EINTR)
			continue;
		if (got < 0 && errno == EOPNOTSUPP && !may_block)
			return -EAGAIN;
		if (got < 0 && errno == EIO)
			return damaged(r, "I/O error");
		if (got < 0)
			return -errno;
		if (!got)
			return damaged(r, "end of file");
		r->have += (size_t)got;
	}
	return 0;
}

static int unpack(struct store_reader *r, size_t *n)
{
	const int64_t raw = record_octets(r->body.raw); /* below 0 it is too large as well */
	uint8_t *out;

	/* Not message_size: the body may come from a node with a higher limit, or be older than the setting. */
	if ((uint64_t)raw > STORE_MESSAGE_MAX)
		return damaged(r, "length");
	out = malloc((size_t)raw + 1);
	if (!out)
		return -ENOMEM;
	if (ZSTD_decompress(out, (size_t)raw, r->memory, *n) != (size_t)raw) {
		free(out);
		return damaged(r, "decompression");
	}
	free(r->memory);
	r->memory = out;
	*n = (size_t)raw;
	return 0;
}

/* Reads a large body once ahead, because a caller may use its first bytes and never reach the checksum. */
static int large_verify(struct store_reader *r, bool may_block)
{
	const uint64_t period = keel_clock_ms(CLOCK_MONOTONIC) / 1000 / VERIFIED_SECONDS;
	const uint64_t stamp = period << 40 ^ r->body.offset;
	uint32_t crc = 0;
	int error = 0;

	if (r->segment->verified == stamp)
		return 0;
	if (!may_block)
		return -EAGAIN;
	while (!error && r->at < r->body.length) {
		const size_t n = r->body.length - r->at < READ_CHUNK ? r->body.length - r->at : READ_CHUNK;

		r->have = 0;
		error = fill(r, n, true);
		crc = crc32c(crc, r->memory, r->have);
		r->at += n;
	}
	r->at = r->have = 0;
	if (error)
		return error;
	if (crc != r->body.crc)
		return damaged(r, "checksum");
	r->segment->verified = stamp;
	return 0;
}

static ssize_t local_next(struct store_reader *r, bool may_block, const uint8_t **data)
{
	uint64_t left = r->body.length - r->at;
	bool whole = r->body.length <= READ_WHOLE || r->body.flags & RECORD_ZSTD;
	size_t want = whole || left < READ_CHUNK ? left : READ_CHUNK, give;
	int error;

	if (!r->segment)
		return damaged(r, "its file cannot be opened");
	/* A last chunk that held nothing but the digest would be given as no octets, which means the end: take it along. */
	if (!whole && left - want < RECORD_DIGEST && left > want)
		want = left - RECORD_DIGEST;
	if (!r->memory) {
		r->memory = malloc(whole ? r->body.length : READ_CHUNK);
		if (!r->memory)
			return -ENOMEM;
	}
	error = whole || r->at ? 0 : large_verify(r, may_block);
	if (!error)
		error = fill(r, want, may_block);
	if (error)
		return error;
	r->crc = crc32c(r->crc, r->memory, want);
	r->at += want;
	r->have = 0;
	if (r->at < r->body.length) {
		r->given = r->at;
		r->given_crc = r->crc;
		*data = r->memory;
		return (ssize_t)want;
	}
	if (r->crc != r->body.crc)
		return damaged(r, "checksum");
	give = want - RECORD_DIGEST;
	if (r->body.flags & RECORD_ZSTD) {
		error = unpack(r, &give);
		if (error)
			return error;
	}
	r->ended = true;
	*data = r->memory;
	return (ssize_t)give;
}

/* The segment is repaired later, by its own checksums: a write must not depend on the index. */
static int body_fetch(struct store_reader *r)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer payload = { 0 };
	const struct record record = { .type = RECORD_BODY,
				       .lsn = r->body.lsn,
				       .length = r->body.length,
				       .payload_crc = r->body.crc,
				       .object = r->id };
	int error = donor_payload_fetch(r->store->config.peers, &record, &payload);

	if (error)
		return error == -ENOENT ? -EBADMSG : error;
	/* The damage has appeared during this read, and the caller has some of it. */
	if (crc32c(0, payload.data, r->given) != r->given_crc)
		return -EAGAIN;
	free(r->memory);
	r->memory = keel_take(payload.data);
	r->have = r->body.length - RECORD_DIGEST;
	error = r->body.flags & RECORD_ZSTD ? unpack(r, &r->have) : 0;
	r->fetched = !error;
	return error;
}

static ssize_t fetched_next(struct store_reader *r, bool may_block, const uint8_t **data)
{
	size_t n;

	if (!r->fetched) {
		const int error = may_block ? body_fetch(r) : -EAGAIN;

		if (error)
			return error;
	}
	n = r->have - r->given < READ_WHOLE ? r->have - r->given : READ_WHOLE;
	*data = r->memory + r->given;
	r->given += n;
	return (ssize_t)n;
}

ssize_t store_reader_next(struct store_reader *r, bool may_block, const uint8_t **data)
{
	ssize_t n = -EBADMSG;

	if (r->ended)
		return 0;
	if (store_body_is_reference(&r->id))
		return -ENOLINK;
	if (!r->damaged)
		n = local_next(r, may_block, data);
	return r->damaged && r->store->config.peers ? fetched_next(r, may_block, data) : n;
}
