// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/report/summary.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/text.h"

#define UNPACKED_MAX (UINT64_C(512) << 20) /* bytes of one summary */
#define ROWS_MAX 20000                     /* of each table, that are kept */
#define SHOWN_MAX 100                      /* of each table, and again of its rows without a failure */
#define NAMED_MAX 50                       /* broken messages, and ignored ones */
#define IDENTITIES_MAX 3                   /* of a source, for each of DKIM and SPF */
#define CLOCK_SLACK (2 * REPORT_DAY)       /* by which a report's period may end after its arrival */

/* ---- rows ---- */

/* Takes over the value. */
static void member_set(struct report_summary *summary, json_t *row, const char *key, json_t *value)
{
	summary->failed |= json_object_set_new(row, key, value) != 0;
}

static json_int_t member_get(const json_t *row, const char *key)
{
	return json_integer_value(json_object_get(row, key));
}

static void member_add(struct report_summary *summary, json_t *row, const char *key, uint64_t amount)
{
	member_set(summary, row, key, json_integer(member_get(row, key) + (json_int_t)amount));
}

/* Finds or creates the row with these members, which it takes over. Returns NULL if the table is full. */
static json_t *row_get(struct report_summary *summary, json_t *table, json_t *members)
{
	json_auto_t *row = members;
	KEEL_AUTO_FREE char *key = json_dumps(row, JSON_COMPACT);
	json_t *known = json_object_get(table, key);

	if (known || json_object_size(table) == ROWS_MAX)
		return known;
	member_set(summary, table, key, json_incref(row));
	return json_object_get(table, key);
}

static void identity_add(struct report_summary *summary, json_t *row, const char *key, const char *domain)
{
	json_t *domains = json_object_get(row, key);

	if (!*domain || json_array_size(domains) == IDENTITIES_MAX)
		return;
	for (size_t i = 0; i < json_array_size(domains); i++)
		if (!strcmp(json_string_value(json_array_get(domains, i)), domain))
			return;
	summary->failed |= json_array_append_new(domains, json_string(domain)) != 0;
}

static void source_add(struct report_summary *summary, const struct report_source *source)
{
	struct report_totals *totals = &summary->totals[REPORT_DMARC];
	const bool passed = source->dkim || source->spf;
	const bool forwarded = !passed && source->forwarded && !source->stopped;
	const uint64_t n = source->count;
	json_t *row = row_get(summary, totals->rows,
			      json_pack("{s:s, s:s, s:[], s:[]}", "address", source->address, "from", source->from,
					"dkim_domains", "spf_domains"));

	totals->forwarded += forwarded ? n : 0;
	if (!row) {
		totals->dropped++;
		return;
	}
	member_add(summary, row, "passed", passed ? n : 0);
	member_add(summary, row, "failed", passed || forwarded ? 0 : n);
	member_add(summary, row, "forwarded", forwarded ? n : 0);
	member_add(summary, row, "dkim", source->dkim ? n : 0);
	member_add(summary, row, "spf", source->spf ? n : 0);
	member_add(summary, row, "stopped", source->stopped ? n : 0);
	identity_add(summary, row, "dkim_domains", source->dkim_domain);
	identity_add(summary, row, "spf_domains", source->spf_domain);
}

static void failure_add(struct report_summary *summary, const struct report_failure *failure)
{
	struct report_totals *totals = &summary->totals[REPORT_TLS];
	json_t *row = row_get(summary, totals->rows,
			      json_pack("{s:s, s:s, s:s}", "result", failure->result, "host", failure->host, "detail",
					failure->detail));

	if (row)
		member_add(summary, row, "failed", failure->count);
	else
		totals->dropped++;
}

/* ---- reports ---- */

static void reporter_add(struct report_summary *summary, const struct report *report)
{
	json_t *row =
		row_get(summary, summary->totals[report->kind].reporters, json_pack("{s:s}", "name", report->reporter));

	if (!row)
		return;
	member_add(summary, row, "reports", 1);
	member_add(summary, row, "passed", report->passed);
	member_add(summary, row, "failed", report->failed);
	member_set(summary, row, "latest", json_integer(MAX(member_get(row, "latest"), (json_int_t)report->end)));
}

static void evidence_add(struct report_summary *summary, const struct report *report)
{
	struct report_evidence *evidence = &summary->totals[report->kind].evidence[report->level];
	const uint64_t today = summary->now / REPORT_DAY, day = MIN(report->begin / REPORT_DAY, today);

	if (!report->proven)
		return;
	evidence->days[MIN(today - day, summary->days)] = true;
	evidence->passed += report->proven;
	evidence->latest = MAX(evidence->latest, report->end);
	if (json_object_size(evidence->reporters) < ROWS_MAX)
		member_set(summary, evidence->reporters, report->reporter, json_true());
}

