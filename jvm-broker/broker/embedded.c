// SPDX-License-Identifier: GPL-2.0-or-later
/* A magic number also occurs by chance and in programs that read its format, so only what can be parsed is a member. */
#include "jvm-broker/broker/embedded.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <sys/param.h>

#include "jvm-broker/archive/archive.h"
#include "jvm-broker/broker/lz4.h"
#include "jvm-broker/broker/path.h"
#include "jvm-broker/classfile/classfile.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/cursor.h"

#define MAGIC_SIZE 4
#define HEADER_SIZE 32 /* the tests of plausibility may read this much; no code fits in less */
#define ZIP_LOCAL_SIZE 30
#define ZIP_END_SIZE 22
#define SEVEN_ZIP_HEADER_SIZE 32
#define GAP_DEPTH_MAX 4

struct scan {
	const uint8_t *data;
	size_t len;
	uint64_t *budget;
	unpack_visitor *visit;
	void *arg;
	struct keel_buffer *why;
	uint64_t offset; /* of the data, if it is a part of a large member */
	bool continues;
	unsigned depth; /* of gaps around the search */
};

/* Of a member. It is empty if the header was a false one. */
struct extent {
	size_t start, end;
};

struct signature {
	char magic[MAGIC_SIZE + 1];
	uint8_t at;         /* of the magic number in the header */
	bool is_last_flags; /* the fourth byte varies */
	bool (*is_plausible)(const uint8_t *header);
	/* Extends an empty extent at the header. Returns as embedded_walk. NULL for compressed data. */
	int (*measure)(const struct scan *scan, struct extent *extent);
};

/* Of compressed data whose members are being visited */
struct stream_visit {
	const struct scan *scan;
	uint64_t at;
	struct keel_buffer name;
};

static int range_walk(const struct scan *scan, size_t *at, size_t to);

static int scan_charge(const struct scan *scan, uint64_t bytes)
{
	if (bytes > *scan->budget) {
		keel_buffer_puts(scan->why, UNPACK_TOO_LARGE);
		return -EBADMSG;
	}
	*scan->budget -= bytes;
	return 0;
}

