// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/html.h"

#include "porcupined/message/field.h"
#include "porcupined/message/utf8.h"

#define HREF ((uint32_t)'h' << 24 | 'r' << 16 | 'e' << 8 | 'f')

enum state { TEXT, REFERENCE, TAG_START, TAG_NAME, ATTRIBUTES, VALUE_START, VALUE, DECLARATION, COMMENT, HIDDEN };

/* ---- names ---- */

/* Returns the position of a word in a list of words that each end in a space, or -1. */
static int word_find(const char *list, struct message_text word)
{
	for (int i = 0; *list; i++) {
		const size_t len = strcspn(list, " ");

		if (len == word.len && !memcmp(list, word.at, len))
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
				     "rsquo sbquo ldquo rdquo bdquo bull hellip euro trade rarr Scaron scaron Yuml ";
	static const uint16_t codes[] = { '"',    '&',    '\'',   '<',    '>',    0x152,  0x153,
					  0x2002, 0x2003, 0x2009, 0x200c, 0x200d, 0x2013, 0x2014,
					  0x2018, 0x2019, 0x201a, 0x201c, 0x201d, 0x201e, 0x2022,
					  0x2026, 0x20ac, 0x2122, 0x2192, 0x160,  0x161,  0x178 };
	int i;

	if (name.len && *name.at == '#')
		return entity_number((struct message_text){ name.at + 1, name.len - 1 });
	i = word_find(latin, name);
	if (i >= 0)
		return 0xa0 + (uint32_t)i;
	i = word_find(others, name);
	return i < 0 ? 0 : codes[i];
}

static struct message_text name_of(const struct message_html *html)
{
	return (struct message_text){ html->name, html->name_len };
}

static bool is_letter(uint8_t byte)
{
	return (byte | 0x20) >= 'a' && (byte | 0x20) <= 'z';
}

static void text_put(const struct message_html *html, const void *text, size_t n, struct keel_buffer *out)
{
	if (html->quoted && html->skips_quotes)
		return;
	keel_buffer_append(out, text, n);
}

/* ---- the states. Each returns false if the next state must take the same byte. ---- */

static void reference_abandon(struct message_html *html, struct keel_buffer *out)
{
	text_put(html, "&", 1, out);
	text_put(html, html->name, html->name_len, out);
	html->state = TEXT;
}

static bool reference_take(struct message_html *html, uint8_t byte, struct keel_buffer *out)
{
	const bool is_of_name = is_letter(byte) || byte == '#' || (byte >= '0' && byte <= '9');
	const uint32_t code = byte == ';' ? entity_decode(name_of(html)) : 0;
	uint8_t bytes[4];

	if (is_of_name && html->name_len < MESSAGE_HTML_NAME_MAX) {
		html->name[html->name_len++] = byte;
		return true;
	}
	if (!code) {
		reference_abandon(html, out);
		return false;
	}
	text_put(html, bytes, message_utf8_write(bytes, code), out);
	html->state = TEXT;
	return true;
}

static bool tag_start_take(struct message_html *html, uint8_t byte, struct keel_buffer *out)
{
	html->is_closing = byte == '/';
	html->matched = 0;
	html->recent = 0;
	if (byte == '!') {
		html->state = DECLARATION;
		return true;
	}
	if (is_letter(byte) || byte == '/' || byte == '?') {
		html->state = TAG_NAME;
		return html->is_closing;
	}
	text_put(html, "<", 1, out);
	html->state = TEXT;
	return false;
}

static bool tag_name_take(struct message_html *html, uint8_t byte, struct keel_buffer *out)
{
	if (!is_letter(byte) || html->name_len == MESSAGE_HTML_NAME_MAX) {
		html->state = ATTRIBUTES;
		return false;
	}
	html->name[html->name_len++] = byte | 0x20;
	return true;
}

static void tag_end(struct message_html *html, struct keel_buffer *out)
{
	const struct message_text name = name_of(html);

	html->state = TEXT;
	html->matched = 0;
	if (word_find("a span b i abbr big code em font s small strong sub sup u wbr ", name) >= 0)
		return;
	keel_buffer_putc(out, ' ');
	if (!html->is_closing && word_find("script style title ", name) >= 0)
		html->state = HIDDEN;
	if (!message_text_is(name, "blockquote"))
		return;
	if (!html->is_closing)
		html->quoted++;
	else if (html->quoted)
		html->quoted--;
}

static bool attributes_take(struct message_html *html, uint8_t byte, struct keel_buffer *out)
{
	if (byte == '>')
		tag_end(html, out);
	else if (byte == '=')
		html->state = VALUE_START;
	else if (byte > ' ')
		html->recent = html->recent << 8 | byte | 0x20;
	return true;
}

static bool value_start_take(struct message_html *html, uint8_t byte, struct keel_buffer *out)
{
	if (byte <= ' ')
		return true;
	html->is_link = html->links && (uint32_t)html->recent == HREF;
	html->recent = 0;
	html->quote = byte == '"' || byte == '\'' ? byte : 0;
	html->state = VALUE;
	return html->quote;
}

static bool value_take(struct message_html *html, uint8_t byte, struct keel_buffer *out)
{
	const bool ends = html->quote ? byte == html->quote : byte <= ' ' || byte == '>';

	if (html->is_link)
		keel_buffer_putc(html->links, ends ? ' ' : byte);
	if (ends)
		html->state = ATTRIBUTES;
	return !ends || html->quote;
}

/* After "<!". */
static bool declaration_take(struct message_html *html, uint8_t byte, struct keel_buffer *out)
{
	if (byte != '-') {
		html->state = ATTRIBUTES;
		return false;
	}
	/* The dashes count for the end too, since "<!-->" is a whole comment. */
	if (++html->matched == 2)
		html->state = COMMENT;
	return true;
}

static bool comment_take(struct message_html *html, uint8_t byte, struct keel_buffer *out)
{
	if (byte == '>' && html->matched == 2)
		html->state = TEXT;
	if (byte != '-')
		html->matched = 0;
	else if (html->matched < 2)
		html->matched++;
	return true;
}

/* Until "</" and the name of the tag. */
static bool hidden_take(struct message_html *html, uint8_t byte, struct keel_buffer *out)
{
	const unsigned at = html->matched;

	if (byte == '<')
		html->matched = 1;
	else if ((at == 1 && byte == '/') || (at > 1 && (byte | 0x20) == html->name[at - 2]))
		html->matched++;
	else
		html->matched = 0;
	if (html->matched == 2 + html->name_len) {
		html->is_closing = true;
		html->state = ATTRIBUTES;
	}
	return true;
}

/* Returns the position after the text, and after the "<" or "&" that ends it. */
static const uint8_t *text_take(struct message_html *html, const uint8_t *at, const uint8_t *end,
				struct keel_buffer *out)
{
	const uint8_t *start = at;

	while (at < end && *at != '<' && *at != '&')
		at++;
	text_put(html, start, (size_t)(at - start), out);
	if (at == end)
		return at;
	html->state = *at == '<' ? TAG_START : REFERENCE;
	html->name_len = 0;
	return at + 1;
}

int message_html_feed(struct message_html *html, const void *data, size_t n, struct keel_buffer *out)
{
	static bool (*const takers[])(struct message_html * html, uint8_t byte, struct keel_buffer * out) = {
		[REFERENCE] = reference_take,     [TAG_START] = tag_start_take,     [TAG_NAME] = tag_name_take,
		[ATTRIBUTES] = attributes_take,   [VALUE_START] = value_start_take, [VALUE] = value_take,
		[DECLARATION] = declaration_take, [COMMENT] = comment_take,         [HIDDEN] = hidden_take,
	};
	const uint8_t *at = data, *end = n ? at + n : at;

	while (at < end) {
		if (html->state == TEXT)
			at = text_take(html, at, end, out);
		else if (takers[html->state](html, *at, out))
			at++;
	}
	return out->failed;
}

int message_html_end(struct message_html *html, struct keel_buffer *out)
{
	if (html->state == REFERENCE)
		reference_abandon(html, out);
	if (html->state == TAG_START)
		text_put(html, "<", 1, out);
	html->state = TEXT;
	return out->failed;
}
