// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/zone/spf.h"

#include <arpa/inet.h>
#include <stdio.h>

#include "porcupined/zone/check.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/networks.h"
#include "tools/lib/keel/number.h"

/* RFC 7208 4.6.4. The first also bounds the recursion. */
#define LOOKUPS_MAX 10
#define VOID_LOOKUPS_MAX 2

#define VERSION "v=spf1"

enum term_kind {
	TERM_ALL,
	TERM_IP4,
	TERM_IP6,
	TERM_A,
	TERM_MX,
	TERM_PTR,
	TERM_EXISTS,
	TERM_INCLUDE,
	TERM_REDIRECT,
	TERM_MODIFIER
};

struct term {
	enum term_kind kind;
	bool passes;        /* its qualifier is "+" */
	char argument[256]; /* or "" */
	uint64_t prefix4, prefix6;
};

struct evaluation {
	json_t *answers;
	struct in6_addr address;
	bool ipv4;
	unsigned lookups, void_lookups;
	struct spf_verdict verdict;
};

/* ---- syntax ---- */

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

static bool prefixes_parse(const char *text, struct term *term)
{
	if (!*text)
		return true;
	if (*text++ != '/')
		return false;
	if (term->kind == TERM_IP4)
		return !keel_number_parse(text, KEEL_DECIMAL, 32, &term->prefix4);
	if (term->kind == TERM_IP6)
		return !keel_number_parse(text, KEEL_DECIMAL, 128, &term->prefix6);
	if (term->kind != TERM_A && term->kind != TERM_MX)
		return false;
	if (*text != '/') {
		if (keel_number_read(&text, KEEL_DECIMAL, 32, &term->prefix4))
			return false;
		if (!*text)
			return true;
		if (*text++ != '/')
			return false;
	}
	return *text == '/' && !keel_number_parse(text + 1, KEEL_DECIMAL, 128, &term->prefix6);
}

/* Removes a domain's final dot. */
static bool argument_parse(struct term *term)
{
	char *dot = strrchr(term->argument, '.');
	struct in6_addr address;

	if (term->kind == TERM_IP4 || term->kind == TERM_IP6)
		return inet_pton(term->kind == TERM_IP4 ? AF_INET : AF_INET6, term->argument, &address) == 1;
	if (term->kind == TERM_ALL)
		return false;
	if (strchr(term->argument, '%'))
		return true;
	if (dot && !dot[1]) {
		*dot = '\0';
		dot = strrchr(term->argument, '.');
	}
	if (!dot)
		return false;
	dot++;
	return dot[strspn(dot, "0123456789")] && !dot[strspn(dot, "abcdefghijklmnopqrstuvwxyz0123456789-")];
}

static bool term_parse(const char *text, size_t len, struct term *term)
{
	static const char *const mechanisms[] = { "all", "ip4", "ip6", "a", "mx", "ptr", "exists", "include" };
	char lower[sizeof(term->argument)] = "";
	const char *at = lower;

	*term = (struct term){ .kind = TERM_MODIFIER, .passes = true, .prefix4 = 32, .prefix6 = 128 };
	if (!len || len >= sizeof(lower))
		return false;
	for (size_t i = 0; i < len; i++)
		lower[i] = (char)(text[i] >= 'A' && text[i] <= 'Z' ? text[i] | 0x20 : text[i]);
	if (!strncmp(at, "redirect=", 9)) {
		term->kind = TERM_REDIRECT;
		memcpy(term->argument, at + 9, len - 9);
		return argument_parse(term);
	}
	if (at[strspn(at, "abcdefghijklmnopqrstuvwxyz0123456789-_.")] == '=')
		return *at >= 'a';
	if (strchr("+-~?", *at))
		term->passes = *at++ == '+';
	len = strcspn(at, ":/");
	for (size_t i = 0; i < KEEL_COUNT(mechanisms); i++)
		if (strlen(mechanisms[i]) == len && !strncmp(mechanisms[i], at, len))
			term->kind = (enum term_kind)i;
	if (term->kind == TERM_MODIFIER)
		return false;
	at += len;
	if (*at != ':') {
		const bool has_default = term->kind == TERM_A || term->kind == TERM_MX || term->kind == TERM_PTR;

		return (has_default || term->kind == TERM_ALL) && prefixes_parse(at, term);
	}
	len = strcspn(++at, "/");
	memcpy(term->argument, at, len);
	return argument_parse(term) && prefixes_parse(at + len, term);
}

bool spf_term_is_valid(const char *text, size_t len)
{
	struct term term;

	return term_parse(text, len, &term);
}

bool spf_term_is_final(const char *text, size_t len)
{
	struct term term;

	return term_parse(text, len, &term) && (term.kind == TERM_ALL || term.kind == TERM_REDIRECT);
}

/* ---- evaluation: for a term, SPF_PASS means that it matches ---- */

__attribute__((format(printf, 3, 4))) static enum spf_result
evaluation_fail(struct evaluation *evaluation, enum spf_result result, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(evaluation->verdict.cause, sizeof(evaluation->verdict.cause), format, arguments);
	va_end(arguments);
	return result;
}

static enum spf_result network_match(const struct evaluation *evaluation, const struct term *term, const char *text)
{
	const struct in6_addr network = keel_networks_address_parse(text);
	const uint64_t bits = evaluation->ipv4 ? 96 + term->prefix4 : term->prefix6;

