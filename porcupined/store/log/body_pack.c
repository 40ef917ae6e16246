// SPDX-License-Identifier: GPL-2.0-or-later
/* Turns a complete body into its stored form. Only the proposer does this, so that all replicas have equal bytes. */
#include <errno.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/frame/pack.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

#define PLAIN_MAX 256 /* bytes; a shorter message would not shrink */

static bool store_compresses(const struct store *store)
{
	return store->config.live_compress ? *store->config.live_compress : store->config.compress;
}

/* Makes room for a record's header, and for n bytes with the digest and the padding. */
static int memory_prepare(struct keel_buffer *memory, size_t n)
{
	const int ret = keel_buffer_reserve(memory, record_space((uint32_t)n + RECORD_DIGEST));

	if (!ret)
		memory->len = RECORD_HEADER;
	return ret;
}

static void memory_replace(struct store_body *body, struct keel_buffer *packed)
{
	keel_buffer_free(&body->memory);
	body->memory = *packed;
	*packed = (struct keel_buffer){ 0 };
}

static int memory_pack(struct store_body *body)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer packed = { 0 };
	int ret = memory_prepare(&packed, body->size);

	if (!ret)
		ret = frame_pack_all(body->memory.data + RECORD_HEADER, body->size, &packed);
	if (!ret)
		memory_replace(body, &packed);
	return ret;
}

/*
 * The frames overwrite the original in its file, which thus needs no further space. No frame is longer than its
 * original, so none reaches bytes that are still to be packed. *stored gets the length of all.
 */
static int spill_overwrite(struct store_body *body, struct frame_packer *packer, uint64_t *stored)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer window = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer frame = { 0 };

	for (size_t n; (n = frame_packer_window(packer)); *stored += frame.len) {
		const uint64_t start = packer->offset;
		int ret = body_read(body, start + window.len, n - window.len, &window);

		keel_buffer_clear(&frame);
		if (!ret)
			ret = frame_packer_step(packer, window.data, &frame);
		if (ret)
			return ret;
		keel_assert(*stored + frame.len <= packer->offset);
		ret = keel_disk_pwrite(body->spill, frame.data, frame.len, (off_t)*stored);
		if (ret)
			return ret;
		keel_buffer_drop(&window, packer->offset - start);
		if (body->store->config.yield)
			body->store->config.yield();
	}
	return frame_packer_finish(packer);
}

/* The table comes first but is known last, so this reads the frames again. */
static int spill_checksum(struct store_body *body)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer chunk = { 0 };
	const uint64_t end = body->table.len + body->spilled;

	body->crc = 0;
	for (uint64_t at = 0; at < end; at += chunk.len) {
		int ret;

		keel_buffer_clear(&chunk);
		ret = body_read(body, at, end - at < FRAME_SIZE_MAX ? end - at : FRAME_SIZE_MAX, &chunk);
		if (ret)
			return ret;
		body->crc = crc32c(body->crc, chunk.data, chunk.len);
	}
	return 0;
}

static int spill_pack(struct store_body *body)
{
	KEEL_CLEANUP(frame_packer_exit) struct frame_packer packer;
	uint64_t stored = 0;
	int ret;

	keel_assert(body->spilled == body->size);
	frame_packer_init(&packer, body->size);
	ret = spill_overwrite(body, &packer, &stored);
	if (ret)
		return ret;
	body->spilled = stored;
	ret = keel_buffer_append(&body->table, packer.table.data, packer.table.len);
	return ret ? ret : spill_checksum(body);
}

int body_pack(struct store_body *body, struct record *record)
{
	const bool is_spilled = body->spill >= 0;

	if (!store_compresses(body->store) || body->size <= PLAIN_MAX)
		return 0;
	record->flags |= RECORD_FRAMES;
	return is_spilled ? spill_pack(body) : memory_pack(body);
}