static void totals_add(struct report_summary *summary, const struct report *report)
{
	struct report_totals *totals = &summary->totals[report->kind];
	const bool is_latest = report->end > totals->latest ||
			       (report->end == totals->latest && report->level > totals->level);
	const uint8_t *rows = report->rows.data;

	totals->reports++;
	totals->passed += report->passed;
	totals->failed += report->failed;
	/* A sender that ignores MTA-STS, or could not fetch the policy, does not know the mode. */
	if (is_latest && (report->kind == REPORT_DMARC || report->level != REPORT_LEVEL_NONE)) {
		totals->latest = report->end;
		totals->level = report->level;
	}
	reporter_add(summary, report);
	evidence_add(summary, report);
	if (report->kind == REPORT_DMARC) {
		for (size_t at = 0; at < report->rows.len; at += sizeof(struct report_source))
			source_add(summary, (const void *)(rows + at));
	} else {
		for (size_t at = 0; at < report->rows.len; at += sizeof(struct report_failure))
			failure_add(summary, (const void *)(rows + at));
	}
}

/* The key has the totals too: some reporters' ids can be guessed, and a forgery must not displace the real report. */
static bool summary_has_seen(struct report_summary *summary, const struct report *report)
{
	char key[2 * REPORT_TEXT_SIZE + 80];

	snprintf(key, sizeof(key), "%d\n%s\n%s\n%" PRIu64 " %" PRIu64 " %" PRIu64, report->kind, report->reporter,
		 report->id, report->begin, report->passed, report->failed);
	if (json_object_get(summary->seen, key))
		return true;
	member_set(summary, summary->seen, key, json_true());
	return false;
}

static void message_name(struct report_summary *summary, json_t *rows, const char *cause)
{
	const struct report_origin *origin = summary->origin;
	char mailbox[REPORT_TEXT_SIZE], sender[REPORT_TEXT_SIZE];
	json_t *row;

	if (json_array_size(rows) == NAMED_MAX)
		return;
	report_text_copy(mailbox, sizeof(mailbox), origin->mailbox, strlen(origin->mailbox));
	report_text_copy(sender, sizeof(sender), origin->sender, strlen(origin->sender));
	row = json_pack("{s:s, s:I, s:I, s:s, s:s}", "mailbox", mailbox, "uid", (json_int_t)origin->uid, "arrival",
			(json_int_t)origin->arrival, "sender", sender, "cause", cause);
	summary->failed |= json_array_append_new(rows, row) != 0;
}

static void summary_note_broken(struct report_summary *summary, const char *cause)
{
	summary->broken++;
	message_name(summary, summary->broken_rows, cause);
}

static void summary_note_ignored(struct report_summary *summary, const char *cause)
{
	summary->ignored++;
	message_name(summary, summary->ignored_rows, cause);
}

static const char *file_parse(const struct report_summary *summary, const uint8_t *data, size_t n,
			      struct report *report)
{
	const size_t start = report_content_start(data, n);
	const uint8_t first = start < n ? data[start] : 0;
	const char *fault = "a file is neither XML nor JSON";

	if (first == '<' || keel_text_is_utf16(data, n))
		fault = report_dmarc_parse(data, n, summary->domain, report);
	else if (first == '{')
		fault = report_tls_parse(data, n, summary->domain, report);
	if (fault || report->is_foreign)
		return fault;
	if (!report->begin || report->begin > report->end)
		return "the report has no valid period";
	if (report->end > summary->origin->arrival + CLOCK_SLACK)
		return "the report's period lies in the future";
	return NULL;
}

static void file_take(struct report_unpacker *unpacker, const uint8_t *data, size_t n, const char *fault)
{
	struct report_summary *summary = KEEL_CONTAINER_OF(unpacker, struct report_summary, unpacker);
	struct report report = { 0 };

	if (!fault)
		fault = file_parse(summary, data, n, &report);
	if (fault)
		summary_note_broken(summary, fault);
	else if (report.is_foreign)
		summary_note_ignored(summary, "the report is about another domain");
	else if (report.end + (uint64_t)summary->days * REPORT_DAY < summary->now)
		summary_note_ignored(summary, "the report is about an earlier period");
	else if (summary_has_seen(summary, &report))
		summary->duplicates++;
	else
		totals_add(summary, &report);
	keel_buffer_free(&report.rows);
}

bool report_summary_is_full(const struct report_summary *summary)
{
	return summary->unpacker.unpacked >= UNPACKED_MAX;
}

void report_summary_skip(struct report_summary *summary, const struct report_origin *origin, const char *cause)
{
	summary->messages++;
	summary->origin = origin;
	summary_note_broken(summary, cause);
}

