// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/origin/answers.h"
#include "porcupined/filter/origin/origin.h"

#include <stdio.h>

/* ---- Evaluation ---- */

/* RFC 6376 6.1.2 leaves several records undefined. Wildcards add foreign ones, so any that fits counts. */
static int claim_evaluate(struct dkim_claim *claim, json_t *answers)
{
	char name[sizeof(claim->selector) + sizeof(claim->domain) + sizeof("._domainkey.")];
	const char *record;
	json_t *records;
	int ret = 0;

	snprintf(name, sizeof(name), "%s._domainkey.%s", claim->selector, claim->domain);
	if (!zone_name_is_valid(name)) {
		dkim_claim_end(claim, DKIM_PERMERROR, "invalid domain or selector");
		return 0;
	}
	records = zone_lookup(answers, "TXT", name);
	if (!records)
		return 0;
	dkim_claim_end(claim, DKIM_PERMERROR, "no key");
	ZONE_EACH(records, record)
		if (!ret && claim->result == DKIM_PERMERROR)
			ret = dkim_claim_check_key(claim, record);
	return ret;
}

static size_t identifiers_list(const struct origin *origin, struct dmarc_identifier out[DKIM_CLAIMS_MAX + 1])
{
	size_t count = 0;

	if (origin->spf.result == SPF_PASS || origin->spf.result == SPF_TEMPERROR)
		out[count++] = (struct dmarc_identifier){ origin->domain, true, origin->spf.result != SPF_PASS };
	for (unsigned i = 0; i < origin->claims.count; i++) {
		const struct dkim_claim *claim = &origin->claims.of[i];

		if (claim->result == DKIM_PASS || claim->result == DKIM_TEMPERROR)
			out[count++] = (struct dmarc_identifier){ claim->domain, false, claim->result != DKIM_PASS };
	}
	return count;
}

int origin_evaluate(struct origin *origin, json_t *answers)
{
	const struct spf_query query = { origin->address, origin->domain, origin->local, origin->helo };
	struct dmarc_identifier identifiers[DKIM_CLAIMS_MAX + 1];
	size_t count;

	if (*origin->address)
		origin->spf = spf_evaluate(answers, &query);
	for (unsigned i = 0; i < origin->claims.count; i++) {
		const int ret =
			dkim_claim_is_open(&origin->claims.of[i]) ? claim_evaluate(&origin->claims.of[i], answers) : 0;

		if (ret)
			return ret;
	}
	for (unsigned i = 0; i < origin->author_count; i++)
		dmarc_prepare(answers, origin->authors[i].domain);
	/* The tree walks are not repeated for each step of SPF. */
	if (zone_has_queries(answers))
		return 0;
	count = identifiers_list(origin, identifiers);
	for (struct origin_author *author = origin->authors; author < origin->authors + origin->author_count; author++)
		author->verdict = dmarc_evaluate(answers, author->domain, identifiers, count);
	return 0;
}

/* ---- The fate of the message ---- */

static enum origin_fate author_judge(const struct origin_author *author, const char **why)
{
	const struct dmarc_verdict *verdict = &author->verdict;

	if (verdict->is_proven || (verdict->policy == DMARC_POLICY_NONE && !author->is_local))
		return ORIGIN_ACCEPT;
	if (verdict->is_doubtful || verdict->policy == DMARC_POLICY_UNKNOWN) {
		*why = "DNS has not answered for the domain in From";
		return ORIGIN_UNKNOWN;
	}
	if (verdict->policy == DMARC_POLICY_NONE)
		*why = "From has one of this site's domains, and neither SPF nor DKIM proves it";
	else
		*why = "the message fails the DMARC policy of the domain in From";
	return verdict->policy == DMARC_POLICY_REJECT ? ORIGIN_REJECT : ORIGIN_QUARANTINE;
}

/* Readers disagree on which of several authors they show, so the worst one counts. */
enum origin_fate origin_judge(const struct origin *origin, const char **why)
{
	enum origin_fate worst = origin->is_unclear ? ORIGIN_QUARANTINE : ORIGIN_ACCEPT;

