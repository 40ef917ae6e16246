// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/charset.h"

#include <errno.h>
#include <iconv.h>

#define BLOCK 512
#define OCTETS_MAX 8 /* of UTF-8 for one octet: more than any row needs */

/* Names of IANA's list, and some that are only used; NULL = UTF-8. */
static const struct row {
	const char *name, *iconv;
	uint8_t unit;
} rows[] = {
	{ "utf-8", NULL, 1 },
	{ "us-ascii", NULL, 1 },
	{ "ascii", NULL, 1 },
	{ "ansi_x3.4-1968", NULL, 1 },
	{ "utf8", NULL, 1 },
	{ "unicode-1-1-utf-8", NULL, 1 },
	{ "iso-8859-1", "WINDOWS-1252", 1 },
	{ "latin1", "WINDOWS-1252", 1 },
	{ "iso8859-1", "WINDOWS-1252", 1 },
	{ "iso_8859-1", "WINDOWS-1252", 1 },
	{ "windows-1252", "WINDOWS-1252", 1 },
	{ "cp1252", "WINDOWS-1252", 1 },
	{ "iso-8859-2", "ISO-8859-2", 1 },
	{ "latin2", "ISO-8859-2", 1 },
	{ "iso-8859-3", "ISO-8859-3", 1 },
	{ "iso-8859-4", "ISO-8859-4", 1 },
	{ "iso-8859-5", "ISO-8859-5", 1 },
	{ "iso-8859-6", "ISO-8859-6", 1 },
	{ "iso-8859-7", "ISO-8859-7", 1 },
	{ "iso-8859-8", "ISO-8859-8", 1 },
	{ "iso-8859-8-i", "ISO-8859-8", 1 },
	{ "iso-8859-9", "WINDOWS-1254", 1 },
	{ "iso-8859-10", "ISO-8859-10", 1 },
	{ "iso-8859-11", "CP874", 1 },
	{ "iso-8859-13", "ISO-8859-13", 1 },
	{ "iso-8859-14", "ISO-8859-14", 1 },
	{ "iso-8859-15", "ISO-8859-15", 1 },
	{ "latin-9", "ISO-8859-15", 1 },
	{ "iso-8859-16", "ISO-8859-16", 1 },
	{ "windows-874", "CP874", 1 },
	{ "tis-620", "CP874", 1 },
	{ "windows-1250", "WINDOWS-1250", 1 },
	{ "cp1250", "WINDOWS-1250", 1 },
	{ "windows-1251", "WINDOWS-1251", 1 },
	{ "cp1251", "WINDOWS-1251", 1 },
	{ "windows-1253", "WINDOWS-1253", 1 },
	{ "windows-1254", "WINDOWS-1254", 1 },
	{ "windows-1255", "WINDOWS-1255", 1 },
	{ "windows-1256", "WINDOWS-1256", 1 },
	{ "windows-1257", "WINDOWS-1257", 1 },
	{ "windows-1258", "WINDOWS-1258", 1 },
	{ "koi8-r", "KOI8-R", 1 },
	{ "koi8-u", "KOI8-U", 1 },
	{ "macintosh", "MACINTOSH", 1 },
	{ "ibm437", "CP437", 1 },
	{ "cp437", "CP437", 1 },
	{ "ibm850", "CP850", 1 },
	{ "cp850", "CP850", 1 },
	{ "ibm852", "CP852", 1 },
	{ "ibm866", "CP866", 1 },
	{ "cp866", "CP866", 1 },
	{ "iso-2022-jp", "ISO-2022-JP", 1 },
	{ "shift_jis", "CP932", 1 },
	{ "shift-jis", "CP932", 1 },
	{ "sjis", "CP932", 1 },
	{ "x-sjis", "CP932", 1 },
	{ "windows-31j", "CP932", 1 },
	{ "cp932", "CP932", 1 },
	{ "euc-jp", "EUC-JP-MS", 1 },
	{ "iso-2022-kr", "ISO-2022-KR", 1 },
	{ "euc-kr", "CP949", 1 },
	{ "ks_c_5601-1987", "CP949", 1 },
	{ "ksc5601", "CP949", 1 },
	{ "cp949", "CP949", 1 },
	{ "gb2312", "GB18030", 1 },
	{ "gbk", "GB18030", 1 },
	{ "gb18030", "GB18030", 1 },
	{ "x-gbk", "GB18030", 1 },
	{ "cp936", "GB18030", 1 },
	{ "big5", "BIG5-HKSCS", 1 },
	{ "big5-hkscs", "BIG5-HKSCS", 1 },
	{ "eucgb2312_cn", "GB18030", 1 }, /* these two are written by Python's email.header */
	{ "big5_tw", "BIG5-HKSCS", 1 },
	{ "utf-7", "UTF-7", 1 },
	{ "unicode-1-1-utf-7", "UTF-7", 1 },
	{ "utf-16", "UTF-16", 2 },
	{ "utf-16le", "UTF-16LE", 2 },
	{ "utf-16be", "UTF-16BE", 2 },
	{ "utf-32", "UTF-32", 4 },
	{ "utf-32le", "UTF-32LE", 4 },
	{ "utf-32be", "UTF-32BE", 4 },
};

/* If only the first byte of an unknown character were skipped, all characters after it would be misread. */
static const struct {
	const char *iconv;
	uint8_t min, max;
} pairs[] = {
	{ "ISO-2022-JP", 0x21, 0x7e }, { "ISO-2022-KR", 0x21, 0x7e }, { "EUC-JP-MS", 0xa1, 0xfe },
	{ "CP932", 0x81, 0xfc },       { "CP949", 0x81, 0xfe },       { "GB18030", 0x81, 0xfe },
	{ "BIG5-HKSCS", 0x81, 0xfe },
};

