// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/problem/set.h"

#include <stdio.h>

#include "tools/lib/keel/assert.h"

#define TIME_MAX (INT64_MAX / 4) /* so that no sum or difference overflows */
#define REMEDY_POSITION 11       /* in an encoded row */

struct problem *problem_set_next(const struct problem_set *set, const struct problem *problem)
{
	const size_t index = problem ? (size_t)(problem - problem_set_at(set, 0)) + 1 : 0;

	return index < problem_set_size(set) ? problem_set_at(set, index) : NULL;
}

struct problem *problem_set_find(const struct problem_set *set, enum problem_kind kind, const char *subject)
{
	problem_set_foreach(set, problem)
		if (problem->kind == kind && !strcmp(problem->subject, subject))
			return problem;
	return NULL;
}

static struct problem *ended_find_oldest(const struct problem_set *set)
{
	struct problem *oldest = NULL;

	problem_set_foreach(set, problem)
		if (problem->ended && (!oldest || problem->ended < oldest->ended))
			oldest = problem;
	return oldest;
}

struct problem *problem_set_add(struct problem_set *set, const struct problem *problem)
{
	const size_t size = problem_set_size(set);
	struct problem *victim;

	if (size < PROBLEMS_MAX)
		return keel_buffer_append(&set->rows, problem, sizeof(*problem)) ? NULL : problem_set_at(set, size);
	victim = problem->ended ? NULL : ended_find_oldest(set);
	if (victim)
		*victim = *problem;
	return victim;
}

void problem_set_remove(struct problem_set *set, size_t index)
{
	const size_t size = problem_set_size(set);

	keel_assert(index < size);
	memmove(problem_set_at(set, index), problem_set_at(set, index + 1),
		(size - index - 1) * sizeof(struct problem));
	set->rows.len -= sizeof(struct problem);
}

void problem_set_copy(struct problem_set *set, const struct problem_set *from)
{
	keel_buffer_clear(&set->rows);
	keel_buffer_append(&set->rows, from->rows.data, from->rows.len);
}

void problem_set_exit(struct problem_set *set)
{
	keel_buffer_free(&set->rows);
}

void problem_text_copy(char *out, size_t size, const char *text)
{
	snprintf(out, size, "%s", text);
	for (; *out; out++)
		if (*out < ' ' || *out > '~')
			*out = '?';
}

static unsigned subjects_count(const struct problem_set *set, enum problem_kind kind)
{
	unsigned count = 0;

	problem_set_foreach(set, problem)
		count += problem->kind == kind;
	return count;
}

void problem_note(struct problem_set *findings, enum problem_kind kind, const char *subject, const char *node,
		  const char *format, ...)
{
	struct problem finding = { .kind = kind, .count = 1 }, *known;
	char text[sizeof(finding.text)];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	problem_text_copy(finding.subject, sizeof(finding.subject), subject);
	problem_text_copy(finding.node, sizeof(finding.node), node);
	problem_text_copy(finding.text, sizeof(finding.text), text);
	known = problem_set_find(findings, kind, finding.subject);
	if (!known && subjects_count(findings, kind) >= PROBLEM_SUBJECTS_MAX) {
		snprintf(finding.text, sizeof(finding.text), "more than %d have this problem, such as %s",
			 PROBLEM_SUBJECTS_MAX, finding.subject);
		snprintf(finding.subject, sizeof(finding.subject), PROBLEM_OTHERS);
		known = problem_set_find(findings, kind, PROBLEM_OTHERS);
	}
	if (known)
		known->count++;
	else
		problem_set_add(findings, &finding);
}

static json_t *row_encode(const struct problem *problem)
{
	return json_pack("[ssssiIIIII[iii]s*]", problem_types[problem->kind].name, problem->subject, problem->text,
			 problem->node, (int)problem->count, (json_int_t)problem->since, (json_int_t)problem->seen,
			 (json_int_t)problem->ended, (json_int_t)problem->previous_ended, (json_int_t)problem->lasted,
			 problem->notices[0], problem->notices[1], problem->notices[2],
			 *problem->remedy ? problem->remedy : NULL);
}

json_t *problem_set_encode(const struct problem_set *set)
{
	json_t *rows = json_array();

	problem_set_foreach(set, problem)
		json_array_append_new(rows, row_encode(problem));
	return rows;
}

static bool row_decode(json_t *row, struct problem *problem)
{
	int64_t *const fields[] = { &problem->since, &problem->seen, &problem->ended, &problem->previous_ended,
				    &problem->lasted };
	const char *kind, *subject, *text, *node;
	int count, notices[PROBLEM_CHANNELS];
	json_int_t times[5];

	_Static_assert(PROBLEM_CHANNELS == 3, "the encoding has three");
	if (json_unpack(row, "[ssssiIIIII[iii]]", &kind, &subject, &text, &node, &count, &times[0], &times[1],
			&times[2], &times[3], &times[4], &notices[0], &notices[1], &notices[2]))
		return false;
	if (count < 0 || !problem_kind_find(kind, &problem->kind))
		return false;
	for (size_t i = 0; i < sizeof(times) / sizeof(*times); i++) {
		if (times[i] < 0 || times[i] > TIME_MAX)
			return false;
		*fields[i] = times[i];
	}
	for (size_t i = 0; i < PROBLEM_CHANNELS; i++) {
		if (notices[i] < 0 || notices[i] > PROBLEM_END_REPORTED)
			return false;
		problem->notices[i] = (uint8_t)notices[i];
	}
	problem_text_copy(problem->subject, sizeof(problem->subject), subject);
	problem_text_copy(problem->text, sizeof(problem->text), text);
	problem_text_copy(problem->node, sizeof(problem->node), node);
	problem_text_copy(problem->remedy, sizeof(problem->remedy),
			  json_string_value(json_array_get(row, REMEDY_POSITION)) ?: "");
	problem->count = (unsigned)count;
	return true;
}

void problem_set_decode(struct problem_set *set, json_t *rows)
{
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row) {
		struct problem problem = { 0 };

		if (row_decode(row, &problem) && !problem_set_find(set, problem.kind, problem.subject))
			problem_set_add(set, &problem);
	}
}
