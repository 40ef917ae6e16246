// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/format.h"

#include <stdlib.h>

#include "jvm-broker/broker/lz4.h"
#include "jvm-broker/broker/unpack.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/cursor.h"

#define TAR_HEADER_SIZE 512
#define TAR_CHECKSUM_AT 148
#define TAR_CHECKSUM_SIZE 8
#define LZMA_PROPERTIES_MAX 224
#define LZMA_RATIO_MAX 8192
#define SKIPPABLE_MAGIC 0x184d2a50
#define SKIPPABLE_MASK 0xfffffff0

/* The dictionary's size is 2^n or 3 * 2^n, the content's may be unknown, and the range coder begins with 0. */
static bool lzma_is_plausible(const uint8_t *data, size_t len)
{
	struct keel_cursor c;
	uint32_t dictionary;
	uint64_t size;

	keel_cursor_init(&c, data + 1, len - 1);
	dictionary = keel_cursor_le32(&c);
	size = keel_cursor_le64(&c);
	if (keel_cursor_u8(&c) || !keel_cursor_ok(&c))
		return false;
	if (data[0] > LZMA_PROPERTIES_MAX)
		return false;
	if (!dictionary || dictionary >> __builtin_ctz(dictionary) > 3)
		return false;
	return size == UINT64_MAX || (size && size / LZMA_RATIO_MAX < len);
}

/* xz also reads version 0. The dictionary has 4 KiB to 512 MiB. */
static bool lzip_is_plausible(const uint8_t *data, size_t len)
{
	return len > 5 && data[4] <= 1 && (data[5] & 0x1f) >= 12 && (data[5] & 0x1f) <= 29;
}

/* Codes have 9 to 16 bits. */
static bool compress_is_plausible(const uint8_t *data, size_t len)
{
	return len > 2 && (data[2] & 0x7f) >= 9 && (data[2] & 0x7f) <= 16;
}

#define MAGIC(at, text) at, text, sizeof(text) - 1
#define LIBRARY(name) .coding = CODING_LIBRARY, .decoder = (name)
static const struct format tar = { .support = archive_read_support_format_tar };
static const struct format formats[] = {
	{ MAGIC(0, "\x1f\x8b\x08"), LIBRARY(DECODER_GZIP) },
	{ MAGIC(4, "1AY&SY"), LIBRARY(DECODER_BZIP2) },
	{ MAGIC(4, "\x17rE8P\x90"), LIBRARY(DECODER_BZIP2) }, /* an empty stream, which others may follow */
	{ MAGIC(0, "\3757zXZ\0"), LIBRARY(DECODER_XZ) },
	{ MAGIC(0, "LZIP"), lzip_is_plausible, .coding = CODING_LZIP, .decoder = DECODER_LZMA },
	{ MAGIC(0, "\x5d\0"), lzma_is_plausible, LIBRARY(DECODER_LZMA) },
	/* With other properties than the default, only an unknown size, which xz always writes, is distinctive. */
	{ MAGIC(5, "\xff\xff\xff\xff\xff\xff\xff\xff"), lzma_is_plausible, LIBRARY(DECODER_LZMA) },
	{ MAGIC(0, "\x28\xb5\x2f\xfd"), LIBRARY(DECODER_ZSTD) },
	{ MAGIC(0, LZ4_MAGIC), .coding = CODING_LZ4 },
	{ MAGIC(0, LZ4_LEGACY_MAGIC), .coding = CODING_LZ4 },
	{ MAGIC(0, "\xed\xab\xee\xdb"), .coding = CODING_RPM },
	{ MAGIC(0, "0707010"), .support = archive_read_support_format_cpio }, /* an RPM's payload */
	{ MAGIC(0, "!<arch>\ndebian-binary"), .support = archive_read_support_format_ar },
	{ MAGIC(0, "7z\xbc\xaf\x27\x1c"), .support = archive_read_support_format_7zip, .seeks = true },
	{ MAGIC(0, "MSCF\0\0\0\0"), .support = archive_read_support_format_cab, .seeks = true },
	{ MAGIC(0, "xar!\0"), .support = archive_read_support_format_xar, .seeks = true },
	{ MAGIC(0, "\x1f\x9d"), compress_is_plausible, .refusal = "files of compress(1) cannot be unpacked" },
	{ MAGIC(0, "\x89LZO\0\r\n"), .refusal = "lzop files cannot be unpacked" },
	{ MAGIC(0, "Rar!\x1a\x07"), .refusal = "RAR archives cannot be unpacked" },
	{ MAGIC(0, "\xca\xfe\xd0\x0d"), .refusal = "Pack200 archives cannot be unpacked", .is_code = true },
};

/* The oldest headers have no magic number, and some archivers summed signed bytes. */
static bool tar_header_is_valid(const uint8_t *data, size_t len)
{
	char field[TAR_CHECKSUM_SIZE + 1] = "";
	long stated, sum = 0, signed_sum = 0;

	if (len < TAR_HEADER_SIZE)
		return false;
	memcpy(field, data + TAR_CHECKSUM_AT, TAR_CHECKSUM_SIZE);
	stated = strtol(field, NULL, 8);
	if (stated <= 0 || field[strspn(field, " 01234567")])
		return false;
	for (size_t i = 0; i < TAR_HEADER_SIZE; i++) {
		const bool is_checksum = i >= TAR_CHECKSUM_AT && i < TAR_CHECKSUM_AT + TAR_CHECKSUM_SIZE;

		sum += is_checksum ? ' ' : data[i];
		signed_sum += is_checksum ? ' ' : (int8_t)data[i];
	}
	return stated == sum || stated == signed_sum;
}

static bool format_matches(const struct format *format, const uint8_t *data, size_t len)
{
	if (len < format->at + format->magic_len || memcmp(data + format->at, format->magic, format->magic_len) != 0)
		return false;
	return !format->is_plausible || format->is_plausible(data, len);
}

bool unpack_begins_skippable(const uint8_t *data, size_t len)
{
	struct keel_cursor c;

	keel_cursor_init(&c, data, len);
	return (keel_cursor_le32(&c) & SKIPPABLE_MASK) == SKIPPABLE_MAGIC;
}

size_t format_skippable_size(const uint8_t *data, size_t len)
{
	struct keel_cursor c;
	size_t size = 0;

	keel_cursor_init(&c, data, len);
	while (unpack_begins_skippable(data + size, len - size)) {
		keel_cursor_skip(&c, sizeof(uint32_t));
		keel_cursor_skip(&c, keel_cursor_le32(&c));
		if (!keel_cursor_ok(&c))
			break;
		size = len - keel_cursor_left(&c);
	}
	return size;
}

const struct format *format_find_magic(const uint8_t *data, size_t len)
{
	for (const struct format *format = formats; format < formats + KEEL_COUNT(formats); format++)
		if (format_matches(format, data, len))
			return format;
	return NULL;
}

const struct format *format_find(const uint8_t *data, size_t len)
{
	const size_t skipped = format_skippable_size(data, len);
	const struct format *format = format_find_magic(data + skipped, len - skipped);

	/* First, as in tar(1): the header begins with a name, which can look like any magic number. */
	if (tar_header_is_valid(data, len))
		return &tar;
	if (skipped && format && format->coding == CODING_NONE)
		return NULL;
	return format;
}

bool unpack_is_known(const uint8_t *data, size_t len)
{
	return format_find(data, len) != NULL;
}
