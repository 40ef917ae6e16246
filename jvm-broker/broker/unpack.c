// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * One reader decompresses and another parses, so that every byte between them is counted. The table selects both: left
 * to itself, libarchive stacks decompressors without a bound on their work, and takes leading zeros for a tar archive.
 */
#include "jvm-broker/broker/unpack.h"

#include <archive.h>
#include <archive_entry.h>
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/cursor.h"

#define BLOCK_SIZE (64 << 10)
#define TAR_HEADER_SIZE 512
#define TAR_CHECKSUM_AT 148
#define TAR_CHECKSUM_SIZE 8
#define TAR_RECORD_SIZE 10240
#define SKIPPABLE_MAGIC 0x184d2a50
#define SKIPPABLE_MASK 0xfffffff0

struct format {
	size_t at;
	const char *magic;
	size_t magic_len;
	int (*support)(struct archive *); /* NULL for a compressed file */
	const char *refusal;              /* of a format that is only recognized */
	int filter;                       /* ARCHIVE_FILTER_* */
	bool seeks;
};

#define MAGIC(at, text) at, text, sizeof(text) - 1
static const struct format tar = { .support = archive_read_support_format_tar };
static const struct format formats[] = {
	{ MAGIC(0, "\x1f\x8b\x08"), .filter = ARCHIVE_FILTER_GZIP },
	{ MAGIC(4, "1AY&SY"), .filter = ARCHIVE_FILTER_BZIP2 },
	{ MAGIC(4, "\x17rE8P\x90"), .filter = ARCHIVE_FILTER_BZIP2 }, /* an empty stream, which others may follow */
	{ MAGIC(0, "\3757zXZ\0"), .filter = ARCHIVE_FILTER_XZ },
	{ MAGIC(0, "\x28\xb5\x2f\xfd"), .filter = ARCHIVE_FILTER_ZSTD },
	{ MAGIC(0, "\x04\x22\x4d\x18"), .filter = ARCHIVE_FILTER_LZ4 },
	{ MAGIC(0, "\x02\x21\x4c\x18"), .filter = ARCHIVE_FILTER_LZ4 }, /* the legacy format */
	{ MAGIC(0, "\xed\xab\xee\xdb"), .filter = ARCHIVE_FILTER_RPM },
	{ MAGIC(0, "0707010"), .support = archive_read_support_format_cpio }, /* an RPM's payload */
	{ MAGIC(0, "!<arch>\ndebian-binary"), .support = archive_read_support_format_ar },
	{ MAGIC(0, "7z\xbc\xaf\x27\x1c"), .support = archive_read_support_format_7zip, .seeks = true },
	{ MAGIC(0, "Rar!\x1a\x07"), .refusal = "RAR archives cannot be unpacked" },
	{ MAGIC(0, "\xca\xfe\xd0\x0d"), .refusal = "Pack200 archives cannot be unpacked" },
};

struct unpack {
	struct archive *stream, *parser;
	uint64_t *budget;
	uint64_t streamed, extracted; /* bytes; a sparse member is larger than its part of the stream */
	uint64_t charged;             /* the greater of the two */
	uint64_t zeros_at;            /* only zeros have been streamed since this offset */
	size_t pending;               /* bytes of the block that the parser has not got yet */
	struct keel_buffer content, *why;
	uint8_t block[BLOCK_SIZE];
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
	return len >= format->at + format->magic_len && !memcmp(data + format->at, format->magic, format->magic_len);
}

/* Returns the size of the skippable frames with which zstd and LZ4 data may begin (RFC 8878 3.1.2), as pzstd's does. */
static size_t skippable_size(const uint8_t *data, size_t len)
{
	struct keel_cursor c;
	size_t size = 0;

	keel_cursor_init(&c, data, len);
	while ((keel_cursor_le32(&c) & SKIPPABLE_MASK) == SKIPPABLE_MAGIC) {
		keel_cursor_skip(&c, keel_cursor_le32(&c));
		if (!keel_cursor_ok(&c))
			break;
		size = len - keel_cursor_left(&c);
	}
	return size;
}

