// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/html_name.h"

#include "porcupined/message/utf8.h"

int message_html_word_find(const char *list, struct message_text word)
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
	/* Browsers read these numbers as windows-1252. */
	static const uint16_t windows[32] = { 0x20ac, 0x81,   0x201a, 0x192,  0x201e, 0x2026, 0x2020, 0x2021,
					      0x2c6,  0x2030, 0x160,  0x2039, 0x152,  0x8d,   0x17d,  0x8f,
					      0x90,   0x2018, 0x2019, 0x201c, 0x201d, 0x2022, 0x2013, 0x2014,
					      0x2dc,  0x2122, 0x161,  0x203a, 0x153,  0x9d,   0x17e,  0x178 };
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
	if (code >= 0x80 && code < 0xa0)
		return windows[code - 0x80];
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
	static const char others[] =
		"quot amp apos lt gt OElig oelig ensp emsp thinsp zwnj zwj ndash mdash lsquo "
		"rsquo sbquo ldquo rdquo bdquo bull hellip euro trade rarr Lstrok lstrok Dstrok dstrok ";
	static const uint16_t codes[] = { '"',    '&',    '\'',   '<',    '>',    0x152,  0x153,  0x2002,
					  0x2003, 0x2009, 0x200c, 0x200d, 0x2013, 0x2014, 0x2018, 0x2019,
					  0x201a, 0x201c, 0x201d, 0x201e, 0x2022, 0x2026, 0x20ac, 0x2122,
					  0x2192, 0x141,  0x142,  0x110,  0x111 };
	int i;

	if (name.len && *name.at == '#')
		return entity_number((struct message_text){ name.at + 1, name.len - 1 });
	i = message_html_word_find(latin, name);
	if (i >= 0)
		return 0xa0 + (uint32_t)i;
	i = message_html_word_find(others, name);
	return i < 0 ? 0 : codes[i];
}

static uint32_t greek_decode(struct message_text name)
{
	/* U+03B1 to U+03C9, less their first letters */
	static const char firsts[] = "abgdezetiklmnxoprsstupcpo";
	static const char *const rests[] = { "lpha",   "eta", "amma", "elta",  "psilon", "eta", "ta",
					     "heta",   "ota", "appa", "ambda", "u",      "u",   "i",
					     "micron", "i",   "ho",   "igmaf", "igma",   "au",  "psilon",
					     "hi",     "hi",  "si",   "mega" };
	const struct message_text rest = { name.at + 1, name.len - 1 };

	for (uint32_t i = 0; firsts[i]; i++)
		if ((*name.at | 0x20) == firsts[i] && message_text_is(rest, rests[i]))
			return (*name.at & 0x20 ? 0x3b1 : 0x391) + i;
	return 0;
}

size_t message_html_reference_decode(struct message_text name, uint8_t out[8])
{
	static const char accents[] = "grave acute circ tilde macr breve dot uml ring dblac caron cedil ogon ";
	static const uint16_t marks[] = { 0x300, 0x301, 0x302, 0x303, 0x304, 0x306, 0x307,
					  0x308, 0x30a, 0x30b, 0x30c, 0x327, 0x328 };
	uint32_t code = entity_decode(name);
	int accent;

	if (!code && name.len && message_html_is_letter(*name.at))
		code = greek_decode(name);
	if (code)
		return message_utf8_write(out, code);
	if (!name.len || !message_html_is_letter(*name.at))
		return 0;
	accent = message_html_word_find(accents, (struct message_text){ name.at + 1, name.len - 1 });
	if (accent < 0)
		return 0;
	*out = *name.at;
	return 1 + message_utf8_write(out + 1, marks[accent]);
}
