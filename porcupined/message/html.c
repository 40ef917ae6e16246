// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/html.h"

#include "porcupined/message/html_name.h"

#define ATTRIBUTE(a, b, c, d) ((uint32_t)(a) << 24 | (b) << 16 | (c) << 8 | (d))

enum state { TEXT, REFERENCE, TAG_START, TAG_NAME, ATTRIBUTES, VALUE_START, VALUE, DECLARATION, COMMENT, HIDDEN };

static struct message_text name_of(const struct message_html *html)
{
	return (struct message_text){ html->name, html->name_len };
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
	const bool is_of_name = message_html_is_letter(byte) || byte == '#' || (byte >= '0' && byte <= '9');
	uint8_t bytes[8];
	const size_t len = byte == ';' ? message_html_reference_decode(name_of(html), bytes) : 0;

	if (is_of_name && html->name_len < MESSAGE_HTML_NAME_MAX) {
		html->name[html->name_len++] = byte;
		return true;
	}
	if (!len) {
		reference_abandon(html, out);
		return false;
	}
	text_put(html, bytes, len, out);
	html->state = TEXT;
	return true;
}

static bool tag_start_take(struct message_html *html, uint8_t byte, struct keel_buffer *out)
{
	html->is_closing = byte == '/';
	html->is_address = false;
	html->matched = 0;
	html->recent = 0;
	if (byte == '!') {
		html->state = DECLARATION;
		return true;
	}
	if (message_html_is_letter(byte) || byte == '/' || byte == '?') {
		html->state = TAG_NAME;
		html->is_first_word = html->asides && message_html_is_letter(byte);
		html->word_start = html->asides ? html->asides->len : 0;
		return html->is_closing;
	}
	text_put(html, "<", 1, out);
	html->state = TEXT;
	return false;
}

static bool tag_name_take(struct message_html *html, uint8_t byte, struct keel_buffer *out)
{
	if (!message_html_is_letter(byte) || html->name_len == MESSAGE_HTML_NAME_MAX) {
		html->state = ATTRIBUTES;
		return false;
	}
	html->name[html->name_len++] = byte | 0x20;
	return true;
}

static void tag_end(struct message_html *html, struct keel_buffer *out)
{
	const struct message_text name = name_of(html);
	const bool has_content = !html->is_closing && (uint8_t)html->recent != '/' && !html->is_address;

	html->state = TEXT;
	html->matched = 0;
	if (message_html_word_find("a span b i abbr big code em font s small strong sub sup u wbr ", name) >= 0)
		return;
	keel_buffer_putc(out, ' ');
	if (has_content && message_html_word_find("script style title ", name) >= 0)
		html->state = HIDDEN;
	html->is_aside = html->asides && message_text_is(name, "title");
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
	else if (byte == '=' && !html->is_first_word)
		html->state = VALUE_START;
	else if (byte > ' ')
		html->recent = html->recent << 8 | byte | 0x20;
	return true;
}

/* By the last four bytes of its name: href, title and alt. */
static bool attribute_is_aside(uint32_t name)
{
	if (name == ATTRIBUTE('h', 'r', 'e', 'f') || name == ATTRIBUTE('i', 't', 'l', 'e'))
		return true;
	return name << 8 == ATTRIBUTE('a', 'l', 't', 0);
}

static bool value_start_take(struct message_html *html, uint8_t byte, struct keel_buffer *out)
{
	const uint32_t name = (uint32_t)html->recent;

	if (byte <= ' ')
		return true;
	html->is_aside = html->asides && attribute_is_aside(name);
	html->recent = 0;
	html->quote = byte == '"' || byte == '\'' ? byte : 0;
	html->state = VALUE;
	return html->quote;
}

static bool value_take(struct message_html *html, uint8_t byte, struct keel_buffer *out)
{
	const bool ends = html->quote ? byte == html->quote : byte <= ' ' || byte == '>';

	if (html->is_aside)
		keel_buffer_putc(html->asides, ends ? ' ' : byte);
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

	if (html->is_aside && (byte == '<' || !at))
		keel_buffer_putc(html->asides, byte == '<' ? ' ' : byte);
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

/* Some programs write "Anna <anna@example.org>" into HTML as it is. */
static void first_word_take(struct message_html *html, uint8_t byte)
{
	html->is_first_word = byte > ' ' && byte != '>';
	html->is_address |= byte == '@' || byte == '.';
	keel_buffer_putc(html->asides, html->is_first_word ? byte : ' ');
	if (!html->is_first_word && !html->is_address)
		html->asides->len = html->word_start;
}

/* Returns the position after the text, and after the "<" or "&" that ends it. */
static const uint8_t *text_take(struct message_html *html, const uint8_t *at, const uint8_t *end,
				struct keel_buffer *out)
{
	const uint8_t *start = at;

	while (at < end && *at != '&' && (*at != '<' || html->has_no_tags))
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
		if (html->state == TEXT) {
			at = text_take(html, at, end, out);
		} else if (takers[html->state](html, *at, out)) {
			if (html->is_first_word)
				first_word_take(html, *at);
			at++;
		}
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
