// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/backup_record.h"

#include <stdio.h>
#include <sys/param.h>

#define DAY_SECONDS 86400
/* A schedule with a shorter interval soon repeats a failed run, so it has no problem while its last good one is newer. */
#define GRACE_SECONDS 3600
/* Without a stated schedule, backups recur once they have run on so many days, with no longer pause than this. */
#define RECURRING_DAYS 3
#define PAUSE_MAX_SECONDS (8LL * DAY_SECONDS)

static void schedule_apply(struct backup_record *record, const struct backup_report *report)
{
	const bool is_good = report->outcome == BACKUP_GOOD;
	const json_int_t grace_end = (is_good ? report->began : report->ended) + GRACE_SECONDS;

	if (is_good)
		record->has_grace = report->every && report->every < GRACE_SECONDS;
	if (!report->every) {
		record->deadline = record->days = record->schedule_node = 0;
		return;
	}
	if (is_good)
		record->schedule_node = report->node;
	/* A schedule whose first run never succeeds must become overdue too. */
	if (is_good || !record->deadline)
		record->deadline = MAX(report->ended + report->every + report->every / 2, grace_end);
}

static void success_apply(struct backup_record *record, const struct backup_report *report)
{
	if (report->began - record->time > PAUSE_MAX_SECONDS && record->days < RECURRING_DAYS)
		record->days = 0;
	if (report->began / DAY_SECONDS != record->time / DAY_SECONDS)
		record->days++;
	record->time = report->began;
	record->node = report->node;
	snprintf(record->place, sizeof(record->place), "%s", report->text);
}

void backup_record_apply(struct backup_record *record, const struct backup_report *report)
{
	const bool has_failed = report->outcome == BACKUP_FAILED || report->outcome == BACKUP_DAMAGED;

	if (report->outcome == BACKUP_GOOD)
		success_apply(record, report);
	if (report->is_scheduled)
		schedule_apply(record, report);
	if (report->outcome == BACKUP_DAMAGED)
		record->has_grace = false;
	if (report->outcome == BACKUP_PENDING)
		return;
	/* A manual backup does not show that the scheduled one works again. */
	if (record->schedule_failed && !report->is_scheduled)
		return;
	record->failed = has_failed ? report->ended : 0;
	record->schedule_failed = has_failed && report->every;
	snprintf(record->error, sizeof(record->error), "%s", has_failed ? report->text : "");
}

json_int_t backup_record_due(const struct backup_record *record)
{
	if (record->deadline)
		return record->deadline;
	return record->days >= RECURRING_DAYS ? record->time + PAUSE_MAX_SECONDS : 0;
}

bool backup_record_is_failing(const struct backup_record *record, json_int_t now)
{
	const bool is_in_grace = record->schedule_failed && record->has_grace && now <= record->deadline;

	return record->failed && !is_in_grace;
}

json_t *backup_record_encode(const struct backup_record *record)
{
	return json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:b, s:b, s:s, s:s}", "time", record->time, "node",
			 record->node, "days", record->days, "deadline", record->deadline, "schedule_node",
			 record->schedule_node, "failed", record->failed, "schedule_failed", record->schedule_failed,
			 "has_grace", record->has_grace, "place", record->place, "error", record->error);
}

struct backup_record backup_record_decode(const json_t *object)
{
	struct backup_record record = { .time = json_integer_value(json_object_get(object, "time")),
					.node = json_integer_value(json_object_get(object, "node")),
					.days = json_integer_value(json_object_get(object, "days")),
					.deadline = json_integer_value(json_object_get(object, "deadline")),
					.schedule_node = json_integer_value(json_object_get(object, "schedule_node")),
					.failed = json_integer_value(json_object_get(object, "failed")),
					.schedule_failed = json_is_true(json_object_get(object, "schedule_failed")),
					.has_grace = json_is_true(json_object_get(object, "has_grace")) };

	snprintf(record.place, sizeof(record.place), "%s", json_string_value(json_object_get(object, "place")) ?: "");
	snprintf(record.error, sizeof(record.error), "%s", json_string_value(json_object_get(object, "error")) ?: "");
	return record;
}
