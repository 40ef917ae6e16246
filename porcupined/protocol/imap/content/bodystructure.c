// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/parameter.h"
#include "porcupined/protocol/imap/content/bodystructure.h"
#include "porcupined/protocol/imap/content/envelope.h"
#include "porcupined/protocol/imap/string.h"

enum field { TYPE, ID, DESCRIPTION, ENCODING, MD5, DISPOSITION, LANGUAGE, LOCATION, FIELDS };

static const char *const names[FIELDS] = {
	[TYPE] = "type",
	[ID] = "id",
	[DESCRIPTION] = "description",
	[ENCODING] = "transfer-encoding",
	[MD5] = "md5",
	[DISPOSITION] = "disposition",
	[LANGUAGE] = "language",
	[LOCATION] = "location",
};

struct writer {
	struct keel_buffer *out;
	const struct message_structure *structure;
	struct keel_buffer name, text; /* one value at a time */
	bool extended;
	int failed;
};

/* The raw values of the fields "Content-...", the first of each name; at NULL = there is none. */
static void read_fields(struct message_text header, struct message_text *fields)
{
	static const char prefix[] = "content-";
	const size_t n = sizeof(prefix) - 1;
	struct message_field field;
	struct keel_cursor c;

	memset(fields, 0, FIELDS * sizeof(*fields));
	keel_cursor_init(&c, header.at, header.len);
	while (message_field_next(&c, &field)) {
		if (field.name.len <= n || strncasecmp((const char *)field.name.at, prefix, n))
			continue;
		field.name = (struct message_text){ field.name.at + n, field.name.len - n };
		for (unsigned i = 0; i < FIELDS; i++)
			if (!fields[i].at && message_text_is(field.name, names[i]))
				fields[i] = field.value;
	}
}

static void append_text(struct writer *w, struct message_text text)
{
	imap_nstring_append(w->out, text.at, text.len);
}

/* The whole value; NIL if it is missing or empty. */
static void append_value(struct writer *w, struct message_text raw)
{
	keel_buffer_clear(&w->text);
	if (raw.at && message_field_unfold(&w->text, raw))
		w->failed = w->text.failed;
	imap_nstring_append(w->out, w->text.len ? w->text.data : NULL, w->text.len);
}

static void append_parameters(struct writer *w, const struct message_value *value)
{
	unsigned n = 0;

	for (unsigned i = 0; i < value->count; i++) {
		keel_buffer_clear(&w->name);
		keel_buffer_clear(&w->text);
		if (!message_value_parameter(value, i, &w->name, &w->text))
			continue;
		if (w->name.failed || w->text.failed)
			w->failed = w->name.failed ? w->name.failed : w->text.failed;
		keel_buffer_putc(w->out, n++ ? ' ' : '(');
		imap_string_append(w->out, w->name.data, w->name.len);
		keel_buffer_putc(w->out, ' ');
		imap_string_append(w->out, w->text.data, w->text.len);
	}
	keel_buffer_puts(w->out, n ? ")" : "NIL");
}

/* body-fld-dsp, body-fld-lang, body-fld-loc: the end of both extended forms. */
static void append_extension(struct writer *w, const struct message_text *fields)
{
	struct message_value value;
	struct message_token token;
	struct keel_cursor c;
	unsigned n = 0;

	message_value_read(&value, fields[DISPOSITION]);
	keel_buffer_puts(w->out, value.type.at ? " (" : " NIL");
	if (value.type.at) {
		append_text(w, value.type);
		keel_buffer_putc(w->out, ' ');
		append_parameters(w, &value);
		keel_buffer_putc(w->out, ')');
	}
	keel_cursor_init(&c, fields[LANGUAGE].at, fields[LANGUAGE].len);
	keel_buffer_putc(w->out, ' ');
	while (message_token_next(&c, &token)) {
		if (token.kind != MESSAGE_TOKEN_ATOM)
			continue;
		keel_buffer_putc(w->out, n++ ? ' ' : '(');
		append_text(w, token.text);
	}
	keel_buffer_puts(w->out, n ? ") " : "NIL ");
	append_value(w, fields[LOCATION]);
}

