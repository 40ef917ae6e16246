// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/subject.h"

#include <unicase.h>
#include <uninorm.h>

#include "porcupined/message/utf8.h"
#include "porcupined/message/word.h"

static void character_decompose(struct keel_buffer *out, size_t start, uint32_t code)
{
	ucs4_t parts[UC_DECOMPOSITION_MAX_LENGTH];
	uint8_t bytes[4];
	int tag;
	const int n = code < 0xa0 ? -1 : uc_decomposition(code, &tag, parts);

	for (int i = 0; i < n; i++)
		character_decompose(out, start, parts[i]);
	if (n >= 0 || !code)
		return;
	if (code != ' ' && code != '\t' && code != '\r' && code != '\n')
		keel_buffer_append(out, bytes, message_utf8_write(bytes, code));
	else if (out->len == start || out->data[out->len - 1] != ' ')
		keel_buffer_putc(out, ' ');
}

int message_casemap_append(struct keel_buffer *out, struct message_text value)
{
	const size_t start = out->len;
	struct keel_buffer text = { 0 };
	struct message_utf8 utf8 = { 0 };
	const int ret = value.len ? message_word_decode(&text, value.at, value.len) : 0;

	for (size_t i = 0; i < text.len && !ret; i++) {
		const uint8_t byte = text.data[i];
		uint32_t codes[2];

		if (byte > ' ' && byte < 0x80) {
			keel_buffer_putc(out, byte >= 'a' && byte <= 'z' ? byte - 'a' + 'A' : byte);
			continue;
		}
		for (unsigned k = 0, n = message_utf8_take(&utf8, byte, codes); k < n; k++)
			character_decompose(out, start, uc_totitle(codes[k]));
	}
	keel_buffer_free(&text);
	return ret ? ret : out->failed;
}

static bool prefix_take(struct message_text *text, const char *prefix)
{
	const size_t n = strlen(prefix);

	if (text->len < n || memcmp(text->at, prefix, n) != 0)
		return false;
	text->at += n;
	text->len -= n;
	return true;
}

static bool suffix_take(struct message_text *text, const char *suffix)
{
	const size_t n = strlen(suffix);

	if (text->len < n || memcmp(text->at + text->len - n, suffix, n) != 0)
		return false;
	text->len -= n;
	return true;
}

/* subj-blob */
static bool blob_take(struct message_text *text)
{
	struct message_text rest = *text;

	if (!prefix_take(&rest, "["))
		return false;
	for (; rest.len && *rest.at != '[' && *rest.at != ']'; rest.len--)
		rest.at++;
	if (!prefix_take(&rest, "]"))
		return false;
	prefix_take(&rest, " ");
	*text = rest;
	return true;
}

/* subj-refwd */
static bool reply_mark_take(struct message_text *text)
{
	struct message_text rest = *text;

	if (!prefix_take(&rest, "RE") && !prefix_take(&rest, "FWD") && !prefix_take(&rest, "FW"))
		return false;
	prefix_take(&rest, " ");
	blob_take(&rest);
	if (!prefix_take(&rest, ":"))
		return false;
	*text = rest;
	return true;
}

/* Steps 3 to 5. A blob goes whether or not a reply mark follows, unless it is all that remains. */
static void leaders_remove(struct message_text *text, bool *reply)
{
	for (;;) {
		struct message_text rest = *text;

		if (reply_mark_take(&rest))
			*reply = true;
		else if (!prefix_take(&rest, " ") && !(blob_take(&rest) && rest.len))
			return;
		*text = rest;
	}
}

struct message_text message_subject_base(struct message_text subject, bool *reply)
{
	*reply = false;
	for (;;) {
		struct message_text inner;

		if (suffix_take(&subject, " "))
			continue;
		if (suffix_take(&subject, "(FWD)")) {
			*reply = true;
			continue;
		}
		leaders_remove(&subject, reply);
		inner = subject;
		if (!prefix_take(&inner, "[FWD:") || !suffix_take(&inner, "]"))
			return subject;
		subject = inner;
		*reply = true;
	}
}
