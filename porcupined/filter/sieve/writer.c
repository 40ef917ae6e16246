// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/sieve/writer.h"

#include "porcupined/message/message.h"
#include "tools/lib/keel/base64.h"

#define COLUMNS 76
#define LINE_BYTES 998 /* RFC 5322 2.1.1 */
#define WORD_BYTES 39  /* of an encoded word that fits after a field name */

bool sieve_text_is_ascii(struct message_text text)
{
	for (size_t i = 0; i < text.len; i++)
		if (text.at[i] >= 0x80)
			return false;
	return true;
}

void sieve_line_append(struct keel_buffer *out, struct message_text text)
{
	for (size_t i = 0; i < text.len; i++)
		keel_buffer_putc(out, sieve_is_control(text.at[i]) ? ' ' : text.at[i]);
}

void sieve_encoded_words_append(struct keel_buffer *out, struct message_text text)
{
	for (bool first = true; text.len; first = false) {
		const struct message_text word = sieve_text_limit(text, WORD_BYTES);

		keel_buffer_puts(out, first ? " =?utf-8?b?" : "\r\n =?utf-8?b?");
		keel_base64_write(word.at, word.len, out);
		keel_buffer_puts(out, "?=");
		text = sieve_text_slice(text, word.len, text.len);
	}
}

void sieve_subject_append(struct keel_buffer *out, struct keel_buffer *scratch, const char *subject)
{
	size_t column = strlen("Subject:");
	struct message_text text;

	keel_buffer_clear(scratch);
	sieve_line_append(scratch, sieve_text_limit(sieve_text(subject), LINE_BYTES - 2 * column));
	text = sieve_text_trim(sieve_text_of(scratch));
	keel_buffer_puts(out, "Subject:");
	if (!sieve_text_is_ascii(text)) {
		sieve_encoded_words_append(out, text);
		text.len = 0;
	}
	for (bool first = true; text.len; first = false) {
		const struct message_text word = sieve_text_split(&text, ' ');

		if (!first && word.len && column + 1 + word.len > COLUMNS) {
			keel_buffer_puts(out, "\r\n");
			column = 0;
		}
		keel_buffer_putc(out, ' ');
		keel_buffer_append(out, word.at, word.len);
		column += 1 + word.len;
	}
	keel_buffer_puts(out, "\r\n");
}

void sieve_address_append(struct keel_buffer *out, struct message_text address)
{
	char text[SIEVE_ADDRESS_BYTES + 1], *at;

	address = sieve_text_limit(address, SIEVE_ADDRESS_BYTES);
	for (size_t i = 0; i < address.len; i++)
		text[i] = (char)(sieve_is_control(address.at[i]) ? '?' : address.at[i]);
	text[address.len] = '\0';
	at = strrchr(text, '@');
	if (at)
		*at++ = '\0';
	message_address_append(out, text, at ? at : "");
}

/* Removes and returns the next line, which ends in CRLF, LF or CR. */
static struct message_text line_next(struct message_text *text)
{
	const struct message_text all = *text;
	size_t n = 0, end;

	while (n < all.len && all.at[n] != '\r' && all.at[n] != '\n')
		n++;
	end = n + (n < all.len);
	end += end < all.len && all.at[n] == '\r' && all.at[end] == '\n';
	*text = sieve_text_slice(all, end, all.len);
	return sieve_text_slice(all, 0, n);
}

/* A line that could be a boundary needs the encoding too: ours begin with "=_", which it never produces. */
static bool text_needs_encoding(struct message_text text)
{
	while (text.len) {
		const struct message_text line = line_next(&text);

		if (line.len > LINE_BYTES || sieve_text_begins(line, "--=_") || !sieve_text_is_ascii(line))
			return true;
		for (size_t i = 0; i < line.len; i++)
			if (sieve_is_control(line.at[i]) && line.at[i] != '\t')
				return true;
	}
	return false;
}

/* RFC 2045 6.7 */
static void quoted_printable_append(struct keel_buffer *out, struct message_text line)
{
	for (size_t i = 0, column = 0; i < line.len; i++) {
		const uint8_t c = line.at[i];
		const bool literal = c == ' ' || c == '\t' ? i + 1 < line.len : c > ' ' && c < 0x7f && c != '=';

		if (column + (literal ? 1 : 3) >= COLUMNS) {
			keel_buffer_puts(out, "=\r\n");
			column = 0;
		}
		if (literal)
			keel_buffer_putc(out, c);
		else
			keel_buffer_printf(out, "=%02X", c);
		column += literal ? 1 : 3;
	}
}

void sieve_content_append(struct keel_buffer *out, struct message_text text)
{
	const bool encoded = text_needs_encoding(text);

	keel_buffer_puts(out, encoded ? "Content-Transfer-Encoding: quoted-printable\r\n\r\n" : "\r\n");
	while (text.len) {
		const struct message_text line = line_next(&text);

		if (encoded)
			quoted_printable_append(out, line);
		else
			keel_buffer_append(out, line.at, line.len);
		keel_buffer_puts(out, "\r\n");
	}
}

void sieve_plain_append(struct keel_buffer *out, struct message_text text)
{
	keel_buffer_puts(out, "Content-Type: text/plain; charset=utf-8\r\n");
	sieve_content_append(out, text);
}

/* Copies lines and breaks the overlong ones, whose rest follows the continuation. */
static void lines_append(struct keel_buffer *out, struct message_text text, const char *continuation)
{
	for (bool first = true; text.len; first = false) {
		struct message_text line = line_next(&text), piece;

		if (*continuation && !sieve_text_trim(line).len)
			continue;
		if (*continuation && !first && *line.at != ' ' && *line.at != '\t')
			keel_buffer_puts(out, continuation);
		for (;;) {
			piece = sieve_text_limit(line, LINE_BYTES - 1);
			keel_buffer_append(out, piece.at, piece.len);
			keel_buffer_puts(out, "\r\n");
			line = sieve_text_slice(line, piece.len, line.len);
			if (!line.len)
				break;
			keel_buffer_puts(out, continuation);
		}
	}
}

void sieve_entity_append(struct keel_buffer *out, struct message_text entity)
{
	struct message_field field;
	struct keel_cursor cursor;
	bool opaque = false;
	size_t start = 0;

	keel_cursor_init(&cursor, entity.at, entity.len);
	for (; message_field_next(&cursor, &field) && field.name.len; start += field.lines.len) {
		if (!sieve_text_begins(field.name, "Content-") || field.name.len > COLUMNS)
			continue;
		lines_append(out, field.lines, " ");
		opaque |= message_text_is(field.name, "Content-Transfer-Encoding") ||
			  (message_text_is(field.name, "Content-Type") &&
			   !sieve_text_begins(sieve_text_trim(field.value), "text/"));
	}
	entity = sieve_text_slice(entity, start, entity.len);
	if (entity.len && (*entity.at == '\r' || *entity.at == '\n'))
		line_next(&entity);
	if (!start) {
		sieve_plain_append(out, entity);
	} else if (!opaque) {
		sieve_content_append(out, entity);
	} else {
		keel_buffer_puts(out, "\r\n");
		lines_append(out, entity, "");
	}
}
