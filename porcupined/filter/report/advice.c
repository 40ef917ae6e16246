// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Whether a policy can be tightened. Only reported successes count as evidence. Failures count by their number and not
 * by their share, so that no amount of good mail, and no forged report, hides a small sender that fails.
 */
#include <inttypes.h>

#include "porcupined/filter/report/summary.h"

#define DAYS_MIN 14
#define REPORTERS_MIN 2
#define PASSED_MIN 50
#define SILENT_DAYS_MAX 7

const char *report_level_name(enum report_kind kind, enum report_level level)
{
	static const char *const names[REPORT_KINDS][REPORT_LEVELS] = {
		[REPORT_DMARC] = { "none", "quarantine", "reject" },
		[REPORT_TLS] = { "none", "testing", "enforce" },
	};

	return names[kind][level];
}

static json_t *advice_make(const char *state, json_t *text)
{
	return json_pack("{s:s, s:o}", "state", state, "text", text);
}

static uint64_t totals_failures(const struct report_totals *totals)
{
	return totals->failed - totals->forwarded;
}

static const char *step_describe(enum report_kind kind, enum report_level level)
{
	if (kind == REPORT_TLS)
		return "set mta_sts.mode to enforce, which applies to all domains of the site";
	if (level == REPORT_LEVEL_NONE)
		return "publish p=quarantine in the DMARC record, without pct= or t=y";
	return "publish p=reject in the DMARC record, without pct= or t=y";
}

/* Returns NULL if the evidence suffices. */
static json_t *evidence_gap(const struct report_summary *summary, enum report_kind kind)
{
	const struct report_totals *totals = &summary->totals[kind];
	const struct report_evidence *evidence = &totals->evidence[totals->level];
	const size_t reporters = json_object_size(evidence->reporters);
	unsigned days = 0;

	for (size_t age = 0; age <= REPORT_DAYS_MAX; age++)
		days += evidence->days[age];
	if (!totals->reports)
		return json_sprintf("No report in %u days. Receivers report only if the domain's DNS asks them to, "
				    "and only on days with mail.",
				    summary->days);
	if (kind == REPORT_TLS && totals->level == REPORT_LEVEL_NONE)
		return json_string("No report names an MTA-STS policy. Publish one in the mode testing.");
	if (days < DAYS_MIN || reporters < REPORTERS_MIN || evidence->passed < PASSED_MIN)
		return json_sprintf("Too few reports under the present policy. Days with successes: %u of %d; "
				    "reporters: %zu of %d; successes: %" PRIu64 " of %d.",
				    days, DAYS_MIN, reporters, REPORTERS_MIN, evidence->passed, PASSED_MIN);
	if (evidence->latest + (uint64_t)SILENT_DAYS_MAX * REPORT_DAY < summary->now)
		return json_sprintf("No success has been reported for more than %d days.", SILENT_DAYS_MAX);
	return NULL;
}

static json_t *failures_advise(const struct report_totals *totals, enum report_kind kind)
{
	const uint64_t failures = totals_failures(totals);

	if (kind == REPORT_TLS)
		return json_sprintf("Failed sessions: %" PRIu64 ". The mode enforce stops such mail: fix the causes.",
				    failures);
	if (totals->level == REPORT_LEVEL_STRICT)
		return json_sprintf("Failed messages: %" PRIu64 ", under p=reject. If a failing source is yours, "
				    "set up SPF or DKIM for it.",
				    failures);
	return json_sprintf("Failed messages: %" PRIu64 ". Set up SPF or DKIM for each failing source that is yours. "
			    "If none is yours, %s.",
			    failures, step_describe(kind, totals->level));
}

json_t *report_advise(const struct report_summary *summary, enum report_kind kind)
{
	const struct report_totals *totals = &summary->totals[kind];
	json_t *gap;

	if (totals->level == REPORT_LEVEL_STRICT && totals_failures(totals))
		return advice_make("review", failures_advise(totals, kind));
	if (totals->level == REPORT_LEVEL_STRICT)
		return advice_make("strict", json_sprintf("The latest report names the strictest policy, %s.",
							  report_level_name(kind, totals->level)));
	/* A TLS failure is the site's own, and needs no further evidence. */
	if (kind == REPORT_TLS && totals->failed)
		return advice_make("review", failures_advise(totals, kind));
	gap = evidence_gap(summary, kind);
	if (gap)
		return advice_make("wait", gap);
	if (summary->broken)
		return advice_make("review", json_sprintf("Unreadable reports: %" PRIu64 ". They may hide failures: "
							  "look at their messages, and move them to Trash.",
							  summary->broken));
	if (totals_failures(totals))
		return advice_make("review", failures_advise(totals, kind));
	return advice_make("tighten", json_sprintf("No failure in %u days stands against a stricter policy: %s.",
						   summary->days, step_describe(kind, totals->level)));
}
