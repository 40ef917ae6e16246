// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/origin/answers.h"
#include "porcupined/filter/origin/spf.h"

#include <ctype.h>
#include <stdio.h>

#include "porcupined/filter/origin/spf_term.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/networks.h"

/* RFC 7208 4.6.4. The first also bounds the recursion. */
#define LOOKUPS_MAX 10
#define VOID_LOOKUPS_MAX 2
#define PTR_NAMES_MAX 10

#define RECORD_MAX 8192 /* bytes; each round of look-ups parses the records again */
#define EXPANSION_MAX 4096

/* A mechanism has one of these results, or an error. */
#define MATCH SPF_PASS
#define NO_MATCH SPF_NEUTRAL

struct evaluation {
	json_t *answers;
	const struct spf_query *query;
	struct in6_addr address;
	bool ipv4;
	unsigned lookups, void_lookups;
	struct spf_verdict verdict;
};

__attribute__((format(printf, 3, 4))) static enum spf_result
evaluation_fail(struct evaluation *evaluation, enum spf_result result, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(evaluation->verdict.cause, sizeof(evaluation->verdict.cause), format, arguments);
	va_end(arguments);
	return result;
}

static enum spf_result network_match(const struct evaluation *evaluation, const struct spf_term *term, const char *text)
{
	const struct in6_addr network = keel_networks_address_parse(text);
	const uint64_t bits = evaluation->ipv4 ? 96 + term->prefix4 : term->prefix6;

	if (evaluation->ipv4 != !strchr(text, ':'))
		return NO_MATCH;
	for (uint64_t i = 0; i < bits; i++)
		if ((network.s6_addr[i / 8] ^ evaluation->address.s6_addr[i / 8]) & (0x80 >> i % 8))
			return NO_MATCH;
	return MATCH;
}

static enum spf_result host_match(struct evaluation *evaluation, const struct spf_term *term, const char *host)
{
	json_t *addresses = zone_lookup(evaluation->answers, evaluation->ipv4 ? "A" : "AAAA", host);
	const char *address;

	if (!addresses)
		return evaluation_fail(evaluation, SPF_TEMPERROR, "%s", host);
	evaluation->void_lookups += term->kind == SPF_A && !json_array_size(addresses);
	ZONE_EACH(addresses, address)
		if (network_match(evaluation, term, address) == MATCH)
			return MATCH;
	return NO_MATCH;
}

/* mx and exists */
static enum spf_result records_match(struct evaluation *evaluation, const struct spf_term *term, const char *name)
{
	json_t *records = zone_lookup(evaluation->answers, term->kind == SPF_MX ? "MX" : "A", name);
	enum spf_result result = NO_MATCH;
	const char *record;

	if (!records)
		return evaluation_fail(evaluation, SPF_TEMPERROR, "%s", name);
	if (!json_array_size(records)) {
		evaluation->void_lookups++;
		return NO_MATCH;
	}
	if (term->kind == SPF_EXISTS)
		return MATCH;
	if (json_array_size(records) > SPF_MX_HOSTS_MAX)
		return evaluation_fail(evaluation, SPF_PERMERROR, "%s has more than %d MX records", name,
				       SPF_MX_HOSTS_MAX);
	/* The caller gets all queries at once. */
	ZONE_EACH(records, record)
		if (*zone_record_host(record))
			zone_lookup(evaluation->answers, evaluation->ipv4 ? "A" : "AAAA", zone_record_host(record));
	ZONE_EACH(records, record)
		if (result == NO_MATCH && *zone_record_host(record))
			result = host_match(evaluation, term, zone_record_host(record));
	return result;
}

/* 5.5: an error of DNS makes only that name invalid. */
static enum spf_result names_match(struct evaluation *evaluation, const struct spf_term *term, const char *domain)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer reverse = { 0 };
	json_t *names;

	spf_reverse_append(evaluation->query, &reverse);
	if (reverse.failed || !keel_buffer_text(&reverse))
		return evaluation_fail(evaluation, SPF_TEMPERROR, "%s", domain);
	names = zone_lookup(evaluation->answers, "PTR", keel_buffer_text(&reverse));
	evaluation->void_lookups += names && !json_array_size(names);
	for (size_t i = 0; i < json_array_size(names) && i < PTR_NAMES_MAX; i++) {
		const char *name = json_string_value(json_array_get(names, i));

		if (zone_name_is_within(name, domain) && host_match(evaluation, term, name) == MATCH)
			return MATCH;
	}
	return NO_MATCH;
}

/* 7.3: a name that is too long loses its first labels. One that DNS cannot express becomes "". */
static void target_expand(const struct evaluation *evaluation, const char *text, const char *domain, char out[256])
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer expanded = { .limit = EXPANSION_MAX };
	const char *name;
	size_t len = 0;

	spf_macros_expand(text, evaluation->query, domain, &expanded);
	if (expanded.len && expanded.data[expanded.len - 1] == '.')
		expanded.len--;
	name = expanded.failed ? NULL : keel_buffer_text(&expanded);
	while (name && strlen(name) > ZONE_DOMAIN_MAX) {
		name = strchr(name, '.');
		name = name ? name + 1 : NULL;
	}
	for (; name && name[len]; len++)
		out[len] = (char)tolower((unsigned char)name[len]);
	out[len] = '\0';
	if (!zone_name_is_valid(out))
		*out = '\0';
}

