// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * One reader decompresses and another parses, so that every byte between them is counted. The format selects both: left
 * to itself, libarchive stacks decompressors without a bound on their work, and takes leading zeros for a tar archive.
 */
#include "jvm-broker/broker/unpack.h"

#include <archive.h>
#include <archive_entry.h>
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "jvm-broker/broker/format.h"
#include "jvm-broker/broker/gzip.h"

#define BLOCK_SIZE (64 << 10)
#define TAR_RECORD_SIZE 10240

struct unpack {
	struct archive *stream, *parser;
	struct gzip gzip; /* in place of the stream, if it has data */
	bool pads;        /* a truncated stream continues with zeros */
	bool padded;      /* the parser has got some */
	bool spent;       /* the budget has run out */
	uint64_t *budget;
	uint64_t streamed, extracted; /* bytes; a sparse member is larger than its part of the stream */
	uint64_t charged;             /* the greater of the two */
	uint64_t zeros_at;            /* only zeros have been streamed since this offset */
	size_t pending;               /* bytes of the block that the parser has not got yet */
	struct keel_buffer content, *why;
	uint8_t block[BLOCK_SIZE];
};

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

	u->spent = used - u->charged > *u->budget;
	if (u->spent)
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

	if (u->gzip.data)
		len = gzip_read(&u->gzip, u->block, sizeof(u->block));
	else if (archive_format(u->stream) != ARCHIVE_FORMAT_EMPTY)
		len = archive_read_data(u->stream, u->block, sizeof(u->block));
	if (len < 0 && u->gzip.data)
		return len == -ENOMEM ? -ENOMEM : unpack_fail(u, "cannot unpack it: damaged gzip data");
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

	if (filter == ARCHIVE_FILTER_GZIP)
		return gzip_init(&u->gzip, data, len) ? -ENOMEM : stream_read(u);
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

/* The input that the stream has consumed */
static size_t stream_used(const struct unpack *u)
{
	const la_int64_t used = u->gzip.data ? (la_int64_t)u->gzip.used : archive_filter_bytes(u->stream, -1);

	return used > 0 ? (size_t)used : 0;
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
	/* tar extracts the part of a member that precedes the cut, which libarchive would drop. */
	if (!u->pending && u->pads && u->gzip.truncated) {
		u->pending = sizeof(u->block);
		memset(u->block, 0, u->pending);
		u->padded = true;
	}
	len = u->pending;
	u->pending = 0;
	*block = u->block;
	return (la_ssize_t)len;
}

static int parser_open(struct unpack *u, const struct format *format, const uint8_t *data, size_t len)
{
	const size_t skipped = format->filter ? format_skippable_size(data, len) : 0;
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
	u->pads = format && format->support == archive_read_support_format_tar;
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
		/* The cut is in a header, and no content follows it. */
		if (u->padded)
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

static int unpack_run(struct unpack *u, const uint8_t *data, size_t len, size_t *used, unpack_visitor *visit, void *arg)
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
	*used = format->filter ? format_skippable_size(data, len) + stream_used(u) : len;
	/* A parser can take a failure of the stream for its end. */
	if (!ret && u->why->len)
		return -EBADMSG;
	return ret;
}

static void unpack_free(struct unpack *u)
{
	archive_read_free(u->parser);
	archive_read_free(u->stream);
	gzip_exit(&u->gzip);
	keel_buffer_free(&u->content);
	free(u);
}

static struct unpack *unpack_alloc(uint64_t *budget, struct keel_buffer *why)
{
	struct unpack *u = calloc(1, sizeof(*u));

	assert(!why->len);
	if (!u)
		return NULL;
	u->stream = archive_read_new();
	u->parser = archive_read_new();
	u->budget = budget;
	u->why = why;
	if (u->stream && u->parser)
		return u;
	unpack_free(u);
	return NULL;
}

int unpack_walk(const uint8_t *data, size_t len, size_t *used, uint64_t *budget, unpack_visitor *visit, void *arg,
		struct keel_buffer *why)
{
	struct unpack *u = unpack_alloc(budget, why);
	int ret;

	if (!u)
		return -ENOMEM;
	ret = unpack_run(u, data, len, used, visit, arg);
	unpack_free(u);
	return ret;
}

/* Sets the extent's size to the input before any damage, which is only an estimate if there is some. */
static int stream_drain(const uint8_t *data, size_t len, uint64_t *budget, struct unpack_extent *extent,
			struct keel_buffer *why)
{
	const struct format *format = format_find(data, len);
	struct unpack *u;
	int ret;

	*extent = (struct unpack_extent){ 0 };
	if (!format || !format->filter)
		return 0;
	u = unpack_alloc(budget, why);
	if (!u)
		return -ENOMEM;
	ret = stream_open(u, format->filter, data, len);
	while (!ret && u->pending)
		ret = stream_read(u);
	extent->examined = stream_used(u);
	extent->is_damaged = ret == -EBADMSG && !u->spent;
	/* After zstd's magic number, a few chance bytes can describe a long run. */
	extent->is_genuine = u->streamed && format->filter != ARCHIVE_FILTER_ZSTD;
	/* zlib consumes the byte that it rejects. */
	if (u->streamed || ret)
		extent->size = extent->examined - (ret && u->gzip.data);
	unpack_free(u);
	if (!extent->is_damaged)
		return ret;
	keel_buffer_clear(why);
	return 0;
}

int unpack_measure(const uint8_t *data, size_t len, uint64_t *budget, struct unpack_extent *extent,
		   struct keel_buffer *why)
{
	struct unpack_extent before;
	int ret = stream_drain(data, len, budget, extent, why);

	if (ret || !extent->is_damaged)
		return ret;
	ret = stream_drain(data, extent->size, budget, &before, why);
	/* Other readers deliver what precedes the damage, so a genuine stream stays a member, and fails its walk. */
	if (!before.is_damaged)
		extent->size = before.size;
	else if (!before.is_genuine)
		extent->size = 0;
	return ret;
}
