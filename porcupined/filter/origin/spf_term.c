// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/origin/spf_term.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <strings.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define VERSION "v=spf1"
#define DIGITS "0123456789"
#define ALPHANUMERIC DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

bool spf_is_record(const char *text)
{
	return strcspn(text, " ") == strlen(VERSION) && !strncasecmp(text, VERSION, strlen(VERSION));
}

size_t spf_term_next(const char **text)
{
	*text += strcspn(*text, " ");
	*text += strspn(*text, " ");
	return strcspn(*text, " ");
}

/* Removes the mark and a number from the end of the text, if it ends so. Returns false for an invalid number. */
static bool prefix_cut(char *text, const char *mark, uint64_t *bits)
{
	char *slash = strrchr(text, '/');
	const size_t before = strlen(mark) - 1;

	if (!slash || !slash[1] || slash[1 + strspn(slash + 1, DIGITS)])
		return true;
	if ((size_t)(slash - text) < before || strncmp(slash - before, mark, strlen(mark)) != 0)
		return true;
	*(slash - before) = '\0';
	if (slash[1] == '0' && slash[2])
		return false;
	return !keel_number_parse(slash + 1, KEEL_DECIMAL, *bits, bits);
}

static bool prefixes_cut(char *text, struct spf_term *term)
{
	switch (term->kind) {
	case SPF_IP4:
		return prefix_cut(text, "/", &term->prefix4);
	case SPF_IP6:
		return prefix_cut(text, "/", &term->prefix6);
	case SPF_A:
	case SPF_MX:
		return prefix_cut(text, "//", &term->prefix6) && prefix_cut(text, "/", &term->prefix4);
	default:
		return true;
	}
}

static bool ends_with_macro(const char *text, size_t len)
{
	if (len >= 2 && text[len - 2] == '%')
		return true;
	return len && text[len - 1] == '}' && strstr(text, "%{");
}

/* Removes its final dot. */
static bool domain_is_valid(char *text)
{
	size_t len = strlen(text);
	const char *top;

	if (!spf_macros_expand(text, NULL, NULL, NULL))
		return false;
	if (ends_with_macro(text, len))
		return true;
	if (len && text[len - 1] == '.')
		text[--len] = '\0';
	top = strrchr(text, '.');
	if (!top || top[1] == '-' || text[len - 1] == '-')
		return false;
	top++;
	return top[strspn(top, DIGITS)] && !top[strspn(top, ALPHANUMERIC "-")];
}

static bool name_is(const char *text, size_t len, const char *name)
{
	return strlen(name) == len && !strncasecmp(text, name, len);
}

static bool modifier_parse(const char *text, size_t name_len, struct spf_term *term)
{
	strcpy(term->argument, text + name_len + 1);
	if (name_is(text, name_len, "redirect"))
		term->kind = SPF_REDIRECT;
	else if (name_is(text, name_len, "exp"))
		term->kind = SPF_EXPLANATION;
	else
		return isalpha((unsigned char)*text) && spf_macros_expand(term->argument, NULL, NULL, NULL);
	return domain_is_valid(term->argument);
}

static bool mechanism_parse(char *text, struct spf_term *term)
{
	static const char *const names[] = { "all", "ip4", "ip6", "a", "mx", "ptr", "exists", "include" };
	const size_t name_len = strcspn(text, ":/");
	struct in6_addr address;

	for (size_t i = 0; i < KEEL_COUNT(names); i++)
		if (name_is(text, name_len, names[i]))
			term->kind = (enum spf_kind)i;
	text += name_len;
	if (term->kind == SPF_OTHER_MODIFIER || !prefixes_cut(text, term))
		return false;
	if (!*text)
		return term->kind == SPF_ALL || term->kind == SPF_A || term->kind == SPF_MX || term->kind == SPF_PTR;
	if (*text != ':' || term->kind == SPF_ALL)
		return false;
	strcpy(term->argument, text + 1);
	if (term->kind == SPF_IP4 || term->kind == SPF_IP6)
		return inet_pton(term->kind == SPF_IP4 ? AF_INET : AF_INET6, term->argument, &address) == 1;
	return domain_is_valid(term->argument);
}

bool spf_term_parse(const char *text, size_t len, struct spf_term *term)
{
	static const char qualifiers[] = "+-~?";
	static const enum spf_result results[] = { SPF_PASS, SPF_FAIL, SPF_SOFTFAIL, SPF_NEUTRAL };
	char copy[SPF_TERM_SIZE];
	const char *qualifier;
	size_t name_len;

	*term = (struct spf_term){ .kind = SPF_OTHER_MODIFIER, .result = SPF_PASS, .prefix4 = 32, .prefix6 = 128 };
	if (!len || len >= sizeof(copy))
		return false;
	memcpy(copy, text, len);
	copy[len] = '\0';
	name_len = strspn(copy, ALPHANUMERIC "-_.");
	if (copy[name_len] == '=')
		return modifier_parse(copy, name_len, term);
	qualifier = strchr(qualifiers, *copy);
	if (qualifier)
		term->result = results[qualifier - qualifiers];
	return mechanism_parse(copy + !!qualifier, term);
}

bool spf_term_is_valid(const char *text, size_t len)
{
	struct spf_term term;

	return spf_term_parse(text, len, &term);
}

bool spf_term_is_final(const char *text, size_t len)
{
	struct spf_term term;

	return spf_term_parse(text, len, &term) && (term.kind == SPF_ALL || term.kind == SPF_REDIRECT);
}
