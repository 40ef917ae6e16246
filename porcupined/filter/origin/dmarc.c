// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/dkim/dkim.h"
#include "porcupined/filter/origin/answers.h"
#include "porcupined/filter/origin/dmarc.h"

#include <stdio.h>
#include <strings.h>

#define RECORD_SIZE 2048  /* the rest is ignored */
#define WALK_LABELS_MAX 7 /* of the second name of a tree walk (4.10) */

enum presence { RECORD_UNKNOWN, RECORD_ABSENT, RECORD_FOUND };
enum alignment { ALIGNMENT_NO, ALIGNMENT_UNKNOWN, ALIGNMENT_YES };

struct record {
	enum presence presence;
	enum dmarc_policy own, subdomain, nonexistent;
	bool is_invalid;
	bool strict_spf, strict_dkim, testing;
	bool is_suffix, is_organization; /* by psd= */
};

struct walk {
	const char *organization; /* NULL if DNS has not answered */
	struct record record;     /* that applies to the subdomains of that */
};

const char *const dmarc_policy_names[] = { "none", "quarantine", "reject" };

/* ---- Records (4.7) ---- */

const char *dmarc_tag_read(const char *text, char tag[DMARC_TAG_SIZE])
{
	size_t len = 0;

	for (; *text && *text != ';'; text++)
		if (!strchr(" \t", *text) && len < DMARC_TAG_SIZE - 1)
			tag[len++] = *text;
	tag[len] = '\0';
	return text + (*text == ';');
}

bool dmarc_is_record(const char *text)
{
	char tag[DMARC_TAG_SIZE];

	dmarc_tag_read(text, tag);
	return !strcmp(tag, "v=DMARC1") || !strcmp(tag, "V=DMARC1");
}

enum dmarc_policy dmarc_policy_find(const char *name)
{
	enum dmarc_policy policy = DMARC_POLICY_NONE;

	while (policy < DMARC_POLICY_UNKNOWN && strcasecmp(name, dmarc_policy_names[policy]) != 0)
		policy++;
	return policy;
}

/* Sets tag to the first one that begins with the prefix, and returns its value; or NULL. */
static const char *tag_find(const char *text, const char *prefix, char tag[DMARC_TAG_SIZE])
{
	while (*text) {
		text = dmarc_tag_read(text, tag);
		if (!strncasecmp(tag, prefix, strlen(prefix)))
			return tag + strlen(prefix);
	}
	return NULL;
}

static bool tag_is(const char *text, const char *prefix, const char *expected)
{
	char tag[DMARC_TAG_SIZE];
	const char *value = tag_find(text, prefix, tag);

	return value && !strcasecmp(value, expected);
}

static enum dmarc_policy policy_read(const char *text, const char *prefix, enum dmarc_policy absent)
{
	char tag[DMARC_TAG_SIZE];
	const char *value = tag_find(text, prefix, tag);

	return value ? dmarc_policy_find(value) : absent;
}

static struct record record_parse(const char *text)
{
	struct record record = { .presence = RECORD_FOUND,
				 .own = policy_read(text, "p=", DMARC_POLICY_UNKNOWN),
				 .strict_spf = tag_is(text, "aspf=", "s"),
				 .strict_dkim = tag_is(text, "adkim=", "s"),
				 /* t=y has replaced pct=0 of RFC 7489, with the same effect. */
				 .testing = tag_is(text, "t=", "y") || tag_is(text, "pct=", "0"),
				 .is_suffix = tag_is(text, "psd=", "y"),
				 .is_organization = tag_is(text, "psd=", "n") };
	char tag[DMARC_TAG_SIZE];

	record.subdomain = policy_read(text, "sp=", record.own);
	record.nonexistent = policy_read(text, "np=", record.subdomain);
	if (record.own != DMARC_POLICY_UNKNOWN && record.subdomain != DMARC_POLICY_UNKNOWN &&
	    record.nonexistent != DMARC_POLICY_UNKNOWN)
		return record;
	/* 4.10.1 */
	record.own = record.subdomain = record.nonexistent = DMARC_POLICY_NONE;
	record.is_invalid = !tag_find(text, "rua=mailto:", tag);
	return record;
}

static struct record record_find(json_t *answers, const char *domain)
{
	char name[ZONE_NAME_SIZE], text[RECORD_SIZE];
	json_auto_t *texts = NULL;

	snprintf(name, sizeof(name), "_dmarc.%s", domain);
	if (!zone_name_is_valid(name))
		return (struct record){ RECORD_ABSENT };
	texts = zone_lookup_texts(answers, name, dmarc_is_record);
	if (json_array_size(texts) != 1)
		return (struct record){ texts ? RECORD_ABSENT : RECORD_UNKNOWN };
	snprintf(text, sizeof(text), "%s", json_string_value(json_array_get(texts, 0)));
	return record_parse(text);
}

/* ---- The tree walk (4.10) ---- */

