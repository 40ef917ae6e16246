// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/problem/result.h"

#define AGE_MAX (INT64_MAX / 4) /* so that no sum or difference overflows */

static bool results_share_path(const struct result *one, const struct result *other)
{
	return one->kind == other->kind && !strcmp(one->route, other->route);
}

/* Whether 'other' adds nothing to 'result'. */
static bool result_covers(const struct result *result, const struct result *other)
{
	const bool shares_path = results_share_path(result, other);
	const bool is_same_message = shares_path && result->message == other->message;
	const bool is_accepted = result->fate == RESULT_ACCEPTED;

	if (result->kind != other->kind)
		return false;
	/* A provider's verdict is not the result of one message. */
	if (result->fate == RESULT_BLOCKED || other->fate == RESULT_BLOCKED)
		return shares_path && result->tried >= other->tried;
	/* A mailing has succeeded if any recipient has accepted it. */
	if (other->fate == RESULT_ACCEPTED)
		return is_same_message && is_accepted && result->tried >= other->tried;
	if (other->fate == RESULT_FAILED && is_same_message && is_accepted)
		return true;
	if (result->tried < other->tried)
		return false;
	if (other->fate == RESULT_HOP_DOWN && shares_path && (is_accepted || result->fate == RESULT_EXCUSED))
		return true;
	if (result->fate == RESULT_EXCUSED)
		return result->address == other->address;
	return is_same_message || result->address == other->address;
}

static void result_set_remove(struct result_set *set, size_t index)
{
	*result_set_at(set, index) = *result_set_at(set, result_set_size(set) - 1);
	set->rows.len -= sizeof(struct result);
}

/* 'like' selects a path; NULL selects all. */
static void result_set_trim(struct result_set *set, const struct result *like, size_t max)
{
	size_t count = 0, oldest = 0;

	for (size_t i = 0; i < result_set_size(set); i++) {
		const struct result *result = result_set_at(set, i);

		if (like && !results_share_path(result, like))
			continue;
		if (!count || result->date < result_set_at(set, oldest)->date)
			oldest = i;
		count++;
	}
	if (count > max)
		result_set_remove(set, oldest);
}

void result_set_add(struct result_set *set, const struct result *result)
{
	for (size_t i = result_set_size(set); i--;)
		if (result_covers(result, result_set_at(set, i)))
			result_set_remove(set, i);
	if (result->fate == RESULT_EXCUSED)
		return;
	for (size_t i = 0; i < result_set_size(set); i++)
		if (result_covers(result_set_at(set, i), result))
			return;
	if (keel_buffer_append(&set->rows, result, sizeof(*result))) {
		/* The set is only a sample, so it starts again when memory is short. */
		result_set_exit(set);
		return;
	}
	result_set_trim(set, result, RESULTS_PER_PATH);
	result_set_trim(set, NULL, RESULTS_MAX);
}

bool result_set_ends_in_refusal(const struct result_set *set)
{
	const struct result *newest = NULL;

	for (size_t i = 0; i < result_set_size(set); i++) {
		const struct result *result = result_set_at(set, i);

		if (result->kind == PROBLEM_RECEIVING_FAILS && (!newest || result->tried > newest->tried))
			newest = result;
	}
	return newest && newest->fate != RESULT_ACCEPTED;
}

void result_set_exit(struct result_set *set)
{
	keel_buffer_free(&set->rows);
	*set = (struct result_set){ 0 };
}

json_t *result_set_encode(const struct result_set *set, int64_t now)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < result_set_size(set); i++) {
		const struct result *result = result_set_at(set, i);

		json_array_append_new(rows, json_pack("[ssiIIIIIIsb]", problem_types[result->kind].name, result->route,
						      (int)result->fate, (json_int_t)result->message,
						      (json_int_t)result->address, (json_int_t)result->party,
						      (json_int_t)result->cause, (json_int_t)(now - result->date),
						      (json_int_t)(now - result->tried), result->answer,
						      result->is_unanswered));
	}
	return rows;
}

static bool row_decode(json_t *row, int64_t now, struct result *result)
{
	json_int_t message, address, party, cause, ages[2];
	const char *kind, *route, *answer;
	int fate, is_unanswered;

	if (json_unpack(row, "[ssiIIIIIIsb]", &kind, &route, &fate, &message, &address, &party, &cause, &ages[0],
			&ages[1], &answer, &is_unanswered))
		return false;
	if (fate < RESULT_ACCEPTED || fate > RESULT_BLOCKED)
		return false;
	for (size_t i = 0; i < 2; i++)
		if (ages[i] < 0 || ages[i] > AGE_MAX)
			return false;
	*result = (struct result){ .fate = (enum result_fate)fate,
				   .is_unanswered = is_unanswered,
				   .message = (uint32_t)message,
				   .address = (uint32_t)address,
				   .party = (uint32_t)party,
				   .cause = (uint32_t)cause,
				   .date = now - ages[0],
				   .tried = now - ages[1] };
	problem_text_copy(result->route, sizeof(result->route), route);
	problem_text_copy(result->answer, sizeof(result->answer), answer);
	if (!problem_kind_find(kind, &result->kind))
		return false;
	return result->kind == PROBLEM_SENDING_FAILS || result->kind == PROBLEM_RECEIVING_FAILS;
}

void result_set_decode(struct result_set *set, json_t *rows, int64_t now)
{
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row) {
		struct result result;

		if (row_decode(row, now, &result))
			result_set_add(set, &result);
	}
}
