// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/checksum.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "jvm-broker/broker/path.h"

static size_t hex_span(const char *text, const char *end)
{
	size_t n = 0;

	while (text + n < end && isxdigit((unsigned char)text[n]))
		n++;
	return text + n == end || isspace((unsigned char)text[n]) ? n : 0;
}

static const char *space_skip(const char *text, const char *end)
{
	while (text < end && isspace((unsigned char)*text))
		text++;
	return text;
}

enum checksum_result checksum_compare(const char *text, size_t len, const char *hex)
{
	const char *end, *equals;
	size_t n;

	if (!len)
		return CHECKSUM_NONE;
	end = text + len;
	if (len >= 3 && !memcmp(text, "\xef\xbb\xbf", 3))
		text += 3;
	text = space_skip(text, end);
	n = hex_span(text, end);
	equals = memrchr(text, '=', (size_t)(end - text));
	if (!n && equals && *text != '<') {
		text = space_skip(equals + 1, end);
		n = hex_span(text, end);
	}
	if (!n)
		return CHECKSUM_NONE;
	return n == strlen(hex) && !strncasecmp(text, hex, n) ? CHECKSUM_MATCH : CHECKSUM_MISMATCH;
}

enum digest_kind checksum_kind(const char *name)
{
	enum digest_kind kind = 0;

	while (kind < DIGEST_KINDS && !path_has_suffix(name, digest_suffix(kind)))
		kind++;
	return kind;
}
