// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/fetch/attribute.h"

#include "porcupined/protocol/imap/content/item.h"
#include "porcupined/protocol/imap/string.h"

#define KIND(kind_) .kind = IMAP_ATTRIBUTE_##kind_
#define SECTION(text_) .kind = IMAP_ATTRIBUTE_SECTION, .text = IMAP_SECTION_##text_

/* clang-format off */
static const struct { const char *word; struct imap_attribute attribute; } words[] = {
	{ "UID",           { KIND(UID) } },
	{ "FLAGS",         { KIND(FLAGS) } },
	{ "MODSEQ",        { KIND(MODSEQ) } },
	{ "INTERNALDATE",  { KIND(INTERNALDATE) } },
	{ "ENVELOPE",      { KIND(ENVELOPE) } },
	{ "BODYSTRUCTURE", { KIND(BODYSTRUCTURE) } },
	{ "RFC822.SIZE",   { KIND(SIZE) } },
	{ "RFC822.HEADER", { SECTION(HEADER), .peek = true, .label = "RFC822.HEADER" } },
	{ "RFC822.TEXT",   { SECTION(TEXT), .label = "RFC822.TEXT" } },
	{ "RFC822",        { SECTION(ALL), .label = "RFC822" } },
	{ "BODY.PEEK",     { SECTION(ALL), .peek = true } },
	{ "BODY",          { SECTION(ALL) } },
	{ "BINARY.PEEK",   { KIND(BINARY), .peek = true } },
	{ "BINARY.SIZE",   { KIND(BINARY_SIZE), .peek = true } },
	{ "BINARY",        { KIND(BINARY) } },
	{ "PREVIEW",       { KIND(PREVIEW) } },
};

static const struct { const char *word; uint8_t kinds[5]; uint8_t n; } macros[] = {
	{ "ALL",  { IMAP_ATTRIBUTE_FLAGS, IMAP_ATTRIBUTE_INTERNALDATE, IMAP_ATTRIBUTE_SIZE, IMAP_ATTRIBUTE_ENVELOPE }, 4 },
	{ "FAST", { IMAP_ATTRIBUTE_FLAGS, IMAP_ATTRIBUTE_INTERNALDATE, IMAP_ATTRIBUTE_SIZE }, 3 },
	{ "FULL", { IMAP_ATTRIBUTE_FLAGS, IMAP_ATTRIBUTE_INTERNALDATE, IMAP_ATTRIBUTE_SIZE, IMAP_ATTRIBUTE_ENVELOPE, IMAP_ATTRIBUTE_BODY }, 5 },
};
/* clang-format on */

/* "1.2.3", and the dot behind it if a word follows. */
static bool take_numbers(struct imap_cursor *c, struct imap_attribute *a)
{
	uint64_t n;

	while (c->at < c->end && *c->at >= '0' && *c->at <= '9') {
		if (!imap_take_number(c, &n) || !n || n > UINT32_MAX || ++a->levels > IMAP_LEVELS_MAX)
			return false;
		a->number[a->levels - 1] = (uint32_t)n;
		if (!imap_take(c, '.'))
			return c->at < c->end && *c->at == ']';
	}
	return c->at < c->end && *c->at != ']';
}

static bool take_names(struct imap_cursor *c, struct imap_attribute *a, struct keel_buffer *names)
{
	struct imap_text text;

	a->name = names->len / sizeof(struct imap_name);
	a->common = !a->levels && !a->except;
	if (!imap_take(c, ' ') || !imap_take(c, '('))
		return false;
	do {
		if (!imap_take_astring(c, &text))
			return false;
		const struct imap_name name = { text.at, text.len };

		keel_buffer_append(names, &name, sizeof(name));
		a->names++;
		a->common &= imap_field_is_common(name.at, name.len);
	} while (imap_take(c, ' '));
	return imap_take(c, ')');
}

/* What stands between [ and ]. */
static bool take_section(struct imap_cursor *c, struct imap_attribute *a, struct keel_buffer *names)
{
	if (c->at < c->end && *c->at == ']')
		return true;
	if (!take_numbers(c, a))
		return false;
	if (c->at < c->end && *c->at == ']')
		return true;
	if (imap_take_word(c, "HEADER.FIELDS.NOT"))
		a->fields = a->except = true;
	else if (imap_take_word(c, "HEADER.FIELDS"))
		a->fields = true;
	else if (imap_take_word(c, "TEXT"))
		a->text = IMAP_SECTION_TEXT;
	else if (a->levels && imap_take_word(c, "MIME"))
		a->text = IMAP_SECTION_MIME;
	else if (imap_take_word(c, "HEADER"))
		a->text = IMAP_SECTION_HEADER;
	else
		return false;
	if (a->fields)
		a->text = IMAP_SECTION_HEADER;
	return !a->fields || take_names(c, a, names);
}

static bool take_partial(struct imap_cursor *c, struct imap_attribute *a)
{
	if (!imap_take(c, '<'))
		return true;
	a->partial = true;
	return imap_take_number(c, &a->from) && imap_take(c, '.') && imap_take_number(c, &a->most) && a->most &&
	       imap_take(c, '>');
}

