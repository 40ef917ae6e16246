// SPDX-License-Identifier: GPL-2.0-or-later
/* The top of the overview, which answers "is my mail all right?". */
#include <ctype.h>
#include <string.h>

#include "porcupined/front/web/dashboard/markup.h"
#include "tools/lib/keel/cleanup.h"

#define GAPS_SHOWN_MAX 5

static bool state_is(const json_t *object, const char *state)
{
	return !strcmp(text_get(object, "state"), state);
}

static void verdict_append(struct dashboard_page *page)
{
	const char *tone = "bad";

	if (state_is(page->overview, "ok"))
		tone = "good";
	else if (state_is(page->overview, "pending"))
		tone = "info";
	else if (state_is(page->overview, "warning"))
		tone = "warn";
	page_append(page, "<h1 class='%s'>%s</h1>", tone,
		    page->overview ? text_get(page->overview, "summary")
				   : "No overview: this node is busy, stopping or reopening its store");
}

/* ---- problems ---- */

static void problem_append(struct dashboard_page *page, const json_t *problem, const char *tone, const char *state)
{
	const char *subject = text_get(problem, "subject");

	page_append(page,
		    "<div class='notice %s'><strong>%s%s%s</strong> <small>%s, since %t UTC</small><br>%s<br>%s</div>",
		    tone, text_get(problem, "title"), *subject ? ": " : "", subject, state,
		    integer_get(problem, "since"), text_get(problem, "text"), text_get(problem, "remedy"));
}

static bool problems_have_text(const json_t *rows, const char *warning)
{
	const json_t *problem;
	size_t i;

	json_array_foreach(rows, i, problem)
		if (strstr(text_get(problem, "text"), warning))
			return true;
	return false;
}

static void problems_append(struct dashboard_page *page, const json_t *warnings)
{
	const json_t *problems = json_object_get(page->overview, "problems");
	const json_t *pending = json_object_get(page->overview, "pending"), *row;
	size_t i;

	page_append(page, "<section id=problems aria-label=Problems>");
	json_array_foreach(problems, i, row) {
		const char *severity = text_get(row, "severity");

		problem_append(page, row, strcmp(severity, "critical") ? "warn" : "error", severity);
	}
	json_array_foreach(pending, i, row)
		problem_append(page, row, "", "pending");
	page_append(page, "</section>");
	json_array_foreach(warnings, i, row) {
		const char *text = text_get(row, "text");

		if (!problems_have_text(problems, text) && !problems_have_text(pending, text))
			page_append(page, "<p class='notice warn'>Warning: %s</p>", text);
	}
}

/* ---- the day's mail ---- */

static void count_append(struct dashboard_page *page, json_int_t count)
{
	json_int_t unit = 1;

	while (count / unit >= 1000)
		unit *= 1000;
	keel_buffer_printf(page->html, "%lld", count / unit);
	for (unit /= 1000; unit; unit /= 1000)
		keel_buffer_printf(page->html, ",%03lld", count / unit % 1000);
}

static void mail_append(struct dashboard_page *page, const json_t *mail)
{
	static const struct {
		const char *key, *label, *hint;
	} tiles[] = {
		{ "received", "Received", "messages for this site" },
		{ "junked", "Junked", "of those received" },
		{ "refused", "Refused", "or deferred, also spam" },
		{ "discarded", "Discarded", "by filters or scripts" },
		{ "sent", "Sent", "to outside recipients" },
		{ "bounced", "Bounced", "by outside recipients" },
	};
	const json_t *missing = json_object_get(mail, "missing");
	const size_t gaps = json_array_size(missing);

	page_append(page, "<h2>The site's last 24 hours<small>since %t UTC</small></h2><div class=tiles>",
		    integer_get(mail, "since"));
	for (size_t i = 0; i < KEEL_COUNT(tiles); i++) {
		page_append(page, "<div class=card><h3>%s</h3><b id=%s>", tiles[i].label, tiles[i].key);
		count_append(page, integer_get(mail, tiles[i].key));
		page_append(page, "</b><small>%s</small></div>", tiles[i].hint);
	}
	page_append(page, "</div>");
	if (!gaps)
		return;
	page_append(page, "<p class='notice warn' id=gaps>These counts may be too low:");
	for (size_t i = 0; i < gaps && i < GAPS_SHOWN_MAX; i++)
		page_append(page, "%s %s %s", i ? ";" : "", text_get(json_array_get(missing, i), "node"),
			    text_get(json_array_get(missing, i), "why"));
	if (gaps > GAPS_SHOWN_MAX)
		page_append(page, "; and so on for %d nodes in all", (json_int_t)gaps);
	page_append(page, ".</p>");
}

/* ---- facts ---- */

static size_t servers_count(const json_t *status)
{
	const json_t *node;
	size_t count = 0, i;

	json_array_foreach(json_object_get(status, "nodes"), i, node)
		count += !json_is_true(json_object_get(node, "tiebreaker"));
	return count;
}