/* Type, subtype and parameters of what is no multipart. Returns whether it is text. */
static bool append_type(struct writer *w, struct message_text raw, enum message_part_kind kind)
{
	struct message_value value;
	const char *instead = NULL;

	message_value_read(&value, raw);
	if (kind == MESSAGE_PART_NESTED && !value.subtype.at)
		instead = "\"message\" \"rfc822\" ";
	else if (!value.subtype.at || message_text_is(value.type, "multipart"))
		instead = "\"text\" \"plain\" (\"charset\" \"us-ascii\")"; /* RFC 2045 5.2 */
	else if (kind == MESSAGE_PART_LEAF && message_text_is(value.type, "message") &&
		 (message_text_is(value.subtype, "rfc822") || message_text_is(value.subtype, "global")))
		instead = "\"application\" \"octet-stream\" ";
	if (instead) {
		keel_buffer_puts(w->out, instead);
		if (instead[strlen(instead) - 1] == ' ')
			append_parameters(w, &value);
		return instead[1] == 't';
	}
	append_text(w, value.type);
	keel_buffer_putc(w->out, ' ');
	append_text(w, value.subtype);
	keel_buffer_putc(w->out, ' ');
	append_parameters(w, &value);
	return message_text_is(value.type, "text");
}

static void append_encoding(struct writer *w, struct message_text raw)
{
	struct message_value value;

	message_value_read(&value, raw);
	if (value.type.at)
		append_text(w, value.type);
	else
		keel_buffer_puts(w->out, "\"7bit\"");
}

static void append_part(struct writer *w, uint32_t i);

static void append_single(struct writer *w, const struct message_part *part, const struct message_text *fields)
{
	const bool text = append_type(w, fields[TYPE], part->kind);

	keel_buffer_putc(w->out, ' ');
	append_value(w, fields[ID]);
	keel_buffer_putc(w->out, ' ');
	append_value(w, fields[DESCRIPTION]);
	keel_buffer_putc(w->out, ' ');
	append_encoding(w, fields[ENCODING]);
	keel_buffer_putc(w->out, ' ');
	keel_buffer_decimal(w->out, part->end - part->body);
	if (part->kind == MESSAGE_PART_NESTED) {
		const struct message_text header = message_structure_header(w->structure, part->child);
		int ret;

		keel_buffer_putc(w->out, ' ');
		ret = imap_envelope_append(w->out, header.at, header.len);
		if (ret)
			w->failed = ret;
		keel_buffer_putc(w->out, ' ');
		append_part(w, part->child);
	}
	if (text || part->kind == MESSAGE_PART_NESTED) {
		keel_buffer_putc(w->out, ' ');
		keel_buffer_decimal(w->out, part->lines);
	}
	if (w->extended) {
		keel_buffer_putc(w->out, ' ');
		append_value(w, fields[MD5]);
		append_extension(w, fields);
	}
}

static void append_multipart(struct writer *w, const struct message_part *part, const struct message_text *fields)
{
	struct message_value value;

	for (uint32_t child = part->child; child; child = message_structure_part(w->structure, child)->next)
		append_part(w, child);
	message_value_read(&value, fields[TYPE]);
	keel_buffer_putc(w->out, ' ');
	append_text(w, value.subtype);
	if (w->extended) {
		keel_buffer_putc(w->out, ' ');
		append_parameters(w, &value);
		append_extension(w, fields);
	}
}

static void append_part(struct writer *w, uint32_t i)
{
	const struct message_part *part = message_structure_part(w->structure, i);
	struct message_text fields[FIELDS];

	if (w->failed || w->out->failed)
		return;
	read_fields(message_structure_header(w->structure, i), fields);
	keel_buffer_putc(w->out, '(');
	if (part->kind == MESSAGE_PART_MULTIPART)
		append_multipart(w, part, fields);
	else
		append_single(w, part, fields);
	keel_buffer_putc(w->out, ')');
}

int imap_bodystructure_append(struct keel_buffer *out, const struct message_structure *s, uint32_t part, bool extended)
{
	struct writer w = { .out = out, .structure = s, .extended = extended };
	const size_t before = out->len;
	int ret;

	append_part(&w, part);
	ret = out->failed ? out->failed : w.failed;
	if (ret)
		out->len = before;
	keel_buffer_free(&w.name);
	keel_buffer_free(&w.text);
	return ret;
}
