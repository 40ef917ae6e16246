// SPDX-License-Identifier: GPL-2.0-or-later
/* The summary of a domain's DMARC and TLS reports. */
#include "porcupined/front/web/console/page.h"
#include "tools/lib/keel/number.h"

static const struct view_column source_columns[] = {
	{ "Source", "address", VIEW_CELL_WORD },
	{ "From", "from" },
	{ "Failed", "failed", VIEW_CELL_NUMBER },
	{ "Passed", "passed", VIEW_CELL_NUMBER },
	{ "Forwarded", "forwarded", VIEW_CELL_NUMBER },
	{ "Signed by", "dkim_domains" },
	{ "SPF passed for", "spf_domains" },
	{ 0 },
};

static const struct view_column failure_columns[] = {
	{ "Result", "result" },
	{ "Host", "host" },
	{ "Detail", "detail" },
	{ "Failed", "failed", VIEW_CELL_NUMBER },
	{ 0 },
};

static const struct view_column reporter_columns[] = {
	{ "Reporter", "name" },
	{ "Reports", "reports", VIEW_CELL_NUMBER },
	{ "Passed", "passed", VIEW_CELL_NUMBER },
	{ "Failed", "failed", VIEW_CELL_NUMBER },
	{ "Latest", "latest", VIEW_CELL_TIME },
	{ 0 },
};

static const struct view_column message_columns[] = {
	{ "Arrival", "arrival", VIEW_CELL_TIME }, { "Sender", "sender" }, { "Mailbox", "mailbox" },
	{ "UID", "uid", VIEW_CELL_NUMBER },       { "Cause", "cause" },   { 0 },
};

static enum view_tone advice_tone(const json_t *advice)
{
	if (view_holds(advice, "state=wait"))
		return VIEW_INFO;
	return view_holds(advice, "state=review") ? VIEW_WARNING : VIEW_GOOD;
}

static void totals_show(struct visit *visit, const char *title, const json_t *totals, const struct view_table *table)
{
	static const struct view_column facts[] = {
		{ "Policy", "policy" },
		{ "Reports", "reports", VIEW_CELL_NUMBER },
		{ "Passed", "passed", VIEW_CELL_NUMBER },
		{ "Failed", "failed", VIEW_CELL_NUMBER },
		{ 0 },
	};
	static const struct view_table reporters = { "reporters", reporter_columns, "" };
	const json_t *advice = json_object_get(totals, "advice");

	view_append(visit, "<h2>%s</h2>", title);
	view_notice(visit, advice_tone(advice), view_text(advice, "text"));
	if (!view_holds(totals, "reports"))
		return;
	view_facts(visit, facts, totals);
	view_table(visit, table, totals);
	page_warn_if(visit, totals, "omitted", "Rows that are only in the totals: {omitted}.");
	view_table(visit, &reporters, totals);
}

static void messages_show(struct visit *visit, const json_t *answer, const char *key, const char *title)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const struct view_table table = { key, message_columns, "" };

	if (!view_holds(answer, key))
		return;
	view_append(visit, "<h2>%s</h2>", view_expand(&text, visit, title, answer));
	view_table(visit, &table, answer);
}

static void reports_show(struct visit *visit, json_t *request)
{
	static const struct view_table sources = { "sources", source_columns, "No mail in the domain's name." };
	static const struct view_table failures = { "failures", failure_columns, "No details of failed sessions." };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	json_auto_t *answer = NULL;
	uint64_t days = 0;

	/* The command refuses 0, with the valid range. */
	if (*visit_field(visit, "days")) {
		keel_number_parse(visit_field(visit, "days"), KEEL_DECIMAL, INT32_MAX, &days);
		json_object_set_new(request, "days", json_integer((json_int_t)days));
	}
	answer = view_query(visit, request);
	if (!answer)
		return;
	page_warn_if(visit, answer, "problem", "Reports cannot arrive: {problem}.");
	if (!view_holds(answer, "account"))
		return;
	view_append(visit, "<p class=hint>%s</p>",
		    view_expand(&text, visit,
				"Messages to {account} in {days} days: {messages}. Duplicate reports: {duplicates}.",
				answer));
	totals_show(visit, "Mail in the domain's name (DMARC)", json_object_get(answer, "dmarc"), &sources);
	totals_show(visit, "Sessions to the domain (TLS)", json_object_get(answer, "tls"), &failures);
	messages_show(visit, answer, "broken_messages", "Unreadable: {broken}");
	messages_show(visit, answer, "ignored_messages", "Ignored: {ignored}");
}

const struct page reports_page = { "{domain}", "domain.reports", "domain", domain_tabs, NULL, reports_show };
