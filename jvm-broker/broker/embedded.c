// SPDX-License-Identifier: GPL-2.0-or-later
/* A magic number also occurs by chance and in programs that read its format, so only what can be parsed is a member. */
#include "jvm-broker/broker/embedded.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/param.h>

#include "jvm-broker/archive/archive.h"
#include "jvm-broker/broker/path.h"
#include "jvm-broker/broker/xz.h"
#include "jvm-broker/classfile/classfile.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/cursor.h"

#define MAGIC_SIZE 4
#define HEADER_SIZE 32   /* the tests of plausibility may read this much; no code fits in less */
#define HEADER_COST 4096 /* charged to the budget like unpacked bytes, which bounds the work on false headers */
#define ZIP_LOCAL_SIZE 30
#define ZIP_END_SIZE 22
#define SEVEN_ZIP_HEADER_SIZE 32
#define ZSTD_MAGIC "\x28\xb5\x2f\xfd"
#define ZSTD_BLOCK_HEADER_SIZE 3
#define ZSTD_BLOCK_RLE 1

struct scan {
	const uint8_t *data;
	size_t len;
	uint64_t *budget;
	struct keel_buffer *why;
};

/* Of a member. It is empty if the header was a false one. */
struct extent {
	size_t start, end;
	bool is_damaged; /* it ends at damage, so another member may begin inside it */
};

struct signature {
	char magic[MAGIC_SIZE + 1];
	uint8_t at;         /* of the magic number in the header */
	bool is_last_flags; /* the fourth byte varies */
	bool (*is_plausible)(const uint8_t *header);
	/* Extends an empty extent at the header. Returns as embedded_walk. */
	int (*measure)(const struct scan *scan, struct extent *extent);
};

static uint64_t number_at(const uint8_t *at, unsigned len)
{
	uint64_t value = 0;

	while (len--)
		value = value << 8 | at[len];
	return value;
}

static int scan_charge(const struct scan *scan, uint64_t bytes)
{
	if (bytes > *scan->budget) {
		keel_buffer_puts(scan->why, UNPACK_TOO_LARGE);
		return -EBADMSG;
	}
	*scan->budget -= bytes;
	return 0;
}

/* Sets *size to the bytes that were parsed. Returns 1 if they are a class with bytecode, 0 if not, or -ENOMEM. */
static int class_parse(const uint8_t *data, size_t len, uint32_t *size)
{
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena;
	enum classfile_reason reason;
	struct classfile parsed;

	keel_arena_init(&arena, 0);
	*size = len < CLASSFILE_SIZE_MAX ? (uint32_t)len : CLASSFILE_SIZE_MAX;
	reason = classfile_parse(data, *size, &arena, &parsed, size);
	if (reason == CLASSFILE_REASON_TRAILING)
		reason = classfile_parse(data, *size, &arena, &parsed, size);
	if (reason)
		return reason == CLASSFILE_REASON_MEMORY ? -ENOMEM : 0;
	for (unsigned i = 0; i < parsed.methods_n; i++)
		if (parsed.methods[i].code)
			return 1;
	return 0;
}

static bool class_is_plausible(const uint8_t *header)
{
	return classfile_u16(header + 6) >= EMBEDDED_CLASS_MAJOR_MIN;
}

static int class_measure(const struct scan *scan, struct extent *extent)
{
	uint32_t size;
	const int ret = class_parse(scan->data + extent->start, scan->len - extent->start, &size);

	if (ret < 0)
		return ret;
	if (ret)
		extent->end += size;
	return scan_charge(scan, size);
}

/* Returns the offset of the first entry of the ZIP that java finds, or len if there is none. */
static size_t zip_start(const uint8_t *data, size_t len)
{
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena;
	struct archive zip;

	keel_arena_init(&arena, 0);
	if (archive_open_as_java(data, len, NULL, &arena, &zip) || !zip.n)
		return len;
	return zip.prefix;
}

/* APPNOTE 4.3.7. A false header costs a search of all that follows, and machine code compares with the magic number. */
static bool zip_is_plausible(const uint8_t *header)
{
	const uint64_t name_len = number_at(header + 26, 2);
	const bool has_version = header[4] < 100 && header[5] < 20, has_method = number_at(header + 8, 2) < 100;

	if (!has_version || !has_method)
		return false;
	return name_len && name_len < PATH_MAX && header[ZIP_LOCAL_SIZE] >= ' ';
}

/* A streaming reader extracts an entry that has no directory. */
static int zip_check_orphan(const struct scan *scan, size_t at)
{
	const struct archive_entry e = { .name = (const char *)scan->data + at + ZIP_LOCAL_SIZE,
					 .name_len = (uint32_t)number_at(scan->data + at + 26, 2) };

	if (e.name_len > scan->len - at - ZIP_LOCAL_SIZE)
		return 0;
	if (!archive_entry_ends(&e, ".class") && !path_names_archive(e.name, e.name_len))
		return 0;
	keel_buffer_printf(scan->why, "the ZIP entry at offset %zu has no readable central directory", at);
	return -EBADMSG;
}

