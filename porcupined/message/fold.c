// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/fold.h"

#include <string.h>
#include <unicase.h>
#include <unictype.h>
#include <uninorm.h>

static bool is_space(uint32_t code)
{
	return code == ' ' || (code >= '\t' && code <= '\r') || code == 0x85 || code == 0x1680 || code == 0x2028 ||
	       code == 0x2029;
}

/* Marks that writers often omit: of Latin, Greek, Cyrillic, Hebrew and Arabic. Those of Indic scripts and kana stay. */
static bool mark_is_optional(uint32_t mark)
{
	/* This stroke negates a mathematical sign. */
	if (mark == 0x338)
		return false;
	return mark <= 0x6ff;
}

/* Chinese and Japanese, with their punctuation: a line may end within a word. */
static bool code_is_ideograph(uint32_t code)
{
	if (code <= 0x30ff)
		return code >= 0x3001;
	if (code <= 0x9fff)
		return code >= 0x3400;
	return code >= 0x20000 && code <= 0x3ffff;
}

/* Apostrophes, and lower-case letters with a stroke, which Unicode does not decompose. */
static uint32_t code_simplify(uint32_t code)
{
	switch (code) {
	case 0x2bc:
	case 0x2018:
	case 0x2019:
		return '\'';
	case 0xf8:
		return 'o';
	case 0x111:
		return 'd';
	case 0x127:
		return 'h';
	case 0x142:
		return 'l';
	default:
		return code;
	}
}

static uint8_t *release(struct message_fold *f, uint8_t *out)
{
	for (unsigned i = 0; i < f->held; i++)
		out += message_utf8_write(out, f->marks[i]);
	f->held = 0;
	return out;
}

/* Keeps marks in the order of their classes; those of one class as they came. */
static uint8_t *hold(struct message_fold *f, uint32_t mark, uint8_t class, uint8_t *out)
{
	unsigned i;

	if (f->held == MESSAGE_FOLD_MARKS)
		out = release(f, out);
	for (i = f->held++; i && f->classes[i - 1] > class; i--) {
		f->classes[i] = f->classes[i - 1];
		f->marks[i] = f->marks[i - 1];
	}
	f->classes[i] = class;
	f->marks[i] = mark;
	f->space = f->is_loose && code_is_ideograph(mark);
	return out;
}

/* A character that has no decomposition. */
static uint8_t *put(struct message_fold *f, uint32_t code, uint8_t *out)
{
	const bool space = is_space(code);
	uint8_t class;

	if (code >= 0x80) {
		if (uc_is_property_default_ignorable_code_point(code))
			return out;
		if (code == 0xdf || code == 0x1e9e)
			return put(f, 's', put(f, 's', out));
		code = uc_tolower(uc_toupper(code));
		class = (uint8_t)uc_combining_class(code);
		if (class && f->is_loose && mark_is_optional(code))
			return out;
		if (class)
			return hold(f, code, class, out);
		if (f->is_loose)
			code = code_simplify(code);
	} else if (code >= 'A' && code <= 'Z') {
		code |= 0x20;
	}
	out = release(f, out);
	if (!space)
		out += message_utf8_write(out, code);
	else if (!f->space)
		*out++ = ' ';
	f->space = space || (f->is_loose && code_is_ideograph(code));
	return out;
}

static uint8_t *decompose(struct message_fold *f, uint32_t code, uint8_t *out)
{
	ucs4_t parts[UC_DECOMPOSITION_MAX_LENGTH];
	int tag;
	const int n = code < 0xa0 ? -1 : uc_decomposition(code, &tag, parts);

	if (n < 0)
		return put(f, code, out);
	/* what a mapping gives may have one itself, four deep at most */
	for (int i = 0; i < n; i++)
		out = decompose(f, parts[i], out);
	return out;
}

/* The usual case: ASCII behind ASCII. */
static uint8_t *plain(struct message_fold *f, const uint8_t **at, const uint8_t *end, uint8_t *out)
{
	const uint8_t *from = *at;
	bool space = f->space;

	for (; from < end && *from < 0x80; from++) {
		const uint8_t octet = *from;

		if (octet <= ' ' && is_space(octet)) {
			*out = ' ';
			out += !space;
			space = true;
		} else {
			*out++ = octet >= 'A' && octet <= 'Z' ? octet | 0x20 : octet;
			space = false;
		}
	}
	f->space = space;
	*at = from;
	return out;
}

size_t message_fold_feed(struct message_fold *f, const uint8_t **at, const uint8_t *end, uint8_t *out, size_t room)
{
	uint8_t *to = out;

	while (*at < end) {
		const size_t left = room - (size_t)(to - out);
		uint32_t codes[2];
		unsigned n;

		if (left < MESSAGE_FOLD_ROOM)
			break;
		if (!f->utf8.missing && !f->held && **at < 0x80) {
			to = plain(f, at, (size_t)(end - *at) < left ? end : *at + left, to);
			continue;
		}
		n = message_utf8_take(&f->utf8, *(*at)++, codes);
		for (unsigned i = 0; i < n; i++)
			to = decompose(f, codes[i], to);
	}
	return (size_t)(to - out);
}

size_t message_fold_end(struct message_fold *f, uint8_t *out)
{
	uint8_t *to = out;

	if (f->utf8.missing)
		to = decompose(f, MESSAGE_UTF8_BROKEN, to);
	to = release(f, to);
	*f = (struct message_fold){ .is_loose = f->is_loose };
	return (size_t)(to - out);
}
