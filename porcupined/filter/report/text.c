// SPDX-License-Identifier: GPL-2.0-or-later
#include <strings.h>

#include "porcupined/filter/report/parse.h"
#include "tools/lib/keel/text.h"

static bool byte_is_space(uint8_t byte)
{
	return byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n';
}

void report_text_copy(char *out, size_t size, const char *text, size_t n)
{
	bool replaced = false;
	size_t len = 0;

	for (; n && byte_is_space((uint8_t)*text); n--)
		text++;
	while (n && byte_is_space((uint8_t)text[n - 1]))
		n--;
	for (size_t i = 0; i < n && len + 1 < size; i++) {
		const bool printable = text[i] >= ' ' && text[i] <= '~';

		if (printable)
			out[len++] = text[i];
		else if (!replaced)
			out[len++] = '?';
		replaced = !printable;
	}
	out[len] = '\0';
}

bool report_text_is_domain(const char *name, const char *domain)
{
	const size_t len = strlen(domain);

	return !strncasecmp(name, domain, len) && (!name[len] || !strcmp(name + len, "."));
}

size_t report_content_start(const uint8_t *data, size_t n)
{
	size_t at = keel_text_bom(data, n);

	while (at < n && byte_is_space(data[at]))
		at++;
	return at;
}