static const struct format *format_find(const uint8_t *data, size_t len)
{
	const size_t skipped = skippable_size(data, len);

	/* First, as in tar(1): the header begins with a name, which can look like any magic number. */
	if (tar_header_is_valid(data, len))
		return &tar;
	for (const struct format *format = formats; format < formats + KEEL_COUNT(formats); format++)
		if (format_matches(format, data + skipped, len - skipped) && (format->filter || !skipped))
			return format;
	return NULL;
}

bool unpack_is_known(const uint8_t *data, size_t len)
{
	return format_find(data, len) != NULL;
}

bool unpack_begins_skippable(const uint8_t *data, size_t len)
{
	struct keel_cursor c;

	keel_cursor_init(&c, data, len);
	return (keel_cursor_le32(&c) & SKIPPABLE_MASK) == SKIPPABLE_MAGIC;
}

/* The first cause is kept: a failure of the stream also fails the parser. */
static int unpack_fail(struct unpack *u, const char *cause)
{
	if (!u->why->len)
		keel_buffer_puts(u->why, cause);
	return -EBADMSG;
}

static int reader_fail(struct unpack *u, struct archive *reader)
{
	if (!u->why->len)
		keel_buffer_printf(u->why, "cannot unpack it: %s", archive_error_string(reader) ?: "damaged data");
	return -EBADMSG;
}

static int budget_charge(struct unpack *u)
{
	const uint64_t used = u->streamed > u->extracted ? u->streamed : u->extracted;

	if (used - u->charged > *u->budget)
		return unpack_fail(u, UNPACK_TOO_LARGE);
	*u->budget -= used - u->charged;
	u->charged = used;
	return 0;
}

/* Fills the block, which is left empty at the end of the stream. */
static int stream_read(struct unpack *u)
{
	la_ssize_t len = 0;
	size_t end;

	if (archive_format(u->stream) != ARCHIVE_FORMAT_EMPTY)
		len = archive_read_data(u->stream, u->block, sizeof(u->block));
	if (len < 0)
		return reader_fail(u, u->stream);
	u->pending = end = (size_t)len;
	while (end && !u->block[end - 1])
		end--;
	if (end)
		u->zeros_at = u->streamed + end;
	u->streamed += u->pending;
	return budget_charge(u);
}

static int stream_open(struct unpack *u, int filter, const uint8_t *data, size_t len)
{
	struct archive_entry *entry;

	archive_read_support_format_raw(u->stream);
	archive_read_support_format_empty(u->stream);
	/* A warning would mean that libarchive runs a program to decompress. */
	if (archive_read_append_filter(u->stream, filter))
		return reader_fail(u, u->stream);
	/* A stream that fails before its first byte opens like an empty one, but leaves a message. */
	if (archive_read_open_memory(u->stream, data, len) || archive_error_string(u->stream))
		return reader_fail(u, u->stream);
	if (archive_read_next_header(u->stream, &entry) < ARCHIVE_OK)
		return reader_fail(u, u->stream);
	return stream_read(u);
}

/* tar --ignore-zeros would read on. Old versions of Ant leave stale bytes in the rest of the last record. */
static int stream_finish(struct unpack *u)
{
	const uint64_t parsed = (uint64_t)archive_filter_bytes(u->parser, 0);
	const uint64_t end = (parsed + TAR_RECORD_SIZE - 1) / TAR_RECORD_SIZE * TAR_RECORD_SIZE;
	int ret;

	do
		ret = stream_read(u);
	while (!ret && u->pending);
	if (!ret && u->zeros_at > end)
		return unpack_fail(u, "data follows the end of the archive");
	return ret;
}

static la_ssize_t parser_feed(struct archive *parser, void *arg, const void **block)
{
	struct unpack *u = arg;
	size_t len;

	if (!u->pending && stream_read(u))
		return ARCHIVE_FATAL;
	len = u->pending;
	u->pending = 0;
	*block = u->block;
	return (la_ssize_t)len;
}