static enum spf_result domain_evaluate(struct evaluation *evaluation, const char *domain);

/* include and redirect */
static enum spf_result record_follow(struct evaluation *evaluation, const struct spf_term *term, const char *target)
{
	const enum spf_result result = *target ? domain_evaluate(evaluation, target) : SPF_NONE;

	if (result == SPF_NONE)
		return evaluation_fail(evaluation, SPF_PERMERROR, "%s has 0 SPF records",
				       *target ? target : term->argument);
	if (term->kind == SPF_INCLUDE && (result == SPF_FAIL || result == SPF_SOFTFAIL))
		return NO_MATCH;
	return result;
}

static enum spf_result term_match(struct evaluation *evaluation, const struct spf_term *term, const char *domain)
{
	char target[256];

	if (term->kind == SPF_ALL)
		return MATCH;
	if (term->kind == SPF_IP4 || term->kind == SPF_IP6)
		return network_match(evaluation, term, term->argument);
	if (++evaluation->lookups > LOOKUPS_MAX)
		return evaluation_fail(evaluation, SPF_PERMERROR, "it needs more than %d DNS lookups", LOOKUPS_MAX);
	if (!evaluation->query->local && (term->kind == SPF_PTR || strchr(term->argument, '%'))) {
		evaluation->verdict.skipped = true;
		return NO_MATCH;
	}
	target_expand(evaluation, *term->argument ? term->argument : "%{d}", domain, target);
	if (term->kind == SPF_INCLUDE || term->kind == SPF_REDIRECT)
		return record_follow(evaluation, term, target);
	if (!*target)
		return NO_MATCH;
	if (term->kind == SPF_PTR)
		return names_match(evaluation, term, target);
	if (term->kind == SPF_A)
		return host_match(evaluation, term, target);
	return records_match(evaluation, term, target);
}

/* 4.6: an error counts also behind the term that matches. Sets the record's redirect, if it has one. */
static bool record_check(struct evaluation *evaluation, const char *domain, const char *record,
			 struct spf_term *redirect)
{
	unsigned counts[SPF_OTHER_MODIFIER + 1] = { 0 };
	struct spf_term term;
	size_t len;

	for (const char *at = record; (len = spf_term_next(&at));) {
		const bool valid = spf_term_parse(at, len, &term);
		const bool repeated = counts[term.kind]++ &&
				      (term.kind == SPF_REDIRECT || term.kind == SPF_EXPLANATION);

		if (!valid || repeated) {
			evaluation_fail(evaluation, SPF_PERMERROR, "%s has the invalid term \"%.*s\"", domain, (int)len,
					at);
			return false;
		}
		if (term.kind == SPF_REDIRECT)
			*redirect = term;
	}
	return true;
}

static enum spf_result domain_evaluate(struct evaluation *evaluation, const char *domain)
{
	json_auto_t *records = zone_lookup_texts(evaluation->answers, domain, spf_is_record);
	const char *record = json_string_value(json_array_get(records, 0));
	struct spf_term term, redirect = { 0 };
	size_t len;

	if (!records)
		return evaluation_fail(evaluation, SPF_TEMPERROR, "%s", domain);
	if (!record)
		return SPF_NONE;
	if (json_array_size(records) > 1)
		return evaluation_fail(evaluation, SPF_PERMERROR, "%s has %zu SPF records", domain,
				       json_array_size(records));
	if (strlen(record) > RECORD_MAX)
		return evaluation_fail(evaluation, SPF_PERMERROR, "the SPF record of %s has more than %d bytes", domain,
				       RECORD_MAX);
	if (!record_check(evaluation, domain, record, &redirect))
		return SPF_PERMERROR;
	for (const char *at = record; (len = spf_term_next(&at));) {
		enum spf_result result;

		spf_term_parse(at, len, &term);
		if (term.kind >= SPF_REDIRECT)
			continue;
		result = term_match(evaluation, &term, domain);
		if (evaluation->void_lookups > VOID_LOOKUPS_MAX)
			return evaluation_fail(evaluation, SPF_PERMERROR, "more than %d of its lookups find nothing",
					       VOID_LOOKUPS_MAX);
		if (result != NO_MATCH)
			return result == MATCH ? term.result : result;
	}
	return *redirect.argument ? term_match(evaluation, &redirect, domain) : SPF_NEUTRAL;
}

struct spf_verdict spf_evaluate(json_t *answers, const struct spf_query *query)
{
	struct evaluation evaluation = { answers, query, keel_networks_address_parse(query->address),
					 !strchr(query->address, ':') };

	/* 4.3 */
	if (zone_name_is_valid(query->domain) && strchr(query->domain, '.'))
		evaluation.verdict.result = domain_evaluate(&evaluation, query->domain);
	return evaluation.verdict;
}
