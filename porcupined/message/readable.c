// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/readable.h"

#include <stdio.h>

#include "porcupined/message/charset.h"
#include "porcupined/message/parameter.h"
#include "porcupined/message/preview.h"
#include "porcupined/message/structure.h"
#include "porcupined/message/transfer.h"

#define NAME_SIZE 64

struct content {
	struct message_text type, subtype;
	char charset[NAME_SIZE], encoding[NAME_SIZE];
};

static void name_copy(char out[NAME_SIZE], struct message_text text)
{
	snprintf(out, NAME_SIZE, "%.*s", (int)text.len, text.at ? (const char *)text.at : "");
}

static void content_read(struct content *content, struct message_text header)
{
	struct message_field field;
	struct message_value value;
	struct keel_cursor cursor;

	keel_cursor_init(&cursor, header.at, header.len);
	while (message_field_next(&cursor, &field)) {
		if (!*content->encoding && message_text_is(field.name, "Content-Transfer-Encoding")) {
			message_value_read(&value, field.value);
			name_copy(content->encoding, value.type);
		}
		if (content->subtype.at || !message_text_is(field.name, "Content-Type"))
			continue;
		message_value_read(&value, field.value);
		content->type = value.type;
		content->subtype = value.subtype;
		for (unsigned i = 0; i < value.count; i++)
			if (message_text_is(value.parameter[i].name, "charset"))
				name_copy(content->charset, value.parameter[i].value);
	}
}

static int content_decode(const struct content *content, struct message_text body, struct keel_buffer *text)
{
	struct keel_buffer bytes = { 0 };
	struct message_transfer transfer;
	struct message_charset charset;
	int ret = message_charset_init(&charset, content->charset);

	if (ret)
		return ret;
	message_transfer_init(&transfer, content->encoding);
	ret = message_transfer_feed(&transfer, body.at, body.len, &bytes);
	if (!ret)
		ret = message_transfer_end(&transfer, &bytes);
	if (!ret && bytes.len)
		ret = message_charset_feed(&charset, bytes.data, bytes.len, text);
	if (!ret)
		ret = message_charset_end(&charset, text);
	message_charset_free(&charset);
	keel_buffer_free(&bytes);
	return ret;
}

static int part_append(struct keel_buffer *out, struct message_text header, struct message_text body)
{
	struct keel_buffer html = { 0 };
	struct content content = { 0 };
	int ret;

	content_read(&content, header);
	if (content.subtype.at && !message_text_is(content.type, "text"))
		return keel_buffer_printf(out, "[attachment: %.*s/%.*s]", (int)content.type.len, content.type.at,
					  (int)content.subtype.len, content.subtype.at);
	if (!content.subtype.at || !message_text_is(content.subtype, "html"))
		return content_decode(&content, body, out);
	keel_buffer_puts(out, "[HTML] ");
	ret = content_decode(&content, body, &html);
	if (!ret && html.len)
		ret = message_html_append(out, (struct message_text){ html.data, html.len });
	keel_buffer_free(&html);
	return ret;
}

int message_readable_append(struct keel_buffer *out, struct message_text message)
{
	const size_t start = out->len;
	struct message_structure structure;
	int ret;

	message_structure_init(&structure);
	ret = message_structure_feed(&structure, message.at, message.len);
	if (!ret)
		ret = message_structure_end(&structure);
	for (uint32_t i = 0; !ret && i < message_structure_count(&structure); i++) {
		const struct message_part *part = message_structure_part(&structure, i);

		if (part->kind != MESSAGE_PART_LEAF)
			continue;
		if (out->len > start)
			keel_buffer_puts(out, "\n\n");
		ret = part_append(out, message_structure_header(&structure, i),
				  (struct message_text){ message.at + part->body, (size_t)(part->end - part->body) });
	}
	message_structure_free(&structure);
	return ret;
}