/* The end records of stored archives precede the ZIP's own. */
static int zip_measure(const struct scan *scan, struct extent *extent)
{
	const size_t start = extent->start, last = scan->len - ZIP_END_SIZE;
	const uint8_t *data = scan->data, *record;

	for (size_t at = start; (record = memmem(data + at, last + MAGIC_SIZE - at, "PK\5\6", MAGIC_SIZE)); at++) {
		size_t end;

		at = (size_t)(record - data);
		end = at + ZIP_END_SIZE + number_at(record + 20, 2);
		if (end > scan->len)
			continue;
		/* The record's directory is read, and may begin before this ZIP. */
		if (scan_charge(scan, HEADER_COST + MIN(number_at(record + 12, 4), at)))
			return -EBADMSG;
		if (zip_start(data, end) != start)
			continue;
		/* zip -A makes the offsets count from the start of the file. */
		if (zip_start(data + start, end - start))
			extent->start = 0;
		extent->end = end;
		return scan_charge(scan, end - extent->start);
	}
	if (zip_check_orphan(scan, start))
		return -EBADMSG;
	return scan_charge(scan, scan->len - start);
}

static int stream_measure_until(const struct scan *scan, struct extent *extent, size_t end)
{
	struct unpack_extent stream;
	const int ret =
		unpack_measure(scan->data + extent->start, end - extent->start, scan->budget, &stream, scan->why);

	if (ret)
		return ret;
	extent->end += stream.size;
	extent->is_damaged = stream.is_damaged;
	return scan_charge(scan, stream.examined);
}

static int stream_measure(const struct scan *scan, struct extent *extent)
{
	return stream_measure_until(scan, extent, scan->len);
}

/* RFC 1952 2.3.1: FLG, XFL and OS. Three bytes of magic number alone occur once in 16 MiB. */
static bool gzip_is_plausible(const uint8_t *header)
{
	return header[3] < 0x20 && header[8] <= 4 && (header[9] < 32 || header[9] == 255);
}

static bool xz_is_plausible(const uint8_t *header)
{
	return archive_crc(header + 6, 2) == number_at(header + 8, 4);
}

static int xz_measure(const struct scan *scan, struct extent *extent)
{
	const size_t size = xz_stream_size(scan->data + extent->start, scan->len - extent->start);

	if (scan_charge(scan, size))
		return -EBADMSG;
	return stream_measure_until(scan, extent, extent->start + size);
}

/* RFC 8878 3.1.1, after the magic number. Returns the number of blocks. */
static size_t zstd_frame_skip(struct keel_cursor *c)
{
	static const uint8_t dictionary_sizes[] = { 0, 1, 2, 4 }, content_sizes[] = { 0, 2, 4, 8 };
	const unsigned flags = keel_cursor_u8(c);
	const bool is_single_segment = flags & 0x20, has_checksum = flags & 4;
	const unsigned content_size = content_sizes[flags >> 6] ?: is_single_segment;
	const uint8_t *header;
	size_t blocks = 0;

	keel_cursor_skip(c, !is_single_segment + dictionary_sizes[flags & 3] + content_size);
	while ((header = keel_cursor_take(c, ZSTD_BLOCK_HEADER_SIZE))) {
		const uint64_t block = number_at(header, ZSTD_BLOCK_HEADER_SIZE);

		blocks++;
		keel_cursor_skip(c, (block >> 1 & 3) == ZSTD_BLOCK_RLE ? 1 : block >> 3);
		if (block & 1)
			break;
	}
	keel_cursor_skip(c, has_checksum ? sizeof(uint32_t) : 0);
	return blocks;
}

/* libarchive fails on data after the last frame. */
static int zstd_measure(const struct scan *scan, struct extent *extent)
{
	size_t end = extent->start;

	for (;;) {
		const bool is_skippable = unpack_begins_skippable(scan->data + end, scan->len - end);
		const uint8_t *magic;
		struct keel_cursor c;
		size_t blocks = 1;

		keel_cursor_init(&c, scan->data + end, scan->len - end);
		magic = keel_cursor_take(&c, MAGIC_SIZE);
		if (is_skippable)
			keel_cursor_skip(&c, keel_cursor_le32(&c));
		else if (magic && !memcmp(magic, ZSTD_MAGIC, MAGIC_SIZE))
			blocks = zstd_frame_skip(&c);
		else
			break;
		if (scan_charge(scan, blocks * ZSTD_BLOCK_HEADER_SIZE))
			return -EBADMSG;
		if (!keel_cursor_ok(&c))
			break;
		end = scan->len - keel_cursor_left(&c);
	}
	return stream_measure_until(scan, extent, end);
}

