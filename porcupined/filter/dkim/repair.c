// SPDX-License-Identifier: GPL-2.0-or-later
/* Programs put specials into a display name without quoting it. RFC 6409 8 lets a submission server correct that. */
#include <string.h>

#include "porcupined/filter/dkim/dkim.h"
#include "porcupined/message/field.h"
#include "tools/lib/keel/cleanup.h"

/* Returns the offset of the encoded text if the word is an encoded word (RFC 2047 2), or else 0. */
static size_t word_find_encoded_text(const char *word, size_t n)
{
	size_t marks = 0, text = 0;

	if (n < 8 || memcmp(word, "=?", 2) != 0 || memcmp(word + n - 2, "?=", 2) != 0)
		return 0;
	for (size_t i = 0; i < n; i++)
		if (word[i] == '?' && ++marks == 3)
			text = i + 1;
	return marks == 4 ? text : 0;
}

/* RFC 2047 5 (3). Base64 has none of these characters. */
static void encoded_word_append(struct keel_buffer *out, const char *word, size_t n, size_t text)
{
	for (size_t i = 0; i < n; i++) {
		if (i >= text && strchr("()[]:;@\\,.\"", word[i]))
			keel_buffer_printf(out, "=%02X", (unsigned)word[i]);
		else
			keel_buffer_putc(out, (uint8_t)word[i]);
	}
}

/* Encoded words stay outside the quotes, where readers decode them. */
static void name_append(struct keel_buffer *out, const char *name)
{
	bool quoted = false;

	for (name += strspn(name, " \t"); *name; name += strspn(name, " \t")) {
		const size_t n = strcspn(name, " \t"), text = word_find_encoded_text(name, n);

		if (quoted && text)
			keel_buffer_putc(out, '"');
		keel_buffer_puts(out, !quoted && !text ? " \"" : " ");
		quoted = !text;
		if (text)
			encoded_word_append(out, name, n, text);
		for (size_t i = 0; !text && i < n; i++) {
			if (name[i] == '"' || name[i] == '\\')
				keel_buffer_putc(out, '\\');
			keel_buffer_putc(out, (uint8_t)name[i]);
		}
		name += n;
	}
	if (quoted)
		keel_buffer_putc(out, '"');
}

static bool name_has_address(const char *name)
{
	for (const char *at = strchr(name, '@'); at; at = strchr(at + 1, '@'))
		if (at > name && !strchr(" \t", at[-1]) && !strchr(" \t", at[1]))
			return true;
	return false;
}

/* A name with an address may be a second author, whom quotes would hide. Programs name themselves USER@HOST. */
static bool name_is_harmless(const char *name, bool is_lenient, bool has_bracket)
{
	if (strpbrk(name, "<>"))
		return false;
	if (!name_has_address(name))
		return true;
	if (!is_lenient || strpbrk(name, ",;:"))
		return false;
	/* Only brackets tell which of two whole addresses is the author. */
	return has_bracket || !strchr(strchr(name, '@'), '.');
}

/* Ends the name in 'text'. Returns the address, which may be followed by '>' and more, or NULL. */
static const char *address_split(char *text, const char *fallback)
{
	char *bracket = strrchr(text, '<'), *word = text + strlen(text);

	if (bracket) {
		*bracket = '\0';
		return fallback && !strchr(bracket + 1, '@') && !strchr(text, '@') ? fallback : bracket + 1;
	}
	if (!fallback || !strchr(text, '@'))
		return fallback;
	while (word > text && !strchr(" \t", word[-1]))
		word--;
	if (word == text || !strchr(word, '@'))
		return NULL;
	word[-1] = '\0';
	return word;
}

static bool field_repair(struct keel_buffer *out, struct message_text value, const char *fallback)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const char *address;
	bool has_bracket;
	char *name;

	if (message_field_unfold(&text, value) || keel_buffer_putc(&text, '\0'))
		return false;
	name = (char *)text.data;
	if (strlen(name) + 1 != text.len)
		return false;
	has_bracket = strchr(name, '<');
	address = address_split(name, fallback);
	if (!address || !name_is_harmless(name, fallback, has_bracket))
		return false;
	keel_buffer_puts(out, "From:");
	name_append(out, name);
	keel_buffer_printf(out, " <%s%s\r\n", address, has_bracket && address != fallback ? "" : ">");
	return true;
}

static bool field_is_plain(const struct message_field *field)
{
	struct dkim_author author;

	return !dkim_author_find(field->lines.at, field->lines.len, &author);
}

bool dkim_author_repair(const void *header, size_t n, const char *fallback, struct keel_buffer *out)
{
	struct message_field field;
	struct keel_cursor cursor;
	bool found = false, has_text = false;
	size_t end = 0;

	keel_cursor_init(&cursor, header, n);
	while (message_field_next(&cursor, &field)) {
		const bool is_from = message_text_is(field.name, "From");

		has_text = fallback && !field.name.len;
		if (has_text)
			break;
		end += field.lines.len;
		found |= is_from;
		if (!is_from || field_is_plain(&field))
			keel_buffer_append(out, field.lines.at, field.lines.len);
		else if (!field_repair(out, field.value, fallback))
			return false;
	}
	if (!found && !fallback)
		return false;
	if (!found)
		keel_buffer_printf(out, "From: <%s>\r\n", fallback);
	if (has_text)
		keel_buffer_puts(out, "\r\n");
	return !keel_buffer_append(out, (const uint8_t *)header + end, n - end);
}
