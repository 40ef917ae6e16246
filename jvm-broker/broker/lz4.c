// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/lz4.h"

#include <string.h>
#include <sys/param.h>

#define FLAG_DICTIONARY 0x01
#define FLAG_CONTENT_CHECKSUM 0x04
#define FLAG_CONTENT_SIZE 0x08
#define FLAG_BLOCK_CHECKSUM 0x10
#define BLOCK_STORED 0x80000000
#define LEGACY_BLOCK_MAX ((8 << 20) + (8 << 20) / 255 + 16)
#define LENGTH_CONTINUES 15
#define MATCH_MIN 4

static uint32_t word_rotate(uint32_t word, unsigned bits)
{
	return word << bits | word >> (32 - bits);
}

/* The second byte of XXH32, for less than 16 bytes. It tells a header from a chance match. */
static uint8_t descriptor_checksum(const uint8_t *descriptor, size_t len)
{
	static const uint32_t primes[] = { 2654435761, 2246822519, 3266489917, 668265263, 374761393 };
	uint32_t hash = primes[4] + (uint32_t)len;
	struct keel_cursor c;

	keel_cursor_init(&c, descriptor, len);
	while (keel_cursor_left(&c) >= sizeof(uint32_t))
		hash = word_rotate(hash + keel_cursor_le32(&c) * primes[2], 17) * primes[3];
	while (keel_cursor_left(&c))
		hash = word_rotate(hash + keel_cursor_u8(&c) * primes[4], 11) * primes[0];
	hash = (hash ^ hash >> 15) * primes[1];
	hash = (hash ^ hash >> 13) * primes[2];
	return (uint8_t)((hash ^ hash >> 16) >> 8);
}

bool lz4_init(struct lz4 *lz4, struct keel_cursor *in)
{
	const uint8_t *descriptor;
	size_t len = 2;

	memset(lz4, 0, offsetof(struct lz4, window));
	keel_cursor_init(&lz4->block, in->at, 0);
	lz4->is_legacy = !memcmp(keel_cursor_take(in, strlen(LZ4_MAGIC)), LZ4_LEGACY_MAGIC, strlen(LZ4_MAGIC));
	if (lz4->is_legacy)
		return true;
	descriptor = in->at;
	lz4->flags = keel_cursor_u8(in);
	len += lz4->flags & FLAG_CONTENT_SIZE ? sizeof(uint64_t) : 0;
	len += lz4->flags & FLAG_DICTIONARY ? sizeof(uint32_t) : 0;
	if (!keel_cursor_skip(in, len) || lz4->flags >> 6 != 1)
		return false;
	return descriptor[len] == descriptor_checksum(descriptor, len);
}

static enum decoder_result block_begin(struct lz4 *lz4, struct keel_cursor *in)
{
	struct keel_cursor ahead;
	size_t size, present;
	uint32_t header;

	if (lz4->has_block && (lz4->flags & FLAG_BLOCK_CHECKSUM))
		keel_cursor_skip(in, sizeof(uint32_t));
	if (!keel_cursor_ok(in))
		return DECODER_DAMAGED;
	ahead = *in;
	header = keel_cursor_le32(&ahead);
	/* The legacy format has no end mark. */
	if (lz4->is_legacy && (!header || header > LEGACY_BLOCK_MAX))
		return DECODER_END;
	*in = ahead;
	if (!header) {
		keel_cursor_skip(in, lz4->flags & FLAG_CONTENT_CHECKSUM ? sizeof(uint32_t) : 0);
		return keel_cursor_ok(in) ? DECODER_END : DECODER_DAMAGED;
	}
	size = header & ~BLOCK_STORED;
	present = MIN(size, keel_cursor_left(in));
	keel_cursor_init(&lz4->block, in->at, present);
	/* A truncated block fails the input, which is seen after its content. */
	keel_cursor_skip(in, size);
	lz4->literals = header & BLOCK_STORED ? present : 0;
	lz4->has_block = true;
	return DECODER_MORE;
}

static uint64_t length_take(struct keel_cursor *block, unsigned nibble)
{
	uint64_t length = nibble;

	for (unsigned byte = nibble == LENGTH_CONTINUES ? UINT8_MAX : 0; byte == UINT8_MAX; length += byte)
		byte = keel_cursor_u8(block);
	return length;
}

/* A sequence is a token, literals and, except at the end of a block, a match. Reads the header of the next part. */
static enum decoder_result sequence_advance(struct lz4 *lz4, struct keel_cursor *in)
{
	struct keel_cursor *block = &lz4->block;

	if (!keel_cursor_left(block)) {
		lz4->match_follows = false;
		return block_begin(lz4, in);
	}
	if (lz4->match_follows) {
		lz4->offset = keel_cursor_le16(block);
		lz4->match = length_take(block, lz4->token & 0xf) + MATCH_MIN;
	} else {
		lz4->token = keel_cursor_u8(block);
		lz4->literals = length_take(block, lz4->token >> 4);
	}
	lz4->match_follows = !lz4->match_follows;
	return keel_cursor_ok(block) ? DECODER_MORE : DECODER_DAMAGED;
}

/* liblz4 reads zeros at the invalid offset 0, and Commons Compress before the start of the frame. */
static uint8_t match_byte(const struct lz4 *lz4)
{
	if (!lz4->offset || lz4->offset > lz4->written)
		return 0;
	return lz4->window[(uint16_t)(lz4->written - lz4->offset)];
}

static void byte_write(struct lz4 *lz4, struct decoder_buffers *buffers, uint8_t byte)
{
	lz4->window[(uint16_t)lz4->written++] = byte;
	*buffers->out++ = byte;
	buffers->out_left--;
}

enum decoder_result lz4_step(struct lz4 *lz4, struct keel_cursor *in, struct decoder_buffers *buffers)
{
	enum decoder_result result = DECODER_MORE;

	while (buffers->out_left && result == DECODER_MORE) {
		if (lz4->literals) {
			const uint8_t *literal = keel_cursor_take(&lz4->block, 1);

			if (!literal)
				return DECODER_DAMAGED;
			byte_write(lz4, buffers, *literal);
			lz4->literals--;
		} else if (lz4->match) {
			byte_write(lz4, buffers, match_byte(lz4));
			lz4->match--;
		} else {
			result = sequence_advance(lz4, in);
		}
	}
	return result;
}
