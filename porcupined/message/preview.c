// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/preview.h"

#include <unictype.h>

#include "porcupined/message/utf8.h"

#define ENTITY_MAX 10 /* bytes between "&" and ";" */

struct preview {
	struct keel_buffer *out;
	const uint8_t *at, *end;
	struct message_utf8 utf8;
	size_t count, max; /* characters written, and their limit */
	unsigned quoted;   /* depth of quotation */
	bool space;        /* a space is due before the next character */
	bool with_quotes;
};

static void character_put(struct preview *p, uint32_t code)
{
	uint8_t bytes[4];

	if (code <= ' ' || (code >= 0x7f && code <= 0xa0) || uc_is_property_white_space(code)) {
		p->space = p->count;
		return;
	}
	/* Newsletters pad their first line with invisible characters; within a word these have a meaning. */
	if ((p->quoted && !p->with_quotes) ||
	    ((p->space || !p->count) && uc_is_property_default_ignorable_code_point(code)))
		return;
	p->count += 1 + p->space;
	if (p->count > p->max)
		return;
	if (p->space)
		keel_buffer_putc(p->out, ' ');
	p->space = false;
	keel_buffer_append(p->out, bytes, message_utf8_write(bytes, code));
}

static void byte_take(struct preview *p)
{
	uint32_t codes[2];

	for (unsigned i = 0, n = message_utf8_take(&p->utf8, *p->at++, codes); i < n; i++)
		character_put(p, codes[i]);
}

static void plain_read(struct preview *p)
{
	for (bool line_start = true; p->at < p->end && p->count < p->max; byte_take(p)) {
		if (line_start)
			p->quoted = *p->at == '>';
		line_start = *p->at == '\n';
	}
}

/* Returns the position of a word in a list of words that each end in a space, or -1. */
static int word_find(const char *list, struct message_text word, bool any_case)
{
	for (int i = 0; *list; i++) {
		const size_t len = strcspn(list, " ");

		if (len == word.len &&
		    !(any_case ? strncasecmp(list, (const char *)word.at, len) : memcmp(list, word.at, len)))
			return i;
		list += len + 1;
	}
	return -1;
}

static uint32_t entity_number(struct message_text digits)
{
	const bool hex = digits.len && (*digits.at | 0x20) == 'x';
	uint64_t code = 0;

	for (size_t i = hex; i < digits.len; i++) {
		const uint8_t letter = digits.at[i] | 0x20;

		if (digits.at[i] >= '0' && digits.at[i] <= '9')
			code = code * (hex ? 16 : 10) + digits.at[i] - '0';
		else if (hex && letter >= 'a' && letter <= 'f')
			code = code * 16 + letter - 'a' + 10;
		else
			return 0;
	}
	return code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff) ? MESSAGE_UTF8_BROKEN : (uint32_t)code;
}

/* Returns the character, or 0 for an unknown name. */
static uint32_t entity_decode(struct message_text name)
{
	/* U+00A0 to U+00FF */
	static const char latin[] =
		"nbsp iexcl cent pound curren yen brvbar sect uml copy ordf laquo not shy reg macr deg plusmn sup2 sup3 "
		"acute micro para middot cedil sup1 ordm raquo frac14 frac12 frac34 iquest Agrave Aacute Acirc Atilde "
		"Auml Aring AElig Ccedil Egrave Eacute Ecirc Euml Igrave Iacute Icirc Iuml ETH Ntilde Ograve Oacute "
		"Ocirc Otilde Ouml times Oslash Ugrave Uacute Ucirc Uuml Yacute THORN szlig agrave aacute acirc atilde "
		"auml aring aelig ccedil egrave eacute ecirc euml igrave iacute icirc iuml eth ntilde ograve oacute "
		"ocirc otilde ouml divide oslash ugrave uacute ucirc uuml yacute thorn yuml ";
	static const char others[] = "quot amp apos lt gt OElig oelig ensp emsp thinsp zwnj zwj ndash mdash lsquo "
				     "rsquo sbquo ldquo rdquo bdquo bull hellip euro trade rarr ";
	static const uint16_t codes[] = { '"',    '&',    '\'',   '<',    '>',    0x152,  0x153,  0x2002, 0x2003,
					  0x2009, 0x200c, 0x200d, 0x2013, 0x2014, 0x2018, 0x2019, 0x201a, 0x201c,
					  0x201d, 0x201e, 0x2022, 0x2026, 0x20ac, 0x2122, 0x2192 };
	int i;

	if (name.len && *name.at == '#')
		return entity_number((struct message_text){ name.at + 1, name.len - 1 });
	i = word_find(latin, name, false);
	if (i >= 0)
		return 0xa0 + (uint32_t)i;
	i = word_find(others, name, false);
	return i < 0 ? 0 : codes[i];
}

