// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Texts of messages against any sender. The first octets choose the encoding, the charset, the needle's length and the cuts; then come the needle
 * and the stored octets. They are read whole and in pieces: what is decoded and converted, and whether the needle was found, must be the same.
 * Watched besides: what is converted is UTF-8 and no longer than it may be; a text holds itself. The octets are then
 * read as a header field and as a date.
 */
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/message/message.h"
#include "porcupined/message/text.h"
#include "porcupined/message/word.h"

#define OPENING 4

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *const encodings[] = { "7bit", "quoted-printable", "base64" };
static const char *const charsets[] = { "utf-8",        "x-unknown", "iso-8859-1",  "windows-1255", "iso-2022-jp",
					"shift_jis",    "euc-jp",    "iso-2022-kr", "euc-kr",       "gb18030",
					"big5",         "utf-7",     "utf-16",      "utf-16be",     "utf-32",
					"windows-1258", "koi8-r" };

struct choice {
	const char *encoding, *charset;
	const uint8_t *needle;
	size_t needle_size;
};

static void require(bool holds, const char *what)
{
	if (!holds) {
		fprintf(stderr, "fuzz text: %s\n", what);
		abort();
	}
}

/* The octets of the next piece, in memory of their own; cuts = 0: all. */
static uint8_t *piece(const uint8_t *data, size_t left, uint32_t *cuts, size_t *n)
{
	uint8_t *copy;

	*n = left;
	if (*cuts) {
		*cuts = *cuts * 1664525 + 1013904223;
		*n = 1 + (*cuts >> 8) % (*cuts >> 30 ? 4 : 700);
		*n = *n < left ? *n : left;
	}
	copy = malloc(*n);
	memcpy(copy, data, *n);
	return copy;
}

static bool search(const struct choice *c, const uint8_t *data, size_t size, uint32_t cuts)
{
	struct message_text_finder f;
	bool found;

	require(!message_text_finder_init(&f, c->encoding, c->charset, c->needle, c->needle_size, false), "no finder");
	for (size_t at = 0, n; at < size; at += n) {
		uint8_t *copy = piece(data + at, size - at, &cuts, &n);

		require(!message_text_finder_feed(&f, copy, n), "feed failed");
		free(copy);
	}
	require(!message_text_finder_end(&f), "end failed");
	found = message_text_finder_found(&f);
	message_text_finder_free(&f);
	return found;
}

/* The text as UTF-8, into text; *broken: the encoding was. */
static void convert(const struct choice *c, const uint8_t *data, size_t size, uint32_t cuts, struct keel_buffer *text,
		    bool *broken)
{
	struct message_transfer transfer;
	struct message_charset charset;
	struct keel_buffer octets;

	keel_buffer_init(text, 0);
	keel_buffer_init(&octets, 0);
	message_transfer_init(&transfer, c->encoding);
	require(!message_charset_init(&charset, c->charset), "no charset");
	for (size_t at = 0, n; at < size; at += n) {
		uint8_t *copy = piece(data + at, size - at, &cuts, &n);

		keel_buffer_clear(&octets);
		message_transfer_feed(&transfer, copy, n, &octets);
		message_charset_feed(&charset, octets.data, octets.len, text);
		free(copy);
	}
	keel_buffer_clear(&octets);
	message_transfer_end(&transfer, &octets);
	message_charset_feed(&charset, octets.data, octets.len, text);
	message_charset_end(&charset, text);
	*broken = transfer.broken;
	message_charset_free(&charset);
	keel_buffer_free(&octets);
}

static void check_utf8(const struct keel_buffer *text)
{
	struct message_charset charset;
	struct keel_buffer again;

	keel_buffer_init(&again, 0);
	message_charset_init(&charset, "utf-8");
	message_charset_feed(&charset, text->data, text->len, &again);
	message_charset_end(&charset, &again);
	require(again.len == text->len && (!text->len || !memcmp(again.data, text->data, text->len)),
		"what is converted is no UTF-8");
	keel_buffer_free(&again);
}

static void read_field(const uint8_t *data, size_t size)
{
	struct keel_buffer out;
	int64_t time = 0;
	int zone = 0;

	keel_buffer_init(&out, 0);
	require(!message_word_decode(&out, data, size), "a field that fails");
	require(out.len <= 4 * size + 4, "a field that grows");
	check_utf8(&out);
	keel_buffer_free(&out);
	if (!message_date_parse((const char *)data, size, &time, &zone))
		require(time > -2300000000 && time < 253402300800 + 6000 * 60 && zone > -6000 && zone < 6000,
			"a date out of range");
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct choice c;
	struct keel_buffer whole, cut;
	bool broken[2];
	uint32_t cuts;

	if (size < OPENING)
		return 0;
	c.encoding = encodings[data[0] % (sizeof(encodings) / sizeof(encodings[0]))];
	c.charset = charsets[data[1] % (sizeof(charsets) / sizeof(charsets[0]))];
	c.needle_size = data[2];
	cuts = data[3] + 1u;
	data += OPENING;
	size -= OPENING;
	c.needle = data;
	c.needle_size = c.needle_size < size ? c.needle_size : size;
	data += c.needle_size;
	size -= c.needle_size;

	require(search(&c, data, size, 0) == search(&c, data, size, cuts),
		"what is found depends on how the text was cut");
	convert(&c, data, size, 0, &whole, &broken[0]);
	convert(&c, data, size, cuts, &cut, &broken[1]);
	require(whole.len == cut.len && (!cut.len || !memcmp(whole.data, cut.data, cut.len)) && broken[0] == broken[1],
		"what is converted depends on how the text was cut");
	check_utf8(&whole);
	if (whole.len) {
		c.needle = whole.data;
		c.needle_size = whole.len < 1000 ? whole.len : 0;
		require(search(&c, data, size, cuts), "a text does not hold itself");
	}
	keel_buffer_free(&whole);
	keel_buffer_free(&cut);
	read_field(data, size);
	return 0;
}
