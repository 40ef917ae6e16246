// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/command/pasted.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>
#include <unictype.h>
#include <unistr.h>

#define MAILTO "mailto:"
#define NO_BREAK_SPACE "\xc2\xa0"

char *pasted_trim(char *text)
{
	size_t start = 0, end = 0;
	ucs4_t c;
	int len;

	for (size_t at = 0; (len = u8_strmbtouc(&c, (const uint8_t *)text + at)) > 0; at += (size_t)len) {
		if (uc_is_property_white_space(c) || uc_is_property_default_ignorable_code_point(c))
			continue;
		if (!end)
			start = at;
		end = at + (size_t)len;
	}
	text[end] = '\0';
	return text + start;
}

/* Returns what lies between open and the last character, if that is the first close after it; else the whole text. */
static char *text_unwrap(char *text, char *open, char close)
{
	char *end = open ? strchr(open + 1, close) : NULL;

	if (!end || end[1])
		return text;
	*end = '\0';
	return pasted_trim(open + 1);
}

char *pasted_address(char *text)
{
	char *name_end;

	text = pasted_trim(text);
	if (*text == '"')
		text = text_unwrap(text, text, '"');
	/* An address outside the quotes of a display name must not be dropped with the name. */
	name_end = *text == '"' ? strchr(text + 1, '"') : text;
	if (name_end && strchr(name_end, '@') == strrchr(name_end, '@'))
		text = text_unwrap(text, strchr(name_end, '<'), '>');
	return strncasecmp(text, MAILTO, strlen(MAILTO)) ? text : text + strlen(MAILTO);
}

/* "1,500" may be a thousand times "1.500", so neither is a number. Returns the rest of the text, or NULL. */
static const char *number_read(const char *text, double *out)
{
	const char *at = text;
	double scale = 1;

	for (*out = 0; isdigit((uint8_t)*at); at++)
		*out = 10 * *out + (*at - '0');
	if (at == text)
		return NULL;
	if (*at != '.' && *at != ',')
		return at;
	if (strspn(++at, "0123456789") == 3)
		return NULL;
	for (; isdigit((uint8_t)*at); at++) {
		scale /= 10;
		*out += scale * (*at - '0');
	}
	return at;
}

bool pasted_size(const char *text, char unit, int64_t *out)
{
	static const char units[] = "BKMGT";
	const char *rest, *known;
	double bytes;

	rest = number_read(text, &bytes);
	if (!rest)
		return false;
	rest += strspn(rest, " " NO_BREAK_SPACE);
	if (*rest)
		unit = (char)toupper((uint8_t)*rest++);
	known = unit ? strchr(units, unit) : NULL;
	if (!known || (*rest && strcasecmp(rest, "B") != 0 && strcasecmp(rest, "iB") != 0))
		return false;
	bytes *= (double)(UINT64_C(1) << 10 * (known - units));
	if (bytes < 1 || bytes >= (double)INT64_MAX)
		return false;
	*out = (int64_t)bytes;
	return true;
}