/* section-binary, and a range unless only the size is asked for. */
static bool binary_take(struct imap_cursor *c, struct imap_attribute *a)
{
	if (!imap_take(c, '[') || (!imap_take(c, ']') && !(take_numbers(c, a) && imap_take(c, ']'))))
		return false;
	return a->kind == IMAP_ATTRIBUTE_BINARY_SIZE || take_partial(c, a);
}

/* " (LAZY)". Another list belongs to the command, as in "PREVIEW (CHANGEDSINCE 1)". */
static bool lazy_take(struct imap_cursor *c)
{
	struct imap_cursor ahead = *c;

	if (!imap_take(&ahead, ' ') || !imap_take(&ahead, '(') || !imap_take_word(&ahead, "LAZY") ||
	    !imap_take(&ahead, ')'))
		return false;
	*c = ahead;
	return true;
}

static bool take_attribute(struct imap_cursor *c, struct imap_attribute *a, struct keel_buffer *names)
{
	size_t i = 0;

	while (i < sizeof(words) / sizeof(*words) && !imap_take_word(c, words[i].word))
		i++;
	if (i == sizeof(words) / sizeof(*words))
		return false;
	*a = words[i].attribute;
	a->lazy = a->kind == IMAP_ATTRIBUTE_PREVIEW && lazy_take(c);
	if (a->kind >= IMAP_ATTRIBUTE_BINARY)
		return binary_take(c, a);
	if (a->kind != IMAP_ATTRIBUTE_SECTION || a->label)
		return true;
	if (imap_take(c, '['))
		return take_section(c, a, names) && imap_take(c, ']') && take_partial(c, a);
	a->kind = IMAP_ATTRIBUTE_BODY;
	return !a->peek;
}

static enum imap_reason take_one(struct imap_cursor *c, struct keel_buffer *out, struct keel_buffer *names)
{
	struct imap_attribute a;

	a.levels = 0;
	if (!take_attribute(c, &a, names))
		return a.levels > IMAP_LEVELS_MAX ? IMAP_REASON_FETCH_LEVELS : IMAP_REASON_SYNTAX;
	if (names->len > IMAP_FIELDS_MAX * sizeof(struct imap_name))
		return IMAP_REASON_FETCH_FIELDS;
	if (out->len >= IMAP_ATTRIBUTES_MAX * sizeof(a))
		return IMAP_REASON_FETCH_ITEMS;
	return names->failed || keel_buffer_append(out, &a, sizeof(a)) ? IMAP_REASON_NO_MEMORY : IMAP_REASON_NONE;
}

enum imap_reason imap_attributes_take(struct imap_cursor *c, struct keel_buffer *out, struct keel_buffer *names)
{
	for (size_t i = 0; i < sizeof(macros) / sizeof(*macros); i++) {
		if (!imap_take_word(c, macros[i].word))
			continue;
		for (uint8_t k = 0; k < macros[i].n; k++) {
			const struct imap_attribute a = { .kind = macros[i].kinds[k] };

			keel_buffer_append(out, &a, sizeof(a));
		}
		return out->failed ? IMAP_REASON_NO_MEMORY : IMAP_REASON_NONE;
	}
	if (!imap_take(c, '('))
		return take_one(c, out, names);
	do {
		const enum imap_reason reason = take_one(c, out, names);

		if (reason != IMAP_REASON_NONE)
			return reason;
	} while (imap_take(c, ' '));
	return imap_take(c, ')') ? IMAP_REASON_NONE : IMAP_REASON_SYNTAX;
}

static void append_names(const struct imap_attribute *a, const struct keel_buffer *names, struct keel_buffer *out)
{
	const struct imap_name *name = (const struct imap_name *)(const void *)names->data + a->name;

	keel_buffer_puts(out, a->except ? ".FIELDS.NOT (" : ".FIELDS (");
	for (size_t i = 0; i < a->names; i++) {
		if (i)
			keel_buffer_putc(out, ' ');
		imap_astring_append(out, name[i].at, name[i].len);
	}
	keel_buffer_putc(out, ')');
}

void imap_label_append(const struct imap_attribute *a, const struct keel_buffer *names, struct keel_buffer *out)
{
	static const char *const texts[] = { "", "HEADER", "TEXT", "MIME" };

	if (a->label) {
		keel_buffer_puts(out, a->label);
		return;
	}
	keel_buffer_puts(out, a->kind == IMAP_ATTRIBUTE_SECTION  ? "BODY["
			      : a->kind == IMAP_ATTRIBUTE_BINARY ? "BINARY["
								 : "BINARY.SIZE[");
	for (uint8_t i = 0; i < a->levels; i++) {
		if (i)
			keel_buffer_putc(out, '.');
		keel_buffer_decimal(out, a->number[i]);
	}
	if (a->levels && a->text)
		keel_buffer_putc(out, '.');
	keel_buffer_puts(out, texts[a->text]);
	if (a->fields)
		append_names(a, names, out);
	keel_buffer_putc(out, ']');
	if (a->partial) {
		keel_buffer_putc(out, '<');
		keel_buffer_decimal(out, a->from);
		keel_buffer_putc(out, '>');
	}
}
