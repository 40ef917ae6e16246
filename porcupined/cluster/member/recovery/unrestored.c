// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A member's side of departure.c. The map keeps each removed node's report, so the problem outlasts that node. A report
 * has the marks of the backups that would settle it, and another record has the marks that were restored. The two may
 * arrive in either order.
 */
#include "porcupined/cluster/member/recovery/unrestored.h"

#include <inttypes.h>

#include "porcupined/cluster/member/recovery/history.h"
#include "porcupined/cluster/member/state.h"

#define KEY_REPORT "recover/node/" /* and the node's id */
#define KEY_RESTORED "recover/restored"
#define RESTORED_MAX 64
/* A removed node is not trusted to fill the map. */
#define REPORTS_MAX 32
#define REPORT_BYTES_MAX 1200

static pthread_mutex_t records_lock = PTHREAD_MUTEX_INITIALIZER; /* from reading the records until they are written */

/* Returns the records whose keys begin with that prefix, by key. */
static json_t *records_get(struct member *member, const char *prefix)
{
	json_t *records = json_object();

	pthread_mutex_lock(&member->lock);
	for (unsigned i = 0; i < member->map.records.count; i++) {
		const struct cluster_record *record = &member->map.records.of[i];

		if (!strncmp(record->key, prefix, strlen(prefix)))
			json_object_set_new(records, record->key, json_loadb(record->value, record->len, 0, NULL));
	}
	pthread_mutex_unlock(&member->lock);
	return records;
}

/* A value of NULL deletes the record. Returns a result of member_root_submit(). */
static int record_set(struct member *member, const char *key, const json_t *value)
{
	struct cluster_command command = { .type = value ? CLUSTER_PUT : CLUSTER_DELETE };

	snprintf(command.key, sizeof(command.key), "%s", key);
	if (value)
		command.value_len = json_dumpb(value, (char *)command.value, sizeof(command.value), JSON_COMPACT);
	keel_assert(command.value_len <= sizeof(command.value));
	return member_root_submit(member, &command);
}

static json_t *restored_get(struct member *member)
{
	json_auto_t *records = records_get(member, KEY_RESTORED);

	return json_incref(json_object_get(records, KEY_RESTORED)) ?: json_array();
}

static bool marks_have(const json_t *marks, json_int_t mark)
{
	for (size_t i = 0; i < json_array_size(marks); i++)
		if (json_integer_value(json_array_get(marks, i)) == mark)
			return true;
	return false;
}

static int restored_add(struct member *member, json_int_t mark)
{
	json_auto_t *restored = restored_get(member);

	if (!mark || marks_have(restored, mark))
		return 0;
	if (json_array_insert_new(restored, 0, json_integer(mark)))
		return -ENOMEM;
	json_array_remove(restored, RESTORED_MAX);
	return record_set(member, KEY_RESTORED, restored);
}

static bool report_is_settled(struct member *member, const json_t *report)
{
	json_auto_t *restored = restored_get(member);
	const json_t *marks = json_object_get(report, "marks");

	for (size_t i = 0; i < json_array_size(marks); i++)
		if (marks_have(restored, json_integer_value(json_array_get(marks, i))))
			return true;
	return !json_object_get(report, "text");
}

/* A server has every change that it has committed with a tiebreaker, so its report settles that of the tiebreaker too. */
static int report_cover(struct member *member, const json_t *report)
{
	return restored_add(member, json_integer_value(json_object_get(report, "covers")));
}

static int reports_settle(struct member *member)
{
	json_auto_t *reports = records_get(member, KEY_REPORT);
	const char *key;
	json_t *report;
	int result = 0;

	json_object_foreach(reports, key, report)
		if (!result && report_is_settled(member, report))
			result = report_cover(member, report);
	json_object_foreach(reports, key, report)
		if (!result && report_is_settled(member, report))
			result = record_set(member, key, NULL);
	return result;
}

int member_unrestored_end(struct member *member, uint64_t mark, struct keel_buffer *error)
{
	int result;

	pthread_mutex_lock(&records_lock);
	result = member_root_submit(member, NULL);
	if (!result)
		result = restored_add(member, (json_int_t)mark);
	if (!result)
		result = reports_settle(member);
	pthread_mutex_unlock(&records_lock);
	return member_root_explain(result, "record the restore", error);
}

