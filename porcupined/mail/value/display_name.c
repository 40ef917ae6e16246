// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/value/display_name.h"

#include <stdio.h>
#include <string.h>

static bool field_take(const char **at, const char *end, char *out, size_t size)
{
	const size_t len = strnlen(*at, (size_t)(end - *at));

	if (*at + len == end || len >= size)
		return false;
	memcpy(out, *at, len + 1);
	*at += len + 1;
	return true;
}

bool display_name_parse(const void *value, size_t len, struct display_name *out)
{
	const char *at = len ? value : "", *end = at + len;

	if (field_take(&at, end, out->shown, sizeof(out->shown)) &&
	    field_take(&at, end, out->words, sizeof(out->words)) &&
	    field_take(&at, end, out->address, sizeof(out->address)))
		return true;
	*out->shown = *out->words = *out->address = '\0';
	return false;
}

size_t display_name_format(const struct display_name *name, char out[sizeof(struct display_name)])
{
	char *at = stpcpy(out, name->shown) + 1;

	at = stpcpy(at, name->words) + 1;
	return (size_t)(stpcpy(at, name->address) + 1 - out);
}

static const char *word_next(const char *word)
{
	word += strcspn(word, " ");
	return word + (*word == ' ');
}

int display_terms_visit(const char *words, int (*visit)(const char *term, void *arg), void *arg)
{
	char term[DISPLAY_TERM_SIZE];
	int ret = 0;

	if (*words && !strchr(words, ' ')) {
		snprintf(term, sizeof(term), "%.*s", DISPLAY_WORD_MAX, words);
		return visit(term, arg);
	}
	for (const char *one = words; !ret && *one; one = word_next(one)) {
		for (const char *other = words; !ret && *other; other = word_next(other)) {
			if (one == other)
				continue;
			snprintf(term, sizeof(term), "%.*s %.*s", (int)strcspn(one, " "), one, (int)strcspn(other, " "),
				 other);
			ret = visit(term, arg);
		}
	}
	return ret;
}
