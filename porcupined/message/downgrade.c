// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/downgrade.h"

#include <string.h>
#include <strings.h>

#include "porcupined/message/parameter.h"

#define ENCODED_LINE_MAX 76 /* RFC 2045 6.7 */

/* Returns the length of the line without its end. */
static size_t line_text_length(const uint8_t *line, size_t len)
{
	if (!len || line[len - 1] != '\n')
		return len;
	return len > 1 && line[len - 2] == '\r' ? len - 2 : len - 1;
}

static bool byte_is_blank(uint8_t byte)
{
	return byte == ' ' || byte == '\t';
}

/* ---- content ---- */

static void soft_break(struct message_downgrade *d, unsigned width, struct keel_buffer *out)
{
	if (d->column + width < ENCODED_LINE_MAX)
		return;
	keel_buffer_puts(out, "=\r\n");
	d->column = 0;
}

static void byte_escape(struct message_downgrade *d, uint8_t byte, struct keel_buffer *out)
{
	static const char digits[] = "0123456789ABCDEF";
	const char escape[] = { '=', digits[byte >> 4], digits[byte & 15] };

	soft_break(d, sizeof(escape), out);
	keel_buffer_append(out, escape, sizeof(escape));
	d->column += sizeof(escape);
}

static bool byte_needs_escape(uint8_t byte, bool first, bool last)
{
	if (byte_is_blank(byte))
		return last;
	/* After a soft line break, a hyphen could begin a boundary. */
	if (byte == '-')
		return first;
	return byte < ' ' || byte > '~' || byte == '=';
}

static void content_encode(struct message_downgrade *d, size_t len, struct keel_buffer *out)
{
	const size_t text = line_text_length(d->line, len);

	for (size_t i = 0; i < text; i++) {
		const uint8_t byte = d->line[i];
		bool escape = byte > 127;

		if (d->state == MESSAGE_DOWNGRADE_ENCODE) {
			soft_break(d, 1, out);
			escape = byte_needs_escape(byte, !d->column && (i || d->continued), i + 1 == text);
		}
		if (escape) {
			byte_escape(d, byte, out);
		} else {
			keel_buffer_putc(out, byte);
			d->column++;
		}
	}
	if (text < len) {
		keel_buffer_puts(out, "\r\n");
		d->column = 0;
	}
}

/* ---- headers ---- */

static void header_begin(struct message_downgrade *d, bool is_part)
{
	d->state = MESSAGE_DOWNGRADE_HEADER;
	d->type.len = d->encoding.len = 0;
	d->field = NULL;
	d->is_part = is_part;
	d->has_version = false;
}

static void field_read(const struct message_downgrade_field *field, struct message_value *value)
{
	const uint8_t *colon = memchr(field->text, ':', field->len);
	const size_t name = colon ? (size_t)(colon + 1 - field->text) : 0;

	message_value_read(value, (struct message_text){ field->text + name,
							 line_text_length(field->text, field->len) - name });
}

static bool level_is_signed(const struct message_downgrade *d)
{
	return d->depth && d->levels[d->depth - 1].is_signed;
}

/* Appends the value of the boundary parameter, if there is one. */
static void boundary_read(const struct message_value *type, struct keel_buffer *out)
{
	struct keel_buffer name = { 0 };
	bool found = false;

	for (unsigned i = 0; i < type->count && !found; i++) {
		name.len = out->len = 0;
		if (message_value_parameter(type, i, &name, out))
			found = message_text_is((struct message_text){ name.data, name.len }, "boundary");
	}
	if (!found)
		out->len = 0;
	keel_buffer_free(&name);
}

static void level_push(struct message_downgrade *d, const struct message_value *type)
{
	struct message_downgrade_level *level = &d->levels[d->depth];
	struct keel_buffer boundary = { 0 };

	if (d->depth == MESSAGE_DOWNGRADE_DEPTH)
		return;
	boundary_read(type, &boundary);
	if (boundary.len && boundary.len <= sizeof(level->boundary)) {
		level->is_digest = message_text_is(type->subtype, "digest");
		level->is_signed = level_is_signed(d) || message_text_is(type->subtype, "signed");
		level->len = boundary.len;
		memcpy(level->boundary, boundary.data, boundary.len);
		d->depth++;
	}
	keel_buffer_free(&boundary);
}

/* Chooses what becomes of the content. Returns its new encoding, or NULL if that stays. */
static const char *content_begin(struct message_downgrade *d)
{
	struct message_value type, encoding;
	bool is_wide, is_message;

	field_read(&d->type, &type);
	field_read(&d->encoding, &encoding);
	is_wide = message_text_is(encoding.type, "8bit") || message_text_is(encoding.type, "binary");
	d->state = MESSAGE_DOWNGRADE_COPY;
	if (!is_wide && encoding.type.len && !message_text_is(encoding.type, "7bit")) {
		if (message_text_is(encoding.type, "quoted-printable"))
			d->state = MESSAGE_DOWNGRADE_REPAIR;
		return NULL;
	}
	if (message_text_is(type.type, "multipart")) {
		level_push(d, &type);
		return is_wide ? "7bit" : NULL;
	}
	is_message = message_text_is(type.type, "message");
	if (d->type.len ? is_message && message_text_is(type.subtype, "rfc822")
			: d->is_part && d->levels[d->depth - 1].is_digest) {
		d->state = MESSAGE_DOWNGRADE_HEADER;
		return is_wide ? "7bit" : NULL;
	}
	/* RFC 6532 3.7 and RFC 6533 allow an encoding for message/global and its kin. */
	if (is_message && (type.subtype.len < 6 || strncasecmp((const char *)type.subtype.at, "global", 6) != 0))
		return NULL;
	/* Many programs send 8-bit text undeclared. Signed parts have none (RFC 1847 2.1), and must not change. */
	if (!is_wide && level_is_signed(d))
		return NULL;
	d->state = MESSAGE_DOWNGRADE_ENCODE;
	return "quoted-printable";
}

