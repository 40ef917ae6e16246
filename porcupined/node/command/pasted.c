// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/command/pasted.h"

#include <string.h>
#include <strings.h>
#include <unictype.h>
#include <unistr.h>

#define MAILTO "mailto:"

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