	*why = origin->is_unclear ? "From has too many domains, or an unreadable one" : "";
	for (unsigned i = 0; i < origin->author_count; i++) {
		const char *cause = "";
		const enum origin_fate fate = author_judge(&origin->authors[i], &cause);

		if (fate <= worst)
			continue;
		worst = fate;
		*why = cause;
	}
	return worst;
}

bool origin_is_from(const struct origin *origin, const char *domain)
{
	struct dmarc_identifier identifiers[DKIM_CLAIMS_MAX + 1];

	for (size_t i = identifiers_list(origin, identifiers); i--;)
		if (!identifiers[i].is_doubtful && zone_name_is_within(identifiers[i].domain, domain))
			return true;
	return false;
}

enum origin_proof origin_proof(const struct origin *origin)
{
	struct dmarc_identifier identifiers[DKIM_CLAIMS_MAX + 1];
	const size_t count = identifiers_list(origin, identifiers);

	for (size_t i = 0; i < count; i++)
		if (!identifiers[i].is_doubtful)
			return ORIGIN_PROOF_FOUND;
	return count ? ORIGIN_PROOF_UNKNOWN : ORIGIN_PROOF_NONE;
}

/* ---- Authentication-Results. Only validated names and our own words get there. ---- */

static void claim_write(const struct dkim_claim *claim, const char *separator, struct keel_buffer *out)
{
	static const char *const names[] = { [DKIM_TEMPERROR] = "temperror",
					     [DKIM_PASS] = "pass",
					     [DKIM_FAIL] = "fail",
					     [DKIM_POLICY] = "policy",
					     [DKIM_PERMERROR] = "permerror" };

	keel_buffer_printf(out, "%sdkim=%s", separator, names[claim->result]);
	if (claim->why)
		keel_buffer_printf(out, " reason=\"%s\"", claim->why);
	if (*claim->domain)
		keel_buffer_printf(out, " header.d=%s", claim->domain);
	if (*claim->selector)
		keel_buffer_printf(out, " header.s=%s", claim->selector);
	if (*claim->prefix)
		keel_buffer_printf(out, " header.b=\"%s\"", claim->prefix);
}

static void author_write(const struct origin_author *author, const char *separator, struct keel_buffer *out)
{
	static const char *const names[] = { [DMARC_NONE] = "none",
					     [DMARC_PASS] = "pass",
					     [DMARC_FAIL] = "fail",
					     [DMARC_PERMERROR] = "permerror",
					     [DMARC_TEMPERROR] = "temperror" };

	keel_buffer_printf(out, "%sdmarc=%s header.from=%s", separator, names[author->verdict.result], author->domain);
	if (author->verdict.result == DMARC_FAIL)
		keel_buffer_printf(out, " policy.dmarc=%s", dmarc_policy_names[author->verdict.policy]);
}

void origin_results_write(const struct origin *origin, const char *separator, struct keel_buffer *out)
{
	static const char *const names[] = {
		[SPF_NONE] = "none",           [SPF_PASS] = "pass",       [SPF_FAIL] = "fail",
		[SPF_SOFTFAIL] = "softfail",   [SPF_NEUTRAL] = "neutral", [SPF_PERMERROR] = "permerror",
		[SPF_TEMPERROR] = "temperror",
	};

	keel_buffer_printf(out, "%sspf=%s", separator, names[origin->spf.result]);
	if (*origin->address)
		keel_buffer_printf(out, " (client %s)", origin->address);
	else
		keel_buffer_puts(out, " reason=\"the gateway names no client\"");
	if (*origin->domain)
		keel_buffer_printf(out, " smtp.%s=%s", origin->is_null ? "helo" : "mailfrom", origin->domain);
	if (!origin->claims.count)
		keel_buffer_printf(out, "%sdkim=none", separator);
	for (unsigned i = 0; i < origin->claims.count; i++)
		claim_write(&origin->claims.of[i], separator, out);
	if (!origin->author_count || origin->is_unclear)
		keel_buffer_printf(out, "%sdmarc=permerror reason=\"From has %s\"", separator,
				   origin->is_unclear ? "unclear domains" : "no domain");
	for (unsigned i = 0; i < origin->author_count; i++)
		author_write(&origin->authors[i], separator, out);
}