static int parser_open(struct unpack *u, const struct format *format, const uint8_t *data, size_t len)
{
	const size_t skipped = format->filter ? skippable_size(data, len) : 0;
	int ret;

	if (format->seeks) {
		format->support(u->parser);
		return archive_read_open_memory(u->parser, data, len) ? reader_fail(u, u->parser) : 0;
	}
	ret = stream_open(u, format->filter, data + skipped, len - skipped);
	if (ret)
		return ret;
	/* Any other content is a single member, which the visitor may unpack in turn. */
	format = format_find(u->block, u->pending);
	if (format && format->support && !format->seeks)
		format->support(u->parser);
	else if (u->pending)
		archive_read_support_format_raw(u->parser);
	else
		archive_read_support_format_empty(u->parser);
	return archive_read_open(u->parser, u, NULL, parser_feed, NULL) ? reader_fail(u, u->parser) : 0;
}

static int member_read(struct unpack *u, struct unpack_member *member)
{
	struct keel_buffer *content = &u->content;
	la_ssize_t len;

	keel_buffer_clear(content);
	do {
		if (content->len > UNPACK_MEMBER_MAX) {
			memcpy(content->data + UNPACK_END_SIZE, content->data + content->len - UNPACK_END_SIZE,
			       UNPACK_END_SIZE);
			content->len = 2 * UNPACK_END_SIZE;
			member->abridged = true;
		}
		if (keel_buffer_reserve(content, BLOCK_SIZE))
			return -ENOMEM;
		len = archive_read_data(u->parser, content->data + content->len, BLOCK_SIZE);
		if (len < 0)
			return reader_fail(u, u->parser);
		content->len += (size_t)len;
		u->extracted += (size_t)len;
		if (budget_charge(u))
			return -EBADMSG;
	} while (len);
	member->data = content->data;
	member->size = content->len;
	return 0;
}

static int members_visit(struct unpack *u, unpack_visitor *visit, void *arg)
{
	for (;;) {
		struct unpack_member member = { 0 };
		struct archive_entry *entry;
		int ret = archive_read_next_header(u->parser, &entry);

		if (ret == ARCHIVE_EOF)
			return 0;
		/* A name that is not ASCII causes a warning. */
		if (ret != ARCHIVE_OK && ret != ARCHIVE_WARN)
			return reader_fail(u, u->parser);
		member.name = archive_entry_pathname(entry) ?: "?";
		member.name_len = strlen(member.name);
		ret = member_read(u, &member);
		if (!ret)
			ret = visit(arg, &member);
		if (ret)
			return ret;
	}
}

static int unpack_run(struct unpack *u, const uint8_t *data, size_t len, unpack_visitor *visit, void *arg)
{
	const struct format *format = format_find(data, len);
	int ret;

	assert(format);
	if (format->refusal)
		return unpack_fail(u, format->refusal);
	ret = parser_open(u, format, data, len);
	if (!ret)
		ret = members_visit(u, visit, arg);
	if (!ret && !format->seeks)
		ret = stream_finish(u);
	/* A parser can take a failure of the stream for its end. */
	if (!ret && u->why->len)
		return -EBADMSG;
	return ret;
}

int unpack_walk(const uint8_t *data, size_t len, uint64_t *budget, unpack_visitor *visit, void *arg,
		struct keel_buffer *why)
{
	KEEL_AUTO_FREE struct unpack *u = calloc(1, sizeof(*u));
	int ret = -ENOMEM;

	assert(!why->len);
	if (!u)
		return -ENOMEM;
	u->stream = archive_read_new();
	u->parser = archive_read_new();
	u->budget = budget;
	u->why = why;
	if (u->stream && u->parser)
		ret = unpack_run(u, data, len, visit, arg);
	archive_read_free(u->parser);
	archive_read_free(u->stream);
	keel_buffer_free(&u->content);
	return ret;
}
