// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/frame/pack.h"

#include <errno.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/frame/lines.h"
#include "porcupined/store/frame/zstd.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

#define RUN_MIN 2048u /* bytes of base64 that save more than two further frames cost */
/* Every read needs the table, so a sender must not be able to make it large. Beyond this budget, base64 stays text. */
#define BUDGET_FIRST 256u
#define BUDGET_BYTES_PER_FRAME (32u << 10)
#define SAVING_MIN 64 /* zstd must save one byte in so many to be worth its time in each read */

void frame_packer_init(struct frame_packer *packer, uint64_t size)
{
	static const uint8_t head[FRAME_TABLE_HEAD];

	*packer = (struct frame_packer){ .size = size };
	keel_buffer_append(&packer->table, head, sizeof(head));
}

void frame_packer_exit(struct frame_packer *packer)
{
	keel_buffer_free(&packer->table);
	keel_buffer_free(&packer->decoded);
}

size_t frame_packer_window(const struct frame_packer *packer)
{
	const uint64_t left = packer->size - packer->offset;

	return left < FRAME_SIZE_MAX ? left : FRAME_SIZE_MAX;
}

static size_t packer_count(const struct frame_packer *packer)
{
	return (packer->table.len - FRAME_TABLE_HEAD) / FRAME_TABLE_ROW;
}

static uint64_t frames_budget(uint64_t offset)
{
	return BUDGET_FIRST + offset / BUDGET_BYTES_PER_FRAME;
}

/* A run begins within the budget. Text that follows it either ends within the budget again, or ends the message. */
size_t frame_table_bound(uint64_t size)
{
	return FRAME_TABLE_HEAD + (frames_budget(size) + 1) * FRAME_TABLE_ROW;
}

/* Returns the length with the line feed, or 0 if there is none. */
static size_t line_length(const uint8_t *text, size_t n)
{
	const uint8_t *end = memchr(text, '\n', n);

	return end ? (size_t)(end + 1 - text) : 0;
}

/* Returns the length with the blank line, or 0 if there is none. */
static size_t header_length(const uint8_t *text, size_t n)
{
	for (size_t at = 0, len; (len = line_length(text + at, n - at)); at += len)
		if (len == 1 || (len == 2 && text[at] == '\r'))
			return at + len;
	return 0;
}

/* Decodes the lines of base64 that are as long as the first, and returns how many bytes of the text they are. */
static size_t run_decode(struct frame_packer *packer, const uint8_t *text, size_t n, size_t first_line)
{
	if (first_line < 2 || !lines_width_is_valid(first_line - 2))
		return 0;
	return first_line * lines_decode(text, n, first_line - 2, packer->decoded.data);
}

/* Text ends before the next run, or with the window's last whole line, since a run may begin after that. */
static size_t text_length(struct frame_packer *packer, const uint8_t *window, size_t n)
{
	size_t at = line_length(window, n), len;

	while ((len = line_length(window + at, n - at))) {
		const size_t probe = n - at < RUN_MIN + len ? n - at : RUN_MIN + len;
		const size_t run = run_decode(packer, window + at, probe, len);

		if (run >= RUN_MIN && packer_count(packer) + 1 < frames_budget(packer->offset + at))
			return at;
		at += run ? run : len;
	}
	if (packer->offset + n == packer->size || n - at > FRAME_WIDTH_MAX + 2)
		return n;
	return at;
}

/* Chooses the kind, width and size of the next frame. The content of base64 is then in packer->decoded. */
static struct frame frame_choose(struct frame_packer *packer, const uint8_t *window, size_t n)
{
	if (!packer->offset && packer->size > FRAME_HEADER_APART) {
		const size_t header = header_length(window, n);

		if (header)
			return (struct frame){ .kind = FRAME_TEXT, .size = (uint32_t)header };
	}
	if (!packer->in_line && packer_count(packer) < frames_budget(packer->offset)) {
		const size_t line = line_length(window, n), run = run_decode(packer, window, n, line);

		if (run >= RUN_MIN)
			return (struct frame){ .kind = FRAME_BASE64,
					       .width = (uint16_t)(line - 2),
					       .size = (uint32_t)run };
	}
	return (struct frame){ .kind = FRAME_TEXT, .size = (uint32_t)text_length(packer, window, n) };
}

