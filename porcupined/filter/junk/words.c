// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/junk/words.h"

#include <sys/param.h>
#include <unicase.h>
#include <unictype.h>
#include <unistr.h>

#include "porcupined/message/html.h"
#include "porcupined/message/readable.h"
#include "porcupined/message/utf8.h"
#include "porcupined/message/word.h"
#include "tools/lib/keel/cleanup.h"

#define WORD_MIN 3u           /* bytes */
#define FIELD_MAX 1024u       /* bytes of a value */
#define HEADER_WORDS_MAX 300u /* so that a long header cannot hide the text */
#define TEXT_MAX (16u << 10)  /* bytes of all parts, without markup */
#define HTML_STEP 4096u
#define TEXT_IS_FULL 1
#define GOLDEN_RATIO UINT64_C(0x9e3779b97f4a7c15)

/*
 * Only fields that the author's side writes. Those of receiving servers would teach the model another filter's verdicts,
 * or that wanted mail is the mail that was imported.
 */
static const struct known_field {
	const char *name;
	enum junk_place place;
} known_fields[] = {
	{ "Subject", JUNK_IN_SUBJECT },         { "From", JUNK_IN_FROM },
	{ "Auto-Submitted", JUNK_IN_HEADER },   { "Content-Disposition", JUNK_IN_HEADER },
	{ "Content-Language", JUNK_IN_HEADER }, { "Content-Transfer-Encoding", JUNK_IN_HEADER },
	{ "Content-Type", JUNK_IN_HEADER },     { "Importance", JUNK_IN_HEADER },
	{ "In-Reply-To", JUNK_IN_HEADER },      { "List-Id", JUNK_IN_HEADER },
	{ "List-Unsubscribe", JUNK_IN_HEADER }, { "Message-ID", JUNK_IN_HEADER },
	{ "MIME-Version", JUNK_IN_HEADER },     { "Organization", JUNK_IN_HEADER },
	{ "Precedence", JUNK_IN_HEADER },       { "References", JUNK_IN_HEADER },
	{ "Reply-To", JUNK_IN_HEADER },         { "Sender", JUNK_IN_HEADER },
	{ "User-Agent", JUNK_IN_HEADER },       { "X-Mailer", JUNK_IN_HEADER },
	{ "X-Priority", JUNK_IN_HEADER },
};

struct scanner {
	junk_word_visitor *visit;
	void *arg;
	size_t count, count_max;
	size_t text_left;
	struct keel_buffer scratch;
	struct junk_word word;
	uint64_t seen[JUNK_SLOTS / 64];
};

/* ---- words ---- */

static void word_end(struct scanner *scanner, size_t len)
{
	struct junk_word *word = &scanner->word;
	uint64_t bit;

	if (len < WORD_MIN || len > JUNK_WORD_MAX || scanner->count == scanner->count_max)
		return;
	word->slot = (uint32_t)(junk_hash(word->place, word->text, len) * GOLDEN_RATIO >> (64 - JUNK_SLOT_BITS));
	bit = UINT64_C(1) << word->slot % 64;
	if (scanner->seen[word->slot / 64] & bit)
		return;
	scanner->seen[word->slot / 64] |= bit;
	scanner->count++;
	word->text[len] = '\0';
	scanner->visit(word, scanner->arg);
}

/* Returns the new length, which may exceed the bytes that are kept. */
static size_t word_extend(struct junk_word *word, size_t len, uint32_t code)
{
	uint8_t bytes[4];
	const size_t n = message_utf8_write(bytes, code);

	if (len + n <= JUNK_WORD_MAX)
		memcpy(word->text + len, bytes, n);
	return len + n;
}

/* Setting bit 5 turns each of these into its lower case. */
static bool ascii_is_in_word(uint8_t byte)
{
	static const bool table[256] = {
		['0' ... '9'] = true, ['A' ... 'Z'] = true, ['a' ... 'z'] = true, ['$'] = true,
		['%'] = true,         ['-'] = true,         ['\''] = true,
	};

	return table[byte];
}

static bool code_is_in_word(uint32_t code)
{
	return uc_is_general_category_withtable(code, UC_CATEGORY_MASK_L | UC_CATEGORY_MASK_M | UC_CATEGORY_MASK_N |
							      UC_CATEGORY_MASK_S);
}

/* Scripts without spaces between their words. */
static bool code_is_unspaced(uint32_t code)
{
	const bool is_thai_or_lao = code >= 0xe00 && code <= 0xeff, is_kana = code >= 0x3040 && code <= 0x30ff;

	return is_thai_or_lao || is_kana || uc_is_property_ideographic(code);
}