static bool entity_take(struct preview *p)
{
	const uint8_t *name = p->at + 1;
	const size_t left = (size_t)(p->end - name);
	const uint8_t *end = memchr(name, ';', left < ENTITY_MAX ? left : ENTITY_MAX);
	const uint32_t code = end ? entity_decode((struct message_text){ name, (size_t)(end - name) }) : 0;

	if (!code)
		return false;
	character_put(p, code);
	p->at = end + 1;
	return true;
}

static bool text_starts(const struct preview *p, const void *text, size_t n)
{
	return (size_t)(p->end - p->at) >= n && !strncasecmp((const char *)p->at, text, n);
}

static void text_skip_past(struct preview *p, const char *text)
{
	const uint8_t *found = memmem(p->at, (size_t)(p->end - p->at), text, strlen(text));

	p->at = found ? found + strlen(text) : p->end;
}

/* Skips the attributes and the ">"; a quoted value may contain one. */
static void tag_skip(struct preview *p)
{
	while (p->at < p->end) {
		const uint8_t byte = *p->at++;

		if (byte == '>')
			return;
		if (byte == '=' && p->at < p->end && (*p->at == '"' || *p->at == '\''))
			text_skip_past(p, *p->at++ == '"' ? "\"" : "'");
	}
}

static bool is_letter(uint8_t byte)
{
	return (byte | 0x20) >= 'a' && (byte | 0x20) <= 'z';
}

static bool tag_take(struct preview *p)
{
	struct message_text name = { p->at + 1, 0 };
	bool closing;

	if (name.at == p->end || !(is_letter(*name.at) || *name.at == '/' || *name.at == '!' || *name.at == '?'))
		return false;
	if (text_starts(p, "<!--", 4)) {
		text_skip_past(p, "-->");
		return true;
	}
	closing = *name.at == '/';
	name.at += closing;
	while (name.at + name.len < p->end && is_letter(name.at[name.len]))
		name.len++;
	tag_skip(p);
	if (!closing && word_find("script style title ", name, true) >= 0) {
		do
			text_skip_past(p, "</");
		while (p->at < p->end && !text_starts(p, name.at, name.len));
		tag_skip(p);
	}
	if (message_text_is(name, "blockquote"))
		p->quoted = closing ? p->quoted - (p->quoted > 0) : p->quoted + 1;
	if (word_find("a abbr b big code em font i s small span strong sub sup u wbr ", name, true) < 0)
		character_put(p, ' ');
	return true;
}

static void html_read(struct preview *p)
{
	while (p->at < p->end && p->count < p->max)
		if (!(*p->at == '<' && tag_take(p)) && !(*p->at == '&' && entity_take(p)))
			byte_take(p);
}

int message_preview_append(struct keel_buffer *out, struct message_text text, bool html)
{
	for (int with_quotes = 0; with_quotes < 2 && text.len; with_quotes++) {
		struct preview p = { out, text.at, text.at + text.len, .max = MESSAGE_PREVIEW_MAX,
				     .with_quotes = with_quotes };

		(html ? html_read : plain_read)(&p);
		if (p.count)
			break;
	}
	return out->failed;
}

int message_html_append(struct keel_buffer *out, struct message_text html)
{
	struct preview p = { out, html.at, html.at + html.len, .max = SIZE_MAX, .with_quotes = true };

	html_read(&p);
	return out->failed;
}