static int scan_fail_cut(const struct scan *scan, size_t at)
{
	keel_buffer_printf(scan->why, "the packed data at offset %" PRIu64 " exceeds %zu MiB", scan->offset + at,
			   UNPACK_PART_STEP >> 20);
	return -EBADMSG;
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
	if (!ret)
		return 0;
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

static uint16_t zip_name_len(const uint8_t *header)
{
	struct keel_cursor c;

	keel_cursor_init(&c, header + 26, sizeof(uint16_t));
	return keel_cursor_le16(&c);
}

/* APPNOTE 4.3.7. A false header costs a search of all that follows, and machine code compares with the magic number. */
static bool zip_is_plausible(const uint8_t *header)
{
	const unsigned name_len = zip_name_len(header);
	const bool has_version = header[4] < 100 && header[5] < 20, has_method = header[8] < 100 && !header[9];

	if (!has_version || !has_method)
		return false;
	return name_len && name_len < PATH_MAX && header[ZIP_LOCAL_SIZE] >= ' ';
}

/* A streaming reader extracts an entry that has no directory. */
static int zip_check_orphan(const struct scan *scan, size_t at)
{
	const struct archive_entry e = { .name = (const char *)scan->data + at + ZIP_LOCAL_SIZE,
					 .name_len = zip_name_len(scan->data + at) };

	if (e.name_len > scan->len - at - ZIP_LOCAL_SIZE)
		return 0;
	if (!archive_entry_ends(&e, ".class") && !path_names_archive(e.name, e.name_len))
		return 0;
	keel_buffer_printf(scan->why, "the ZIP entry at offset %" PRIu64 " has no readable central directory",
			   scan->offset + at);
	return -EBADMSG;
}

/* The end records of stored archives precede the ZIP's own. */
static int zip_measure(const struct scan *scan, struct extent *extent)
{
	const size_t start = extent->start, last = scan->len - ZIP_END_SIZE;
	const uint8_t *data = scan->data, *record;

	for (size_t at = start; (record = memmem(data + at, last + MAGIC_SIZE - at, "PK\5\6", MAGIC_SIZE)); at++) {
		size_t end;
		struct keel_cursor c;

		at = (size_t)(record - data);
		keel_cursor_init(&c, record + ZIP_END_SIZE - sizeof(uint16_t), sizeof(uint16_t));
		end = at + ZIP_END_SIZE + keel_cursor_le16(&c);
		if (end > scan->len)
			continue;
		if (zip_start(data, end) != start)
			continue;
		/* zip -A makes the offsets count from the start of the file. */
		if (zip_start(data + start, end - start))
			extent->start = 0;
		extent->end = end;
		return scan_charge(scan, end - extent->start);
	}
	return zip_check_orphan(scan, start);
}

/* xz and 7z keep a checksum of their header at the same place. */
static bool header_crc_matches(const uint8_t *header, size_t at, size_t len)
{
	struct keel_cursor c;

	keel_cursor_init(&c, header + 8, sizeof(uint32_t));
	return archive_crc(header + at, len) == keel_cursor_le32(&c);
}

static bool xz_is_plausible(const uint8_t *header)
{
	return header_crc_matches(header, 6, 2);
}

static bool lzip_is_plausible(const uint8_t *header)
{
	return unpack_is_known(header, HEADER_SIZE);
}

static bool seven_zip_is_plausible(const uint8_t *header)
{
	return header_crc_matches(header, 12, 20);
}

static int extent_grow(const struct scan *scan, struct extent *extent, uint64_t size)
{
	if (size > scan->len - extent->start)
		return scan->continues ? scan_fail_cut(scan, extent->start) : 0;
	if (unpack_is_known(scan->data + extent->start, size))
		extent->end += size;
	return 0;
}

/* The header gives the offset and the size of the directory, which is last. */
static int seven_zip_measure(const struct scan *scan, struct extent *extent)
{
	struct keel_cursor c;
	uint64_t offset;

	keel_cursor_init(&c, scan->data + extent->start + 12, 2 * sizeof(uint64_t));
	offset = keel_cursor_le64(&c);
	return extent_grow(scan, extent, SEVEN_ZIP_HEADER_SIZE + offset + keel_cursor_le64(&c));
}

/* Version 1.3 is the only one. */
static bool cab_is_plausible(const uint8_t *header)
{
	return header[24] == 3 && header[25] == 1;
}

static int cab_measure(const struct scan *scan, struct extent *extent)
{
	struct keel_cursor c;

	keel_cursor_init(&c, scan->data + extent->start + 8, sizeof(uint32_t));
	return extent_grow(scan, extent, keel_cursor_le32(&c));
}

/* By the first byte of the magic number. Formats that only store files, such as tar, ar and ISO 9660, need no row. */
static const struct signature signatures[256] = {
	[0xca] = { "\xca\xfe\xba\xbe", .is_plausible = class_is_plausible, .measure = class_measure },
	['P'] = { "PK\3\4", .is_plausible = zip_is_plausible, .measure = zip_measure },
	[0x1f] = { "\x1f\x8b\x08", .is_last_flags = true },
	['1'] = { "1AY&", .at = 4 },
	[0xfd] = { "\3757zX", .is_plausible = xz_is_plausible },
	[0x28] = { "\x28\xb5\x2f\xfd" },
	[0x04] = { LZ4_MAGIC },
	[0x02] = { LZ4_LEGACY_MAGIC },
	['L'] = { "LZIP", .is_plausible = lzip_is_plausible },
	['7'] = { "7z\xbc\xaf", .is_plausible = seven_zip_is_plausible, .measure = seven_zip_measure },
	['M'] = { "MSCF", .is_plausible = cab_is_plausible, .measure = cab_measure },
};

/* Advances *at to the next plausible header. Returns NULL if there is none. */
static const struct signature *header_find(const uint8_t *data, size_t len, size_t *at)
{
	for (size_t i = *at; i + HEADER_SIZE <= len; i++) {
		const struct signature *signature = &signatures[data[i]];

		if (data[i + 1] != (uint8_t)signature->magic[1] || !signature->magic[0])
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

/* Both this and stream_walk() advance *at to where the search continues. */
static int extent_visit(const struct scan *scan, const struct signature *signature, size_t *at)
{
	struct extent extent = { *at, *at };
	char name[sizeof("@18446744073709551615")];
	struct unpack_member member = { .name = name };
	const int ret = signature->measure(scan, &extent);

	if (ret)
		return ret;
	member.name_len = (size_t)snprintf(name, sizeof(name), "@%" PRIu64, scan->offset + *at);
	member.data = scan->data + extent.start;
	member.size = extent.end - extent.start;
	*at = member.size ? extent.end : *at + 1;
	return member.size ? scan->visit(scan->arg, &member) : 0;
}

static int stream_member_visit(void *arg, const struct unpack_member *member)
{
	struct stream_visit *stream = arg;
	struct unpack_member named = *member;

	keel_buffer_clear(&stream->name);
	if (keel_buffer_printf(&stream->name, "@%" PRIu64 "!/%s", stream->at, member->name))
		return -ENOMEM;
	named.name = keel_buffer_text(&stream->name);
	named.name_len = stream->name.len;
	return stream->scan->visit(stream->scan->arg, &named);
}

static int gaps_walk(const struct scan *scan, const struct keel_buffer *gaps)
{
	const struct unpack_gap *gap = (const struct unpack_gap *)gaps->data;
	struct scan inner = *scan;
	int ret = 0;

	inner.depth++;
	for (size_t i = 0; i < gaps->len / sizeof(*gap) && !ret; i++) {
		size_t at = (size_t)(gap[i].start - scan->data);

		ret = range_walk(&inner, &at, (size_t)(gap[i].end - scan->data));
	}
	return ret;
}

static int stream_finish(const struct scan *scan, const struct unpack_extent *extent, size_t *at)
{
	if (scan->continues && extent->is_damaged && extent->size == scan->len - *at)
		return scan_fail_cut(scan, *at);
	/* A false header can lead past a true one. */
	if (extent->is_damaged) {
		*at += 1;
		return 0;
	}
	if (scan->depth == GAP_DEPTH_MAX) {
		keel_buffer_printf(scan->why,
				   "compressed data at offset %" PRIu64
				   " lies %d levels deep in the headers of other data",
				   scan->offset + *at, GAP_DEPTH_MAX);
		return -EBADMSG;
	}
	*at += extent->size;
	return gaps_walk(scan, &extent->gaps);
}

static int stream_walk(const struct scan *scan, size_t *at)
{
	struct stream_visit stream = { scan, scan->offset + *at };
	struct unpack_extent extent;
	int ret = unpack_salvage(scan->data + *at, scan->len - *at, &extent, scan->budget, stream_member_visit, &stream,
				 scan->why);

	if (scan->why->len)
		keel_buffer_printf(scan->why, ", in the compressed data at offset %" PRIu64, stream.at);
	if (!ret)
		ret = stream_finish(scan, &extent, at);
	keel_buffer_free(&stream.name);
	keel_buffer_free(&extent.gaps);
	return ret;
}

/* Visits what begins from *at and before to. *at passes to only if a member does. */
static int range_walk(const struct scan *scan, size_t *at, size_t to)
{
	const size_t searched = MIN(scan->len, to + MAGIC_SIZE + HEADER_SIZE);

	for (;;) {
		size_t next = *at;
		const struct signature *signature = header_find(scan->data, searched, &next);
		int ret;

		if (!signature || next >= to)
			return 0;
		*at = next;
		if (signature->measure)
			ret = extent_visit(scan, signature, at);
		else
			ret = stream_walk(scan, at);
		if (ret)
			return ret;
	}
}

int embedded_walk(const uint8_t *data, size_t len, const struct unpack_extent *unpacked, uint64_t *budget,
		  unpack_visitor *visit, void *arg, struct keel_buffer *why)
{
	const struct scan scan = { data, len, budget, visit, arg, why };
	size_t at = unpacked->size;
	const size_t tail = at < len ? zip_start(data, len) : len;
	int ret = gaps_walk(&scan, &unpacked->gaps);

	if (!ret)
		ret = range_walk(&scan, &at, tail);
	/* java can find its ZIP in the stored blocks of a member, which then has led past it. */
	if (!ret && at > tail)
		ret = range_walk(&scan, &at, len);
	return ret;
}

int embedded_walk_part(const struct unpack_member *part, size_t *resume, uint64_t *budget, unpack_visitor *visit,
		       void *arg, struct keel_buffer *why)
{
	const struct scan scan = { part->data, part->size, budget, visit, arg, why, part->offset, part->continues };
	const int ret = range_walk(&scan, resume, part->continues ? UNPACK_PART_STEP : part->size);

	*resume -= MIN(*resume, UNPACK_PART_STEP);
	return ret;
}