static void disk_append(struct dashboard_page *page, const json_t *disks, size_t servers)
{
	const json_t *fullest = json_array_get(disks, 0), *disk;
	size_t i;

	json_array_foreach(disks, i, disk)
		if (integer_get(disk, "free_bytes") < integer_get(fullest, "free_bytes"))
			fullest = disk;
	if (!fullest)
		return;
	page_append(page, "<dt>Disk space<dd>");
	page_size_append(page, (double)integer_get(fullest, "free_bytes"));
	page_append(page, " of ");
	page_size_append(page, (double)integer_get(fullest, "total_bytes"));
	page_append(page, " free");
	if (servers > 1)
		page_append(page, " on %s, the server with the least", text_get(fullest, "node"));
	if (servers > json_array_size(disks))
		page_append(page, "; not all servers answer");
}

/* The mail counts once, and the space of all its replicas. */
static void storage_append(struct dashboard_page *page, const json_t *storage, const json_t *disks, size_t servers)
{
	double used = 0, dead = 0;
	size_t measured = 0, i;
	const json_t *disk;

	json_array_foreach(disks, i, disk) {
		measured += json_is_integer(json_object_get(disk, "used_bytes"));
		used += (double)integer_get(disk, "used_bytes");
		dead += (double)integer_get(disk, "dead_bytes");
	}
	if (!measured)
		return;
	page_append(page, "<dt>Stored mail<dd>");
	page_size_append(page, (double)integer_get(storage, "mail_bytes"));
	page_append(page, " in mailboxes and ");
	page_size_append(page, (double)integer_get(storage, "kept_bytes"));
	page_append(page, " kept for undelete take ");
	page_size_append(page, used);
	page_append(page, servers > 1 ? " on all servers together, of which " : " on disk, of which ");
	page_size_append(page, dead);
	page_append(page, " are erased mail");
	if (measured < servers || !json_is_true(json_object_get(storage, "complete")))
		page_append(page, "; these figures are too low, since not all servers report theirs");
}

static void fact_append(struct dashboard_page *page, const char *label, const char *text)
{
	const char initial[] = { (char)toupper((unsigned char)*text), '\0' };

	if (*text)
		page_append(page, "<dt>%s<dd>%s%s", label, initial, text + 1);
}

/* Green is for a site that would survive a failure. */
static void servers_append(struct dashboard_page *page, const json_t *status)
{
	const bool is_bare = state_is(status, "healthy") && !integer_get(status, "survives");

	if (state_is(status, "single"))
		fact_append(page, "Servers", "One, which has the only copy of the mail");
	else
		page_append(page, "<dt>Servers<dd class='%s'>%s", is_bare ? "" : text_get(status, "state"),
			    text_get(status, "summary"));
}

static void facts_append(struct dashboard_page *page, const json_t *status)
{
	const json_t *disks = json_object_get(page->overview, "disks");

	const json_t *absence = json_object_get(status, "absence");

	page_append(page, "<dl class=card id=facts>");
	storage_append(page, json_object_get(page->overview, "storage"), disks, servers_count(status));
	disk_append(page, disks, servers_count(status));
	fact_append(page, "Backup", text_get(json_object_get(page->overview, "backup"), "summary"));
	fact_append(page, "Junk filter", text_get(json_object_get(page->overview, "junk_filter"), "summary"));
	if (status)
		servers_append(page, status);
	if (json_is_object(absence))
		page_append(page, "<dt>Absence<dd id=absence>%s", text_get(absence, "summary"));
	page_append(page, "</dl>");
}

/* ---- steps ---- */

static size_t steps_count(const json_t *steps, const char *state)
{
	const json_t *step;
	size_t count = 0, i;

	json_array_foreach(steps, i, step)
		count += state_is(step, state);
	return count;
}

static void step_append(struct dashboard_page *page, const json_t *step)
{
	if (page->has_links && *text_get(step, "page"))
		page_append(page, "<li><a href='%s'><b>%s</b></a>", text_get(step, "page"), text_get(step, "title"));
	else
		page_append(page, "<li><b>%s</b>", text_get(step, "title"));
	page_append(page, " <span class=hint>%s</span><code>%s</code>", text_get(step, "text"),
		    text_get(step, "command"));
}

static void steps_append(struct dashboard_page *page, const json_t *steps)
{
	const char *separator = "<p class=hint id=unchecked>Not checked yet: ";
	const json_t *step;
	size_t i;

	if (steps_count(steps, "open")) {
		page_append(page, "<h2>Next steps<small>%d of %d done</small></h2><ol class='card steps'>",
			    (json_int_t)steps_count(steps, "done"),
			    (json_int_t)(json_array_size(steps) - steps_count(steps, "skipped")));
		json_array_foreach(steps, i, step)
			if (state_is(step, "open"))
				step_append(page, step);
		page_append(page, "</ol><p class=hint>To hide a step, add it to the setting problems.ignore:");
		json_array_foreach(steps, i, step)
			if (state_is(step, "open"))
				page_append(page, " <code>step:%s</code>", text_get(step, "name"));
		page_append(page, "</p>");
	}
	json_array_foreach(steps, i, step) {
		if (!state_is(step, "unknown"))
			continue;
		page_append(page, separator);
		page_append(page, "%s", text_get(step, "title"));
		separator = "; ";
	}
	if (steps_count(steps, "unknown"))
		page_append(page, ".</p>");
}

void page_summary_append(struct dashboard_page *page, const json_t *status)
{
	verdict_append(page);
	problems_append(page, json_object_get(status, "warnings"));
	if (page->overview)
		mail_append(page, json_object_get(page->overview, "mail"));
	if (page->overview || status)
		facts_append(page, status);
	steps_append(page, json_object_get(page->overview, "steps"));
}