static const struct row *find(const char *name)
{
	if (!name || !*name)
		return rows;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		if (!strcasecmp(name, rows[i].name))
			return &rows[i];
	return NULL;
}

bool message_charset_known(const char *name)
{
	return find(name) != NULL;
}

int message_charset_init(struct message_charset *c, const char *name)
{
	const struct row *row = find(name);
	iconv_t converter = NULL;
	bool known = row != NULL;

	if (row && row->iconv) {
		converter = iconv_open("UTF-8", row->iconv);
		if (converter == (iconv_t)-1) {
			/* EINVAL: a system without the modules of glibc */
			if (errno != EINVAL)
				return -errno;
			converter = NULL;
			known = false;
		}
	}
	*c = (struct message_charset){ .converter = converter, .known = known, .unit = row ? row->unit : 1 };
	for (size_t i = 0; converter && i < sizeof(pairs) / sizeof(pairs[0]); i++) {
		if (strcmp(row->iconv, pairs[i].iconv) != 0)
			continue;
		c->pair_min = pairs[i].min;
		c->pair_max = pairs[i].max;
	}
	return 0;
}

void message_charset_free(struct message_charset *c)
{
	if (c->converter)
		iconv_close(c->converter);
	*c = (struct message_charset){ 0 };
}

void message_charsets_hold(struct keel_buffer *held)
{
	struct message_charset c;

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		if (!message_charset_init(&c, rows[i].name) && keel_buffer_append(held, &c, sizeof(c)))
			message_charset_free(&c);
}

void message_charsets_release(struct keel_buffer *held)
{
	struct message_charset *each = (void *)held->data;

	for (size_t i = 0; i < held->len / sizeof(*each); i++)
		message_charset_free(&each[i]);
	keel_buffer_free(held);
}

static void put(struct keel_buffer *out, uint32_t code)
{
	uint8_t text[4];

	keel_buffer_append(out, text, message_utf8_write(text, code));
}

/* UTF-8, or nothing but ASCII. */
static void direct(struct message_charset *c, const uint8_t *at, const uint8_t *end, struct keel_buffer *out)
{
	while (at < end) {
		const uint8_t *run = at;
		uint32_t codes[2];
		unsigned n;

		while (at < end && *at < 0x80 && !c->utf8.missing)
			at++;
		keel_buffer_append(out, run, (size_t)(at - run));
		if (at == end)
			break;
		if (c->known) {
			n = message_utf8_take(&c->utf8, *at++, codes);
			for (unsigned i = 0; i < n; i++)
				put(out, codes[i]);
		} else {
			at++;
			put(out, MESSAGE_UTF8_BROKEN);
		}
	}
}

static bool byte_may_pair(const struct message_charset *c, char byte)
{
	return c->pair_min && (uint8_t)byte >= c->pair_min && (uint8_t)byte <= c->pair_max;
}

/* Converts what is whole and returns how many octets are left: the start of a character. */
static size_t convert(struct message_charset *c, char *at, size_t n, struct keel_buffer *out)
{
	char text[(BLOCK + sizeof(c->start)) * OCTETS_MAX];

	while (n) {
		char *to = text;
		size_t room = sizeof(text);
		const size_t wrong = iconv(c->converter, &at, &n, &to, &room);
		const int why = errno;

		keel_buffer_append(out, text, sizeof(text) - room);
		if (wrong != (size_t)-1)
			continue;
		if (why == EINVAL && n <= sizeof(c->start))
			break;
		if (why != E2BIG || room == sizeof(text)) {
			const bool is_lead = n && byte_may_pair(c, at[0]);
			size_t step = c->unit < n ? c->unit : n;

			/* The next piece has the byte that decides. */
			if (is_lead && n == 1)
				break;
			if (is_lead && byte_may_pair(c, at[1]))
				step = 2;
			put(out, MESSAGE_UTF8_BROKEN);
			at += step;
			n -= step;
		}
	}
	return n;
}

int message_charset_feed(struct message_charset *c, const void *data, size_t n, struct keel_buffer *out)
{
	const uint8_t *at = data;
	char block[BLOCK + sizeof(c->start)];

	if (!n)
		return out->failed;
	if (!c->converter) {
		direct(c, at, at + n, out);
		return out->failed;
	}
	while (n && !out->failed) {
		const size_t step = n < BLOCK ? n : BLOCK, all = c->held + step;

		memcpy(block, c->start, c->held);
		memcpy(block + c->held, at, step);
		c->held = (uint8_t)convert(c, block, all, out);
		memcpy(c->start, block + all - c->held, c->held);
		at += step;
		n -= step;
	}
	return out->failed;
}

int message_charset_end(struct message_charset *c, struct keel_buffer *out)
{
	if (c->converter) {
		/* some converters keep a letter until they know that no accent follows; and all go back to their first state */
		char text[64], *to = text;
		size_t room = sizeof(text);

		iconv(c->converter, NULL, NULL, &to, &room);
		keel_buffer_append(out, text, sizeof(text) - room);
	}
	if (c->held || c->utf8.missing)
		put(out, MESSAGE_UTF8_BROKEN);
	c->held = 0;
	c->utf8 = (struct message_utf8){ 0 };
	return out->failed;
}