	if (evaluation->ipv4 != !strchr(text, ':'))
		return SPF_NO_PASS;
	for (uint64_t i = 0; i < bits; i++)
		if ((network.s6_addr[i / 8] ^ evaluation->address.s6_addr[i / 8]) & (0x80 >> i % 8))
			return SPF_NO_PASS;
	return SPF_PASS;
}

static enum spf_result host_match(struct evaluation *evaluation, const struct term *term, const char *host)
{
	json_t *addresses = zone_lookup(evaluation->answers, evaluation->ipv4 ? "A" : "AAAA", host);
	const char *address;

	if (!addresses)
		return evaluation_fail(evaluation, SPF_TEMPERROR, "%s", host);
	evaluation->void_lookups += term->kind == TERM_A && !json_array_size(addresses);
	ZONE_EACH(addresses, address)
		if (network_match(evaluation, term, address) == SPF_PASS)
			return SPF_PASS;
	return SPF_NO_PASS;
}

/* mx and exists */
static enum spf_result records_match(struct evaluation *evaluation, const struct term *term, const char *name)
{
	json_t *records = zone_lookup(evaluation->answers, term->kind == TERM_MX ? "MX" : "A", name);
	enum spf_result result = SPF_NO_PASS;
	const char *record;

	if (!records)
		return evaluation_fail(evaluation, SPF_TEMPERROR, "%s", name);
	if (!json_array_size(records)) {
		evaluation->void_lookups++;
		return SPF_NO_PASS;
	}
	if (term->kind == TERM_EXISTS)
		return SPF_PASS;
	if (json_array_size(records) > SITE_SPF_MX_MAX)
		return evaluation_fail(evaluation, SPF_PERMERROR, "%s has more than %d MX records", name,
				       SITE_SPF_MX_MAX);
	ZONE_EACH(records, record)
		if (result == SPF_NO_PASS && *zone_record_host(record))
			result = host_match(evaluation, term, zone_record_host(record));
	return result;
}

static enum spf_result domain_evaluate(struct evaluation *evaluation, const char *domain);

static enum spf_result term_match(struct evaluation *evaluation, const struct term *term, const char *domain)
{
	const char *target = *term->argument ? term->argument : domain;

	if (term->kind == TERM_ALL)
		return SPF_PASS;
	if (term->kind == TERM_IP4 || term->kind == TERM_IP6)
		return network_match(evaluation, term, target);
	if (++evaluation->lookups > LOOKUPS_MAX)
		return evaluation_fail(evaluation, SPF_PERMERROR, "it needs more than %d DNS lookups", LOOKUPS_MAX);
	if (term->kind == TERM_PTR || strchr(target, '%')) {
		evaluation->verdict.skipped = true;
		return SPF_NO_PASS;
	}
	if (term->kind == TERM_A)
		return host_match(evaluation, term, target);
	if (term->kind == TERM_MX || term->kind == TERM_EXISTS)
		return records_match(evaluation, term, target);
	return domain_evaluate(evaluation, target);
}

static enum spf_result domain_evaluate(struct evaluation *evaluation, const char *domain)
{
	json_auto_t *records = zone_lookup_texts(evaluation->answers, domain, spf_is_record);
	const char *record = json_string_value(json_array_get(records, 0));
	struct term term, redirect = { 0 };
	size_t len;

	if (!records)
		return evaluation_fail(evaluation, SPF_TEMPERROR, "%s", domain);
	if (json_array_size(records) != 1)
		return evaluation_fail(evaluation, SPF_PERMERROR, "%s has %zu SPF records", domain,
				       json_array_size(records));
	/* RFC 7208 4.6: an error counts also behind the term that matches. */
	for (const char *at = record; (len = spf_term_next(&at));) {
		if (!term_parse(at, len, &term) || (term.kind == TERM_REDIRECT && *redirect.argument))
			return evaluation_fail(evaluation, SPF_PERMERROR, "%s has the invalid term \"%.*s\"", domain,
					       (int)len, at);
		if (term.kind == TERM_REDIRECT)
			redirect = term;
	}
	for (const char *at = record; (len = spf_term_next(&at));) {
		enum spf_result result;

		term_parse(at, len, &term);
		if (term.kind == TERM_REDIRECT || term.kind == TERM_MODIFIER)
			continue;
		result = term_match(evaluation, &term, domain);
		if (evaluation->void_lookups > VOID_LOOKUPS_MAX)
			return evaluation_fail(evaluation, SPF_PERMERROR, "more than %d of its lookups find nothing",
					       VOID_LOOKUPS_MAX);
		if (result == SPF_PASS && !term.passes)
			return SPF_NO_PASS;
		if (result != SPF_NO_PASS)
			return result;
	}
	if (!*redirect.argument)
		return SPF_NO_PASS;
	return term_match(evaluation, &redirect, domain);
}

struct spf_verdict spf_evaluate(json_t *answers, const char *domain, const char *address)
{
	struct evaluation evaluation = { answers, keel_networks_address_parse(address), !strchr(address, ':') };

	evaluation.verdict.result = domain_evaluate(&evaluation, domain);
	return evaluation.verdict;
}