static void header_end(struct message_downgrade *d, struct keel_buffer *out)
{
	const char *encoding = content_begin(d);

	if (d->state == MESSAGE_DOWNGRADE_ENCODE && !d->is_part) {
		if (!d->has_version)
			keel_buffer_puts(out, "MIME-Version: 1.0\r\n");
		/* RFC 1428 */
		if (!d->type.len)
			keel_buffer_puts(out, "Content-Type: text/plain; charset=unknown-8bit\r\n");
	}
	if (encoding)
		keel_buffer_printf(out, "Content-Transfer-Encoding: %s\r\n", encoding);
	else
		keel_buffer_append(out, d->encoding.text, d->encoding.len);
	keel_buffer_puts(out, "\r\n");
	d->encoding.len = 0;
	if (d->state == MESSAGE_DOWNGRADE_HEADER)
		header_begin(d, false);
}

static bool line_begins_field(const uint8_t *line, size_t len, const char *name)
{
	size_t at = strlen(name);

	if (len <= at || strncasecmp((const char *)line, name, at) != 0)
		return false;
	while (at + 1 < len && byte_is_blank(line[at]))
		at++;
	return line[at] == ':';
}

/* Holds Content-Transfer-Encoding back until the header's end, since Content-Type may follow it. */
static void header_take(struct message_downgrade *d, size_t len, struct keel_buffer *out)
{
	if (!d->continued && !byte_is_blank(d->line[0])) {
		d->field = NULL;
		d->has_version |= line_begins_field(d->line, len, "MIME-Version");
		if (!d->type.len && line_begins_field(d->line, len, "Content-Type"))
			d->field = &d->type;
		if (line_begins_field(d->line, len, "Content-Transfer-Encoding"))
			d->field = &d->encoding;
		if (d->field)
			d->field->len = 0;
	}
	if (d->field != &d->encoding)
		keel_buffer_append(out, d->line, len);
	if (!d->field)
		return;
	if (len <= sizeof(d->field->text) - d->field->len) {
		memcpy(d->field->text + d->field->len, d->line, len);
		d->field->len += len;
	} else if (d->field == &d->encoding) {
		/* Too long to hold back: the field passes, and the content counts as encoded in an unknown way. */
		keel_buffer_append(out, d->encoding.text, d->encoding.len);
		keel_buffer_append(out, d->line, len);
		d->encoding.len = 0;
		d->state = MESSAGE_DOWNGRADE_COPY;
	}
}

/* ---- lines ---- */

/* A header may end without its empty line. */
static void header_flush(struct message_downgrade *d, struct keel_buffer *out)
{
	keel_buffer_append(out, d->encoding.text, d->encoding.len);
	d->encoding.len = 0;
}

/* Returns whether the line is the boundary of an open multipart. */
static bool boundary_take(struct message_downgrade *d, size_t len, struct keel_buffer *out)
{
	size_t text = line_text_length(d->line, len);

	if (d->continued || text < 3 || memcmp(d->line, "--", 2) != 0)
		return false;
	while (byte_is_blank(d->line[text - 1]))
		text--;
	for (unsigned depth = d->depth; depth; depth--) {
		const struct message_downgrade_level *level = &d->levels[depth - 1];
		const bool closes = text == level->len + 4 && !memcmp(d->line + text - 2, "--", 2);

		if ((!closes && text != level->len + 2) || memcmp(d->line + 2, level->boundary, level->len) != 0)
			continue;
		header_flush(d, out);
		keel_buffer_append(out, d->line, len);
		header_begin(d, true);
		d->depth = depth - closes;
		if (closes)
			d->state = MESSAGE_DOWNGRADE_COPY;
		return true;
	}
	return false;
}

static void line_convert(struct message_downgrade *d, size_t len, struct keel_buffer *out)
{
	if (boundary_take(d, len, out))
		return;
	if (d->state == MESSAGE_DOWNGRADE_COPY)
		keel_buffer_append(out, d->line, len);
	else if (d->state != MESSAGE_DOWNGRADE_HEADER)
		content_encode(d, len, out);
	else if (d->continued || line_text_length(d->line, len))
		header_take(d, len, out);
	else
		header_end(d, out);
}

/* Converts the first len bytes of d->line. */
static void line_flush(struct message_downgrade *d, size_t len, struct keel_buffer *out)
{
	line_convert(d, len, out);
	d->continued = d->line[len - 1] != '\n';
	d->len -= len;
	memmove(d->line, d->line + len, d->len);
}

void message_downgrade_feed(struct message_downgrade *d, const void *data, size_t n, struct keel_buffer *out)
{
	const uint8_t *at = data;

	if (!n) {
		if (d->len)
			line_flush(d, d->len, out);
		header_flush(d, out);
	}
	while (n) {
		const size_t room = sizeof(d->line) - d->len, most = n < room ? n : room;
		const uint8_t *lf = memchr(at, '\n', most);
		const size_t taken = lf ? (size_t)(lf + 1 - at) : most;

		memcpy(d->line + d->len, at, taken);
		d->len += taken;
		at += taken;
		n -= taken;
		if (lf)
			line_flush(d, d->len, out);
		else if (d->len == sizeof(d->line))
			line_flush(d, d->len - 1, out); /* the last byte may be the CR of the line's end */
	}
}