void report_summary_add(struct report_summary *summary, const struct report_origin *origin, const uint8_t *message,
			size_t n)
{
	keel_assert(n <= REPORT_MESSAGE_MAX);
	summary->messages++;
	summary->origin = origin;
	report_unpack(&summary->unpacker, message, n);
	if (!summary->unpacker.files)
		summary_note_ignored(summary, "the message has no report");
}

/* ---- the answer ---- */

static int row_compare(const void *a, const void *b)
{
	static const char *const keys[] = { "failed", "passed", "forwarded" };
	const json_t *x = *(json_t *const *)a, *y = *(json_t *const *)b;

	for (size_t i = 0; i < KEEL_COUNT(keys); i++)
		if (member_get(x, keys[i]) != member_get(y, keys[i]))
			return member_get(x, keys[i]) > member_get(y, keys[i]) ? -1 : 1;
	return 0;
}

/* The largest rows with failures, then the largest without: a flood of forgers must not hide the site's own senders. */
static json_t *table_publish(json_t *table)
{
	KEEL_AUTO_FREE json_t **sorted = calloc(json_object_size(table) + 1, sizeof(json_t *));
	json_auto_t *rows = json_array();
	size_t n = 0, shown[2] = { 0 };
	const char *key;
	json_t *row;

	if (!sorted)
		return NULL;
	json_object_foreach(table, key, row)
		sorted[n++] = row;
	qsort(sorted, n, sizeof(json_t *), row_compare);
	for (size_t i = 0; i < n; i++) {
		if (shown[member_get(sorted[i], "failed") > 0]++ >= SHOWN_MAX)
			continue;
		if (json_array_append(rows, sorted[i]))
			return NULL;
	}
	return json_incref(rows);
}

static json_t *totals_publish(const struct report_summary *summary, enum report_kind kind)
{
	const struct report_totals *totals = &summary->totals[kind];
	json_t *rows = table_publish(totals->rows);
	const uint64_t omitted = totals->dropped + json_object_size(totals->rows) - json_array_size(rows);

	return json_pack("{s:I, s:I, s:I, s:I, s:s, s:o, s:o, s:I, s:o}", "reports", (json_int_t)totals->reports,
			 "passed", (json_int_t)totals->passed, "failed",
			 (json_int_t)(totals->failed - totals->forwarded), "forwarded", (json_int_t)totals->forwarded,
			 "policy", totals->latest ? report_level_name(kind, totals->level) : "unknown", "reporters",
			 table_publish(totals->reporters), kind == REPORT_DMARC ? "sources" : "failures", rows,
			 "omitted", (json_int_t)omitted, "advice", report_advise(summary, kind));
}

json_t *report_summary_publish(const struct report_summary *summary)
{
	if (summary->failed)
		return NULL;
	return json_pack("{s:s, s:i, s:I, s:I, s:I, s:O, s:I, s:O, s:o, s:o}", "domain", summary->domain, "days",
			 summary->days, "messages", (json_int_t)summary->messages, "duplicates",
			 (json_int_t)summary->duplicates, "broken", (json_int_t)summary->broken, "broken_messages",
			 summary->broken_rows, "ignored", (json_int_t)summary->ignored, "ignored_messages",
			 summary->ignored_rows, "dmarc", totals_publish(summary, REPORT_DMARC), "tls",
			 totals_publish(summary, REPORT_TLS));
}

/* ---- life cycle ---- */

struct report_summary *report_summary_new(const char *domain, uint64_t now, unsigned days)
{
	struct report_summary *summary = calloc(1, sizeof(*summary));

	keel_assert(days <= REPORT_DAYS_MAX);
	if (!summary)
		return NULL;
	*summary = (struct report_summary){ .now = now,
					    .days = days,
					    .unpacker.take = file_take,
					    .seen = json_object(),
					    .broken_rows = json_array(),
					    .ignored_rows = json_array() };
	snprintf(summary->domain, sizeof(summary->domain), "%s", domain);
	/* A missing table fails its first use. */
	for (struct report_totals *totals = summary->totals; totals < summary->totals + REPORT_KINDS; totals++) {
		totals->reporters = json_object();
		totals->rows = json_object();
		for (size_t level = 0; level < REPORT_LEVELS; level++)
			totals->evidence[level].reporters = json_object();
	}
	return summary;
}

void report_summary_free(struct report_summary **at)
{
	struct report_summary *summary = keel_take(*at);

	if (!summary)
		return;
	for (struct report_totals *totals = summary->totals; totals < summary->totals + REPORT_KINDS; totals++) {
		json_decref(totals->reporters);
		json_decref(totals->rows);
		for (size_t level = 0; level < REPORT_LEVELS; level++)
			json_decref(totals->evidence[level].reporters);
	}
	json_decref(summary->seen);
	json_decref(summary->broken_rows);
	json_decref(summary->ignored_rows);
	free(summary);
}
