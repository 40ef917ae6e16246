// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/script/redirect.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "porcupined/filter/sieve/sieve.h"
#include "porcupined/mail/script/token.h"
#include "porcupined/mail/value/types.h"
#include "tools/lib/keel/cleanup.h"

#define COMMAND "redirect"

static bool token_is_redirect(const char *at)
{
	return (size_t)(script_token_end(at) - at) == strlen(COMMAND) && !strncasecmp(at, COMMAND, strlen(COMMAND));
}

bool script_redirect_find(const char *text, struct script_redirect *out)
{
	const char *at = text;

	while (*at && !token_is_redirect(at))
		at = script_token_end(at);
	if (!*at)
		return false;
	*out = (struct script_redirect){ .start = at };
	for (; *at && *at != ';'; at = script_token_end(at)) {
		if (*at != '"')
			continue;
		out->string = at;
		out->string_end = script_token_end(at);
	}
	out->end = at;
	return true;
}

const char *script_redirect_address(const struct script_redirect *redirect, struct keel_buffer *bare)
{
	char text[2 * STORE_ADDRESS_MAX] = "";

	if (redirect->string && *redirect->end)
		snprintf(text, sizeof(text), "%.*s", (int)(redirect->string_end - redirect->string - 2),
			 redirect->string + 1);
	return sieve_recipient_parse(text, bare);
}
