// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/script/token.h"

#include <string.h>
#include <strings.h>

static const char *text_skip_past(const char *at, const char *mark)
{
	const char *found = strstr(at, mark);

	return found ? found + strlen(mark) : at + strlen(at);
}

const char *script_token_end(const char *at)
{
	size_t word;

	if (*at == '#')
		return text_skip_past(at, "\n");
	if (!strncmp(at, "/*", 2))
		return text_skip_past(at + 2, "*/");
	if (*at == '"') {
		for (at++; *at && *at != '"'; at++)
			at += *at == '\\' && at[1];
		return at + (*at == '"');
	}
	if (!strncasecmp(at, "text:", 5)) {
		do
			at = text_skip_past(at, "\n.");
		while (*at && *at != '\r' && *at != '\n');
		return at;
	}
	word = strspn(at, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");
	return at + (word ? word : 1);
}
