// SPDX-License-Identifier: GPL-2.0-or-later
/* The macros of SPF (RFC 7208 7). */
#include <ctype.h>

#include "porcupined/filter/origin/spf_term.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/networks.h"
#include "tools/lib/keel/number.h"

#define DELIMITERS ".-+,/_="

struct macro {
	char letter;
	bool escaped, reversed;
	uint64_t parts; /* the rightmost ones that are kept */
	char delimiters[sizeof(DELIMITERS)];
};

/* Reads what follows "%{". */
static bool macro_read(const char **text, struct macro *macro)
{
	const char *at = *text;
	size_t len = 0;

	*macro = (struct macro){ .letter = (char)tolower((unsigned char)*at), .parts = UINT64_MAX };
	if (!*at || !strchr("slodiphv", macro->letter))
		return false;
	macro->escaped = *at++ != macro->letter;
	if (isdigit((unsigned char)*at) &&
	    (keel_number_read(&at, KEEL_DECIMAL, UINT64_MAX, &macro->parts) || !macro->parts))
		return false;
	macro->reversed = *at == 'r' || *at == 'R';
	for (at += macro->reversed; *at && strchr(DELIMITERS, *at); at++)
		if (!strchr(macro->delimiters, *at))
			macro->delimiters[len++] = *at;
	if (!len)
		*macro->delimiters = '.';
	*text = at + 1;
	return *at == '}';
}

static void address_append(const char *text, struct keel_buffer *out)
{
	const struct in6_addr address = keel_networks_address_parse(text);

	if (!strchr(text, ':')) {
		keel_buffer_puts(out, text);
		return;
	}
	for (size_t i = 0; i < sizeof(address); i++)
		keel_buffer_printf(out, "%s%x.%x", i ? "." : "", address.s6_addr[i] >> 4, address.s6_addr[i] & 15);
}

static void value_append(char letter, const struct spf_query *query, const char *domain, struct keel_buffer *out)
{
	switch (letter) {
	case 's':
		keel_buffer_printf(out, "%s@%s", query->local, query->domain);
		break;
	case 'l':
		keel_buffer_puts(out, query->local);
		break;
	case 'o':
		keel_buffer_puts(out, query->domain);
		break;
	case 'd':
		keel_buffer_puts(out, domain);
		break;
	case 'i':
		address_append(query->address, out);
		break;
	case 'h':
		keel_buffer_puts(out, query->helo);
		break;
	case 'v':
		keel_buffer_puts(out, strchr(query->address, ':') ? "ip6" : "in-addr");
		break;
	default: /* %{p} "should not be published", and has this value if no name was validated */
		keel_buffer_puts(out, "unknown");
	}
}

static void part_append(const struct macro *macro, const char *part, size_t len, struct keel_buffer *out)
{
	for (const unsigned char *at = (const unsigned char *)part; len--; at++)
		if (!macro->escaped || isalnum(*at) || strchr("-._~", *at))
			keel_buffer_putc(out, *at);
		else
			keel_buffer_printf(out, "%%%02X", *at);
}

static const char *part_find(const char *value, const char *delimiters, size_t index)
{
	while (index--)
		value += strcspn(value, delimiters) + 1;
	return value;
}

static void macro_expand(const struct macro *macro, const char *value, struct keel_buffer *out)
{
	size_t count = 1;

	for (const char *at = value; *at; at++)
		count += strchr(macro->delimiters, *at) != NULL;
	for (size_t i = count > macro->parts ? count - macro->parts : 0; i < count && !out->failed; i++) {
		const char *part = part_find(value, macro->delimiters, macro->reversed ? count - 1 - i : i);

		part_append(macro, part, strcspn(part, macro->delimiters), out);
		if (i + 1 < count)
			keel_buffer_putc(out, '.');
	}
}

static bool macro_append(const char **text, const struct spf_query *query, const char *domain, struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };
	struct macro macro;

	if (!macro_read(text, &macro))
		return false;
	if (!query)
		return true;
	value_append(macro.letter, query, domain, &value);
	if (keel_buffer_putc(&value, '\0'))
		out->failed = value.failed;
	else
		macro_expand(&macro, (const char *)value.data, out);
	return true;
}

bool spf_macros_expand(const char *text, const struct spf_query *query, const char *domain, struct keel_buffer *out)
{
	static const char escapes[] = "%_-";
	static const char *const meanings[] = { "%", " ", "%20" };

	while (*text) {
		const char *escape = *text == '%' && text[1] ? strchr(escapes, text[1]) : NULL;
		const char literal[] = { *text, '\0' };

		if (!strncmp(text, "%{", 2)) {
			text += 2;
			if (!macro_append(&text, query, domain, out))
				return false;
			continue;
		}
		if (!isgraph((unsigned char)*text) || (*text == '%' && !escape))
			return false;
		if (query)
			keel_buffer_puts(out, escape ? meanings[escape - escapes] : literal);
		text += escape ? 2 : 1;
	}
	return true;
}

void spf_reverse_append(const struct spf_query *query, struct keel_buffer *out)
{
	spf_macros_expand("%{ir}.%{v}.arpa", query, query->domain, out);
}