/* Appends the content, compressed if that is worthwhile, and completes the frame. */
static int frame_store(struct frame *frame, const uint8_t *content, size_t n, struct keel_buffer *out)
{
	const int ret = keel_buffer_reserve(out, n);
	uint8_t *stored;
	ssize_t len;

	if (ret)
		return ret;
	stored = out->data + out->len;
	len = frame_zstd_compress(stored, n - n / SAVING_MIN - 1, content, n);
	if (len < 0)
		return (int)len;
	if (len)
		frame->flags |= FRAME_ZSTD;
	else
		memcpy(stored, content, n);
	frame->stored = (uint32_t)(len ? (size_t)len : n);
	frame->crc = crc32c(0, stored, frame->stored);
	out->len += frame->stored;
	return 0;
}

static int row_append(struct keel_buffer *table, const struct frame *frame)
{
	keel_buffer_putc(table, frame->kind);
	keel_buffer_putc(table, frame->flags);
	keel_buffer_le16(table, frame->width);
	keel_buffer_le32(table, frame->size);
	keel_buffer_le32(table, frame->stored);
	return keel_buffer_le32(table, frame->crc);
}

int frame_packer_step(struct frame_packer *packer, const uint8_t *window, struct keel_buffer *out)
{
	const size_t n = frame_packer_window(packer);
	struct frame frame;
	int ret;

	keel_assert(n);
	if (packer->table.failed || keel_buffer_reserve(&packer->decoded, n))
		return -ENOMEM;
	if (packer_count(packer) == FRAME_COUNT_MAX)
		return -EFBIG;
	frame = frame_choose(packer, window, n);
	keel_assert(frame.size && frame.size <= n);
	if (frame.kind == FRAME_BASE64)
		ret = frame_store(&frame, packer->decoded.data,
				  lines_decoded_length(frame_base64_lines(&frame), frame.width), out);
	else
		ret = frame_store(&frame, window, frame.size, out);
	if (ret)
		return ret;
	packer->offset += frame.size;
	packer->in_line = window[frame.size - 1] != '\n';
	return row_append(&packer->table, &frame);
}

int frame_packer_finish(struct frame_packer *packer)
{
	struct keel_buffer *table = &packer->table;
	uint16_t fields[2];
	uint32_t crc;

	keel_assert(packer->offset == packer->size);
	if (table->failed)
		return table->failed;
	keel_assert(table->len <= frame_table_bound(packer->size));
	fields[0] = htole16(FRAME_VERSION);
	fields[1] = htole16((uint16_t)packer_count(packer));
	memcpy(table->data + sizeof(crc), fields, sizeof(fields));
	crc = htole32(crc32c(0, table->data + sizeof(crc), table->len - sizeof(crc)));
	memcpy(table->data, &crc, sizeof(crc));
	return 0;
}

int frame_pack_all(const uint8_t *data, size_t n, struct keel_buffer *out)
{
	KEEL_CLEANUP(frame_packer_exit) struct frame_packer packer;
	const size_t start = out->len;
	int ret = 0;

	frame_packer_init(&packer, n);
	while (!ret && frame_packer_window(&packer))
		ret = frame_packer_step(&packer, data + packer.offset, out);
	if (!ret)
		ret = frame_packer_finish(&packer);
	if (!ret)
		ret = keel_buffer_reserve(out, packer.table.len);
	if (ret)
		return ret;
	memmove(out->data + start + packer.table.len, out->data + start, out->len - start);
	memcpy(out->data + start, packer.table.data, packer.table.len);
	out->len += packer.table.len;
	return 0;
}