/* A machine joins again under its name, and problems.ignore must not hide the mail of its next removal. */
static void removed_text_set(json_t *texts, const char *name, uint64_t node, const char *text)
{
	char subject[CLUSTER_NAME_SIZE + 32];

	snprintf(subject, sizeof(subject), "%.*s/%" PRIu64, CLUSTER_NAME_SIZE, name, node);
	json_object_set_new(texts, subject, json_string(text));
}

json_t *member_unrestored_list(struct member *member)
{
	json_auto_t *reports = records_get(member, KEY_REPORT);
	json_t *texts = json_object(), *report;
	const char *key, *name, *text;

	json_object_foreach(reports, key, report)
		if (!json_unpack(report, "{s:s, s:s}", "name", &name, "text", &text))
			removed_text_set(texts, name, strtoull(key + strlen(KEY_REPORT), NULL, 10), text);
	pthread_mutex_lock(&member->lock);
	/* The map of a removed node no longer changes. */
	if (member->recovery.departure.has_started)
		json_object_clear(texts);
	if (*member->recovery.departure.finding)
		removed_text_set(texts, member->options.name, member->id, member->recovery.departure.finding);
	else if (*member->rejoin.finding)
		json_object_set_new(texts, member->options.name, json_string(member->rejoin.finding));
	pthread_mutex_unlock(&member->lock);
	return texts;
}

/* ---- the questions of a removed node ---- */

static int report_store(struct member *member, uint64_t node, const json_t *report, bool *is_settled)
{
	json_auto_t *reports = records_get(member, KEY_REPORT);
	char key[CLUSTER_KEY_SIZE];
	const json_t *stored;
	int result;

	snprintf(key, sizeof(key), KEY_REPORT "%" PRIu64, node);
	stored = json_object_get(reports, key);
	*is_settled = report_is_settled(member, report);
	if (!*is_settled && !stored && json_object_size(reports) >= REPORTS_MAX)
		return CLUSTER_RECORDS;
	if (!*is_settled)
		return json_equal(report, stored) ? 0 : record_set(member, key, report);
	result = report_cover(member, report);
	if (!result && stored)
		result = record_set(member, key, NULL);
	return result ? result : reports_settle(member);
}

static int report_answer(struct member *member, uint64_t node, struct keel_cursor *in, struct keel_buffer *answer)
{
	const size_t len = keel_cursor_left(in);
	json_auto_t *report = json_loadb((const char *)keel_cursor_take(in, len), len, 0, NULL);
	bool is_settled;
	int result;

	if (len > REPORT_BYTES_MAX || !json_is_object(report))
		return -EPROTO;
	pthread_mutex_lock(&records_lock);
	result = report_store(member, node, report, &is_settled);
	pthread_mutex_unlock(&records_lock);
	keel_buffer_putc(answer, is_settled);
	return result;
}

static int history_answer(struct member *member, uint64_t node, struct keel_cursor *in, struct keel_buffer *answer)
{
	KEEL_CLEANUP(member_history_exit) struct member_history history = { 0 };
	struct member_history_key key;
	int result;

	if (!member_history_key_decode(&key, in) || cluster_replica_node(key.replica) != node)
		return -EPROTO;
	/* An outdated map may lack a recovery, or its points. */
	result = member_root_submit(member, NULL);
	if (!result)
		result = member_history_get(member, &key, 0, &history);
	if (result)
		return result;
	if (!history.recovery && !history.has_witness)
		return -EHOSTDOWN;
	member_history_encode(&history, answer);
	return 0;
}

int member_departure_serve(struct member *member, struct peer_stream *stream, uint64_t node)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer frame = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer answer = { 0 };
	int result = peer_stream_receive(stream, PEER_QUERY, &frame);
	struct keel_cursor in;

	if (result)
		return result;
	keel_cursor_init(&in, frame.data + PEER_HEADER_SIZE, frame.len - PEER_HEADER_SIZE);
	switch (keel_cursor_u8(&in)) {
	case DEPARTURE_HISTORY:
		result = history_answer(member, node, &in, &answer);
		break;
	case DEPARTURE_REPORT:
		result = report_answer(member, node, &in, &answer);
		break;
	default:
		result = -EPROTO;
	}
	if (!result)
		result = answer.failed;
	if (result)
		return peer_stream_fail(stream, -EAGAIN, "%s", member_root_cause(result));
	return peer_stream_send(stream, PEER_ANSWER, answer.data, answer.len);
}
