// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/upkeep/verify.h"

#include <errno.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/log/unpack.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/sha256.h"

#define READ_SIZE (128u << 10) /* a client's read waits for at most one of these */

/* A part of the file in memory, aligned for O_DIRECT. */
struct window {
	int fd;
	uint8_t *data;
	uint64_t start;
	size_t len, capacity;
};

static void window_exit(struct window *window)
{
	free(window->data);
}

/* Drops the blocks before 'start', and makes room for 'size' bytes from there. */
static bool window_move(struct window *window, uint64_t start, size_t size)
{
	const uint64_t end = window->start + window->len;
	const size_t kept = start >= window->start && start < end ? segment_block_floor(end - start) : 0;
	uint8_t *data = size > window->capacity ? aligned_alloc(SEGMENT_BLOCK, size) : window->data;

	if (!data)
		return false;
	if (kept)
		memmove(data, window->data + (start - window->start), kept);
	if (data != window->data) {
		free(window->data);
		window->capacity = size;
	}
	*window = (struct window){ window->fd, data, start, kept, window->capacity };
	return true;
}

/* Returns the n bytes at that offset, valid until the next call; or NULL if they cannot be read. */
static const uint8_t *window_get(struct window *window, uint64_t offset, size_t n)
{
	const uint64_t start = segment_block_floor(offset);
	const size_t needed = offset + n - start;

	if (window->data && offset >= window->start && offset + n <= window->start + window->len)
		return window->data + (offset - window->start);
	if (!window_move(window, start, segment_block_floor(needed) + READ_SIZE))
		return NULL;
	while (window->len < needed) {
		const ssize_t got =
			pread(window->fd, window->data + window->len, READ_SIZE, (off_t)(start + window->len));

		if (got < 0 && errno == EINTR)
			continue;
		if (got <= 0)
			return NULL;
		window->len += (size_t)got;
	}
	return window->data + (offset - start);
}

static int payload_lend(void *payload, uint32_t offset, size_t n, const uint8_t **data)
{
	*data = *(const uint8_t **)payload + offset;
	return 0;
}

static int digest_update(void *context, const void *data, size_t n)
{
	return EVP_DigestUpdate(context, data, n) ? 0 : -EIO;
}

bool verify_digest(const struct record *record, const uint8_t *payload)
{
	KEEL_CLEANUP(unpack_exit)
	struct unpacker unpacker = { .flags = record->flags,
				     .length = record->length,
				     .raw = record->raw,
				     .crc = record->payload_crc,
				     .load = payload_lend,
				     .arg = (void *)&payload };
	EVP_MD_CTX *context = EVP_MD_CTX_new();
	uint8_t digest[EVP_MAX_MD_SIZE];
	bool is_hashed = context && EVP_DigestInit_ex(context, keel_sha256(), NULL);

	if (is_hashed)
		is_hashed = !unpack_each(&unpacker, digest_update, context) &&
			    EVP_DigestFinal_ex(context, digest, NULL);
	EVP_MD_CTX_free(context);
	return is_hashed && !memcmp(digest, payload + record->length - RECORD_DIGEST, RECORD_DIGEST);
}

/* Records and footer rows come in different orders, so the sums of these are compared. */
static uint32_t record_sum(const struct record *record, uint64_t offset)
{
	uint8_t header[RECORD_HEADER];

	record_encode(record, 0, header);
	return crc32c(crc32c(0, &offset, sizeof(offset)), header + 8, sizeof(header) - 8);
}

static bool record_verify(struct verify *verify, struct window *window)
{
	static const uint8_t zeros[8];
	const struct segment *segment = verify->segment;
	struct store_scrub_cursor *cursor = &verify->cursor;
	const uint8_t *bytes = window_get(window, cursor->offset, RECORD_HEADER);
	struct record record;
	uint64_t space;

	if (!bytes || record_decode(bytes, segment->salt, &record))
		return false;
	space = record_space(record.length);
	if (space > segment->durable_end - cursor->offset)
		return false;
	/* Without a footer, only the LSN exposes a valid record that a misdirected write has put here. */
	if (!segment->sealed && cursor->lsn && record.lsn != cursor->lsn + 1)
		return false;
	bytes = window_get(window, cursor->offset + RECORD_HEADER, space - RECORD_HEADER);
	if (!bytes || crc32c(0, bytes, record.length) != record.payload_crc)
		return false;
	if (memcmp(bytes + record.length, zeros, space - RECORD_HEADER - record.length) != 0)
		return false;
	if (verify->digests && record.type == RECORD_BODY && !verify_digest(&record, bytes))
		return false;
	cursor->sum += record_sum(&record, cursor->offset);
	cursor->lsn = record.lsn;
	cursor->offset += space;
	verify->records++;
	verify->bytes += space;
	return true;
}

static bool footer_verify(struct verify *verify, struct window *window)
{
	const struct segment *segment = verify->segment;
	const struct footer_trailer *trailer = &segment->trailer;
	const size_t size = segment->size - segment->durable_end;
	const uint8_t *footer = window_get(window, segment->durable_end, size);
	uint32_t sum = 0;

	if (!footer || !footer_is_intact(footer, size, segment->salt, trailer))
		return false;
	for (int section = 0; section < FOOTER_DIRECTORY; section++) {
		const uint8_t *at = footer + (trailer->part[section].offset - trailer->data_end);
		const uint8_t *end = at + trailer->part[section].length;
		struct footer_row row;

		while (at < end) {
			if (footer_row_next(&at, end, segment->salt, &row))
				return false;
			sum += record_sum(&row.record, row.offset);
		}
	}
	verify->bytes += size;
	return sum == verify->cursor.sum;
}

enum verify_result verify_segment(struct verify *verify)
{
	KEEL_CLEANUP(window_exit) struct window window = { .fd = verify->segment->fd };
	const struct segment *segment = verify->segment;

	verify->records = verify->bytes = 0;
	if (!verify->cursor.offset) {
		const uint8_t *page = window_get(&window, 0, SEGMENT_HEADER);

		if (!page || !segment_header_matches(page, segment, verify->uuid))
			return VERIFY_DAMAGED;
		verify->cursor.offset = verify->bytes = SEGMENT_HEADER;
	}
	while (verify->cursor.offset < segment->durable_end) {
		if (verify->budget && verify->bytes >= verify->budget)
			return VERIFY_UNFINISHED;
		if (!record_verify(verify, &window))
			return VERIFY_DAMAGED;
	}
	return !segment->sealed || footer_verify(verify, &window) ? VERIFY_INTACT : VERIFY_DAMAGED;
}