static void text_scan(struct scanner *scanner, enum junk_place place, const uint8_t *text, size_t size)
{
	struct junk_word *word = &scanner->word;
	uint32_t code, previous = 0;
	size_t len = 0;

	word->place = place;
	for (size_t at = 0; at < size;) {
		if (text[at] < 0x80) {
			previous = 0;
			for (; at < size && ascii_is_in_word(text[at]); at++, len++)
				word->text[MIN(len, JUNK_WORD_MAX)] = (char)(text[at] | 0x20);
			if (at == size || text[at] >= 0x80)
				continue;
			word_end(scanner, len);
			len = 0;
			at++;
			continue;
		}
		at += (size_t)u8_mbtouc(&code, text + at, size - at);
		/* An invisible character must not divide a word. */
		if (uc_is_property_default_ignorable_code_point(code))
			continue;
		if (code_is_in_word(code) && !code_is_unspaced(code)) {
			len = word_extend(word, len, uc_tolower(code));
			previous = 0;
			continue;
		}
		word_end(scanner, len);
		len = 0;
		if (!code_is_unspaced(code))
			code = 0;
		if (previous && code)
			word_end(scanner, word_extend(word, word_extend(word, 0, previous), code));
		previous = code;
	}
	word_end(scanner, len);
}

/* ---- the message ---- */

static int header_scan(struct scanner *scanner, struct message_text message)
{
	struct keel_buffer *value = &scanner->scratch;
	struct message_field field;
	struct keel_cursor header;

	for (keel_cursor_init(&header, message.at, message.len); message_field_next(&header, &field);) {
		const struct known_field *known = known_fields, *end = known + KEEL_COUNT(known_fields);
		int ret;

		while (known < end && !message_text_is(field.name, known->name))
			known++;
		if (known == end)
			continue;
		keel_buffer_clear(value);
		ret = message_word_decode(value, field.value.at, MIN(field.value.len, FIELD_MAX));
		if (ret)
			return ret;
		text_scan(scanner, JUNK_IN_HEADER, field.name.at, field.name.len);
		text_scan(scanner, known->place, value->data, value->len);
	}
	return 0;
}

static void links_scan(struct scanner *scanner, struct message_text text)
{
	const uint8_t *at = text.at, *end = at + text.len;

	while ((at = memchr(at, ':', (size_t)(end - at)))) {
		const uint8_t *host = ++at;

		if (end - at < 2 || at[0] != '/' || at[1] != '/')
			continue;
		at += 2;
		while (at < end && (ascii_is_in_word(*at) || *at == '.'))
			at++;
		text_scan(scanner, JUNK_IN_LINK, host, (size_t)(at - host));
	}
}

/* The result is in the scratch buffer. */
static struct message_text markup_remove(struct scanner *scanner, struct message_text text)
{
	struct keel_buffer *out = &scanner->scratch;
	struct message_html html = { 0 };

	keel_buffer_clear(out);
	for (size_t at = 0; at < text.len && out->len < scanner->text_left; at += HTML_STEP)
		message_html_feed(&html, text.at + at, MIN(text.len - at, HTML_STEP), out);
	message_html_end(&html, out);
	return (struct message_text){ out->data, out->len };
}

static int leaf_scan(const struct message_leaf *leaf, void *arg)
{
	struct scanner *scanner = arg;
	struct message_text text = leaf->text;

	text_scan(scanner, JUNK_IN_HEADER, leaf->subtype.at, leaf->subtype.len);
	if (!text.len)
		return 0;
	if (leaf->is_html)
		text = markup_remove(scanner, text);
	text.len = MIN(text.len, scanner->text_left);
	scanner->text_left -= text.len;
	text_scan(scanner, JUNK_IN_TEXT, text.at, text.len);
	links_scan(scanner, leaf->text);
	if (scanner->scratch.failed)
		return scanner->scratch.failed;
	return scanner->text_left && scanner->count < JUNK_WORDS_MAX ? 0 : TEXT_IS_FULL;
}

int junk_words_each(struct message_text message, junk_word_visitor *visit, void *arg)
{
	struct scanner scanner = { .visit = visit, .arg = arg, .count_max = HEADER_WORDS_MAX, .text_left = TEXT_MAX };
	int ret;

	if (!message.len)
		return 0;
	message.len = MIN(message.len, JUNK_READ_MAX);
	ret = header_scan(&scanner, message);
	scanner.count_max = JUNK_WORDS_MAX;
	if (!ret)
		ret = message_leaves_each(message, leaf_scan, &scanner);
	keel_buffer_free(&scanner.scratch);
	return ret == TEXT_IS_FULL ? 0 : ret;
}
