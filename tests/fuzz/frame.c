// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The frame reader on any bytes. A fuzzer does not guess checksums, so a copy of the input gets right ones. The
 * store's decoder then reads each kind of extent. The input is also packed as a message, and must come back.
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/frame/pack.h"
#include "porcupined/store/log/unpack.h"
#include "tools/lib/keel/cleanup.h"

#define ROW_SIZE 4
#define ROW_STORED 8
#define ROW_CRC 12

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static uint32_t field_get(const uint8_t *at)
{
	uint32_t value;

	memcpy(&value, at, sizeof(value));
	return value;
}

static void field_put(uint8_t *at, uint32_t value)
{
	memcpy(at, &value, sizeof(value));
}

/* Gives the last frame the remaining bytes, and corrects the checksums. Returns the size that the table claims. */
static uint64_t form_seal(uint8_t *data, size_t n)
{
	const ssize_t len = n < FRAME_TABLE_HEAD ? -1 : frame_table_length(data, n);
	uint64_t size = 0, at = (uint64_t)len;

	if (len < 0)
		return 0;
	for (uint8_t *row = data + FRAME_TABLE_HEAD; row < data + len; row += FRAME_TABLE_ROW) {
		if (row + FRAME_TABLE_ROW == data + len && at <= n)
			field_put(row + ROW_STORED, (uint32_t)(n - at));
		if (at + field_get(row + ROW_STORED) <= n)
			field_put(row + ROW_CRC, crc32c(0, data + at, field_get(row + ROW_STORED)));
		at += field_get(row + ROW_STORED);
		size += field_get(row + ROW_SIZE);
	}
	field_put(data, crc32c(0, data + 4, (size_t)len - 4));
	return size;
}

static void form_read(const uint8_t *data, size_t n, uint64_t size)
{
	struct frame_table table;
	struct frame frame, found;
	uint64_t end = 0;

	if (frame_table_open(&table, data, n, n, size))
		return;
	for (bool more = frame_find(&table, 0, &frame); more; more = frame_next(&table, &frame)) {
		uint8_t *out = malloc(frame.size);
		const int ret = frame_unpack(&frame, data + frame.stored_offset, out);

		assert(frame.size <= FRAME_SIZE_MAX && frame.stored <= frame.size && frame.offset == end);
		assert(!ret || ret == -EBADMSG);
		assert(ret || frame.kind != FRAME_BASE64 ||
		       (!memchr(out, '-', frame.size) && out[frame.size - 1] == '\n'));
		free(out);
		end += frame.size;
		more = frame_find(&table, end - 1, &found);
		assert(more && found.index == frame.index);
	}
	assert(end == size);
}

static int payload_lend(void *arg, uint32_t offset, size_t n, const uint8_t **data)
{
	const struct keel_buffer *payload = arg;

	assert(offset <= payload->len && n <= payload->len - offset);
	*data = payload->data + offset;
	return 0;
}

static int collect(void *out, const void *data, size_t n)
{
	return keel_buffer_append(out, data, n);
}

static int extent_read(struct keel_buffer *payload, uint64_t size, struct message_extent extent,
		       struct keel_buffer *out)
{
	KEEL_CLEANUP(unpack_exit)
	struct unpacker unpacker = { .flags = RECORD_FRAMES,
				     .length = (uint32_t)payload->len,
				     .raw = (uint32_t)(size + RECORD_DIGEST),
				     .crc = crc32c(0, payload->data, payload->len),
				     .extent = extent,
				     .load = payload_lend,
				     .arg = payload };
	int ret;

	keel_buffer_clear(out);
	ret = unpack_each(&unpacker, collect, out);
	assert(!ret || ret == -EBADMSG);
	return ret;
}

/*
 * If the whole message can be read, each extent can, and a range has the same bytes. The message must be 'original',
 * unless that is NULL.
 */
static void extents_read(const uint8_t *data, size_t n, uint64_t size, const uint8_t *original)
{
	static const uint8_t digest[RECORD_DIGEST];
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer payload = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer whole = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer part = { 0 };
	const uint32_t dice = crc32c(0, data, n);
	struct message_extent extent = { .from = dice % (size + 2) };
	bool is_intact;

	extent.to = extent.from + (dice >> 16);
	keel_buffer_append(&payload, data, n);
	keel_buffer_append(&payload, digest, sizeof(digest));
	is_intact = !extent_read(&payload, size, extent, &whole);
	if (original) {
		assert(is_intact && whole.len == size);
		assert(!size || !memcmp(whole.data, original, size));
	}
	for (extent.kind = MESSAGE_EXTENT_HEADER; extent.kind <= MESSAGE_EXTENT_RANGE; extent.kind++) {
		const int ret = extent_read(&payload, size, extent, &part);

		assert(!ret || !is_intact);
	}
	if (!is_intact || extent.from >= MIN(extent.to, whole.len))
		return;
	assert(extent.from + part.len >= MIN(extent.to, whole.len) && extent.from + part.len <= whole.len);
	assert(!memcmp(part.data, whole.data + extent.from, part.len));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer packed = { 0 };
	uint8_t *copy = malloc(n ? n : 1);
	uint64_t size;
	int ret;

	memcpy(copy, data, n);
	size = form_seal(copy, n);
	form_read(copy, n, size);
	extents_read(copy, n, size, NULL);
	free(copy);
	form_read(data, n, n);
	ret = frame_pack_all(data, n, &packed);
	assert(!ret);
	extents_read(packed.data, packed.len, n, data);
	return 0;
}