/* The last labels of a name. */
static const char *suffix_find(const char *name, unsigned labels)
{
	for (const char *at = name + strlen(name); at > name; at--)
		if (at[-1] == '.' && !--labels)
			return at;
	return name;
}

static unsigned labels_count(const char *name)
{
	unsigned labels = 1;

	for (; *name; name++)
		labels += *name == '.';
	return labels;
}

static struct walk tree_walk(json_t *answers, const char *domain)
{
	struct walk walk = { domain, { RECORD_ABSENT } };
	struct record below = { RECORD_ABSENT };
	bool answered = true;

	for (unsigned labels = labels_count(domain); labels;
	     labels = labels > WALK_LABELS_MAX ? WALK_LABELS_MAX : labels - 1) {
		const char *name = suffix_find(domain, labels);
		const struct record record = record_find(answers, name);

		/* The walk goes on, so that the caller asks for all names at once. */
		answered &= record.presence != RECORD_UNKNOWN;
		if (record.is_suffix && name != domain)
			walk = (struct walk){ suffix_find(domain, labels + 1),
					      below.presence == RECORD_FOUND ? below : record };
		else if (record.presence == RECORD_FOUND)
			walk = (struct walk){ name, record };
		if (record.is_suffix || record.is_organization)
			break;
		below = record;
	}
	return answered ? walk : (struct walk){ NULL, { RECORD_UNKNOWN } };
}

const char *dmarc_organization_find(json_t *answers, const char *domain)
{
	return tree_walk(answers, domain).organization;
}

/* ---- Verdicts ---- */

void dmarc_prepare(json_t *answers, const char *author)
{
	record_find(answers, author);
}

static enum alignment identifier_align(json_t *answers, const char *author, const struct record *record,
				       const struct dmarc_identifier *identifier)
{
	const bool strict = identifier->is_spf ? record->strict_spf : record->strict_dkim;
	const char *ours, *theirs;

	if (!strcmp(identifier->domain, author))
		return ALIGNMENT_YES;
	if (record->presence == RECORD_ABSENT || record->is_invalid)
		return zone_name_is_within(identifier->domain, author) ? ALIGNMENT_YES : ALIGNMENT_NO;
	if (strict || !dkim_domains_may_align(identifier->domain, author))
		return ALIGNMENT_NO;
	ours = dmarc_organization_find(answers, author);
	if (ours && !zone_name_is_within(identifier->domain, ours))
		return ALIGNMENT_NO;
	theirs = dmarc_organization_find(answers, identifier->domain);
	if (!ours || !theirs || record->presence == RECORD_UNKNOWN)
		return ALIGNMENT_UNKNOWN;
	return strcmp(ours, theirs) ? ALIGNMENT_NO : ALIGNMENT_YES;
}

static enum dmarc_policy inherited_policy(json_t *answers, const char *author, const struct record *record)
{
	const json_t *name;

	if (record->nonexistent == record->subdomain)
		return record->subdomain;
	name = zone_lookup(answers, ZONE_NAME, author);
	if (!name)
		return DMARC_POLICY_UNKNOWN;
	return json_array_size(name) ? record->subdomain : record->nonexistent;
}

static enum dmarc_result result_choose(const struct record *record, const struct dmarc_verdict *verdict)
{
	if (record->presence != RECORD_FOUND)
		return record->presence == RECORD_ABSENT ? DMARC_NONE : DMARC_TEMPERROR;
	if (record->is_invalid)
		return DMARC_PERMERROR;
	if (verdict->is_proven)
		return DMARC_PASS;
	return verdict->is_doubtful || verdict->policy == DMARC_POLICY_UNKNOWN ? DMARC_TEMPERROR : DMARC_FAIL;
}

struct dmarc_verdict dmarc_evaluate(json_t *answers, const char *author, const struct dmarc_identifier *identifiers,
				    size_t count)
{
	struct record record = record_find(answers, author);
	struct dmarc_verdict verdict = { .policy = record.own };

	if (record.presence == RECORD_ABSENT) {
		record = tree_walk(answers, author).record;
		verdict.policy = inherited_policy(answers, author, &record);
	}
	if (record.presence == RECORD_UNKNOWN)
		verdict.policy = DMARC_POLICY_UNKNOWN;
	else if (record.testing && verdict.policy && verdict.policy != DMARC_POLICY_UNKNOWN)
		verdict.policy--;
	/* The author's own domain needs no further look-up. */
	for (size_t i = 0; i < count; i++)
		verdict.is_proven |= !identifiers[i].is_doubtful && !strcmp(identifiers[i].domain, author);
	for (size_t i = 0; i < count && !verdict.is_proven; i++) {
		const enum alignment alignment = identifier_align(answers, author, &record, &identifiers[i]);

		verdict.is_proven = alignment == ALIGNMENT_YES && !identifiers[i].is_doubtful;
		verdict.is_doubtful |= alignment != ALIGNMENT_NO;
	}
	verdict.is_doubtful &= !verdict.is_proven;
	verdict.result = result_choose(&record, &verdict);
	return verdict;
}
