// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/problem/text.h"

#include <stdio.h>
#include <time.h>

#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

#define MS 1000

enum change { CHANGE_BEGAN, CHANGE_ENDED, CHANGE_PASSED };

static const struct {
	const char *word, *event;
} changes[] = {
	[CHANGE_BEGAN] = { "Problem", "began" },
	[CHANGE_ENDED] = { "Resolved", "ended" },
	/* It has ended before the channel could report it. */
	[CHANGE_PASSED] = { "Past problem", "passed" },
};

static enum change change_get(const struct problem *problem, enum problem_channel channel)
{
	if (!problem->ended)
		return CHANGE_BEGAN;
	return problem->notices[channel] == PROBLEM_UNREPORTED ? CHANGE_PASSED : CHANGE_ENDED;
}

static json_t *text_build(const struct problem *problem)
{
	if (problem_types[problem->kind].scope != PROBLEM_SHARED || !*problem->node)
		return json_string(problem->text);
	if (problem->count > 1)
		return json_sprintf("%s and %u more: %s", problem->node, problem->count - 1, problem->text);
	return json_sprintf("%s: %s", problem->node, problem->text);
}

static const char *remedy_get(const struct problem *problem)
{
	return *problem->remedy ? problem->remedy : problem_types[problem->kind].remedy;
}

json_t *problem_describe(const struct problem *problem)
{
	const struct problem_type *type = &problem_types[problem->kind];

	return json_pack("{s:s, s:s, s:s, s:s, s:o, s:s, s:I}", "kind", type->name, "subject", problem->subject,
			 "severity", problem_severity_name(type->severity), "title", type->title, "text",
			 text_build(problem), "remedy", remedy_get(problem), "since",
			 (json_int_t)(problem->since / MS));
}

static unsigned urgency_get(const struct problem *problem)
{
	return 2 * !problem->ended + (problem_types[problem->kind].severity == PROBLEM_CRITICAL);
}

void problem_subject_format(char line[PROBLEM_SUBJECT_LINE_SIZE], const struct problem_set *news,
			    enum problem_channel channel, const char *site)
{
	const size_t count = problem_set_size(news);
	const struct problem *first = problem_set_next(news, NULL);
	char more[40] = "";

	keel_assert(first);
	problem_set_foreach(news, problem)
		if (urgency_get(problem) > urgency_get(first))
			first = problem;
	if (count > 1)
		snprintf(more, sizeof(more), " (and %zu more)", count - 1);
	snprintf(line, PROBLEM_SUBJECT_LINE_SIZE, "%s at %.255s: %s%s%s%s", changes[change_get(first, channel)].word,
		 site, problem_types[first->kind].title, *first->subject ? ": " : "", first->subject, more);
}

static void time_append(struct keel_buffer *out, const char *label, int64_t ms, const char *newline)
{
	const time_t seconds = (time_t)(ms / MS);
	char date[32] = "";
	struct tm fields;

	if (gmtime_r(&seconds, &fields))
		strftime(date, sizeof(date), "%F %T UTC", &fields);
	keel_buffer_printf(out, "  %-8s%s%s", label, date, newline);
}

static void problem_append(struct keel_buffer *out, const struct problem *problem, enum change change,
			   const char *newline)
{
	const struct problem_type *type = &problem_types[problem->kind];
	const char *colon = *problem->subject ? ":" : "";
	json_auto_t *text = text_build(problem);

	keel_buffer_printf(out, "%s: %s%s%s%s", changes[change].word, type->title, *colon ? ": " : "", problem->subject,
			   newline);
	keel_buffer_printf(out, "  Name:   %s%s%s (%s)%s", type->name, colon, problem->subject,
			   problem_severity_name(type->severity), newline);
	time_append(out, "Since:", problem->since, newline);
	if (problem->ended)
		time_append(out, "Until:", problem->ended, newline);
	if (change != CHANGE_ENDED)
		keel_buffer_printf(out, "  Detail: %s%s", json_string_value(text) ?: "", newline);
	if (change == CHANGE_BEGAN)
		keel_buffer_printf(out, "  Remedy: %s%s", remedy_get(problem), newline);
	keel_buffer_puts(out, newline);
}

void problem_body_append(struct keel_buffer *out, const struct problem_set *news, enum problem_channel channel,
			 const char *newline)
{
	problem_set_foreach(news, problem)
		problem_append(out, problem, change_get(problem, channel), newline);
	keel_buffer_printf(out, "porcupinectl problems lists all present problems.%s", newline);
}

json_t *problem_webhook_build(const struct problem_set *news, const char *site)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	char line[PROBLEM_SUBJECT_LINE_SIZE];
	json_t *rows = json_array();

	problem_subject_format(line, news, PROBLEM_BY_WEBHOOK, site);
	keel_buffer_printf(&text, "%s\n\n", line);
	problem_body_append(&text, news, PROBLEM_BY_WEBHOOK, "\n");
	problem_set_foreach(news, problem) {
		json_t *row = problem_describe(problem);

		json_object_set_new(row, "event", json_string(changes[change_get(problem, PROBLEM_BY_WEBHOOK)].event));
		if (problem->ended)
			json_object_set_new(row, "ended", json_integer(problem->ended / MS));
		json_array_append_new(rows, row);
	}
	return json_pack("{s:s, s:s, s:o}", "text", keel_buffer_text(&text), "site", site, "problems", rows);
}
