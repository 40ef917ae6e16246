// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * stream.c decompresses and libarchive parses, so that every byte between them is counted. libarchive's own filters stack
 * without a bound on their work and withhold the output before damage. Left to itself, it takes zeros for a tar archive.
 */
#include "jvm-broker/broker/unpack.h"

#include <archive.h>
#include <archive_entry.h>
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "jvm-broker/broker/stream.h"

#define TAR_RECORD_SIZE 10240

struct unpack {
	struct archive *parser;
	struct stream stream;
	int failure; /* the result that belongs to why */
	bool pads;   /* a stream that ends early continues with zeros */
	bool padded; /* the parser has got some */
	uint64_t *budget;
	uint64_t streamed, extracted; /* bytes; a sparse member is larger than its part of the stream */
	uint64_t charged;             /* the greater of the two */
	uint64_t zeros_at;            /* only zeros have been streamed since this offset */
	size_t pending;               /* bytes of the block that the parser has not got yet */
	struct keel_buffer content, *why;
	uint8_t block[UNPACK_BLOCK_SIZE];
};

/* The first cause is kept: a failure of the stream also fails the parser. */
static int unpack_fail(struct unpack *u, int result, const char *cause)
{
	if (!u->failure) {
		u->failure = result;
		keel_buffer_puts(u->why, cause);
	}
	return u->failure;
}

static int parser_fail(struct unpack *u)
{
	char cause[256];

	if (archive_errno(u->parser) == ENOMEM)
		return unpack_fail(u, -ENOMEM, UNPACK_NO_MEMORY);
	snprintf(cause, sizeof(cause), "cannot unpack it: %s", archive_error_string(u->parser) ?: "damaged data");
	return unpack_fail(u, UNPACK_UNREADABLE, cause);
}

static int budget_charge(struct unpack *u)
{
	const uint64_t used = u->streamed > u->extracted ? u->streamed : u->extracted;

	if (used - u->charged > *u->budget)
		return unpack_fail(u, -EBADMSG, UNPACK_TOO_LARGE);
	*u->budget -= used - u->charged;
	u->charged = used;
	return 0;
}

static bool input_is_damaged(const struct unpack *u)
{
	return u->stream.state == STREAM_TRUNCATED || u->stream.state == STREAM_DAMAGED;
}

static int input_check_damage(struct unpack *u)
{
	const struct format *format = u->stream.format;

	if (u->stream.state == STREAM_DAMAGED)
		return unpack_fail(u, UNPACK_UNREADABLE, "cannot unpack it: damaged data");
	if (u->stream.state != STREAM_TRUNCATED)
		return 0;
	if (format->coding == CODING_LIBRARY && format->decoder == DECODER_GZIP)
		return 0;
	return unpack_fail(u, UNPACK_UNREADABLE, "cannot unpack it: truncated data");
}

/* Damage only ends the stream here, so that the content before it is visited. */
static int input_check(struct unpack *u)
{
	switch (u->stream.state) {
	case STREAM_UNSUPPORTED:
		return unpack_fail(u, UNPACK_UNREADABLE,
				   "cannot unpack it: it needs an unknown filter or too large a window");
	case STREAM_LZIP_MARKER:
		return unpack_fail(u, UNPACK_UNREADABLE,
				   "cannot unpack it: lzip data has a sync flush marker or a damaged trailer");
	case STREAM_MEMORY:
		return unpack_fail(u, -ENOMEM, UNPACK_NO_MEMORY);
	default:
		return 0;
	}
}

/* Fills the block, which is left empty at the end of the stream. */
static int block_read(struct unpack *u)
{
	size_t end = stream_read(&u->stream, u->block, sizeof(u->block));
	const int ret = input_check(u);

	if (ret)
		return ret;
	u->pending = end;
	while (end && !u->block[end - 1])
		end--;
	if (end)
		u->zeros_at = u->streamed + end;
	u->streamed += u->pending;
	return budget_charge(u);
}

/* tar --ignore-zeros would read on. Old versions of Ant leave stale bytes in the rest of the last record. */
static int input_finish(struct unpack *u)
{
	const uint64_t parsed = (uint64_t)archive_filter_bytes(u->parser, 0);
	const uint64_t end = (parsed + TAR_RECORD_SIZE - 1) / TAR_RECORD_SIZE * TAR_RECORD_SIZE;
	int ret;

	do
		ret = block_read(u);
	while (!ret && u->pending);
	if (!ret && u->zeros_at > end)
		return unpack_fail(u, -EBADMSG, "data follows the end of the archive");
	return ret;
}

