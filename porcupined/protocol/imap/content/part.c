// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/content/part.h"

#include <errno.h>

#include "porcupined/message/charset.h"
#include "porcupined/message/parameter.h"
#include "porcupined/message/preview.h"

#define DECODE_STEP 16384
/* Bytes of a part that a preview considers. HTML may begin with long style sheets. */
#define PREVIEW_PLAIN_MAX (16u << 10)
#define PREVIEW_HTML_MAX (256u << 10)

static void token_copy(char to[IMAP_PART_TOKEN_MAX], struct message_text token)
{
	const size_t len = token.len < IMAP_PART_TOKEN_MAX ? token.len : IMAP_PART_TOKEN_MAX - 1;

	if (len)
		memcpy(to, token.at, len);
	to[len] = '\0';
}

static void type_read(struct imap_part_type *type, const struct message_value *value)
{
	if (value->subtype.at) {
		type->text = message_text_is(value->type, "text");
		type->plain = type->text && message_text_is(value->subtype, "plain");
		type->html = type->text && message_text_is(value->subtype, "html");
		type->message = message_text_is(value->type, "message");
	}
	for (unsigned i = 0; i < value->count; i++)
		if (message_text_is(value->parameter[i].name, "charset"))
			token_copy(type->charset, value->parameter[i].value);
}

void imap_part_describe(const struct message_structure *structure, uint32_t part, struct imap_part_type *type)
{
	const struct message_text text = message_structure_header(structure, part);
	struct message_value value;
	struct message_field field;
	struct keel_cursor header;
	bool typed = false;

	*type = (struct imap_part_type){ .text = true, .plain = true };
	keel_cursor_init(&header, text.at, text.len);
	while (message_field_next(&header, &field)) {
		if (!field.name.len || (*field.name.at | 0x20) != 'c')
			continue;
		if (!typed && message_text_is(field.name, "Content-Type")) {
			message_value_read(&value, field.value);
			type_read(type, &value);
			typed = true;
		} else if (!*type->encoding && message_text_is(field.name, "Content-Transfer-Encoding")) {
			message_value_read(&value, field.value);
			token_copy(type->encoding, value.type);
		} else if (message_text_is(field.name, "Content-Disposition")) {
			message_value_read(&value, field.value);
			type->attachment = message_text_is(value.type, "attachment");
		}
	}
}

int imap_part_open(struct imap_part_reader *r, struct imap_content *content, uint64_t from, uint64_t to,
		   const char *encoding)
{
	keel_buffer_clear(&r->decoded);
	*r = (struct imap_part_reader){
		.content = content, .decoded = r->decoded, .start = from, .at = from, .end = to
	};
	message_transfer_init(&r->transfer, encoding);
	r->is_open = r->transfer.known;
	return r->transfer.known ? imap_content_seek(content, from, to) : -EILSEQ;
}

bool imap_part_reaches(const struct imap_part_reader *r, uint64_t from, uint64_t to, uint64_t position)
{
	if (!r->is_open || r->start != from || r->end != to)
		return false;
	/* Another attribute may have moved the message's reader, or failed to open it. */
	return r->content->reading && r->content->at == r->at && r->position <= position;
}

static int part_decode(struct imap_part_reader *r)
{
	const uint64_t left = r->end - r->content->at;
	const uint8_t *data;
	ssize_t n;

	keel_buffer_clear(&r->decoded);
	r->taken = 0;
	if (!left) {
		r->ended = true;
		return message_transfer_end(&r->transfer, &r->decoded);
	}
	n = imap_content_next(r->content, left < DECODE_STEP ? left : DECODE_STEP, &data);
	if (n <= 0)
		return n ? (int)n : -EBADMSG;
	r->at = r->content->at;
	return message_transfer_feed(&r->transfer, data, (size_t)n, &r->decoded);
}

ssize_t imap_part_next(struct imap_part_reader *r, uint64_t max, const uint8_t **data)
{
	size_t n;

	while (r->taken == r->decoded.len) {
		int ret;

		if (r->ended)
			return 0;
		ret = part_decode(r);
		if (ret < 0)
			return ret;
	}
	n = r->decoded.len - r->taken < max ? r->decoded.len - r->taken : (size_t)max;
	*data = r->decoded.data + r->taken;
	r->taken += n;
	r->position += n;
	return (ssize_t)n;
}

int64_t imap_part_skip(struct imap_part_reader *r, uint64_t max, bool *nul)
{
	uint64_t count = 0;

	while (count < max) {
		const uint8_t *data;
		const ssize_t n = imap_part_next(r, max - count, &data);

		if (n < 0)
			return n;
		if (!n)
			break;
		if (nul && memchr(data, '\0', (size_t)n))
			*nul = true;
		count += (uint64_t)n;
	}
	return (int64_t)count;
}

void imap_part_close(struct imap_part_reader *r)
{
	keel_buffer_free(&r->decoded);
}

/* Appends the beginning of a text part as UTF-8. */
static int text_read(struct imap_content *content, const struct message_part *part, const struct imap_part_type *type,
		     struct keel_buffer *text)
{
	const uint64_t max = type->html ? PREVIEW_HTML_MAX : PREVIEW_PLAIN_MAX;
	const uint64_t end = part->end - part->body > max ? part->body + max : part->end;
	struct imap_part_reader reader = { 0 };
	struct message_charset charset;
	int ret = message_charset_init(&charset, type->charset);

	if (ret)
		return ret;
	ret = imap_part_open(&reader, content, part->body, end, type->encoding);
	while (!ret) {
		const uint8_t *data;
		const ssize_t n = imap_part_next(&reader, max, &data);

		if (n <= 0) {
			ret = (int)n;
			break;
		}
		ret = message_charset_feed(&charset, data, (size_t)n, text);
	}
	imap_part_close(&reader);
	message_charset_free(&charset);
	return ret == -EILSEQ ? 0 : ret;
}

int imap_part_preview(struct imap_content *content, struct keel_buffer *out)
{
	const size_t before = out->len;
	struct keel_buffer text = { 0 };
	uint64_t skip_to = 0; /* the end of the last attachment */
	int ret = imap_content_structure(content);

	for (uint32_t i = 0; !ret && out->len == before && i < message_structure_count(&content->structure); i++) {
		const struct message_part *part = message_structure_part(&content->structure, i);
		struct imap_part_type type;

		if (part->header < skip_to)
			continue;
		imap_part_describe(&content->structure, i, &type);
		if (type.attachment)
			skip_to = part->end;
		if (type.attachment || part->kind != MESSAGE_PART_LEAF || !(type.plain || type.html))
			continue;
		keel_buffer_clear(&text);
		ret = text_read(content, part, &type, &text);
		if (!ret)
			ret = message_preview_append(out, (struct message_text){ text.data, text.len }, type.html);
	}
	keel_buffer_free(&text);
	return ret;
}