static bool seven_zip_is_plausible(const uint8_t *header)
{
	return archive_crc(header + 12, 20) == number_at(header + 8, 4);
}

static int extent_grow(const struct scan *scan, struct extent *extent, uint64_t size)
{
	if (size <= scan->len - extent->start && unpack_is_known(scan->data + extent->start, size))
		extent->end += size;
	return 0;
}

/* The header gives the offset and the size of the directory, which is last. */
static int seven_zip_measure(const struct scan *scan, struct extent *extent)
{
	const uint8_t *header = scan->data + extent->start;

	return extent_grow(scan, extent, SEVEN_ZIP_HEADER_SIZE + number_at(header + 12, 8) + number_at(header + 20, 8));
}

/* Version 1.3 is the only one. */
static bool cab_is_plausible(const uint8_t *header)
{
	return header[24] == 3 && header[25] == 1;
}

static int cab_measure(const struct scan *scan, struct extent *extent)
{
	return extent_grow(scan, extent, number_at(scan->data + extent->start + 8, 4));
}

/* By the first byte of the magic number. Formats that only store files, such as tar, ar and ISO 9660, need no row. */
static const struct signature signatures[256] = {
	[0xca] = { "\xca\xfe\xba\xbe", .is_plausible = class_is_plausible, .measure = class_measure },
	['P'] = { "PK\3\4", .is_plausible = zip_is_plausible, .measure = zip_measure },
	[0x1f] = { "\x1f\x8b\x08", .is_last_flags = true, .is_plausible = gzip_is_plausible,
		   .measure = stream_measure },
	['1'] = { "1AY&", .at = 4, .measure = stream_measure },
	[0xfd] = { "\3757zX", .is_plausible = xz_is_plausible, .measure = xz_measure },
	[0x28] = { ZSTD_MAGIC, .measure = zstd_measure },
	[0x04] = { "\x04\x22\x4d\x18", .measure = stream_measure },
	['L'] = { "LZIP", .measure = stream_measure },
	['7'] = { "7z\xbc\xaf", .is_plausible = seven_zip_is_plausible, .measure = seven_zip_measure },
	['M'] = { "MSCF", .is_plausible = cab_is_plausible, .measure = cab_measure },
};

/* Advances *at to the next plausible header. Returns NULL if there is none. */
static const struct signature *header_find(const uint8_t *data, size_t len, size_t *at)
{
	for (size_t i = *at; i + HEADER_SIZE <= len; i++) {
		const struct signature *signature = &signatures[data[i]];

		if (memcmp(data + i, signature->magic, 2) != 0 || !signature->measure)
			continue;
		if (memcmp(data + i, signature->magic, MAGIC_SIZE - signature->is_last_flags) != 0)
			continue;
		if (i < *at + signature->at)
			continue;
		if (signature->is_plausible && !signature->is_plausible(data + i - signature->at))
			continue;
		*at = i - signature->at;
		return signature;
	}
	return NULL;
}

bool embedded_is_possible(const uint8_t *data, size_t len)
{
	size_t at = 0;

	if (len >= MAGIC_SIZE && !memcmp(data, "PK\3\4", MAGIC_SIZE))
		return false;
	return header_find(data, len, &at) && at < zip_start(data, len);
}

bool embedded_is_class(const uint8_t *data, size_t len)
{
	uint32_t size;

	if (len < MAGIC_SIZE || memcmp(data, "\xca\xfe\xba\xbe", MAGIC_SIZE) != 0)
		return false;
	return class_parse(data, len, &size) > 0 && size == len;
}

int embedded_walk(const uint8_t *data, size_t len, size_t from, uint64_t *budget, unpack_visitor *visit, void *arg,
		  struct keel_buffer *why)
{
	const struct scan scan = { data, len, budget, why };
	const size_t tail = from < len ? zip_start(data, len) : len;

	for (size_t at = from;;) {
		/* java can find its ZIP in the stored blocks of a member, which then has led past it. */
		const size_t limit = at <= tail ? tail : len;
		const struct signature *signature = header_find(data, len, &at);
		struct extent extent = { at, at, false };
		char name[sizeof("@18446744073709551615")];
		struct unpack_member member = { .name = name };
		int ret;

		if (!signature || at >= limit)
			return 0;
		ret = scan_charge(&scan, HEADER_COST);
		if (!ret)
			ret = signature->measure(&scan, &extent);
		if (ret)
			return ret;
		member.name_len = (size_t)snprintf(name, sizeof(name), "@%zu", at);
		member.data = data + extent.start;
		member.size = extent.end - extent.start;
		if (member.size)
			ret = visit(arg, &member);
		if (ret)
			return ret;
		at = member.size && !extent.is_damaged ? extent.end : at + 1;
	}
}