static la_ssize_t parser_feed(struct archive *parser, void *arg, const void **block)
{
	struct unpack *u = arg;
	size_t len;

	if (!u->pending && block_read(u))
		return ARCHIVE_FATAL;
	/* tar extracts the part of a member that precedes the cut, which libarchive would drop. */
	if (!u->pending && u->pads && input_is_damaged(u)) {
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
	int ret;

	if (format->seeks) {
		format->support(u->parser);
		if (archive_read_open_memory(u->parser, data, len))
			return parser_fail(u);
		return 0;
	}
	stream_init(&u->stream, format, data, len);
	ret = block_read(u);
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
	return archive_read_open(u->parser, u, NULL, parser_feed, NULL) ? parser_fail(u) : 0;
}

/* Appends to the content until the member ends or the content is too large. */
static int part_read(struct unpack *u, struct unpack_member *member)
{
	struct keel_buffer *content = &u->content;
	la_ssize_t len;

	do {
		if (keel_buffer_reserve(content, UNPACK_BLOCK_SIZE))
			return -ENOMEM;
		len = archive_read_data(u->parser, content->data + content->len, UNPACK_BLOCK_SIZE);
		if (len < 0)
			return parser_fail(u);
		content->len += (size_t)len;
		u->extracted += (size_t)len;
		if (budget_charge(u))
			return -EBADMSG;
		member->continues = content->len > UNPACK_MEMBER_MAX;
	} while (len && !member->continues);
	member->data = content->data;
	member->size = content->len;
	return 0;
}

static int parts_visit(struct unpack *u, struct unpack_member *member, unpack_visitor *visit, void *arg)
{
	keel_buffer_clear(&u->content);
	for (;; member->offset += UNPACK_PART_STEP) {
		int ret = part_read(u, member);

		/* The parser can take a failure of the stream for the end, and the visitor may start another walk. */
		if (!ret && u->failure)
			return u->failure;
		if (!ret)
			ret = visit(arg, member);
		if (ret || !member->continues)
			return ret;
		keel_buffer_drop(&u->content, UNPACK_PART_STEP);
	}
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
			return parser_fail(u);
		member.name = archive_entry_pathname(entry) ?: "?";
		member.name_len = strlen(member.name);
		ret = parts_visit(u, &member, visit, arg);
		if (ret)
			return ret;
	}
}

static int unpack_run(struct unpack *u, const struct format *format, const uint8_t *data, size_t len,
		      unpack_visitor *visit, void *arg)
{
	int ret;

	if (format->refusal)
		return unpack_fail(u, format->is_code ? -EBADMSG : UNPACK_UNREADABLE, format->refusal);
	ret = parser_open(u, format, data, len);
	if (!ret)
		ret = members_visit(u, visit, arg);
	if (!ret && !format->seeks)
		ret = input_finish(u);
	/* A parser can take a failure of the stream for its end. */
	return ret ? ret : u->failure;
}

static struct unpack_extent extent_take(struct unpack *u, size_t len)
{
	const struct unpack_extent extent = { len - keel_cursor_left(&u->stream.in), input_is_damaged(u),
					      u->stream.gaps };

	u->stream.gaps = (struct keel_buffer){ 0 };
	return extent;
}

static void unpack_free(struct unpack *u)
{
	archive_read_free(u->parser);
	stream_exit(&u->stream);
	keel_buffer_free(&u->content);
	free(u);
}

static struct unpack *unpack_alloc(uint64_t *budget, struct keel_buffer *why)
{
	struct unpack *u = calloc(1, sizeof(*u));

	assert(!why->len);
	if (!u)
		return NULL;
	u->parser = archive_read_new();
	u->budget = budget;
	u->why = why;
	if (u->parser)
		return u;
	unpack_free(u);
	return NULL;
}

int unpack_walk(const uint8_t *data, size_t len, struct unpack_extent *extent, uint64_t *budget, unpack_visitor *visit,
		void *arg, struct keel_buffer *why)
{
	const struct format *format = format_find(data, len);
	struct unpack *u = unpack_alloc(budget, why);
	int ret;

	assert(format);
	*extent = (struct unpack_extent){ 0 };
	if (!u)
		return -ENOMEM;
	ret = unpack_run(u, format, data, len, visit, arg);
	if (!ret)
		ret = input_check_damage(u);
	*extent = extent_take(u, len);
	unpack_free(u);
	return ret;
}

int unpack_salvage(const uint8_t *data, size_t len, struct unpack_extent *extent, uint64_t *budget,
		   unpack_visitor *visit, void *arg, struct keel_buffer *why)
{
	const struct format *format = format_find_magic(data, len);
	struct unpack *u;
	int ret;

	*extent = (struct unpack_extent){ .is_damaged = true };
	if (!format || format->coding == CODING_NONE)
		return 0;
	u = unpack_alloc(budget, why);
	if (!u)
		return -ENOMEM;
	ret = unpack_run(u, format, data, len, visit, arg);
	*extent = extent_take(u, len);
	unpack_free(u);
	return ret;
}
